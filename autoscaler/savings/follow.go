package savings

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// follow fills Recommended. A setting for the user's manifest holds on all days, and one that
// self-scaling sets is chosen each night.
func (s *Saving) follow(w *Workload, from, to time.Time, price tuning.Price) error {
	a, policy := &s.Advice, schemas.DefaultPolicy()
	way, unchanged := Way{MinReplicas: a.MinReplicas, Target: a.Target, Stabilization: a.Stabilization}, s.Today
	switch {
	case a.Apply:
		policy.Tuning = schemas.TuningApply
		way, unchanged = Way{MinReplicas: a.MinReplicas, Floors: Forecast, Price: price, Policy: &policy}, s.Advised
	case a.Floors:
		way.Floors, way.Price, unchanged = Forecast, price, s.Floors
	}
	if way.MinReplicas == 0 && way.Target == 0 && way.Stabilization == 0 {
		s.Recommended = unchanged
		return nil
	}
	totals, err := Try(w, from, to, []Way{way})
	if err == nil {
		s.Recommended = totals[0]
	}
	return err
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
	s.Advice.Text = s.text(size.workload, s.Advice.Text)
	return nil
}

// withhold fills the Withheld of the advice, if the target that a rule holds back would be worth a change.
func (s *Saving) withhold(w *Workload, past *tuning.Past, next *schemas.Choice, from, to time.Time, price tuning.Price) error {
	if next == nil {
		return nil
	}
	target, needed := past.Withheld(next.Reached.Cores)
	if target == 0 {
		return nil
	}
	assumed, lacks := *w, "a load test"
	rule := fmt.Sprintf("pods were not seen above %s in the last week. If they cannot exceed its target, the autoscaler never scales up. Run a load test that keeps them above %[1]s for three minutes, and then run the report again", w.spell(needed))
	if needed == 0 {
		assumed.Capacity = maps.Clone(w.Capacity)
		assumed.Capacity[w.Load()] = schemas.Capacity{Share: 1, From: schemas.FromPolicy}
		setting := "peakUtilization"
		if w.Load() == schemas.Custom {
			setting = "loadPerPod"
		}
		lacks, rule = "the measured capacity of a pod", fmt.Sprintf("that assumes that a pod can serve %s, which the data does not show. Measure what a pod can serve, and state it with %s", w.spell(1), setting)
	}
	totals, err := Try(&assumed, from, to, []Way{{Target: cmp.Or(s.Advice.Target, w.Target())}, {Target: target}})
	if err != nil {
		return err
	}
	saved := 1 - totals[1].ReplicaHours()/totals[0].ReplicaHours()
	if !(saved >= worthwhile) {
		return nil
	}
	gain := fmt.Sprintf("target %s would save %.0f %% of the replica-hours", w.spell(target), 100*saved)
	s.Advice.Withheld = fmt.Sprintf("%s (bad minutes without floors: %d instead of %d), but %s", gain, totals[1].UnderProvisionedMinutes, totals[0].UnderProvisionedMinutes, rule)
	if s.Advice.Leave() && price.CostOf(&totals[1], &totals[0]) < price.CostOf(&totals[0], &totals[0]) {
		s.Advice.Text = s.text(w, fmt.Sprintf("%s for now: %s, but first needs %s", keep, gain, lacks))
	}
	return nil
}
