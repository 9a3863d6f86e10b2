package startup

import (
	"cmp"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// SetUsual gives a setup the usual start of the setups that were recorded over some time, and all their
// rollouts. What none of them has stays as it is. An unknown setup is nil.
func SetUsual(s *schemas.Setup, recorded []*schemas.Setup) {
	var startUps, warmUpTimes []schemas.Duration
	var startCPUs, warmUpCPUs []float64
	var rollouts []time.Time
	for i, r := range recorded {
		if r == nil {
			continue
		}
		if r.StartUp > 0 {
			startUps = append(startUps, r.StartUp)
		}
		if r.StartCPU > 0 {
			startCPUs = append(startCPUs, r.StartCPU)
		}
		if r.WarmUp != nil {
			warmUpCPUs = append(warmUpCPUs, r.WarmUp.CPU)
		}
		if r.WarmUp != nil && r.WarmUp.CPU > 0 {
			warmUpTimes = append(warmUpTimes, r.WarmUp.For)
		}
		if i == 0 || r != recorded[i-1] {
			rollouts = append(rollouts, r.Rollouts...)
		}
	}
	s.StartUp = cmp.Or(quantile(startUps, .5), s.StartUp)
	s.StartCPU = cmp.Or(quantile(startCPUs, .5), s.StartCPU)
	if warmUpCPUs != nil {
		// A measurement that ends before the warm-up does sees only its beginning.
		s.WarmUp = &schemas.WarmUp{CPU: quantile(warmUpCPUs, .5), For: quantile(warmUpTimes, .75)}
	}
	if rollouts != nil {
		slices.SortFunc(rollouts, time.Time.Compare)
		s.Rollouts = slices.CompactFunc(rollouts, func(a, b time.Time) bool { return a.Sub(b).Abs() <= schemas.WarmAfter })
	}
}

// quantile sorts values, and returns the one at a level. It returns 0 if there are none.
func quantile[T ~int64 | ~float64](values []T, level float64) T {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[int(level*float64(len(values)))]
}
