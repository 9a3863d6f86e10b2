package demo

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// Home is the namespace of the demonstration's events. Its workloads have none, so an event selects among all.
const Home = "demo"

// Events stores the ScalingEvents of a cluster, as the API server of Kubernetes would.
type Events struct{ *Cluster }

// ScalingEvents gives the control loop and the REST API the events of the cluster.
func (c *Cluster) ScalingEvents() event.Cluster { return Events{c} }

// Home implements [event.Cluster].
func (Events) Home() string { return Home }

// Watches implements [event.Cluster].
func (e Events) Watches(namespace string) bool {
	return slices.ContainsFunc(e.sim.Components(), func(id schemas.ComponentID) bool { return id.Namespace == namespace })
}

// List implements [event.Cluster].
func (e Events) List(context.Context) ([]*event.Object, map[string]error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := make([]*event.Object, len(e.events))
	for i, stored := range e.events {
		out[i] = &event.Object{ScalingEvent: copied(stored.ScalingEvent), Generation: 1, Version: strconv.Itoa(stored.Version)}
	}
	return out, nil
}

// Create implements [event.Cluster].
func (e Events) Create(_ context.Context, asked *schemas.ScalingEvent) (time.Time, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.findEvent(asked.Namespace, asked.Name) >= 0 {
		return time.Time{}, schemas.Errorf(schemas.CodeConflict, "there is already an event %s", event.Key(asked))
	}
	created := schemas.ScalingEvent{Namespace: asked.Namespace, Name: asked.Name, Created: e.clock.Now().UTC(), Spec: asked.Spec}
	return created.Created, e.replaceEvents(append(slices.Clone(e.events), storedEvent{ScalingEvent: copied(created), Version: e.nextVersion()}))
}

// Delete implements [event.Cluster].
func (e Events) Delete(_ context.Context, namespace, name string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := e.findEvent(namespace, name)
	if i < 0 {
		return noEvent(namespace, name)
	}
	return e.replaceEvents(slices.Delete(slices.Clone(e.events), i, i+1))
}

// SetStatus implements [event.Cluster]. The file gets the status with the next write of the clock.
func (e Events) SetStatus(_ context.Context, o *event.Object, status *schemas.EventStatus) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := e.findEvent(o.Namespace, o.Name)
	if i < 0 {
		return noEvent(o.Namespace, o.Name)
	}
	stored := &e.events[i]
	if o.Version != strconv.Itoa(stored.Version) {
		return schemas.Errorf(schemas.CodeConflict, "the event %s has changed since it was read", event.Key(&o.ScalingEvent))
	}
	stored.Status = copied(*status)
	stored.Version = e.nextVersion()
	o.Version = strconv.Itoa(stored.Version)
	return nil
}

// Watch implements [event.Cluster]. The cluster has one controller, so there is one watcher.
func (e Events) Watch(ctx context.Context, changed func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-e.eventsChanged:
			changed()
		}
	}
}

// storedEvent is an event with the number of its last write.
type storedEvent struct {
	schemas.ScalingEvent
	Version int `json:"-"`
}

func (c *Cluster) nextVersion() int {
	c.eventWrites++
	return c.eventWrites
}

// findEvent returns the index of an event, or -1. The caller holds the lock.
func (c *Cluster) findEvent(namespace, name string) int {
	return slices.IndexFunc(c.events, func(e storedEvent) bool { return e.Namespace == namespace && e.Name == name })
}

func noEvent(namespace, name string) error {
	return schemas.Errorf(schemas.CodeNotFound, "there is no event %.70q in namespace %.70q", name, namespace)
}

// replaceEvents keeps another list of events, and tells the watcher. The caller holds the lock.
func (c *Cluster) replaceEvents(events []storedEvent) error {
	before := c.events
	c.events = events
	err := c.keep(c.policies, c.trainValues)
	if err != nil {
		c.events = before
		return err
	}
	select {
	case c.eventsChanged <- struct{}{}:
	default:
	}
	return nil
}

// copied returns a value that shares no memory with another, and has what an API server would store of it.
func copied[T schemas.ScalingEvent | schemas.EventStatus](value T) (out T) {
	data, _ := json.Marshal(value) // of texts, times and finite numbers
	_ = json.Unmarshal(data, &out)
	return out
}
