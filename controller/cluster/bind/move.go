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
