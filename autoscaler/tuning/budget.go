package tuning

import (
	"cmp"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/budget"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// budget returns the share of the replica-hours of the autoscaler alone that floors may add.
func (p *Past) budget() float64 { return cmp.Or(p.Budget, schemas.DefaultBudget) }

// spending keeps the floors of a replay within a budget, as decisions do.
type spending struct {
	share   float64
	lasting bool      // see [budget.MaxReplicas]
	least   int32     // the user's own minReplicas
	alone   []float64 // the pods of each minute under the autoscaler alone

	account schemas.BudgetAccount
	period  budget.Period
	most    int32
	// priceShare is that of [budget.PriceShare].
	priceShare float64
	limited    []limitation // the strongest one of each day
}

// limitation says how the budget has held floors back.
type limitation int

const (
	notLimited limitation = iota
	lowerPrice            // live floors had a share of their price
	cut                   // a floor was kept down, or floors paused
)

// spendingOf returns a new account for a replay with a setting.
func (r *Review) spendingOf(s setting) (*spending, error) {
	if r.alone == nil {
		alone := make([]float64, 0, r.days*minutesADay)
		if err := r.run(r.past.own(), func(m *replay.Minute) { alone = append(alone, m.Replicas) }); err != nil {
			return nil, err
		}
		r.alone = alone
	}
	w := &r.past.Workload
	return &spending{
		share: cmp.Or(s.budget, r.past.budget()), lasting: w.MemoryBlocks(), least: w.MinReplicas, alone: r.alone,
		most: schemas.MaxReplicas, priceShare: 1, limited: make([]limitation, r.days),
	}, nil
}

func (s *spending) note(minute int, l limitation) {
	s.limited[minute/minutesADay] = max(s.limited[minute/minutesADay], l)
}

// limit returns what the budget allows of a floor in a minute.
func (s *spending) limit(minute int, floor int32) int32 {
	if floor > s.most {
		s.note(minute, cut)
	}
	return min(floor, s.most)
}

// count adds a minute, in which people had scheduled a floor. The limit changes with each decision.
func (s *spending) count(minute int, m *replay.Minute, scheduled int32) {
	s.period.Minutes++
	s.period.Alone += s.alone[minute]
	s.period.Added += budget.Added(m.Replicas, s.alone[minute], scheduled)
	if s.period.Minutes == int(schemas.DefaultStep/time.Minute) {
		s.period.End = m.Start.Add(time.Minute)
		budget.Count(&s.account, s.share, s.period)
		s.period, s.most = budget.Period{}, max(s.least, budget.MaxReplicas(&s.account, s.lasting))
		s.priceShare = budget.PriceShare(&s.account)
		if s.account.Exhausted {
			s.note(minute, cut)
		}
	}
}

// thriftyStabilizations are the windows that are tried where the budget binds. It may pay for one
// between the usual ones.
var thriftyStabilizations = []time.Duration{0, time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute}

// affordable is [search.best] with the usual floors, and then with thrifty ones.
func (s *search) affordable(least schemas.Outcome, among []setting) (schemas.Outcome, error) {
	best, err := s.best(least, among)
	if err != nil {
		return best, err
	}
	return s.thrifty(best, among)
}

// thrifty is [search.best] with cheaper floors, if the budget has not paid for a usual one. At a lower
// quantile or price, pods go only to the minutes that most likely need them.
func (s *search) thrifty(least schemas.Outcome, among []setting) (schemas.Outcome, error) {
	past := s.review.past
	if !s.limited || len(past.Series) == 0 {
		return least, nil
	}
	cheaper := *s
	cheaper.ladder = []setting{{quantile: .5}, {quantile: .75}}
	best, err := cheaper.best(least, among)
	if err != nil || !past.follows() {
		return best, err
	}
	cheaper.ladder = nil
	for _, share := range []Price{1. / 30, .1, .25, .5} {
		cheaper.ladder = append(cheaper.ladder, setting{quantile: .5, live: share * s.price})
	}
	return cheaper.best(best, among)
}

// larger returns a budget that would have had clearly fewer bad minutes than the chosen floor, or nil.
func (s *search) larger(chosen *schemas.Outcome) (*schemas.LargerBudget, error) {
	r, unlimited := s.review, *s
	unlimited.budget = schemas.MaxBudget
	best, _, err := unlimited.floor()
	if err != nil || best.Short >= chosen.Short-few || best.Hours <= chosen.Hours || s.alone.Hours == 0 {
		return nil, err
	}
	// Floors that spend unevenly need a larger budget than they cost.
	x, from := settingOf(&best), r.past.budget()
	for share := max(1.25*from, (best.Hours/s.alone.Hours-1)/budget.Earned); ; share *= 1.25 {
		x.budget = min(math.Ceil(10*share)/10, schemas.MaxBudget)
		o, err := r.outcome(x, s.end)
		if err != nil || o.Short <= best.Short+few || x.budget == schemas.MaxBudget {
			return &schemas.LargerBudget{From: from, To: x.budget, Floor: o}, err
		}
	}
}
