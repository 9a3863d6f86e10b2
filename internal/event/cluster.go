package event

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Cluster is where ScalingEvents are kept and carried out: Kubernetes, or the simulated cluster of the demo. The
// controller's task and the REST API run the same code on both.
type Cluster interface {
	// Home returns the namespace of the installation, whose events may select workloads of all namespaces.
	Home() string
	// Watches reports whether the installation scales the workloads of a namespace.
	Watches(namespace string) bool

	// List returns the events that it can read. Unread has the error of each namespace whose events are unknown,
	// and the empty name stands for all.
	List(ctx context.Context) (events []*Object, unread map[string]error)
	// Create creates an event, and returns the time of that. The error has CodeConflict if its name is taken.
	Create(ctx context.Context, e *schemas.ScalingEvent) (time.Time, error)
	// Delete deletes an event. The error has CodeNotFound if there is none.
	Delete(ctx context.Context, namespace, name string) error
	// SetStatus stores a status, and updates the Version of the object. It fails if that was outdated, and
	// with CodeNotFound if the event is gone.
	SetStatus(ctx context.Context, o *Object, status *schemas.EventStatus) error
	// Watch calls changed whenever an event is created, edited or deleted, until ctx ends.
	Watch(ctx context.Context, changed func())

	// Look returns the workloads. What it says about their pods may be up to maxAge old.
	Look(ctx context.Context, maxAge time.Duration) (Snapshot, error)
}

// Object is a stored ScalingEvent.
type Object struct {
	schemas.ScalingEvent
	// Generation changes with the spec, and Version with every write.
	Generation int64
	Version    string
	// Unreadable says why its spec cannot be decoded.
	Unreadable error
}

// Key returns the namespace and the name of an event.
func Key(e *schemas.ScalingEvent) string { return e.Namespace + "/" + e.Name }

// Snapshot is a [Cluster] at one time.
type Snapshot interface {
	// Workloads returns the workloads, sorted, without Usual, Quota and Refusal. The caller may change them.
	Workloads() []Workload
	// Unread has the error of each namespace whose workloads are unknown.
	Unread() map[string]error
	// Quotas returns the room that is left if workloads get the pods of some floors. It is nil where there are
	// no quotas.
	Quotas(floors map[schemas.ComponentID]int32) Quotas

	// SetFloors gives each workload the floors of its events, and removes all others, except those for which
	// stays is true. That is told the key of the event and the namespace of the autoscaler. SetFloors continues
	// after an error, and returns what it has observed of each workload that has floors.
	SetFloors(ctx context.Context, floors Floors, stays func(event, namespace string) bool, now time.Time) (map[schemas.ComponentID]Written, error)
	// TryFloors is SetFloors as a dry run, which removes nothing.
	TryFloors(ctx context.Context, floors Floors, now time.Time) map[schemas.ComponentID]Written
	// Remember keeps the result of [Remember] for each workload, where runs find it as [schemas.Policy.Events].
	Remember(ctx context.Context, present map[schemas.ComponentID][]schemas.EventPeriod, stays func(event, namespace string) bool, now time.Time) error
}

// Floors has the floors that events ask of each workload. [floor.Highest] makes them one.
type Floors map[schemas.ComponentID][]floor.Event

// Written is what has become of the floors of a workload.
type Written struct {
	// MinReplicas is the number that its autoscaler has now.
	MinReplicas int32
	// Refusal says why that is not the floor, in the words of the cluster. It is empty if the floor is only rising at
	// the pace of the autoscaler.
	Refusal string
}

// Quotas is the room that the workloads of each namespace share.
type Quotas interface {
	// Room returns the room for further pods of a workload, or nil if no quota counts them.
	Room(id schemas.ComponentID) Room
	// Remedy returns the command that makes room for what some workloads of one namespace have taken.
	Remedy(ids []schemas.ComponentID) string
}

// Room is room for pods that several workloads share.
type Room interface {
	// Left returns the number of further pods that fit, and explains it.
	Left() (pods int32, reason string)
	Take(pods int32)
}

// RefusedError says that some autoscalers could not be written.
type RefusedError struct {
	Err error
	// Events has the keys of the events whose floors those autoscalers have.
	Events []string
}

func (e *RefusedError) Error() string { return e.Err.Error() }
func (e *RefusedError) Unwrap() error { return e.Err }
