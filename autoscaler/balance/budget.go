package balance

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/internal/budget"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// catchUp is the longest time that an account catches up on, after runs have failed. Floors have
// expired long before.
const catchUp = 3 * time.Hour

// Charge sets the budget account of each candidate: that of its previous decision, with the minutes up to
// an end. A low reserve lowers the price of its live floors. The candidates must be sorted.
// Choices has their nightly choices, as far as there are any.
func Charge(ctx context.Context, s *samples.Snapshot, candidates []*framework.Candidate, choices map[schemas.ComponentID]*schemas.Choice, end time.Time) error {
	pasts, err := recentPasts(ctx, s, candidates, end)
	if err != nil {
		return err
	}
	for _, k := range candidates {
		cmp.Or(pasts[k.Component], &Past{Start: end}).Charge(k, choices[k.Component])
	}
	return nil
}

// recentPasts returns the minutes that the accounts of some candidates lack, and the hour before them.
func recentPasts(ctx context.Context, s *samples.Snapshot, candidates []*framework.Candidate, end time.Time) (map[schemas.ComponentID]*Past, error) {
	ids, from := make([]schemas.ComponentID, len(candidates)), end
	for i, k := range candidates {
		ids[i] = k.Component
		if first := firstUncounted(accountOf(k), end); first.Before(from) {
			from = first
		}
	}
	start := from.Add(-before).Truncate(s.Step())
	scaled, err := s.Scaled(ctx, ids, start, end)
	if err != nil {
		return nil, fmt.Errorf("read how components were scaled: %w", err)
	}
	minutes, err := s.Minutes(ctx, ids, start, end)
	if err != nil {
		return nil, fmt.Errorf("read the usage by the minute: %w", err)
	}
	pasts := map[schemas.ComponentID]*Past{}
	unknown := slices.Repeat([]float64{math.NaN()}, int(end.Sub(start)/time.Minute))
	for _, x := range scaled {
		pasts[x.Component] = &Past{Start: start, CPU: unknown, Memory: unknown, Scaled: x}
	}
	for _, m := range minutes {
		if p := pasts[m.Component]; p != nil {
			p.CPU, p.Memory, p.Load = m.CPU, m.Memory, m.Load
		}
	}
	return pasts, nil
}

// accountOf returns the account of a candidate's previous decision, or a new one.
func accountOf(k *framework.Candidate) schemas.BudgetAccount {
	if k.Previous == nil || k.Previous.Budget == nil {
		return schemas.BudgetAccount{}
	}
	return *k.Previous.Budget
}

// firstUncounted returns the time from which an account counts the minutes up to an end.
func firstUncounted(a schemas.BudgetAccount, end time.Time) time.Time {
	switch {
	case a.Until.IsZero():
		return end.Add(-schemas.DefaultStep)
	case a.Until.After(end):
		return end
	case end.Sub(a.Until) > catchUp:
		return end.Add(-catchUp)
	}
	return a.Until
}

// uncounted returns the account of a candidate, and the minutes from an hour before the first one that it lacks.
func (p *Past) uncounted(k *framework.Candidate) (*Past, schemas.BudgetAccount) {
	a := accountOf(k)
	first := firstUncounted(a, p.at(len(p.Pods)))
	if !first.Equal(a.Until) {
		a.Surplus = 0 // it is that of another time
	}
	return p.since(first.Add(-before)), a
}

// Charge is [Charge] for one candidate, with what is known of it. That should begin an hour before the
// first minute that its account lacks. The choice may be nil.
func (p *Past) Charge(k *framework.Candidate, c *schemas.Choice) {
	recent, a := p.uncounted(k)
	end := p.at(len(p.Pods))
	first := firstUncounted(a, end)
	recent.learn(k, c)
	costs := recent.costs(k.Previous, &a, c)

	period, scheduledAt := budget.Period{End: end}, scheduled(k)
	for i := max(0, recent.minute(first)); i < len(costs.minutes); i++ {
		m := costs.minutes[i]
		if math.IsNaN(m.alone) {
			continue
		}
		free := scheduledAt(recent.at(i))
		period.Minutes++
		period.Alone += m.alone
		period.Added += budget.Added(m.pods, m.alone, free)
		if a.MaxReplicas > 0 && m.floor >= a.MaxReplicas && m.floor > free && m.floor < k.Policy.MaxReplicas {
			a.LimitedAt = recent.at(i)
		}
	}
	if a.Minutes+period.Minutes == 0 {
		return // the pods were never measured
	}
	if end.Before(a.Until) {
		period.End = a.Until
	}
	budget.Count(&a, k.Policy.BudgetShare(), period)
	a.Surplus, a.MaxReplicas = costs.surplus, budget.MaxReplicas(&a, costs.lasting)
	for _, v := range []*float64{&a.Reserve, &a.Recent, &a.Usual, &a.Quietest, &a.Hottest.Cores} {
		*v = math.Round(1000**v) / 1000 // each decision stores them
	}
	if share := budget.PriceShare(&a); share < 1 && k.Live != nil {
		k.Live.Price *= share
		a.LimitedAt = end
	}
	k.Budget = &a
}

// learn takes what the few minutes of a past cannot show from the history and the choice of a candidate.
func (p *Past) learn(k *framework.Candidate, c *schemas.Choice) {
	p.Policy = &k.Policy
	if k.Previous != nil && k.Previous.Policy.Mode == schemas.Shadow {
		p.Policy = &k.Previous.Policy // with the target that mode Auto would have set
	}
	if c != nil {
		p.idleCPU = c.IdleCPU
	}
	if memory := k.Series[schemas.Memory]; memory != nil && k.Policy.Names(schemas.Memory) {
		p.podMemory = replicas.FitMemory(cmp.Or(k.Series[schemas.CPU], &schemas.Series{}).Mean, memory.Mean, k.Pods)
	}
}

// scheduled returns a function for the floor that people have asked for at a time. The budget does not pay for it.
func scheduled(k *framework.Candidate) func(time.Time) int32 {
	previous, announced := &schemas.Decision{}, int32(0)
	if k.Previous != nil {
		previous, announced = k.Previous, replicas.Scheduled(k.Previous)
	}
	return func(at time.Time) int32 {
		return max(k.Policy.MinReplicas, min(announced, previous.FloorAt(at)), budget.EventPods(k.Policy.Events, at, at.Add(time.Minute)))
	}
}
