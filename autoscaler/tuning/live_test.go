package tuning_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// waves swell and ebb within half an hour, at another time of every two hours.
func waves(at time.Time) float64 {
	const every = 2 * 60 * 60
	top := 20 + 80*rand.New(rand.NewPCG(uint64(at.Unix()/every), 1)).Float64()
	x := (float64(at.Unix()%every)/60 - top) / 8
	return 2 * math.Exp(1.6*math.Exp(-x*x))
}

func TestLiveFloorsCatchWhatHasNoRhythm(t *testing.T) {
	p := past(waves)
	p.ForecastEvery = time.Hour
	without, _, err := p.Choose(tuning.Balanced)
	if err != nil {
		t.Fatal(err)
	}
	strict := chosen(t, p, 300).Best // without live floors, only many pods help
	p.Live = true
	with, _, err := p.Choose(tuning.Balanced)
	if err != nil || with.Best.LivePrice == 0 || with.Best.Short > without.Best.Short/2 || with.Best.Hours > strict.Hours {
		t.Fatalf("%+v instead of %+v, %v; want half of the minutes, for no more pods than %+v", with.Best, without.Best, err, strict)
	}
	if *with.Fallback != without.Floor {
		t.Errorf("the fallback is %+v, want %+v", with.Fallback, without.Floor)
	}
}

func TestAReplayedLiveFloorKnowsOnlyTheMinutesBefore(t *testing.T) {
	change := today.Add(-5*time.Hour + 7*time.Minute)
	floors := func(factor float64) (out []int32) {
		p := past(func(at time.Time) float64 {
			if at.Before(change) {
				return steady(at)
			}
			return factor * steady(at)
		})
		p.ForecastEvery = schemas.DefaultStep
		err := p.Review(today.Add(-day)).Minutes(&schemas.Outcome{LivePrice: 30}, func(m *replay.Minute) {
			if !m.Start.After(change.Add(time.Minute)) {
				out = append(out, m.MinReplicas)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	usual, risen := floors(1), floors(2)
	if n := len(usual) - 1; !slices.Equal(usual[:n], risen[:n]) || risen[n] <= usual[n] {
		t.Errorf("the floors end with %v and %v, want a difference only in the minute after the rise", usual[n-9:], risen[n-9:])
	}
}

func TestWithoutLiveFloorsTheFallbackApplies(t *testing.T) {
	choice := &schemas.Choice{
		Alone:    schemas.Outcome{Target: .7, Hours: 10 * 7 * 24},
		Floor:    schemas.Outcome{Target: .7, Quantile: .9, LivePrice: 45},
		Best:     schemas.Outcome{Target: .8, Quantile: .75, LivePrice: 20, StabilizationSeconds: 60},
		Fallback: &schemas.Outcome{Target: .7, Quantile: .99},
		Reached:  schemas.Level{Cores: .5},
	}
	prepared := func(change func(*framework.Candidate)) *framework.Candidate {
		k := &framework.Candidate{
			Now: today, Moves: true, Policy: policy(), Series: past(steady).Series, Requests: schemas.Requests{schemas.CPU: .5},
			Target: &framework.Target{CurrentReplicas: 9},
		}
		k.Policy.Tuning, k.Policy.CPUUtilizationFrom = schemas.TuningApply, "HorizontalPodAutoscaler/web"
		change(k)
		tuning.Prepare(k, choice)
		return k
	}
	if k := prepared(func(*framework.Candidate) {}); k.Live == nil || k.Live.Price != 200 || k.Live.MaxReplicas != 14 || k.Policy.TunedTarget != .8 {
		t.Errorf("%+v, want a price of 200, half as many pods more than ever needed, and the best target", k.Live)
	}
	if k := prepared(func(k *framework.Candidate) { k.Policy.Mode = schemas.Shadow }); k.Live == nil || k.Policy.TunedTarget != .8 {
		t.Errorf("in mode Shadow: %+v, want the same as in mode Auto", k.Policy)
	}
	incident := func(k *framework.Candidate) {
		peaks := k.Series[schemas.CPU].Max
		peaks[len(peaks)-2] *= 10
	}
	if k := prepared(incident); k.Live == nil || k.Policy.TunedTarget != 0 || k.Policy.TunedWindow != 0 {
		t.Errorf("after an incident: %+v, want floors with the user's own target and window", k.Policy)
	}
	if k := prepared(func(k *framework.Candidate) { k.Requests[schemas.Custom] = 100 }); k.Live != nil || k.Policy.Choice != nil {
		t.Errorf("with a custom metric: %+v, want no choice at all", k.Policy)
	}
	for name, change := range map[string]func(*framework.Candidate){
		"a plateau":          func(k *framework.Candidate) { k.Plateau = &schemas.Level{Cores: .4} },
		"a lower own target": func(k *framework.Candidate) { k.Policy.CPUUtilization = .35 },
		"a larger request":   func(k *framework.Candidate) { k.Requests[schemas.CPU] = 2 },
		"a request that leaves no room for the tolerance": func(k *framework.Candidate) { k.Requests[schemas.CPU] = .6 },
		"an own target below 7/8 of it":                   func(k *framework.Candidate) { k.Policy.CPUUtilization = .68 },
		"a smaller capacity":                              func(k *framework.Candidate) { k.Policy.PeakUtilization = .75 },
	} {
		if k := prepared(change); k.Live == nil || k.Policy.Quantile != .9 || k.Policy.TunedTarget != 0 || k.Policy.TunedWindow != 0 {
			t.Errorf("with %s since the choice: %+v, want floors with the user's own settings", name, k.Policy)
		}
	}
	for name, change := range map[string]func(*framework.Candidate){
		"a dead controller": func(k *framework.Candidate) { k.Moves = false },
		"mode Off":          func(k *framework.Candidate) { k.Policy.Mode = schemas.Off },
		"a ScaledObject":    func(k *framework.Candidate) { k.Policy.CPUUtilizationFrom = "ScaledObject/web" },
		"maxStep":           func(k *framework.Candidate) { k.Policy.MaxStep = 1 },
		"slow pods":         func(k *framework.Candidate) { k.Policy.LeadTime = 20 * time.Minute },
		"old samples":       func(k *framework.Candidate) { k.Now = today.Add(time.Hour) },
		"no samples":        func(k *framework.Candidate) { k.Series = nil },
	} {
		if k := prepared(change); k.Live != nil || k.Policy.Quantile != .99 || k.Policy.TunedTarget != 0 || k.Policy.TunedWindow != 0 {
			t.Errorf("with %s: %+v and %+v, want the fallback with the user's own settings", name, k.Live, k.Policy)
		}
	}
}
