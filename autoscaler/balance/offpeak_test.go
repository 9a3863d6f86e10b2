package balance_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/schemas"
)

// quietDay is a day under a minReplicas of 10 with the given floors and pods. One pod would serve its load.
func quietDay(mode schemas.Mode, offPeakMin int32, pods []int32) *balance.Past {
	policy := schemas.DefaultPolicy()
	policy.Mode, policy.MinReplicas, policy.MaxReplicas, policy.OffPeakMinReplicas = mode, 10, 30, offPeakMin
	setup := &schemas.Setup{MinReplicas: 10, MaxReplicas: 30, Requests: schemas.Requests{schemas.CPU: .5}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
	p := &balance.Past{Start: midnight, CPU: slices.Repeat([]float64{.3}, day), Policy: &policy}
	p.Pods, p.Ready, p.Floor, p.Setups = pods, pods, pods, slices.Repeat([]*schemas.Setup{setup}, day)
	return p
}

func TestABalanceHasTheSavingOfAnOffPeakMinimum(t *testing.T) {
	always := slices.Repeat([]int32{10}, day)
	lowered := slices.Concat(always[:hour], slices.Repeat([]int32{3}, 6*hour), always[7*hour:])
	shadow := quietDay(schemas.Shadow, 3, always)
	var decisions []schemas.Decision
	for m := 0; m < day; m += 15 {
		d := schemas.Decision{Time: midnight.Add(time.Duration(m) * time.Minute), Policy: *shadow.Policy, Reason: schemas.NothingToGain, MinReplicas: 10}
		if lowered[m] == 3 {
			d.OffPeak = &schemas.OffPeak{MinReplicas: 3, PerPod: .5, Until: d.Time.Add(25 * time.Minute)}
		}
		decisions = append(decisions, d)
	}
	shadow.Shadow(decisions)
	for name, tt := range map[string]struct {
		past  *balance.Past
		saved float64
		tuned bool // the nightly guard then takes the lowering back first
	}{
		"in mode Auto":   {quietDay(schemas.Auto, 3, lowered), 42, true},
		"in mode Shadow": {shadow, 42, false},
		"without the setting, the user has changed minReplicas": {quietDay(schemas.Auto, 0, lowered), 0, false},
	} {
		b, err := tt.past.Balance(0)
		if err != nil || math.Abs(b.Alone.Hours-b.With.Hours-tt.saved) > .5 || b.Tuned != tt.tuned {
			t.Errorf("%s, the balance is %+v, %v; want %g replica-hours saved", name, b, err, tt.saved)
		}
	}

	shadow.CPU[2*hour] = 1.4
	shadow.Shadow(decisions)
	if got := shadow.Decided[2*hour:][:31]; got[0] != 3 || slices.Max(got[1:30]) != 0 || got[30] != 3 {
		t.Errorf("after a surge in mode Shadow, the floors are %v; want the user's value until the second next decision", got)
	}
}
