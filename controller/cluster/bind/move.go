package bind

import (
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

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

// NextChange returns the first time after now at which a floor is due to change: by a move, or by the next
// step that scale-up policies allow. It is zero if there is none.
func NextChange(all *cluster.Autoscalers, now time.Time) time.Time {
	var first time.Time
	for _, a := range marked(all) {
		r, _ := read(a)
		if next := r.NextChange(now); !next.IsZero() && (first.IsZero() || next.Before(first)) {
			first = next
		}
	}
	return first
}
