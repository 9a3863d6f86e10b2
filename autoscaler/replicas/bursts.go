package replicas

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// WithoutBursts returns a forecast whose next peaks lack the reliable hourly bursts of a timetable. It returns f
// itself if there are none. The timetable may be nil.
//
// Deprecated: Decisions no longer have a timetable. They use [BesideLive].
func WithoutBursts(f *schemas.Forecast, t *schemas.Timetable) *schemas.Forecast {
	out := f
	for step := 0; t != nil && step < f.PeakSteps(); step++ {
		var top schemas.Burst
		for m := range int(f.Step / time.Minute) {
			for b := range t.Due(int(f.Time(step).Unix()/60) + m) {
				if b.Hourly() && b.Rises[0] > max(t.Quiet, top.Rises[0]) {
					top = *b
				}
			}
		}
		peak := f.PeakAt(step, medianLevel)
		if top.Hours == 0 || !(peak > 0) {
			continue
		}
		if out == f {
			own := *f
			own.Peaks, out = slices.Clone(f.Peaks), &own
		}
		// The median peak is a load plus the rise from it. The other quantiles shrink alike.
		rise := float64(top.Rises[0])
		fixed := rise * top.Growth(0)
		load := (peak - fixed) / (1 + rise*top.Growth(1) - fixed)
		for i := range f.Levels {
			out.PeakRow(step)[i] *= max(0, load/peak)
		}
	}
	return out
}
