package bind

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// mostLiveWrites limits the autoscalers that one call of [SetLiveFloors] writes, because other work
// shares the limit of requests.
const mostLiveWrites = 400

// SetLiveFloors writes the live floors that have changed, the largest rises first. A component without
// an entry has none. It writes only to autoscalers where a run has allowed that, and leaves those to
// [Reconcile] that have expired or that somebody has changed. The autoscalers may come from a cache. It
// continues after an error, and returns the number of autoscalers that it has written.
func SetLiveFloors(ctx context.Context, client *cluster.Client, all *cluster.Autoscalers, now time.Time, floors map[schemas.ComponentID]schemas.LiveFloor) (int, error) {
	type change struct {
		autoscaler *cluster.Autoscaler
		rise       int32
	}
	var changes []change
	for _, a := range marked(all) {
		if f, due := withLive(a, now, floors); due {
			present, _ := a.Live()
			changes = append(changes, change{a, f.replicas() - present})
		}
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(b.rise, a.rise) })
	written, errs := 0, []error(nil)
	for _, c := range changes[:min(len(changes), mostLiveWrites)] {
		due := false
		err := retry(ctx, client, &c.autoscaler, func(a *cluster.Autoscaler) (*unstructured.Unstructured, error) {
			var f floor
			switch f, due = withLive(a, now, floors); {
			case !due:
				return a.Object, nil
			case a.Owned():
				return holdOwned(ctx, client, a, f)
			}
			return hold(ctx, client, a, f, now, a.Object.GetAnnotations()[cluster.AnnotationResets])
		})
		switch {
		case ctx.Err() != nil:
			return written, ctx.Err()
		case err == nil && due:
			written++
		case schemas.CodeOf(err) != schemas.CodeNotFound:
			errs = append(errs, err)
		}
	}
	return written, errors.Join(errs...)
}

// withLive returns the floor of an autoscaler with its new live floor, and whether to write it.
func withLive(a *cluster.Autoscaler, now time.Time, floors map[schemas.ComponentID]schemas.LiveFloor) (floor, bool) {
	id, err := componentOf(a)
	f, _, ok := onRecord(a, id)
	if err != nil || !ok || f.live == nil || !now.Before(f.expires) || disturbed(a) {
		return f, false
	}
	before, live := *f.live, floors[id]
	if _, higher := clampToUser(a, live.Replicas); live.Replicas > 0 && !higher {
		live = schemas.LiveFloor{}
	}
	f.live = &live
	// A floor keeps the explanation with which it began.
	return f.at(now), live.Replicas != before.Replicas || live.Replicas == 0 && live.Message != before.Message
}
