package replicas_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// needsNine returns the input of a decision whose forecast needs nine pods, with an account.
func needsNine(a schemas.BudgetAccount) replicas.Input {
	return replicas.Input{
		Component: web, Now: now, Interval: schemas.DefaultStep, Policy: policy(), Requests: schemas.Requests{schemas.CPU: 1}, Moves: true, Budget: &a,
		Forecasts: map[schemas.Resource]*schemas.Forecast{schemas.CPU: flat(schemas.CPU, 6, 6, 6, 6, 6, 6)}, Live: &schemas.Live{PerPod: 1, MaxReplicas: 10},
	}
}

func TestTheBudgetLimitsPlannedAndLiveFloors(t *testing.T) {
	held, collapsed := needsNine(schemas.BudgetAccount{MaxReplicas: 5}), needsNine(schemas.BudgetAccount{MaxReplicas: 5})
	held.Policy.Hold, collapsed.Collapsed = time.Hour, "it has collapsed"
	held.Previous = &schemas.Decision{Time: now.Add(-schemas.DefaultStep), MinReplicas: 10, Applied: true}
	collapsed.Previous = held.Previous
	for name, in := range map[string]replicas.Input{"a rise": needsNine(schemas.BudgetAccount{MaxReplicas: 5}), "a held floor": held, "a collapse": collapsed} {
		d := replicas.Plan(in)
		if _, err := replicas.Recompute(&d); err != nil || replicas.Top(&d) != 5 || d.BudgetWarning() == "" || in.Budget.Message != "" {
			t.Errorf("%s: the highest floor is %d, the warning %q, and the error %v; want 5 and a warning", name, replicas.Top(&d), d.BudgetWarning(), err)
		}
	}
}

func TestAnExhaustedBudgetLeavesOnlyWhatPeopleHaveAskedFor(t *testing.T) {
	in := needsNine(schemas.BudgetAccount{Exhausted: true})
	in.Policy.TunedWindow = 1800
	d := replicas.Plan(in)
	if replicas.Top(&d) != 2 || d.Reason != schemas.OverBudget || d.Policy.TunedWindow != 0 {
		t.Errorf("the floor is %d (%s) and the window %d, want the user's own", replicas.Top(&d), d.Reason, d.Policy.TunedWindow)
	}
	d.Policy.Announced = schemas.Announcements{{Name: "sale", MinReplicas: 7}}
	if replicas.Announce(&d); d.FloorAt(now) != 7 {
		t.Errorf("an announced floor of 7 is %d", d.FloorAt(now))
	}
}

func TestTheWayToAnAnnouncedFloorIsScheduledToo(t *testing.T) {
	in := needsNine(schemas.BudgetAccount{Exhausted: true})
	in.Policy.MaxReplicas, in.Policy.ScaleUp = 100, &schemas.ScaleUpLimit{Pods: 1, PeriodSeconds: 60}
	in.Policy.Announced = schemas.Announcements{{Name: "sale", Start: "10:00", End: "11:00", MinReplicas: 90}}
	d := replicas.Plan(in)
	if replicas.Announce(&d); d.MinReplicas < 30 || replicas.Scheduled(&d) != d.MinReplicas {
		t.Errorf("an hour before 90 pods are due, the floor is %d, of which %d are scheduled", d.MinReplicas, replicas.Scheduled(&d))
	}
}

func TestTheBudgetWarningSaysWhatALargerOneWouldBuy(t *testing.T) {
	choice := &schemas.Choice{
		Days: 7, Alone: schemas.Outcome{Short: 700, Hours: 100}, Floor: schemas.Outcome{Quantile: .75, Short: 400, Hours: 140},
		Larger: &schemas.LargerBudget{From: .5, To: 1, Floor: schemas.Outcome{Short: 170, Hours: 185}},
	}
	for name, tt := range map[string]struct {
		ago    time.Duration
		budget float64
		choice *schemas.Choice
		want   string
	}{
		"the tuning was limited": {48 * time.Hour, 0, choice, "a budget of 100 % leaves 170 bad minutes instead of 400, and costs 85 % more"},
		"the budget has grown":   {48 * time.Hour, 1, choice, ""},
		"nothing to gain":        {time.Hour, 0, &schemas.Choice{Days: 7}, "hardly any more bad minutes"},
		"no tuning":              {time.Hour, 0, nil, "is unknown"},
		"limited yesterday":      {24 * time.Hour, 0, nil, ""},
	} {
		in := needsNine(schemas.BudgetAccount{MaxReplicas: 50, LimitedAt: now.Add(-tt.ago)})
		in.Policy.Budget, in.Policy.Choice = tt.budget, tt.choice
		d := replicas.Plan(in)
		if got := d.BudgetWarning(); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%s: the warning is %q, want %q", name, got, tt.want)
		}
	}
}
