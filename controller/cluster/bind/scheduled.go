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

// EventFloor is the floor that a ScalingEvent asks of a workload now.
type EventFloor struct {
	Component schemas.ComponentID
	// Autoscaler is the one that scales the workload. It may be outdated.
	Autoscaler *cluster.Autoscaler
	Replicas   int32
	// Event is the namespace and the name of the event, and Until its end.
	Event string
	Until time.Time
	// Before is the number of pods that the workload had before any event raised it.
	Before int32
}

// SetEventFloors writes the floors of ScalingEvents, the largest rises first, and removes those of all other
// autoscalers. The floors of decisions stay. It continues after an error, and returns the number of
// autoscalers that it has written.
func (k *Keeper) SetEventFloors(ctx context.Context, all *cluster.Autoscalers, now time.Time, floors []EventFloor) (int, error) {
	key := func(a *cluster.Autoscaler) string { return a.Object.GetNamespace() + "/" + a.String() }
	desired := make(map[string]floor.Intent, len(floors))
	for _, f := range floors {
		desired[key(f.Autoscaler)] = floor.Intent{
			Component: f.Component.String(), Workload: loan.ScaleTarget(f.Autoscaler.Object),
			Event: floor.Event{Replicas: f.Replicas, Until: f.Until, Name: f.Event, Before: f.Before},
		}
	}
	list := slices.DeleteFunc(all.All(), func(a *cluster.Autoscaler) bool {
		_, asked := desired[key(a)]
		return loan.CopiedByKEDA(a.Object) || !asked && a.Object.GetAnnotations()[cluster.AnnotationEventFloor] == ""
	})
	wished := func(a *cluster.Autoscaler) wish {
		in := desired[key(a)]
		in.Action = floor.Schedule
		return wish{Intent: in}
	}
	done, err := k.apply(ctx, pending(list, k.client.Installation, now, wished), now, wished)
	return len(done), err
}
