package bind

import (
	"slices"
	"time"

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
