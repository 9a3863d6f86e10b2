package replicas

import (
	"math"
	"sort"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// ClampScaleUp raises a floor early, because the user's scale-up policies allow only small steps.
const ClampScaleUp = "ScaleUp"

// LongestRamp is the longest time by which a floor begins to rise early.
const LongestRamp = 3 * time.Hour

// StepUp returns the most replicas that one step allows from a number. Percent is rounded up as by the
// autoscaler, and the first pod may always start.
func StepUp(l *schemas.ScaleUpLimit, from int32) int32 {
	byPods := int64(l.Pods)
	byPercent := int64(math.Ceil(float64(max(from, 1)) * float64(l.Percent) / 100))
	if from == 0 {
		byPercent = min(byPercent, 1)
	}
	step := max(byPods, byPercent)
	if l.Smaller && byPods > 0 && byPercent > 0 {
		step = min(byPods, byPercent)
	}
	return int32(min(int64(from)+step, schemas.MaxReplicas))
}

// stepsBefore returns the fewest replicas from which some steps reach a number.
func stepsBefore(l *schemas.ScaleUpLimit, n int32, steps int) int32 {
	for ; steps > 0 && n > 0; steps-- {
		n = int32(sort.Search(int(n), func(from int) bool { return StepUp(l, int32(from)) >= n }))
	}
	return n
}

// Ramp returns the floor that is needed until an instant so that all later floors can be reached in time,
// step by step. Need returns the floor that is due at a later instant, and most is the highest one. The
// result is 0 without a limit, and if the limit allows no step.
func Ramp(l *schemas.ScaleUpLimit, most int32, until time.Time, need func(at time.Time) int32) int32 {
	if l == nil || l.PeriodSeconds <= 0 || l.Pods == 0 && l.Percent == 0 {
		return 0
	}
	var floor int32
	steps := 0
	reachable := most // from which the highest floor is reached in these steps
	for ahead := time.Duration(0); ahead < LongestRamp; ahead += MoveEvery {
		due := 1 + int(ahead/time.Second)/int(l.PeriodSeconds)
		reachable, steps = stepsBefore(l, reachable, due-steps), due
		if reachable <= floor {
			break
		}
		floor = max(floor, stepsBefore(l, min(need(until.Add(ahead)), most), steps))
	}
	return floor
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
