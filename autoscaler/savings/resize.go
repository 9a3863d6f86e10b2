package savings

import (
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// Beats reports whether the advice saves more than the CPU request of a size, which may be nil. They exclude
// each other: see [Saving.Resize].
func (s *Saving) Beats(size *Size) bool {
	return size != nil && size.Requests[schemas.CPU] > 0 && s.Recommended.ReplicaMinutes < size.share*s.Today.ReplicaMinutes
}

// Resize makes another CPU request, which [SizeOf] has returned for the same days, the advice. The
// other settings were chosen for pods of today's size, so they are dropped. Floors stay if they still pay.
func (s *Saving) Resize(size *Size, from, to time.Time, price tuning.Price) error {
	if size.Requests[schemas.CPU] == 0 {
		return nil
	}
	ways := []Way{{}}
	if s.Advice.Floors {
		ways = append(ways, Way{Floors: Forecast, Price: price})
	}
	totals, err := Try(size.workload, from, to, ways)
	if err != nil {
		return err
	}
	alone, floors := &totals[0], &totals[len(totals)-1]
	s.Advice, s.Recommended = Advice{MaxTooLow: s.Advice.MaxTooLow, Text: "floors would not help"}, *alone
	if price.CostOf(floors, alone) < (1-worthwhile)*price.CostOf(alone, alone) {
		s.Advice.Floors, s.Advice.Text, s.Recommended = true, switchToAuto, *floors
	}
	s.Withheld, s.Instead = nil, ""
	s.Advised = s.unbounded
	s.Advice.Text = s.text(size.workload, s.Advice.Text)
	return nil
}
