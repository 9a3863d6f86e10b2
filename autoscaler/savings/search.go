package savings

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// fewest is the lowest minReplicas that is advised. Fewer pods are a question of availability, not of load.
	fewest = 3
	// worthwhile is the share of the cost that a change must save: people have to review it.
	worthwhile = .03
	// noticed is the share of the cost that a change must have saved on the judged days.
	noticed = .01
	// few is the number of bad minutes that all advice for a workload together may add in a week.
	few = 4
)

// plan is an advice with the replay of following it.
type plan struct {
	Advice
	// totals are those of the judged days, and week is the last week under the settings that it names.
	totals replay.Totals
	week   schemas.Outcome
	// review is within the bounds of the plan.
	review *tuning.Review
}

// search looks for the plan with the lowest cost among those that are safe.
type search struct {
	w        *Workload
	past     *tuning.Past
	from, to time.Time
	price    tuning.Price
	// judged says for each day whether enough of it is known.
	judged []bool
	// reviews has one for each minReplicas, and plain the days without floors. Searches that differ only in
	// what they allow share both.
	reviews map[int32]*tuning.Review
	plain   map[Way][]replay.Totals
	// allow changes what the nightly tuning may choose.
	allow func(*tuning.Past)

	today plan
	tried []plan
}

// newSearch returns the search of a workload, given its past and the review of that.
func newSearch(w *Workload, past *tuning.Past, review *tuning.Review, from time.Time, price tuning.Price) *search {
	s := &search{
		w: w, past: past, from: from, to: past.End, price: price,
		reviews: map[int32]*tuning.Review{0: review}, plain: map[Way][]replay.Totals{}, allow: func(*tuning.Past) {},
	}
	for at := from; at.Before(s.to); at = at.Add(day) {
		s.judged = append(s.judged, covered(&w.Workload, at))
	}
	return s
}

// best tries the user's minReplicas and the lowest one that is safe without floors. Each is tried alone, with
// the newest choice of the nightly tuning, and with an off-peak minimum as well. A week must be known.
func (s *search) best() (best plan, err error) {
	s.tried = nil
	if s.today, err = s.alone(Advice{}); err != nil {
		return best, err
	}
	least, err := s.lowestMinimum()
	if err != nil {
		return best, err
	}
	for _, least := range slices.Compact([]int32{0, least}) {
		for _, offPeak := range slices.Compact([]int32{0, s.offPeakMinimum(least)}) {
			if err := s.tune(Advice{MinReplicas: least, OffPeakMinReplicas: offPeak}); err != nil {
				return best, err
			}
		}
	}
	return s.cheapest(func(*plan) bool { return true }), nil
}

// cheapest returns the best one of the tried plans that fit, or that of today.
func (s *search) cheapest(fits func(*plan) bool) plan {
	best, least := s.today, math.Inf(1)
	for i := range s.tried {
		p := &s.tried[i]
		if cost := s.price.CostOf(&p.totals, &s.today.totals) * p.effort(); cost < least && fits(p) && s.pays(p) && s.safe(p) {
			best, least = *p, cost
		}
	}
	return best
}

// effort is the factor by which a plan must be cheaper than one that asks for fewer changes.
func (p *plan) effort() float64 {
	factor := 1.
	for _, minimum := range []int32{p.MinReplicas, p.OffPeakMinReplicas} {
		if minimum > 0 {
			factor += worthwhile
		}
	}
	for _, changes := range []bool{p.Floors, p.Target > 0 || p.Stabilization > 0} {
		if changes {
			factor += noticed
		}
	}
	return factor
}

// pays reports whether a plan is worth a change in the last week, and has paid on the judged days.
func (s *search) pays(p *plan) bool {
	today := &s.today
	return s.price.Cost(&p.week, &today.week) < (1-worthwhile)*s.price.Cost(&today.week, &today.week) &&
		s.price.CostOf(&p.totals, &today.totals) < (1-noticed)*s.price.CostOf(&today.totals, &today.totals)
}

func (s *search) safe(p *plan) bool { return s.objections(p) == nil }

// objections names each rule that a plan breaks.
func (s *search) objections(p *plan) (all []string) {
	weeks := max(1, float64(s.today.totals.Minutes)/(tuning.Days*minutesADay))
	more, lately := p.totals.UnderProvisionedMinutes-s.today.totals.UnderProvisionedMinutes, p.week.Short-s.today.week.Short
	if most := max(int(math.Round(float64(more)/weeks)), lately); most > few {
		all = append(all, fmt.Sprintf("it adds %d bad minutes in a week, where the limit is %d", most, few))
	}
	if 0 < p.MinReplicas && p.MinReplicas < s.w.FewestReplicas {
		all = append(all, "a PodDisruptionBudget needs "+replicas.Count(s.w.FewestReplicas, "pod")+", or no node can be drained")
	}
	return all
}

// saved returns the share of today's replica-hours that a plan saves.
func (s *search) saved(p *plan) float64 {
	return 1 - p.totals.ReplicaHours()/s.today.totals.ReplicaHours()
}

// keepsMinimum reports whether the minimum is somebody's choice, or lowering it would remove no pod.
func (w *Workload) keepsMinimum() bool { return w.pinned() || w.MemoryBlocks() }

// lowestMinimum returns the lowest minReplicas that is safe without floors, or 0 if that is the user's own. It
// goes into a manifest, and so stays when self-scaling is gone.
func (s *search) lowestMinimum() (int32, error) {
	if s.w.keepsMinimum() || s.w.OffPeakMin > 0 {
		return 0, nil
	}
	found := int32(0)
	low, high := nightly(s.w, s.from), s.w.MinReplicas
	for least := low; low < high; least = (low + high) / 2 {
		p, err := s.alone(Advice{MinReplicas: least})
		if err != nil {
			return 0, err
		}
		s.tried = append(s.tried, p)
		if s.safe(&p) {
			found, high = least, least
		} else {
			low = least + 1
		}
	}
	return found, nil
}

// offPeakMinimum returns the offPeakMinReplicas to try below a minReplicas, or 0 for none.
func (s *search) offPeakMinimum(least int32) int32 {
	n := max(cmp.Or(s.w.OffPeakMin, tuning.SuggestedOffPeakMin), s.w.FewestReplicas)
	if s.w.keepsMinimum() || n >= cmp.Or(least, s.w.MinReplicas) {
		return 0
	}
	return n
}

// reviewOf returns the review within the bounds of an advice.
func (s *search) reviewOf(a *Advice) *tuning.Review {
	if s.reviews[a.MinReplicas] == nil {
		s.reviews[a.MinReplicas] = s.reviews[0].With(a.MinReplicas)
	}
	review := s.reviews[a.MinReplicas].Allowing(s.allow).Allowing(func(p *tuning.Past) { p.MaxTarget = cmp.Or(a.MaxTarget, p.MaxTarget) })
	if a.OffPeakMinReplicas > 0 {
		return review.WithOffPeak(a.OffPeakMinReplicas)
	}
	return review
}

// tune tries the newest choice of the nightly tuning within the bounds of an advice: its floors with the chosen
// target and window, and with the user's own. As long as the first is not safe, it allows a lower target.
func (s *search) tune(bounds Advice) error {
	review := s.reviewOf(&bounds)
	days, err := review.Walk(s.price)
	if err != nil {
		return err
	}
	next, err := review.Next(s.price)
	if err != nil {
		return err
	}
	first := len(s.tried)
	for _, o := range slices.Compact([]schemas.Outcome{next.Best, next.Floor}) {
		p := plan{Advice: s.w.adviceFor(&o, bounds), week: o, review: review}
		if !p.Apply { // only the nightly tuning needs that limit
			p.MaxTarget = 0
			p.review = s.reviewOf(&p.Advice)
		}
		if p.totals, err = s.follow(&p, days); err != nil {
			return err
		}
		s.tried = append(s.tried, p)
	}
	highest := next.Best.Target
	for i := range days {
		_, best := settings(s.w, &days[i])
		highest = max(highest, best.Target)
	}
	if s.safe(&s.tried[first]) || highest <= s.w.Target() {
		return nil
	}
	const step = 5 // percent
	bounds.MaxTarget = step * (math.Ceil(math.Round(100*highest)/step) - 1) / 100
	return s.tune(bounds)
}

// adviceFor adds the settings of an outcome to an advice.
func (w *Workload) adviceFor(o *schemas.Outcome, a Advice) Advice {
	a.Floors = o.Quantile > 0 || a.OffPeakMinReplicas > 0
	a.Stabilization = time.Duration(o.StabilizationSeconds) * time.Second
	if o.Target != w.Target() {
		a.Target = o.Target
	}
	a.Apply = a.Floors && w.Borrows() && (a.Target > 0 || a.Stabilization > 0)
	return a
}

// follow replays a plan, given the days of its review. A setting for the user's manifest holds on all
// days, and one that self-scaling sets is chosen each night.
func (s *search) follow(p *plan, days []tuning.Day) (_ replay.Totals, err error) {
	switch way := p.manifest(); {
	case p.Apply:
		return s.sum(func(i int) replay.Totals { return days[i].Best }), nil
	case !p.Floors:
		alone, err := s.alone(p.Advice)
		return alone.totals, err
	case way.Target > 0 || way.Stabilization > 0:
		past := *s.past
		s.allow(&past)
		past.Workload = way.apply(s.w).Workload
		past.OffPeakMin = p.OffPeakMinReplicas
		if days, err = p.review.For(&past).Walk(s.price); err != nil {
			return replay.Totals{}, err
		}
	}
	return s.sum(func(i int) replay.Totals { return days[i].Floor }), nil
}

// manifest returns the settings of an advice without tuning: apply, which are for the user's own autoscaler.
func (a *Advice) manifest() Way {
	return Way{MinReplicas: a.MinReplicas, Target: a.Target, Stabilization: a.Stabilization}
}

// alone returns the plan of an advice without floors.
func (s *search) alone(a Advice) (plan, error) {
	days, err := s.daily(a.manifest())
	if err != nil {
		return plan{}, err
	}
	last := weekOf(days, len(days)-tuning.Days)
	return plan{
		Advice: a, totals: s.sum(func(i int) replay.Totals { return days[tuning.Days+i] }), review: s.reviewOf(&a),
		week: schemas.Outcome{Short: last.UnderProvisionedMinutes, Hours: last.ReplicaHours(), Starts: last.Starts},
	}, nil
}

// daily is [daily] under the settings of a way.
func (s *search) daily(way Way) ([]replay.Totals, error) {
	if days := s.plain[way]; days != nil {
		return days, nil
	}
	days, err := daily(way.apply(s.w), s.from, s.to)
	s.plain[way] = days
	return days, err
}

// sum adds up the days that are judged.
func (s *search) sum(ofDay func(i int) replay.Totals) (sum replay.Totals) {
	for i, judged := range s.judged {
		if judged {
			sum.Add(ofDay(i))
		}
	}
	return sum
}
