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
	// Floors says that mode Auto is worth its price.
	Floors bool
	// Target is another [replay.Workload.Target] for the autoscaler, and MinReplicas another
	// minReplicas. 0 means that the present one is right.
	Target      float64
	MinReplicas int32
	// OffPeakMinReplicas is that setting of a policy, or 0.
	OffPeakMinReplicas int32
	// Stabilization is another stabilization window for scaling down, or 0.
	Stabilization time.Duration
	// Apply says that Target and Stabilization count on floors. self-scaling should then set them
	// (tuning: apply), so that they end with the floors.
	Apply bool
	// MaxTarget is the maxTarget of a policy that keeps Apply safe, or 0 for the default.
	MaxTarget float64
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

// advise fills in the advice, what following it comes to, and what is withheld. It returns the review within the
// bounds of the advice.
func (s *Saving) advise(search *search, next *schemas.Choice) (*tuning.Review, error) {
	best, err := search.best()
	if err != nil {
		return nil, err
	}
	unproven, briefly, err := search.unproven(&best)
	if err != nil {
		return nil, err
	}
	refused := search.refused(&best)
	s.Advice, s.Recommended = best.Advice, best.totals
	s.Advice.Withheld = unproven
	s.Withheld = slices.DeleteFunc([]string{refused, unproven}, func(text string) bool { return text == "" })
	s.Instead = search.offPeakInstead(&best)
	parts := best.steps(search.w)
	switch {
	case !best.Leave():
	case briefly != "":
		parts = []string{keep + " for now: " + briefly}
	case refused != "":
		parts = []string{keep + ": a cheaper setting would not be safe"}
	case s.paid(search.price):
		parts = []string{keep + ": in the last week, a change would have gained too little"}
	case s.Today.UnderProvisionedMinutes == 0 && next.Alone.Short == 0:
		parts = []string{keep + ": it has no bad minutes"}
	case s.Advised != s.Today:
		parts = []string{keep + ": a change would gain too little"}
	default:
		parts = []string{keep + ": floors would not help"}
	}
	if n := search.w.OffPeakMin; 0 < n && n < search.w.MinReplicas && best.OffPeakMinReplicas == 0 {
		parts = append(parts, "an off-peak minimum would gain too little, or not be safe")
	}
	s.Advice.Text = s.text(search.w, parts...)
	return best.review, nil
}

// The beginnings of the two most common recommendations.
const (
	keep         = "keep the HPA as it is"
	switchToAuto = "switch to Auto"
)

// settings names the target and the window of the advice.
func (a *Advice) settings(w *Workload) (all []string) {
	if a.Target > 0 {
		all = append(all, "target "+w.spell(a.Target))
	}
	if a.Stabilization > 0 {
		all = append(all, fmt.Sprintf("scale-down window %.0f s", a.Stabilization.Seconds()))
	}
	return all
}

// bounds names the limits of the advice within which the nightly tuning chooses.
func (a *Advice) bounds() (all []string) {
	if a.MinReplicas > 0 {
		all = append(all, fmt.Sprintf("minReplicas %d", a.MinReplicas))
	}
	if a.OffPeakMinReplicas > 0 {
		all = append(all, fmt.Sprintf("offPeakMinReplicas %d", a.OffPeakMinReplicas))
	}
	if a.MaxTarget > 0 {
		all = append(all, fmt.Sprintf("maxTarget %.0f", 100*a.MaxTarget))
	}
	return all
}

// named names all that an advice changes, such as "target 80 % with minReplicas 5 and floors".
func (a *Advice) named(w *Workload) string {
	all := append(a.settings(w), a.bounds()...)
	if a.Floors {
		all = append(all, "floors")
	}
	if last := len(all) - 1; last > 1 {
		return all[0] + " with " + strings.Join(all[1:last], ", ") + " and " + all[last]
	}
	return strings.Join(all, " with ")
}

// steps says what the user has to do to follow the advice.
func (a *Advice) steps(w *Workload) (steps []string) {
	both, condition := strings.Join(a.settings(w), " and "), ""
	if a.Target > 0 {
		condition = ", " + w.Condition(a.Target)
	}
	switch {
	case a.Apply:
		steps = append(steps, switchToAuto+" with --tuning apply, which sets "+both+condition)
	case a.Floors:
		steps = append(steps, switchToAuto)
	}
	if both != "" && !a.Apply {
		steps = append(steps, "set "+both+" in your autoscaler"+condition)
	}
	if a.MaxTarget > 0 {
		steps = append(steps, fmt.Sprintf("set maxTarget to %.0f in its policy, because a higher target adds too many bad minutes", 100*a.MaxTarget))
	}
	if a.MinReplicas > 0 {
		steps = append(steps, fmt.Sprintf("lower minReplicas from %d to %d, which is enough at night", w.MinReplicas, a.MinReplicas))
	}
	if n := a.OffPeakMinReplicas; n > 0 {
		steps = append(steps, fmt.Sprintf("set offPeakMinReplicas to %d in its policy, so that minReplicas falls in quiet hours", n))
	}
	return steps
}

// Condition says what a raised target assumes: the autoscaler lets pods exceed it by its tolerance.
func (w *Workload) Condition(target float64) string {
	return tuning.Condition(&w.Workload, target)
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

// paid reports whether the choices of the nightly tuning have paid on the judged days.
func (s *Saving) paid(price tuning.Price) bool {
	return price.CostOf(&s.Advised, &s.Today) < (1-noticed)*price.CostOf(&s.Today, &s.Today)
}

// tolerated is the number of minutes for which maxReplicas may be too low without a word.
const tolerated = 10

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
