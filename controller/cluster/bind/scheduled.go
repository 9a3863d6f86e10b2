package bind

import (
	"context"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// EventFloor is the floor that a ScalingEvent asks of a workload now. A workload may have several.
type EventFloor struct {
	Component schemas.ComponentID
	// Autoscaler is the one that scales the workload. It may be outdated.
	Autoscaler *cluster.Autoscaler
	Replicas   int32
	// Event is the namespace and the name of the event, and Until its end.
	Event string
	Until time.Time
	// Before is the number of pods that the event has started from.
	Before int32
	// Pods is the number that the workload has now. The floor may rise to it at once, because that starts none.
	Pods int32
	// InShadow means that the floor also holds in mode Shadow.
	InShadow bool
}

// Scheduled is an autoscaler after the floors of events were written to it, or the error of that write.
type Scheduled struct {
	Component  schemas.ComponentID // is zero if no event asks for a floor
	Autoscaler *cluster.Autoscaler
	Err        error
	written    bool
}

// SetEventFloors writes the floors of ScalingEvents, the largest rises first, and removes those of all other
// autoscalers. The floors of decisions stay. It continues after an error, and returns the number of
// autoscalers that it has written.
func (k *Keeper) SetEventFloors(ctx context.Context, all *cluster.Autoscalers, now time.Time, floors []EventFloor) (int, error) {
	results, err := k.Schedule(ctx, all, now, floors, func(*cluster.Autoscaler, string) bool { return false })
	return len(slices.DeleteFunc(results, func(s Scheduled) bool { return !s.written })), err
}

// Schedule is [Keeper.SetEventFloors], except that an autoscaler keeps the floor of an event for which stays is
// true. It returns each autoscaler that needed a write.
func (k *Keeper) Schedule(ctx context.Context, all *cluster.Autoscalers, now time.Time, floors []EventFloor, stays func(a *cluster.Autoscaler, event string) bool) ([]Scheduled, error) {
	asked := byAutoscaler(floors)
	list := slices.DeleteFunc(all.All(), func(a *cluster.Autoscaler) bool {
		return loan.CopiedByKEDA(a.Object) || asked[keyOf(a)] == nil && a.Object.GetAnnotations()[cluster.AnnotationEventFloor] == ""
	})
	wished := func(a *cluster.Autoscaler) wish {
		recorded := floor.ParseEvent(a.Object.GetAnnotations()[cluster.AnnotationEventFloor]).All()
		return scheduling(asked[keyOf(a)], slices.DeleteFunc(recorded, func(e floor.Event) bool { return !stays(a, e.Name) }))
	}
	jobs := pending(list, k.client.Installation, now, wished)
	_, err := k.apply(ctx, slices.Clone(jobs), now, wished)
	return scheduled(jobs, asked), err
}

// TryEventFloors sends the requests that would write some floors whole, as a server-side dry run. It returns each
// autoscaler that would need one, as the API server would store it.
func (k *Keeper) TryEventFloors(ctx context.Context, now time.Time, floors []EventFloor) []Scheduled {
	asked := byAutoscaler(floors)
	var list []*cluster.Autoscaler
	for _, same := range asked {
		list = append(list, same[0].Autoscaler)
	}
	wished := func(a *cluster.Autoscaler) wish {
		w := scheduling(asked[keyOf(a)], nil)
		w.Pods, w.dryRun = w.Event.Replicas, true
		return w
	}
	jobs := pending(list, k.client.Installation, now, wished)
	_, _ = work(ctx, k.client, jobs, now, wished) // each job has its error
	return scheduled(jobs, asked)
}

func byAutoscaler(floors []EventFloor) map[string][]EventFloor {
	out := map[string][]EventFloor{}
	for _, f := range floors {
		out[keyOf(f.Autoscaler)] = append(out[keyOf(f.Autoscaler)], f)
	}
	return out
}

// scheduling returns the wish for the floors of one autoscaler, beside some that it keeps.
func scheduling(floors []EventFloor, events []floor.Event) wish {
	in := floor.Intent{Action: floor.Schedule}
	for _, f := range floors {
		in.Component = f.Component.String()
		in.Workload = loan.ScaleTarget(f.Autoscaler.Object)
		in.Pods = f.Pods
		events = append(events, floor.Event{Replicas: f.Replicas, Until: f.Until, Name: f.Event, Before: f.Before, InShadow: f.InShadow})
	}
	in.Event = floor.Highest(events)
	return wish{Intent: in}
}

func scheduled(jobs []*job, asked map[string][]EventFloor) []Scheduled {
	out := make([]Scheduled, len(jobs))
	for i, j := range jobs {
		out[i] = Scheduled{Autoscaler: j.after, Err: j.err, written: j.err == nil && !j.Untouched}
		if floors := asked[j.key()]; floors != nil {
			out[i].Component = floors[0].Component
		}
	}
	return out
}
