package tuning_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// An installation restores the user's target when usage goes flat under a raised one, so a replay must not
// count on the saving.
func TestAReplayRestoresTheTargetOnAPlateau(t *testing.T) {
	for name, tt := range map[string]struct {
		load func(time.Time) float64
		want int32
	}{"a flat load": {func(time.Time) float64 { return 6 }, 18}, "a load that wavers": {func(at time.Time) float64 { return 5.7 + .3*float64(at.Minute()%2) }, 15}} {
		p := past(tt.load)
		p.Live = true
		var last int32
		err := p.Review(p.End).Minutes(&schemas.Outcome{Target: .8}, func(m *replay.Minute) { last = m.Ready })
		if err != nil || last != tt.want {
			t.Errorf("%s ends with %d pods and the error %v, want %d pods", name, last, err, tt.want)
		}
	}
}

// Ten pods of half a core have gone flat at 4.2 cores. Two minutes later, the user's own target has added some.
func TestAPlateauEndsIfMorePodsUseTheSameTotal(t *testing.T) {
	found := today.Add(-40 * time.Minute)
	for name, tt := range map[string]struct {
		pods  int32
		total func(minutes time.Duration) float64 // since the pods were added
		want  bool
	}{
		"the load is flat":              {12, func(time.Duration) float64 { return 4.2 }, false},
		"no pod is added":               {10, func(time.Duration) float64 { return 4.2 }, true},
		"the new pods are stuck, too":   {12, func(time.Duration) float64 { return 5.04 }, true},
		"the load was a little higher":  {12, func(time.Duration) float64 { return 4.22 }, true},
		"the load has fallen":           {12, func(time.Duration) float64 { return 4 }, true},
		"the load falls slowly":         {12, func(m time.Duration) float64 { return 4.25 - .005*m.Minutes() }, true},
		"the new pods get work late":    {12, func(m time.Duration) float64 { return 4.2 + .5*min(1, max(0, m.Minutes()-1)) }, true},
		"the same total comes too late": {12, func(m time.Duration) float64 { return 4.2 + .5*min(1, max(0, 30-m.Minutes())) }, true},
	} {
		added := found.Add(2 * time.Minute)
		usage := func(at time.Time) float64 {
			if at.Before(added) {
				return 4.2
			}
			return tt.total(at.Sub(added))
		}
		store := stored(t, policy(), map[string]func(time.Time) float64{"web": usage}, scaledBy(func(string, *schemas.Setup) {}), func(s *schemas.Sample) {
			pods := slices.Clone(s.Scaling.Ready)
			for m := range pods {
				if !s.Start.Add(time.Duration(m) * time.Minute).Before(added) {
					pods[m] = tt.pods
				}
			}
			s.Scaling.Pods, s.Scaling.Ready = pods, pods
		})
		snapshot, err := samples.New(store, samples.Options{}).Snapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		d := schemas.Decision{Component: component("web"), Time: today.Add(-schemas.DefaultStep), Policy: policy(), Applied: true, Plateau: &schemas.Level{Cores: .42, At: found}}
		if got, err := tuning.Plateaus(t.Context(), snapshot, []schemas.Decision{d}, today); err != nil || (len(got) > 0) != tt.want {
			t.Errorf("%s: %v, %v; want a plateau: %t", name, got, err, tt.want)
		}
	}
}

// Ten pods of half a core are flat at 4.2 cores. That is a load at which cooler pods miss the SLO, too.
func TestOnlyAnAnswerOfTheSLOExcusesFlatUsage(t *testing.T) {
	p := policy()
	p.SLO, p.CPUUtilization, p.TunedTarget = "late", .7, .8
	for name, tt := range map[string]struct {
		missed, overload float64
		want             bool
	}{
		"met":                   {0, 0, false},
		"missed":                {1, 0, true},
		"missed in an overload": {1, 4, false},
		"unknown":               {math.NaN(), 4, true},
	} {
		store := stored(t, p, map[string]func(time.Time) float64{"web": func(time.Time) float64 { return 4.2 }}, scaledBy(func(string, *schemas.Setup) {}), func(s *schemas.Sample) {
			s.SLO, s.Missed = p.SLOName(), slices.Repeat([]float64{tt.missed}, 15)
			s.Missed[0] = 0
			if s.Start.After(today.Add(-time.Hour)) {
				s.Missed[0] = tt.missed
			}
		})
		snapshot, err := samples.New(store, samples.Options{}).Snapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		d := schemas.Decision{Component: component("web"), Time: today.Add(-schemas.DefaultStep), Policy: p, Applied: true}
		d.SLO = &schemas.SLOStatus{Evidence: &schemas.Evidence{Request: .5, Held: 90, Load: tt.overload}}
		if got, err := tuning.Plateaus(t.Context(), snapshot, []schemas.Decision{d}, today); err != nil || (len(got) > 0) != tt.want {
			t.Errorf("%s: %v, %v; want a plateau: %t", name, got, err, tt.want)
		}
	}
}
