package savings

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// refused returns a sentence about the cheapest tried plan that breaks a rule, or "" if it saves hardly more than
// the best one.
func (s *search) refused(best *plan) string {
	var found *plan
	most := max(0, s.saved(best)) + worthwhile
	for i := range s.tried {
		if p := &s.tried[i]; !s.safe(p) && s.saved(p) > most {
			found, most = p, s.saved(p)
		}
	}
	if found == nil {
		return ""
	}
	return fmt.Sprintf("%s, but %s", s.gain(found, best), strings.Join(s.objections(found), ", and "))
}

// offPeakInstead returns a sentence about the off-peak minimum that could replace an advised minReplicas, or "".
func (s *search) offPeakInstead(best *plan) string {
	p := s.cheapest(func(p *plan) bool { return p.MinReplicas == 0 })
	if best.MinReplicas == 0 || p.OffPeakMinReplicas == 0 {
		return ""
	}
	return fmt.Sprintf("to keep minReplicas %d and lower it only in quiet hours, run the report with --off-peak-min %d, which would save %s of the replica-hours (%s)",
		s.w.MinReplicas, p.OffPeakMinReplicas, percent(s.saved(&p)), s.badMinutes(&p))
}

// gain says what a plan would save, beside the one that is advised.
func (s *search) gain(p, advised *plan) string {
	text := fmt.Sprintf("%s would save %s of the replica-hours", p.named(s.w), percent(s.saved(p)))
	if saved := s.saved(advised); saved >= noticed {
		text += " instead of " + percent(saved)
	}
	return text + " (" + s.badMinutes(p) + ")"
}

func (s *search) badMinutes(p *plan) string {
	return fmt.Sprintf("bad minutes: %d instead of %d", p.totals.UnderProvisionedMinutes, s.today.totals.UnderProvisionedMinutes)
}

func percent(share float64) string { return fmt.Sprintf("%d %%", int(math.Round(100*share))) }

// evidence is something that a higher target needs, and that the data lacks.
type evidence struct {
	// name calls it, and given is how a report gets it. Lack says why it is needed, and remedy what to do.
	name, given, lack, remedy string
}

// supposed is the result of a search that supposes some evidence.
type supposed struct {
	*search
	plan  plan
	needs []evidence
}

// unproven says what a higher target would save and all that it needs, in some sentences and in a few words. Both
// are "" if it would save hardly more than the best plan. Each figure is that of a search with such evidence.
func (s *search) unproven(best *plan) (long, short string, err error) {
	all, err := s.suppose(best)
	if err != nil {
		return "", "", err
	}
	var found *supposed
	most := max(0, s.saved(best)) + worthwhile
	for i := range all {
		if x := &all[i]; x.saved(&x.plan) >= most && x.plan.Target > best.Target {
			found, most = x, x.saved(&x.plan)+noticed // more evidence must be worth getting
		}
	}
	if found == nil {
		return "", "", nil
	}
	var names, lacks, remedies, alone []string
	for _, e := range found.needs {
		names = append(names, e.name)
		lacks = append(lacks, e.lack)
		remedies = append(remedies, e.remedy)
	}
	for i := range all {
		if x := &all[i]; len(x.needs) == 1 && x != found {
			alone = append(alone, fmt.Sprintf("; with %s alone, the saving is %s", x.needs[0].given, percent(max(0, x.saved(&x.plan)))))
		}
	}
	long = fmt.Sprintf("%s, but %s%s. %s", found.gain(&found.plan, best), strings.Join(lacks, ", and "), strings.Join(alone, ""), strings.Join(remedies, ". "))
	short = fmt.Sprintf("%s would save %s of the replica-hours, but first needs %s", found.plan.named(s.w), percent(found.saved(&found.plan)), strings.Join(names, " and "))
	return long, short, nil
}

// suppose searches again with a load test, with a stated capacity, and with both, as far as a rule asks for them.
func (s *search) suppose(best *plan) ([]supposed, error) {
	all, err := (&supposed{search: s, plan: *best}).tested()
	w := s.w
	if err != nil || w.Capacity[w.Load()].From != schemas.FromTarget || w.MemoryBlocks() || w.Target() == 0 || w.Target() >= schemas.DefaultMaxTarget {
		return all, err
	}
	other, flag := w.stated()
	past := *s.past
	past.Workload = other.Workload
	stated := supposed{search: newSearch(other, &past, s.reviews[0].For(&past), s.from, s.price), needs: []evidence{{
		"the measured capacity of a pod", flag, "the data does not show that a pod can serve " + w.spell(1), "Measure what a pod can serve, and state it as in " + flag,
	}}}
	if stated.plan, err = stated.best(); err != nil {
		return nil, err
	}
	both, err := stated.tested()
	return slices.Concat(all, []supposed{stated}, both), err
}

// stated returns the workload whose pods are stated to serve their request, and the flag of a report that states it.
func (w *Workload) stated() (*Workload, string) {
	out := *w
	out.Capacity = maps.Clone(w.Capacity)
	if w.Load() == schemas.Custom {
		out.Capacity[schemas.Custom] = schemas.Capacity{Share: 1, From: schemas.FromPolicy}
		return &out, "--load-per-pod " + w.spell(1)
	}
	policy, whole := schemas.DefaultPolicy(), int32(100)
	(&schemas.Settings{PeakUtilization: &whole}).Overlay(&policy)
	return (&Way{Policy: &policy}).apply(w), "--peak-percent 100"
}

// tested returns the search after a load test, or nothing if no target waits for one.
func (x *supposed) tested() ([]supposed, error) {
	next, err := x.reviews[0].Next(x.price)
	if err != nil {
		return nil, err
	}
	if _, needed := x.past.Withheld(next.Reached.Cores); needed == 0 {
		return nil, nil
	}
	after := *x.search
	after.allow = func(p *tuning.Past) {
		p.Before = &schemas.Choice{Reached: schemas.Level{Cores: math.MaxFloat32, At: p.End}}
		p.KeepsWindow = p.KeepsWindow || !x.plan.Apply // a short window needs forecasts, which are most of the work
	}
	p, err := after.best()
	if err != nil {
		return nil, err
	}
	upTo := *x.past
	upTo.MaxTarget = max(p.Target, p.MaxTarget)
	_, needed := upTo.Withheld(next.Reached.Cores)
	if needed == 0 {
		return nil, nil
	}
	return []supposed{{&after, p, append(slices.Clone(x.needs), evidence{
		"a load test", "a load test", "pods were not seen above " + x.w.spell(needed) + " in the last week",
		"If pods cannot exceed its target, an autoscaler never scales up. Run a load test that keeps them above " + x.w.spell(needed) + " for three minutes, and then run the report again",
	})}}, nil
}
