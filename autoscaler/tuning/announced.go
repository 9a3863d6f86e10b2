package tuning

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// Announced is [Review.Minutes] with announced floors as well. They play no part in a choice.
func (r *Review) Announced(o *schemas.Outcome, announced schemas.Announcements, each func(*replay.Minute)) error {
	s := settingOf(o)
	floors := make([]int32, r.days*minutesADay)
	limit := replay.ScaleUpLimit(r.past.Workload.Behavior)
	for _, a := range announced {
		wanted := slices.Repeat([]int32{a.MinReplicas}, len(floors))
		if a.Times > 0 {
			wanted = r.multiples(max(s.quantile, schemas.DefaultPolicy().Quantile), float64(a.Times), false)
		}
		const move = int(replicas.MoveEvery / time.Minute)
		due := func(at time.Time) bool {
			next, ok := a.Next(at)
			return ok && next.Start.Before(at.Add(replicas.Covered(r.past.lead())))
		}
		need := func(at time.Time) int32 {
			if m := int(at.Sub(r.start) / time.Minute); m < len(wanted) && due(at) {
				return wanted[m]
			}
			return 0
		}
		for m := int(delay / time.Minute); m < len(floors); m += move {
			now := r.start.Add(time.Duration(m) * time.Minute)
			floor := max(need(now), replicas.Ramp(limit, r.past.Workload.MaxReplicas, now.Add(replicas.MoveEvery), need))
			for i := m; i < min(m+move, len(floors)); i++ {
				floors[i] = max(floors[i], floor)
			}
		}
	}
	return r.under(s, floors, each)
}
