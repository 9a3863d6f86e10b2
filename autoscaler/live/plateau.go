package live

import (
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// flat is the share by which the readings of a plateau differ at most.
	flat = .01
	// brief is the number of flat readings that are a plateau at the highest usage of their hour.
	// Below it, twice as many are.
	brief = 5
	// escapes is the usage, as a multiple of the target, from which the autoscaler adds pods fast
	// enough by itself.
	escapes = 1.25
)

// Plateau reports whether the usage of pods has gone flat under a raised target, and at which share
// of their request. They may be unable to use more, and the autoscaler then misses what the user's
// own target would show it. The readings are shares of the request, a minute apart, and an unknown
// one is NaN.
func Plateau(p *schemas.Policy, readings []float64) (float64, bool) {
	level := func(n int) (float64, bool) {
		if len(readings) < n {
			return 0, false
		}
		low, high := slices.Min(readings[len(readings)-n:]), slices.Max(readings[len(readings)-n:])
		return high, high <= low*(1+flat) && low > p.CPUUtilization && high < escapes*p.TunedTarget
	}
	high, ok := level(brief)
	if ok && slices.ContainsFunc(readings[max(0, len(readings)-60):], func(v float64) bool { return v > high*(1+flat) }) {
		return level(2 * brief)
	}
	return high, ok
}
