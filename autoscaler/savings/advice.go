package savings

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// Advice says what to change about a workload.
type Advice struct {
	// Floors says that floors are worth their price.
	Floors bool
	// Target is another [replay.Workload.Target] for the autoscaler, and MinReplicas another
	// minReplicas. 0 means that the present one is right.
	Target      float64
	MinReplicas int32
	// Stabilization is another stabilization window for scaling down, or 0.
	Stabilization time.Duration
	// Apply says that Target and Stabilization count on floors. self-scaling should then set them
	// (tuning: apply), so that they end with the floors.
	Apply bool
	// MaxTooLow is the number of minutes in which not even maxReplicas served the demand. They
	// do not count as short of pods.
	MaxTooLow int
	// Text says all of it in a few words.
	Text string
	// Withheld names a higher target that a safety rule holds back, with its saving and the evidence
	// that it needs, or is "".
	Withheld string
}

// Leave reports whether the workload is best left as it is.
func (a *Advice) Leave() bool {
	return !a.Floors && a.Target == 0 && a.MinReplicas == 0 && a.Stabilization == 0
}

// advise returns the advice of the newest choice, if that is worth a change. Least is the
// minReplicas that is enough, or 0.
func advise(w *Workload, next *schemas.Choice, least int32, price tuning.Price, s *Saving) Advice {
	a := Advice{MaxTooLow: s.Today.UnservableMinutes}
	paid := s.paid(price)
	if next != nil && paid && price.Cost(&next.Best, &next.Alone) < (1-worthwhile)*price.Cost(&next.Alone, &next.Alone) {
		a.Floors = next.Best.Quantile > 0
		if next.Best.Target != next.Alone.Target {
			a.Target = next.Best.Target
		}
		a.MinReplicas, a.Stabilization = least, time.Duration(next.Best.StabilizationSeconds)*time.Second
	}
	a.Apply = a.Floors && w.Borrows() && (a.Target > 0 || a.Stabilization > 0)
	parts := a.steps(w)
	switch {
	case s.Days == 0:
		parts = []string{"not simulated: no day has enough usage data"}
	case next == nil:
		parts = []string{"no recommendation yet: that needs a week of usage"}
	case a.Leave() && paid:
		parts = []string{keep + ": in the last week, a change would have gained too little"}
	case a.Leave() && s.Today.UnderProvisionedMinutes == 0 && next.Alone.Short == 0:
		parts = []string{keep + ": it has no bad minutes"}
	case a.Leave() && s.Advised != s.Today:
		parts = []string{keep + ": a change would gain too little"}
	case a.Leave():
		parts = []string{keep + ": floors would not help"}
	}
	a.Text = s.text(w, parts...)
	return a
}

// The beginnings of the two most common recommendations.
const (
	keep         = "keep the HPA as it is"
	switchToAuto = "switch to Auto"
)

// steps says what the user has to do to follow the advice.
func (a *Advice) steps(w *Workload) (steps []string) {
	var settings []string
	if a.Target > 0 {
		settings = append(settings, "target "+w.spell(a.Target))
	}
	if a.Stabilization > 0 {
		settings = append(settings, fmt.Sprintf("scale-down window %.0f s", a.Stabilization.Seconds()))
	}
	both := strings.Join(settings, " and ")
	switch {
	case a.Apply:
		steps = append(steps, switchToAuto+" with --tuning apply, which sets "+both)
	case a.Floors:
		steps = append(steps, switchToAuto)
	}
	if both != "" && !a.Apply {
		steps = append(steps, "set "+both+" in your autoscaler")
	}
	if a.MinReplicas > 0 {
		steps = append(steps, fmt.Sprintf("lower minReplicas from %d to %d, which is enough at night", w.MinReplicas, a.MinReplicas))
	}
	return steps
}

// text joins the parts of a recommendation with the remarks on its workload.
func (s *Saving) text(w *Workload, parts ...string) string {
	return strings.Join(append(parts, s.remarks(w)...), "; ")
}

// remarks name what is wrong with a workload, whatever the advice is.
func (s *Saving) remarks(w *Workload) (parts []string) {
	if w.MemoryBlocks() {
		parts = append(parts, "the memory target keeps the HPA from scaling down")
	}
	if w.Capacity[schemas.CPU].From == schemas.FromLimit && s.Today.UnderProvisionedMinutes > 0 {
		parts = append(parts, "pods were at the CPU limit for "+replicas.Count(int32(s.Today.UnderProvisionedMinutes), "minute"))
	}
	if n := s.Today.UnservableMinutes; n > tolerated {
		parts = append(parts, fmt.Sprintf("maxReplicas %d was too low for %s", w.MaxReplicas, replicas.Count(int32(n), "minute")))
	}
	return parts
}

// spell returns a share of what a pod requests or serves, as a target of the autoscaler has it.
func (w *Workload) spell(share float64) string {
	if w.Load() == schemas.Custom {
		return replicas.Quantity(schemas.Custom, w.Within(schemas.Custom, share))
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// paid reports whether the changes that were advised on the judged days have paid. If they have
// not, the newest choice is no reason for another one.
func (s *Saving) paid(price tuning.Price) bool {
	return price.CostOf(&s.Advised, &s.Today) < (1-noticed)*price.CostOf(&s.Today, &s.Today)
}

const (
	// fewest is the lowest minReplicas that is advised. Fewer pods are a question of
	// availability, not of load.
	fewest = 3
	// worthwhile is the share of the cost that a change must save: people have to review it.
	worthwhile = .03
	// noticed is the share of the cost that a change must have saved on the judged days.
	noticed = .01
	// tolerated is the number of minutes for which maxReplicas may be too low without a word.
	tolerated = 10
	// few is the number of minutes in a week that a workload may be short for longer than today.
	few = 2
)

// spare tries a lower minReplicas where the autoscaler's own one is more than the workload
// needs at night: as few as it needs or, if that is too few for the morning, half as many
// fewer. It replaces the advised settings of the days for which the week before speaks for the
// lower number. If that of the newest choice does, too, spare changes the choice, and returns
// the number. It otherwise returns 0.
func spare(w *Workload, own *tuning.Review, from time.Time, price tuning.Price, days []walk, next *schemas.Choice) (int32, error) {
	if next == nil || w.pinned() || w.MemoryBlocks() || w.QueueTarget > 0 { // an empty queue keeps no other pods, should the floors end
		return 0, nil
	}
	low := max(nightly(w, from), w.FewestReplicas)
	for _, least := range slices.Compact([]int32{low, (low + w.MinReplicas) / 2}) {
		if least >= w.MinReplicas {
			break
		}
		review := own.With(least)
		then, err := review.Next(price)
		if err != nil {
			return 0, err
		}
		if !better(then, next, price) {
			continue
		}
		tried, err := review.Walk(price)
		if err != nil {
			return 0, err
		}
		for i := range tried {
			if better(tried[i].Choice, days[i].Choice, price) {
				days[i].review, days[i].advised = review, &tried[i]
			}
		}
		next.Best = then.Best
		return least, nil
	}
	return 0, nil
}

// better reports whether the best setting with a lower minReplicas is clearly better.
func better(lower, own *schemas.Choice, price tuning.Price) bool {
	if lower == nil || own == nil || lower.Best.Short > own.Alone.Short+few {
		return false
	}
	return price.Cost(&lower.Best, &own.Alone) < (1-worthwhile)*price.Cost(&own.Best, &own.Alone)
}

// nightly returns the number of pods that the workload needs when it needs the fewest: the
// highest such number of the days before an instant, with a fifth to spare. It returns the
// present minReplicas if nothing is known.
func nightly(w *Workload, before time.Time) int32 {
	most, known := int32(0), false
	for d := 1; d <= tuning.Days; d++ {
		var needs []int32
		for m := 0; m < minutesADay; m += 5 {
			if n, ok := wanted(&w.Workload, before.Add(-time.Duration(d)*day+time.Duration(m)*time.Minute)); ok {
				needs = append(needs, n)
			}
		}
		if len(needs) > 0 {
			slices.Sort(needs)
			most, known = max(most, needs[len(needs)/6]), true // the four quietest hours
		}
	}
	if !known {
		return w.MinReplicas
	}
	return max(fewest, int32(math.Ceil(1.2*float64(most))))
}

// wanted returns the number of pods that the autoscaler wants in the long run at the demand of a
// minute.
func wanted(w *replay.Workload, at time.Time) (int32, bool) {
	most, known := int32(0), false
	if need := w.Need(at); w.QueueTarget > 0 && !math.IsNaN(need) {
		most, known = replicas.Ceil(need, 1), true
	}
	for r, u := range w.Utilization {
		trace := w.Demand[r]
		if v := trace.At(at); !math.IsNaN(v) && w.Within(r, u) > 0 {
			most, known = max(most, replicas.Ceil(v, w.Within(r, u))), true
		}
	}
	return most, known
}
