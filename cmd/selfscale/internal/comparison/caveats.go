package comparison

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// calm is the most bad minutes a week of a calm workload.
	calm = 5
	// fits is the least match, in percent, at which a replay stands for the real pods.
	fits = 70
)

// misses reports whether the replay is far from the pods that there really were.
func (w *Workload) misses() bool { return w.Match != nil && *w.Match < fits }

// verdicts returns the steps of the advice, and its warnings.
func (w *Workload) verdicts() []string {
	if w.Advice.Skipped {
		return []string{w.Advice.Text}
	}
	all := strings.Split(w.Advice.Text, "; ")
	if w.Size != nil {
		all = append(all, "resize the pods (see below)")
	}
	switch {
	case w.misses():
		all = append(all, fmt.Sprintf("doubtful: the simulated number of pods matches the real one in only %d %% of the minutes", *w.Match))
	case w.AtLeast && w.Advice.SelfScaling:
		all = append(all, "the cost may be higher (see below)")
	}
	return all
}

// bargains returns a line for the bursty workloads and one for the steady ones, which gain different
// things. It is empty unless there are both.
func (r *Report) bargains() (lines []string) {
	for _, kind := range []string{"bursty", "steady"} {
		part, n := Report{Priced: r.Priced}, 0
		for i := range r.Workloads {
			if w := &r.Workloads[i]; !w.Advice.Skipped && (7*w.Today.BadMinutes <= calm*w.Days) == (kind == "steady") {
				part.Total.add(&w.Outcomes)
				n++
			}
		}
		if n == 0 {
			return nil
		}
		rule := map[string]string{"bursty": "over", "steady": "up to"}[kind]
		lines = append(lines, fmt.Sprintf("As recommended, for %s (%s %d bad minutes a week): %s.", Counted(n, kind+" workload", kind+" workloads"), rule, calm, part.compared(&part.Total.Recommended)))
	}
	return lines
}

// withheld returns the notes on savings that a safety rule holds back. The first sentence of each has all
// conditions. The others say how to meet them, and are not repeated.
func (r *Report) withheld() (notes []string) {
	said := map[string]bool{}
	for i := range r.Workloads {
		for _, text := range r.Workloads[i].Withheld {
			sentences := strings.Split(text, ". ")
			note := fmt.Sprintf("Not recommended yet for %s: %s.", r.Workloads[i].of.Label(), sentences[0])
			for _, remedy := range sentences[1:] {
				if !said[remedy] {
					note += " " + remedy + "."
				}
				said[remedy] = true
			}
			notes = append(notes, note)
		}
	}
	if len(notes) > maxRows {
		notes = append(notes[:maxRows], fmt.Sprintf("%d more savings are not recommended yet; -o json has all of them.", len(notes)-maxRows))
	}
	return notes
}

// instead returns the notes on off-peak minimums that could replace a recommended minReplicas.
func (r *Report) instead() (notes []string) {
	for i := range r.Workloads {
		if w := &r.Workloads[i]; w.saving != nil && w.saving.Instead != "" && len(notes) < maxRows {
			notes = append(notes, fmt.Sprintf("For %s, there is another way: %s.", w.of.Label(), w.saving.Instead))
		}
	}
	return notes
}

// notLowered returns a note on the workloads for which the off-peak minimum of the user is too high to lower anything.
func (r *Report) notLowered(offPeakMin int32) []string {
	var names []string
	for i := range r.Workloads {
		if w := &r.Workloads[i]; !w.Advice.Skipped && offPeakMin > 0 && offPeakMin >= w.MinReplicas {
			names = append(names, w.of.Label())
		}
	}
	if names == nil {
		return nil
	}
	return []string{fmt.Sprintf("--off-peak-min %d is not below the minReplicas of %s, so no lower minimum was tried there. Without the flag, the report looks for one.", offPeakMin, SomeOf(names))}
}

// caveats returns the notes on the capacities that were taken, and on replays that miss.
func (r *Report) caveats() []string {
	var notes, missed, limited, coarse, overBudget, lowered, offPeak []string
	var enough float64 // the budget for all of them
	taken, conditions := map[string][]string{}, map[string][]string{}
	for i := range r.Workloads {
		w := &r.Workloads[i]
		if w.Capacity != "" {
			capacity := w.Capacity
			if w.Load == nil {
				capacity = "a CPU usage of " + capacity
			}
			taken[capacity] = append(taken[capacity], w.of.Label())
		}
		if w.condition != "" {
			conditions[w.condition] = append(conditions[w.condition], w.of.Label())
		}
		if w.AtLeast {
			limited = append(limited, w.of.Label())
		}
		if w.saving != nil && w.saving.Coarse {
			coarse = append(coarse, w.of.Label())
		}
		if w.saving != nil && w.saving.LargerBudget != nil {
			overBudget, enough = append(overBudget, w.of.Label()), max(enough, w.saving.LargerBudget.To)
		}
		if w.Advice.MinReplicas > 0 && !w.of.KnowsBudgets {
			lowered = append(lowered, w.of.Label())
		}
		if w.Advice.OffPeakMinReplicas > 0 {
			offPeak = append(offPeak, w.of.Label())
		}
		if w.misses() {
			missed = append(missed, w.of.Label())
		}
	}
	for _, capacity := range slices.Sorted(maps.Keys(taken)) {
		pod := "A pod"
		if len(taken) > 1 {
			pod += " of " + SomeOf(taken[capacity])
		}
		notes = append(notes, fmt.Sprintf("%s is assumed to serve %s.", pod, capacity))
	}
	if len(notes) > 0 && r.Workloads[0].of.Capacity == nil && slices.ContainsFunc(r.Workloads, func(w Workload) bool { return w.CapacityPercent > 0 }) {
		notes[len(notes)-1] += " To state another capacity, use selfscale report --peak-percent."
	}
	for _, condition := range slices.Sorted(maps.Keys(conditions)) {
		notes = append(notes, fmt.Sprintf("--tuning apply would raise the target of %s. Its total holds only %s.", SomeOf(conditions[condition]), condition))
	}
	if len(limited) > 0 {
		notes = append(notes, fmt.Sprintf("A CPU limit or a saturated thread hides how high the peaks of %s are. Floors that cover them cost at least what is shown, and at most their budget.", SomeOf(limited)))
	}
	if len(overBudget) > 0 {
		notes = append(notes, fmt.Sprintf("The budget limits the floors of %s. To see the results of a larger budget, run selfscale report --budget %.0f.", SomeOf(overBudget), 100*enough))
	}
	if len(coarse) > 0 {
		notes = append(notes, fmt.Sprintf("The usage of %s is not measured every minute, so the simulation has no real-time floors.", SomeOf(coarse)))
	}
	if len(lowered) > 0 {
		notes = append(notes, fmt.Sprintf("The PodDisruptionBudgets of %s are not known. Keep minReplicas above their minAvailable, or no node can be drained at night.", SomeOf(lowered)))
	}
	if len(offPeak) > 0 {
		notes = append(notes, fmt.Sprintf("With offPeakMinReplicas, self-scaling lowers the minReplicas of %s in quiet hours. If every part of self-scaling is gone at night, "+
			"the HPA scales from the lowered minimum until a deployment or selfscale release. A tool that corrects drift must ignore minReplicas.", SomeOf(offPeak)))
	}
	if len(missed) > 0 {
		notes = append(notes, fmt.Sprintf("Warning: the simulated number of pods differs from the real one for %s. The requests or the autoscaler may have changed, or something else sets the replicas.", SomeOf(missed)))
	}
	return notes
}

// SomeOf names the first few of some workloads.
func SomeOf(names []string) string {
	if len(names) > 3 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:2], ", "), len(names)-2)
	}
	return strings.Join(names, ", ")
}
