package bind

import (
	"context"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// at returns the floor at an instant, with those that follow it. The time of the first one is zero.
func (f floor) at(now time.Time) floor {
	present := schemas.Move{MinReplicas: f.decided.At(now, f.decided[0].MinReplicas)}
	next := f.decided[1:]
	for len(next) > 0 && !next[0].From.After(now) {
		next = next[1:]
	}
	f.decided = append(schemas.Moves{present}, next...)
	return f
}

// above returns the floor without the parts that are not above the user's own number. That number may
// change before the next decision.
func (f floor) above(own int32) floor {
	f.decided = slices.Clone(f.decided)
	for i := range f.decided {
		if f.decided[i].MinReplicas <= own {
			f.decided[i].MinReplicas = 0
		}
	}
	f.decided = slices.CompactFunc(f.decided, func(a, b schemas.Move) bool { return a.MinReplicas == b.MinReplicas })
	return f
}

// replicas returns the present floor.
func (f *floor) replicas() int32 {
	if f.live != nil {
		return max(f.decided[0].MinReplicas, f.live.Replicas)
	}
	return f.decided[0].MinReplicas
}

// moves reports whether the floor may change before the next decision.
func (f *floor) moves() bool { return len(f.decided) > 1 || f.live != nil }

// moving are the annotations of a floor that moves.
var moving = []string{cluster.AnnotationDecided, cluster.AnnotationLiveFloor}

// records returns the values of those annotations in moving that the floor needs.
func (f *floor) records() map[string]string {
	out := map[string]string{}
	if f.moves() {
		out[cluster.AnnotationDecided] = cluster.SpellDecided(f.decided)
	}
	if f.live != nil {
		out[cluster.AnnotationLiveFloor] = cluster.SpellLiveFloor(*f.live)
	}
	return out
}

// late reports whether the time of the next floor has come, and that of the decision is not over.
func late(a *cluster.Autoscaler, now time.Time) bool {
	next := a.NextMove()
	until, err := time.Parse(time.RFC3339, a.Object.GetAnnotations()[cluster.AnnotationExpires])
	return !next.IsZero() && !next.After(now) && err == nil && now.Before(until)
}

// rises reports whether the time of a higher floor has come.
func rises(a *cluster.Autoscaler, now time.Time) bool {
	live, _ := a.Live()
	return late(a, now) && a.Decided().At(now, 0) > live
}

// moveOwned writes the floor whose time has come to an autoscaler that self-scaling created.
func moveOwned(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, now time.Time) error {
	return retry(ctx, client, &a, func(a *cluster.Autoscaler) (*unstructured.Unstructured, error) {
		if !late(a, now) {
			return a.Object, nil
		}
		return holdOwned(ctx, client, a, floor{decided: a.Decided(), live: a.LiveFloor()}.at(now))
	})
}

// holdOwned writes another floor of the same decision to an autoscaler that self-scaling created.
func holdOwned(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, f floor) (*unstructured.Unstructured, error) {
	replicas, higher := clampToUser(a, f.replicas())
	if !higher {
		replicas = a.Bounds().Min
	}
	marks := map[string]any{cluster.AnnotationFloor: strconv.Itoa(int(replicas)), cluster.AnnotationDecided: nil}
	for mark, value := range f.records() {
		marks[mark] = value
	}
	return merge(ctx, client, a, map[string]any{
		"metadata": map[string]any{"resourceVersion": a.Object.GetResourceVersion(), "annotations": marks},
		"spec":     map[string]any{a.Field(): replicas},
	})
}

// NextMove returns the time of the first floor that follows the present ones. It is zero if there
// is none.
func NextMove(all *cluster.Autoscalers) time.Time {
	var first time.Time
	for _, a := range marked(all) {
		if next := a.NextMove(); !next.IsZero() && (first.IsZero() || next.Before(first)) {
			first = next
		}
	}
	return first
}
