package runtime

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/schemas"
)

// peakDays is the number of days from which the later peaks are taken.
const peakDays = 7

// extendPeaks continues the peaks of a forecast to its end, so that a plan covers them all day.
// Forecasters know those of the first hours. A later one is as far above its mean as it was at that
// time of the last days, quantile by quantile.
func extendPeaks(f *schemas.Forecast, c *framework.Candidate) *schemas.Forecast {
	s := c.Series[f.Resource]
	unused := f.Resource == schemas.Memory && (!c.Policy.Names(schemas.Memory) || c.Pods != nil) // by floors; peaks fill the store
	if f.PeakSteps() == 0 || s.Max == nil || unused {
		return f
	}
	day := schemas.StepsPerDay(s.Step)
	f.Peaks = slices.Grow(slices.Clip(f.Peaks), len(f.Values)-len(f.Peaks))
	above, known := []float64{0}, make([]float64, 0, peakDays)
	for step := f.PeakSteps(); step < f.Steps(); step++ {
		known = known[:0]
		for i := s.Len() + step%day - day; i >= 0 && len(known) < peakDays; i -= day {
			if d := s.Max[i] - s.Mean[i]; !math.IsNaN(d) {
				known = append(known, max(0, d))
			}
		}
		if slices.Sort(known); len(known) > 0 {
			above = append(above[:0], known...)
		}
		for i, mean := range f.Row(step) {
			f.Peaks = append(f.Peaks, min(mean+above[int(f.Levels[i]*float64(len(above)))], f.Resource.Limit()))
		}
	}
	return f
}
