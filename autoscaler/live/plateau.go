package live

import (
	"slices"

	"github.com/self-scaling/self-scaling/autoscaler/internal/flatness"
	"github.com/self-scaling/self-scaling/schemas"
)

// escapes is the usage, as a multiple of the target, from which the autoscaler adds pods fast enough
// by itself.
const escapes = 1.25

// Plateau reports whether the usage of pods has gone flat under a raised target, and at which share
// of their request. They may be unable to use more, and the autoscaler then misses what the user's
// own target would show it. The readings are shares of the request, a minute apart, and an unknown
// one is NaN.
func Plateau(p *schemas.Policy, readings []float64) (float64, bool) {
	if n := len(readings); n == 0 || !(readings[n-1] > p.CPUUtilization) {
		return 0, false // as in most minutes
	}
	last := flatness.Last(readings)
	if last == nil || slices.Min(last) <= p.CPUUtilization || slices.Max(last) >= escapes*p.TunedTarget {
		return 0, false
	}
	return slices.Max(last), true
}
