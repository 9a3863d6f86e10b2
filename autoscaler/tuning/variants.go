package tuning

import (
	"slices"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// Allowing returns a review that may choose other settings. The change to its past must not alter the replay of a
// setting, because both reviews share these.
func (r *Review) Allowing(change func(*Past)) *Review {
	past, out := *r.past, *r
	change(&past)
	out.past = &past
	out.walked = map[Price]*schemas.Choice{}
	return &out
}

// For returns a review of the same load under another target, window or capacity. It takes over the forecasts and
// the nowcasts that have been made.
func (r *Review) For(w replay.Workload) *Review {
	past := *r.past
	past.Workload = w
	m := &made{forecasts: r.made.forecasts, floors: map[setting][]int32{}, sights: slices.Clone(r.made.sights)}
	perPod := past.perPod(w.Load(), past.capacity(w.Load()))
	allowed := map[*schemas.Live]*schemas.Live{nil: nil}
	for i, x := range m.sights {
		if _, ok := allowed[x.allowed]; !ok {
			allowed[x.allowed] = live.Resized(*x.allowed, perPod, w.MaxReplicas)
		}
		m.sights[i].allowed = allowed[x.allowed]
	}
	return newReview(&past, r.start, m)
}
