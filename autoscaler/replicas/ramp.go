package replicas

import (
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// ClampScaleUp raises a floor early, because the user's scale-up policies allow only small steps.
const ClampScaleUp = "ScaleUp"

// LongestRamp is the longest time by which a floor begins to rise early.
const LongestRamp = sizing.LongestRamp

// StepUp returns the most replicas that one step allows from a number. Percent is rounded up as by the
// autoscaler, and the first pod may always start.
func StepUp(l *schemas.ScaleUpLimit, from int32) int32 { return sizing.StepUp(l, from) }

// Ramp returns the floor that is needed until an instant so that all later floors can be reached in time,
// step by step. Need returns the floor that is due at a later instant, and most is the highest one. The
// result is 0 without a limit, and if the limit allows no step.
func Ramp(l *schemas.ScaleUpLimit, most int32, until time.Time, need func(at time.Time) int32) int32 {
	return sizing.Ramp(l, most, until, need)
}

// source is the forecast of a resource that takes part in a decision.
type source struct {
	forecast      *schemas.Forecast
	request, idle float64
}

// riseEarly raises a decision and its parts to their [Ramp]. Next is the time of the next decision.
func riseEarly(d *schemas.Decision, c course, sources []source, next time.Time) {
	if d.Policy.ScaleUp == nil || d.Formula == schemas.FormulaClassic {
		return
	}
	need := func(at time.Time) (n int32) {
		for _, s := range sources {
			demands, ok := demandsOf(d, s.forecast, s.request, at, at.Add(Covered(d.Policy.LeadTime)))
			if !ok {
				continue
			}
			rest(d, demands, s.idle)
			for _, x := range demands {
				n = max(n, x.Replicas)
			}
		}
		return n
	}
	highest := Ramp(d.Policy.ScaleUp, d.Policy.MaxReplicas, next, need)
	for i := range c {
		p := &c[i]
		early := Ramp(d.Policy.ScaleUp, d.Policy.MaxReplicas, p.from.Add(MoveEvery), need)
		p.replicas = max(p.replicas, early)
		if p.from.Before(next) {
			highest = max(highest, early)
		}
	}
	if highest > d.MinReplicas {
		clamp(d, ClampScaleUp, d.MinReplicas, limited(d, highest), "more is needed later, and behavior.scaleUp of the autoscaler allows only small steps")
	}
}
