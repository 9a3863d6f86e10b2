package savings

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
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
	s.Advice, s.Recommended = Advice{MaxTooLow: s.Advice.MaxTooLow, Text: "no floors"}, *alone
	if price.CostOf(floors, alone) < (1-worthwhile)*price.CostOf(alone, alone) {
		s.Advice.Floors, s.Advice.Text, s.Recommended = true, "switch on", *floors
	}
	s.Advice.Text = strings.Join(append([]string{s.Advice.Text}, s.remarks(size.workload)...), ", ")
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
	rule := fmt.Sprintf("pods were not seen above %s in the last week, and an autoscaler never adds pods that cannot exceed its target. Run a load test that keeps them above that for three minutes, and then the report again", w.spell(needed))
	if needed == 0 {
		assumed.Capacity = maps.Clone(w.Capacity)
		assumed.Capacity[w.Load()] = schemas.Capacity{Share: 1, From: schemas.FromPolicy}
		setting := "peakUtilization"
		if w.Load() == schemas.Custom {
			setting = "loadPerPod"
		}
		lacks, rule = "a stated capacity", fmt.Sprintf("that assumes that a pod serves %s, which nothing shows. Measure what it serves, and state it with %s", w.spell(1), setting)
	}
	totals, err := Try(&assumed, from, to, []Way{{Target: cmp.Or(s.Advice.Target, w.Target())}, {Target: target}})
	if err != nil {
		return err
	}
	saved := 1 - totals[1].ReplicaHours()/totals[0].ReplicaHours()
	if !(saved >= worthwhile) {
		return nil
	}
	gain := fmt.Sprintf("target %s would save %.0f %%", w.spell(target), 100*saved)
	s.Advice.Withheld = fmt.Sprintf("%s of the replica-hours (bad minutes without floors: %d instead of %d), but %s", gain, totals[1].UnderProvisionedMinutes, totals[0].UnderProvisionedMinutes, rule)
	if s.Advice.Leave() && price.CostOf(&totals[1], &totals[0]) < price.CostOf(&totals[0], &totals[0]) {
		s.Advice.Text = strings.Join(append([]string{fmt.Sprintf("leave it for now: %s, but needs %s", gain, lacks)}, s.remarks(w)...), ", ")
	}
	return nil
}
