package budget_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/budget"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	step = 15 // minutes between two decisions
	day  = 24 * 60 / step
	week = 7 * day
)

var start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

// spend returns four weeks in which each floor is as high as wanted, and as the account allows.
func spend(a *schemas.BudgetAccount, share float64, alone, wanted func(i int) float64) (all []budget.Period) {
	most := 0.
	for i := range 4 * week {
		added := max(0, min(wanted(i), most)-alone(i))
		p := budget.Period{End: start.Add(time.Duration(i+1) * step * time.Minute), Minutes: step, Alone: step * alone(i), Added: step * added}
		budget.Count(a, share, p)
		all, most = append(all, p), float64(budget.MaxReplicas(a, false))
	}
	return all
}

// pods returns the mean numbers of pods of some periods.
func pods(some []budget.Period) (alone, added float64) {
	for _, p := range some {
		alone += p.Alone / float64(step*len(some))
		added += p.Added / float64(step*len(some))
	}
	return alone, added
}

func always(pods float64) func(int) float64 { return func(int) float64 { return pods } }

func TestNoWeekCostsMoreThanItsBudgetAndNoDayTwiceThat(t *testing.T) {
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 1))
		share, size := []float64{.05, .5, 3}[seed%3], math.Pow(200, r.Float64())
		alone := func(i int) float64 {
			busy := 1 + math.Sin(2*math.Pi*float64(i)/day)
			if i/day%7 >= 5 {
				busy /= 4
			}
			return math.Ceil(size * (1 + busy))
		}
		greedy, change := false, []int{3, 30, 300}[r.IntN(3)]
		all := spend(&schemas.BudgetAccount{}, share, alone, func(int) float64 {
			greedy = greedy != (r.IntN(change) == 0)
			if greedy {
				return 1e4
			}
			return 0
		})
		for i := 0; i+week <= len(all); i++ {
			if alone, added := pods(all[i : i+week]); added > max(share*alone, 1)+.03*alone {
				t.Fatalf("seed %d: with a budget of %v, the week from step %d on adds %.2f pods to %.2f", seed, share, i, added, alone)
			}
			if alone, added := pods(all[i : i+day]); added > 2*max(share*alone, 1) {
				t.Fatalf("seed %d: with a budget of %v, the day from step %d on adds %.2f pods to %.2f", seed, share, i, added, alone)
			}
		}
	}
}

func TestFloorsMaySpendNearlyAllOfTheBudget(t *testing.T) {
	for alone, least := range map[float64]float64{0: 1, 1: 1, 100: 45} {
		if _, added := pods(spend(&schemas.BudgetAccount{}, .5, always(alone), always(1e4))); added < least {
			t.Errorf("floors add %.3f pods to %v, want at least %v", added, alone, least)
		}
	}
}

func TestAShortHighFloorIsPaidFromTheReserve(t *testing.T) {
	morning := func(i int) float64 {
		if i%day == 32 {
			return 100
		}
		return 0
	}
	if p := spend(&schemas.BudgetAccount{}, .5, always(10), morning)[week+32]; p.Added != 90*step {
		t.Errorf("a floor of 100 pods for a quarter of an hour a day adds %v pods to 10", p.Added/step)
	}
}

func TestFloorsPauseUntilTheReserveBuysAWholeOne(t *testing.T) {
	for i, p := range spend(&schemas.BudgetAccount{}, .5, always(10), always(30)) {
		if p.Added != 0 && p.Added < 10*step {
			t.Fatalf("step %d adds only %v of 20 pods", i, p.Added/step)
		}
	}
}

func TestALargerBudgetHelpsAtOnce(t *testing.T) {
	var a schemas.BudgetAccount
	spend(&a, .5, always(10), always(1e4))
	before := budget.MaxReplicas(&a, false)
	a.LimitedAt = a.Until
	budget.Count(&a, 1, budget.Period{End: a.Until})
	if after := budget.MaxReplicas(&a, false); before > 100 || after < 100 || !a.LimitedAt.IsZero() {
		t.Errorf("the highest floor goes from %d to %d, and was limited at %v", before, after, a.LimitedAt)
	}
}

func TestPodsThatStayAreNotPaidFromTheReserve(t *testing.T) {
	var a schemas.BudgetAccount
	spend(&a, .5, always(10), always(0))
	if got := budget.MaxReplicas(&a, true); got != 14 {
		t.Errorf("the highest floor is %d, want 14", got)
	}
}
