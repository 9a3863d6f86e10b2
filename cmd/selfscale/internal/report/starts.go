package report

import (
	"time"

	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

// start is the warm-up and the newest rollout of a workload, as they were known from a minute of the input on.
type start struct {
	Minute int
	// Setup is a [schemas.Setup] with only those two and the CPU of a start, as a string.
	Setup string
}

const minutesADay = int(day / time.Minute)

// noteStart adds the start of a bucket if it differs from the one before. Each day has its first one,
// because days are kept one by one.
func (w *workload) noteStart(minute int, s *schemas.Setup) {
	if s.WarmUp == nil && s.Rollouts == nil && s.StartCPU == 0 {
		return
	}
	next := start{minute, (&schemas.Setup{StartCPU: s.StartCPU, WarmUp: s.WarmUp, Rollouts: s.Rollouts}).String()}
	if n := len(w.starts); n > 0 && w.starts[n-1].Setup == next.Setup && w.starts[n-1].Minute/minutesADay == minute/minutesADay {
		return
	}
	w.starts = append(w.starts, next)
}

// startsOn returns the starts of the day that begins with a minute, counted from that minute.
func (w *workload) startsOn(first int) (day []start) {
	for _, s := range w.starts {
		if first <= s.Minute && s.Minute < first+minutesADay {
			day = append(day, start{s.Minute - first, s.Setup})
		}
	}
	return day
}

// setUsualStart gives a setup the CPU of a start, the warm-up and the rollouts that were measured.
func (w *workload) setUsualStart(s *schemas.Setup) {
	var recorded []*schemas.Setup
	for _, start := range w.starts {
		if setup, err := schemas.ParseSetup(start.Setup); err == nil {
			recorded = append(recorded, setup)
		}
	}
	startup.SetUsual(s, recorded)
}
