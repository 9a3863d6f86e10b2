package balance_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// For 75 minutes, a floor holds 30 pods whose usage needs 10. The last 15 minutes are charged.
func TestWhatIsUnknownDoesNotMakeAFloorFree(t *testing.T) {
	const minutes, earned = 75, 15 * 4.5
	end := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		change func(*balance.Past)
		want   float64 // the change of the reserve
	}{
		"all is known":          {func(*balance.Past) {}, earned - 15*20},
		"it cannot be replayed": {func(p *balance.Past) { p.Setups[0].Others = true }, earned - 15*20},
		"the floor is unknown":  {func(p *balance.Past) { p.Floor = slices.Repeat([]int32{-1}, minutes) }, earned - 15*20},
		"the usage is unknown":  {func(p *balance.Past) { p.CPU = slices.Repeat([]float64{math.NaN()}, minutes) }, earned - 15*20},
		"the pods are unknown":  {func(p *balance.Past) { p.Pods = slices.Repeat([]int32{-1}, minutes) }, 0},
	} {
		setup := &schemas.Setup{MinReplicas: 1, MaxReplicas: 50, Requests: schemas.Requests{schemas.CPU: 1}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
		pods := slices.Repeat([]int32{30}, minutes)
		p := balance.Past{
			Start: end.Add(-minutes * time.Minute), CPU: slices.Repeat([]float64{6.9}, minutes), Memory: make([]float64, minutes),
			Scaled: samples.Scaled{Pods: pods, Ready: pods, Floor: pods, Setups: slices.Repeat([]*schemas.Setup{setup}, minutes)},
		}
		tt.change(&p)
		policy := schemas.DefaultPolicy()
		policy.Mode, policy.MaxReplicas = schemas.Auto, 50
		decided := end.Add(-schemas.DefaultStep)
		before := schemas.BudgetAccount{Until: decided, Share: .5, Reserve: 2000, MaxReplicas: 80, Recent: 10, Usual: 10, Quietest: 10, QuietestAt: decided, Minutes: 24 * 60, Surplus: 20}
		k := framework.Candidate{Policy: policy, Previous: &schemas.Decision{Time: decided, Policy: policy, Reason: schemas.FloorKept, MinReplicas: 30, Applied: true, Budget: &before}}
		p.Charge(&k, nil)
		if got := k.Budget.Reserve - before.Reserve; math.Abs(got-tt.want) > 1 || !k.Budget.Until.Equal(end) {
			t.Errorf("%s: the reserve changes by %v until %s, want %v", name, got, k.Budget.Until, tt.want)
		}
	}
}

// An event holds 25 pods and the forecast 5 more, where the usage needs 10. No run has seen the event before.
func TestThePodsOfAnEventAreOutsideTheBudget(t *testing.T) {
	const minutes, earned = 75, 15 * 4.5
	end := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	decided := end.Add(-schemas.DefaultStep)
	for released, want := range map[time.Time]float64{end: earned - 15*5, end.Add(-time.Hour): earned - 15*20} {
		setup := &schemas.Setup{MinReplicas: 1, MaxReplicas: 50, Requests: schemas.Requests{schemas.CPU: 1}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
		pods := slices.Repeat([]int32{30}, minutes)
		p := balance.Past{
			Start: end.Add(-minutes * time.Minute), CPU: slices.Repeat([]float64{6.9}, minutes), Memory: make([]float64, minutes),
			Scaled: samples.Scaled{Pods: pods, Ready: pods, Floor: pods, Setups: slices.Repeat([]*schemas.Setup{setup}, minutes)},
		}
		policy := schemas.DefaultPolicy()
		policy.Mode, policy.MaxReplicas = schemas.Auto, 50
		before := schemas.BudgetAccount{Until: decided, Share: .5, Reserve: 2000, MaxReplicas: 80, Recent: 10, Usual: 10, Quietest: 10, QuietestAt: decided, Minutes: 24 * 60, Surplus: 20}
		k := framework.Candidate{Policy: policy, Previous: &schemas.Decision{Time: decided, Policy: policy, Reason: schemas.FloorKept, MinReplicas: 30, Applied: true, Budget: &before}}
		k.Policy.Events = []schemas.EventPeriod{{Replicas: 25, Raised: p.Start, Released: released}}
		p.Charge(&k, nil)
		if got := k.Budget.Reserve - before.Reserve; math.Abs(got-want) > 1 {
			t.Errorf("with an event until %s, the reserve changes by %v, want %v", released, got, want)
		}
	}
}

// A full reserve has 3,528 pod-minutes here.
func TestALowReserveLowersThePriceOfLiveFloors(t *testing.T) {
	end := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	for reserve, want := range map[float64]float64{3500: 300, 1500: 300, 1300: 150, 600: 75} {
		before := schemas.BudgetAccount{Until: end, Share: .5, Reserve: reserve, Recent: 10, Usual: 10, Quietest: 10, QuietestAt: end, Minutes: 24 * 60}
		policy := schemas.DefaultPolicy()
		k := framework.Candidate{Policy: policy, Live: &schemas.Live{Price: 300}, Previous: &schemas.Decision{Time: end, Policy: policy, Budget: &before}}
		(&balance.Past{Start: end}).Charge(&k, nil)
		if said := k.Budget.LimitedAt.Equal(end); k.Live.Price != want || said != (want < 300) {
			t.Errorf("with a reserve of %v, the price is %v, and that it is limited is said: %t; want the price %v", reserve, k.Live.Price, said, want)
		}
	}
}
