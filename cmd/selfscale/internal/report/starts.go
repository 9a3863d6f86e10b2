package report

import (
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/schemas"
)

const minutesADay = int(day / time.Minute)

// noteStart adds the start of a bucket if it differs from the one before. Each day has its first one,
// because days are kept one by one.
func (w *workload) noteStart(minute int, s *schemas.Setup) {
	if s.WarmUp == nil && s.Rollouts == nil && s.StartCPU == 0 {
		return
	}
	next := comparison.Start{Minute: minute, Setup: (&schemas.Setup{StartCPU: s.StartCPU, WarmUp: s.WarmUp, Rollouts: s.Rollouts}).String()}
	if n := len(w.Starts); n > 0 && w.Starts[n-1].Setup == next.Setup && w.Starts[n-1].Minute/minutesADay == minute/minutesADay {
		return
	}
	w.Starts = append(w.Starts, next)
}

// startsOn returns the starts of the day that begins with a minute, counted from that minute.
func (w *workload) startsOn(first int) (day []comparison.Start) {
	for _, s := range w.Starts {
		if first <= s.Minute && s.Minute < first+minutesADay {
			day = append(day, comparison.Start{Minute: s.Minute - first, Setup: s.Setup})
		}
	}
	return day
}
