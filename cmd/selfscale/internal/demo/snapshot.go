package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// snapshot is the simulated cluster as ScalingEvents see it. It has no quotas, and refuses no write.
type snapshot struct {
	cluster   *Cluster
	workloads []event.Workload
}

// Look implements [event.Cluster].
func (e Events) Look(context.Context, time.Duration) (event.Snapshot, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &snapshot{cluster: e.Cluster}
	for _, id := range slices.SortedFunc(slices.Values(e.sim.Components()), schemas.ComponentID.Compare) {
		s.workloads = append(s.workloads, e.eventWorkload(id))
	}
	return s, nil
}

// labelsOf returns the labels of a workload.
func labelsOf(id schemas.ComponentID) map[string]string {
	return map[string]string{"app": id.Component}
}

// eventOf returns the event whose floor an autoscaler has, or "".
func eventOf(r *floor.Record) string {
	if f := r.Fields[floor.MinReplicas]; f.Overridden() && r.Event.Replicas >= int32(f.Live) {
		return r.Event.Name
	}
	return ""
}

// eventWorkload returns the present state of a workload. The caller holds the lock.
func (c *Cluster) eventWorkload(id schemas.ComponentID) event.Workload {
	pods := c.sim.Target(id).CurrentReplicas
	record := c.read(id)
	w := event.Workload{
		ID: id, Labels: labelsOf(id), Replicas: pods, Pods: pods, Ready: pods, Requests: c.sim.Workload(id).Requests, Policy: c.policy(id),
		MinReplicas: int32(record.Fields[floor.MinReplicas].Live), Raised: record.Event,
		RaiseMax: func(n int32) string {
			if n > record.MaxReplicas { // the simulated autoscalers cannot be edited
				return ""
			}
			return fmt.Sprintf("selfscale manage %s --max %d", id, n)
		},
	}
	if usage, _ := c.sim.Measured(id, 1); !math.IsNaN(usage.Ready[0]) { // before the first minute, all pods are Ready
		w.Ready = min(pods, int32(usage.Ready[0]))
	}
	switch {
	case c.isPaused(""):
		w.Barred = &schemas.EventObstacle{Reason: "Paused", Message: "The whole installation is paused.", Command: "selfscale resume --all"}
	case c.isPaused(id.Service):
		w.Barred = &schemas.EventObstacle{Reason: "Paused", Message: "It is paused.", Command: "selfscale resume " + id.Service}
	}
	return w
}

func (s *snapshot) Workloads() []event.Workload { return slices.Clone(s.workloads) }

func (*snapshot) Unread() map[string]error { return nil }

func (*snapshot) Quotas(map[schemas.ComponentID]int32) event.Quotas { return nil }

func (s *snapshot) SetFloors(_ context.Context, floors event.Floors, stays func(event, namespace string) bool, now time.Time) (map[schemas.ComponentID]event.Written, error) {
	c := s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	written := map[schemas.ComponentID]event.Written{}
	var errs []error
	for _, id := range c.sim.Components() {
		recorded := c.read(id).Event.All()
		if len(recorded)+len(floors[id]) == 0 {
			continue
		}
		kept := slices.DeleteFunc(recorded, func(e floor.Event) bool { return !stays(e.Name, id.Namespace) })
		_, _, err := c.write(id, floor.Intent{Action: floor.Schedule, Component: id.String(), Event: floor.Highest(append(kept, floors[id]...))}, now)
		errs = append(errs, err)
		if len(floors[id]) > 0 {
			written[id] = event.Written{MinReplicas: int32(c.read(id).Fields[floor.MinReplicas].Live)}
		}
	}
	return written, errors.Join(errs...)
}

func (s *snapshot) TryFloors(_ context.Context, floors event.Floors, now time.Time) map[schemas.ComponentID]event.Written {
	c := s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	written := map[schemas.ComponentID]event.Written{}
	for id, asked := range floors {
		highest := floor.Highest(asked)
		r, _ := floor.Next(c.read(id), floor.Intent{Action: floor.Schedule, Component: id.String(), Event: highest, Pods: highest.Replicas, Arrival: now}, now)
		written[id] = event.Written{MinReplicas: int32(r.Fields[floor.MinReplicas].Desired)}
	}
	return written
}

func (s *snapshot) Remember(_ context.Context, present map[schemas.ComponentID][]schemas.EventPeriod, stays func(event, namespace string) bool, now time.Time) error {
	c := s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	next := map[string][]schemas.EventPeriod{}
	for _, id := range c.sim.Components() {
		periods := event.Remember(c.periods[id.String()], present[id], func(name string) bool { return stays(name, id.Namespace) }, now)
		if len(periods) > 0 {
			next[id.String()] = periods
		}
	}
	c.periods = next
	return nil
}
