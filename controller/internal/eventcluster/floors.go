package eventcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

func (s *snapshot) SetFloors(ctx context.Context, floors event.Floors, stays func(event, namespace string) bool, now time.Time) (map[schemas.ComponentID]event.Written, error) {
	asked := s.requests(floors)
	results, err := s.keeper.Schedule(ctx, s.set.Autoscalers, now, asked, func(a *cluster.Autoscaler, name string) bool { return stays(name, a.Object.GetNamespace()) })
	if err != nil {
		err = &event.RefusedError{Err: err, Events: remaining(results)}
	}
	return s.written(floors, asked, results), err
}

// remaining returns the events whose floors are on the autoscalers that could not be written.
func remaining(results []bind.Scheduled) (events []string) {
	for _, r := range results {
		if r.Err == nil {
			continue
		}
		for _, e := range floor.ParseEvent(r.Autoscaler.Object.GetAnnotations()[cluster.AnnotationEventFloor]).All() {
			events = append(events, e.Name)
		}
	}
	return events
}

func (s *snapshot) TryFloors(ctx context.Context, floors event.Floors, now time.Time) map[schemas.ComponentID]event.Written {
	asked := s.requests(floors)
	results := s.keeper.TryEventFloors(ctx, now, asked)
	out := s.written(floors, asked, results)
	for _, r := range results {
		// Only an answer with the record of the floor shows what has become of the write.
		if r.Err == nil && r.Autoscaler.Object.GetAnnotations()[cluster.AnnotationComponent] == "" {
			delete(out, r.Component)
		}
	}
	return out
}

func (s *snapshot) requests(floors event.Floors) (out []bind.EventFloor) {
	for id, events := range floors {
		c := s.set.Find(id)
		for _, e := range events {
			out = append(out, bind.EventFloor{
				Component: id, Autoscaler: cmp.Or(c.Owner.User, c.Owner.Ours), Pods: c.Replicas,
				Replicas: e.Replicas, Event: e.Name, Until: e.Until, Before: e.Before, InShadow: e.InShadow,
			})
		}
	}
	return out
}

// written compares each autoscaler with the floor that it was asked for.
func (s *snapshot) written(floors event.Floors, asked []bind.EventFloor, results []bind.Scheduled) map[schemas.ComponentID]event.Written {
	after := map[schemas.ComponentID]bind.Scheduled{}
	for _, f := range asked {
		after[f.Component] = bind.Scheduled{Autoscaler: f.Autoscaler}
	}
	for _, r := range results {
		after[r.Component] = r
	}
	out := map[schemas.ComponentID]event.Written{}
	for id, events := range floors {
		out[id] = event.Written{MinReplicas: minReplicas(after[id].Autoscaler), Refusal: s.refusal(after[id], floor.Highest(events).Replicas)}
	}
	return out
}

// refusal says why an autoscaler does not have a floor after a write, or returns "".
func (s *snapshot) refusal(r bind.Scheduled, asked int32) string {
	a := r.Autoscaler
	marks := a.Object.GetAnnotations()
	var status apierrors.APIStatus
	switch has, writer := minReplicas(a), marks[cluster.AnnotationInstallation]; {
	case asked <= min(has, a.Bounds().Min): // the user's own minimum is enough, whatever becomes of the record
		return ""
	case errors.As(r.Err, &status):
		return fmt.Sprintf("The API server refuses to change %s: %s", a, status.Status().Message)
	case r.Err != nil:
		return "Its floor cannot be written: " + r.Err.Error()
	case has >= min(asked, a.Bounds().Max):
		return ""
	case marks[cluster.AnnotationContested] != "":
		return "Another tool undoes its floor. " + a.Contest()
	case writer != "" && writer != s.Home():
		return fmt.Sprintf("%s has a floor of another installation of self-scaling.", a)
	case a.ScaleUpLimit() == nil:
		return fmt.Sprintf("%s has a minimum of %d instead of %d, so something changes what self-scaling writes.", a, has, asked)
	}
	return ""
}
