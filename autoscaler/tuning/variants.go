package tuning

import (
	"slices"

	"github.com/self-scaling/self-scaling/autoscaler/live"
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

// For returns a review of the same days and load under another past, whose autoscaler, capacity and policy may differ.
// It takes over the forecasts and the nowcasts that have been made, if they look as far ahead.
func (r *Review) For(p *Past) *Review {
	m := &made{floors: map[setting][]int32{}}
	perPod := p.perPod(p.load(), p.capacity(p.load()))
	if p.lead() != r.past.lead() || !(perPod > 0) {
		return newReview(p, r.start, m)
	}
	m.forecasts = r.made.forecasts
	m.sights = slices.Clone(r.made.sights)
	allowed := map[*schemas.Live]*schemas.Live{nil: nil}
	for i, x := range m.sights {
		if _, ok := allowed[x.allowed]; !ok {
			allowed[x.allowed] = live.Resized(*x.allowed, perPod, p.Workload.MaxReplicas)
		}
		m.sights[i].allowed = allowed[x.allowed]
	}
	return newReview(p, r.start, m)
}
