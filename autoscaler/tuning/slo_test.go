package tuning_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

func TestAStepNeedsTheEvidenceOfTheSameQueryAndNoWithdrawal(t *testing.T) {
	choice := &schemas.Choice{
		Alone: schemas.Outcome{Target: .5}, Floor: schemas.Outcome{Target: .5, Quantile: .9}, Best: schemas.Outcome{Target: .8, Quantile: .9}, Reached: schemas.Level{Cores: .85},
	}
	withdrawn := func(until, ownUntil time.Duration) func(*framework.Candidate) {
		return func(k *framework.Candidate) {
			k.Watch = &schemas.TargetWatch{Withdrawals: []schemas.Withdrawal{{Until: today.Add(until), OwnUntil: today.Add(ownUntil), Target: 80, Earlier: 68}}}
		}
	}
	for name, tt := range map[string]struct {
		change func(*framework.Candidate)
		want   float64
	}{
		"the evidence":             {func(*framework.Candidate) {}, .8},
		"no slo any more":          {func(k *framework.Candidate) { k.Policy.SLO = "" }, 0},
		"another query":            {func(k *framework.Candidate) { k.Policy.SLO = "other" }, 0},
		"another request":          {func(k *framework.Candidate) { k.Requests[schemas.CPU] = .5 }, 0},
		"a lower maxTarget":        {func(k *framework.Candidate) { k.Policy.MaxTarget = .7 }, 0},
		"tuning: advise":           {func(k *framework.Candidate) { k.Policy.Tuning = "" }, 0},
		"a withdrawal":             {withdrawn(day, 0), .68},
		"its first half hour":      {withdrawn(day, time.Minute), 0},
		"a withdrawal that's over": {withdrawn(0, 0), .8},
	} {
		k := &framework.Candidate{Now: today, Policy: schemas.DefaultPolicy(), Requests: schemas.Requests{schemas.CPU: 1}}
		k.Policy.Adopt("HorizontalPodAutoscaler/web", map[schemas.Resource]float64{schemas.CPU: .5})
		k.Policy.Tuning, k.Policy.SLO = schemas.TuningApply, "late"
		night := &schemas.Evidence{SLO: k.Policy.SLOName(), Request: 1, Held: 85, Proven: 68}
		tt.change(k)
		tuning.Weigh(k, night)
		if tuning.Prepare(k, choice); k.Policy.TunedTarget != tt.want {
			t.Errorf("with %s, the target is %g, want %g", name, k.Policy.TunedTarget, tt.want)
		}
	}
}

func TestARaisedTargetComesWithItsCondition(t *testing.T) {
	w := &replay.Workload{Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
	c := schemas.Choice{Floor: schemas.Outcome{Target: .7}, Best: schemas.Outcome{Target: .8}, Condition: tuning.Condition(w, .8)}
	if advice := c.Advice(""); !strings.Contains(advice, "if a pod serves well up to 88 % of its request") || tuning.Condition(w, .7) != "" {
		t.Errorf("the advice is %q", advice)
	}
}

func TestTheStepBelowAWithdrawnTargetHasItsOwnCondition(t *testing.T) {
	choice := &schemas.Choice{
		Floor: schemas.Outcome{Target: .5, Quantile: .9}, Best: schemas.Outcome{Target: .8, Quantile: .9}, Reached: schemas.Level{Cores: 1},
		Condition: "if a pod serves well up to 88 % of its request",
	}
	k := &framework.Candidate{Now: today, Policy: schemas.DefaultPolicy(), Requests: schemas.Requests{schemas.CPU: 1}}
	k.Policy.Adopt("HorizontalPodAutoscaler/web", map[schemas.Resource]float64{schemas.CPU: .5})
	k.Policy.Tuning = schemas.TuningApply
	k.Policy.PeakUtilization, k.Policy.PeakUtilizationFrom = 1, schemas.FromPolicy
	k.Watch = &schemas.TargetWatch{Withdrawals: []schemas.Withdrawal{{Until: today.Add(day), Target: 80, Earlier: 68}}}
	tuning.Prepare(k, choice)
	if advice := k.Policy.Choice.Advice(""); k.Policy.TunedTarget != .68 || !strings.Contains(advice, "if a pod serves well up to 75 % of its request") {
		t.Errorf("the target is %g, with the advice %q", k.Policy.TunedTarget, advice)
	}
}

// The floors were given up last night, so the days on which they were in vain are still within the week.
func TestFloorsThatWereGivenUpReturnWithAnotherLimitOrBudget(t *testing.T) {
	p := policy()
	for name, tt := range map[string]struct {
		then   schemas.Futility
		futile bool
	}{
		"the same terms": {schemas.Futility{Cap: .5, Budget: p.BudgetShare()}, true},
		"another limit":  {schemas.Futility{Cap: .25, Budget: p.BudgetShare()}, false},
		"another budget": {schemas.Futility{Cap: .5, Budget: p.BudgetShare() / 2}, false},
	} {
		store := stored(t, p, map[string]func(time.Time) float64{"web": steady})
		night := func(daysAgo time.Duration, hours float64, futile *schemas.Futility) daily.Table {
			b := &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: 150, Hours: hours}, Alone: daily.Scaling{Short: 152, Hours: 240}}
			c := &schemas.Choice{Floor: schemas.Outcome{Quantile: .9}, Cap: .5, Futile: futile}
			return daily.Table{Day: today.Add(-daysAgo * day), Components: []daily.Component{{ID: component("web"), Balance: b, Choice: c}}}
		}
		for _, earlier := range []daily.Table{night(3, 340, nil), night(2, 340, &tt.then)} {
			if err := daily.Write(t.Context(), store, "1.0.0", earlier); err != nil {
				t.Fatal(err)
			}
		}
		table := night(1, 240, nil)
		err := tuning.Guard(t.Context(), store, &table)
		if c := table.Components[0].Choice; err != nil || (c.Futile != nil) != tt.futile || (c.Floor.Quantile == 0) != tt.futile {
			t.Errorf("with %s, the floors are %+v, and futile: %+v, %v", name, c.Floor, c.Futile, err)
		}
	}
}

func TestCappedPodsGiveUpFloorsThatAreInVain(t *testing.T) {
	for limit, futile := range map[float64]bool{0: false, .5: true} {
		store := stored(t, policy(), map[string]func(time.Time) float64{"web": steady})
		dayFrom := func(start time.Time) daily.Table {
			b := &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: 150, Hours: 280}, Alone: daily.Scaling{Short: 152, Hours: 240}}
			return daily.Table{Day: start, Components: []daily.Component{{ID: component("web"), Balance: b}}}
		}
		if err := daily.Write(t.Context(), store, "1.0.0", dayFrom(today.Add(-2*day))); err != nil {
			t.Fatal(err)
		}
		c, table := &schemas.Choice{Floor: schemas.Outcome{Quantile: .9}, Cap: limit}, dayFrom(today.Add(-day))
		table.Components[0].Choice = c
		if err := tuning.Guard(t.Context(), store, &table); err != nil || (c.Futile != nil) != futile || (c.Floor.Quantile == 0) != futile {
			t.Errorf("under a cap of %g, the floors are %+v, and futile: %+v, %v", limit, c.Floor, c.Futile, err)
		}
	}
}
