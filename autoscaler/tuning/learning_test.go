package tuning_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/schemas"
)

// withJobs returns a component that needs about 4 pods, but 12 to 16 at 17 minutes past each hour and at 03:40.
func withJobs() *tuning.Past {
	rng := rand.New(rand.NewPCG(1, 1))
	p := past(func(at time.Time) float64 {
		if at.Minute() == 17 || at.Hour() == 3 && at.Minute() == 40 {
			return 6 + 2*rng.Float64()
		}
		return 2 + .1*rng.NormFloat64()
	})
	p.Live = true
	return p
}

func TestPodsStartForTheMinuteOfABurst(t *testing.T) {
	p := withJobs()
	c := chosen(t, p, tuning.Balanced)
	short, held := 0, 0
	err := p.Review(today).Minutes(&c.Best, func(m *replay.Minute) {
		if m.UnderProvisioned {
			short++
		}
		if m.MinReplicas > 8 {
			held++
		}
	})
	if held /= 7 * 24; err != nil || short > 2 || held > 6 {
		t.Errorf("%+v: %d of 175 bursts lack pods, and the floor is high for %d minutes an hour, %v; want at most 2 and 6", c.Best, short, held, err)
	}
}

func TestADecisionLeavesRegularBurstsToLiveFloors(t *testing.T) {
	p := withJobs()
	c := chosen(t, p, tuning.Balanced)
	now, cpu, readings := today.Add(-45*time.Minute), p.Series[schemas.CPU], p.Workload.Demand[schemas.CPU].Values
	*cpu = cpu.Slice(0, cpu.Len()-3)
	f, _ := bank.SeasonalNaive(cpu, 96, cpu.Len(), 16, schemas.DefaultLevels())
	decide := func(moves, event bool) schemas.Decision {
		k := &framework.Candidate{Now: now, Moves: moves, Policy: policy(), Series: p.Series, Requests: p.Workload.Requests}
		k.Policy.CPUUtilizationFrom = "HorizontalPodAutoscaler/web"
		if tuning.Prepare(k, &c); k.Live != nil {
			learned.Current{}.Complete(k.Component, k.Live, 2*time.Minute, cpu.Start, readings[:len(readings)-45])
		}
		return replicas.Plan(replicas.Input{
			Now: now, Interval: schemas.DefaultStep, Policy: k.Policy, Requests: k.Requests, Moves: moves, Live: k.Live, Event: event,
			Forecasts: map[schemas.Resource]*schemas.Forecast{schemas.CPU: f},
		})
	}
	d := decide(true, false)
	if dead, event := decide(false, false).MinReplicas, decide(true, true).MinReplicas; d.Live == nil || d.MinReplicas > 8 || dead < 12 || event < 12 {
		t.Fatalf("the floor is %d, without a controller %d, and during an event %d; want the burst in the last two only", d.MinReplicas, dead, event)
	}
	floor := new(live.Follower).Follow(d.Live, 2*time.Minute, readings[:len(readings)-44], now).Floor()
	if floor.Replicas < 15 || !strings.Contains(floor.Message, "a burst usually comes") {
		t.Errorf("the live floor is %+v, want that of the burst", floor)
	}
}

func TestAJobWhoseHeightFollowsTheDayGetsItsPodsAndSaves(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	p := past(func(at time.Time) float64 {
		if at.Minute() != 0 {
			return 0
		}
		return 10 + 2*math.Sin(2*math.Pi*float64(at.Hour())/24) + .6*rng.NormFloat64()
	})
	p.Live = true
	if c := chosen(t, p, tuning.Balanced); c.Alone.Short < 160 || c.Best.Short > 10 || c.Best.Hours >= c.Alone.Hours {
		t.Errorf("%+v, and alone %+v; want at most 10 of 168 bad minutes, and fewer replica-hours", c.Best, c.Alone)
	}
}

func TestAnotherFutureChangesNoEarlierFloor(t *testing.T) {
	turn := today.Add(-day - 5*time.Hour - 7*time.Minute)
	floors := func(later float64) (before, after []int32) {
		rng := rand.New(rand.NewPCG(1, 1))
		p := past(func(at time.Time) float64 {
			v := 4 * math.Exp(.2*rng.NormFloat64())
			if at.Minute()%20 == 3 {
				v += 5
			}
			if !at.Before(turn) {
				v = later * (v + float64(at.Minute()%7))
			}
			return v
		})
		p.Live = true
		outcome := &schemas.Outcome{Quantile: .5, LivePrice: 45, Target: .7}
		err := p.Review(today.Add(-3*day)).Minutes(outcome, func(m *replay.Minute) {
			if m.Start.After(turn) {
				after = append(after, m.MinReplicas)
			} else {
				before = append(before, m.MinReplicas)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		return before, after
	}
	before, after := floors(.5)
	otherBefore, otherAfter := floors(1.5)
	if !slices.Equal(before, otherBefore) {
		t.Error("floors depend on the load that came after them")
	}
	if slices.Max(before) < 18 || slices.Equal(after, otherAfter) {
		t.Errorf("the floors reach %d and do not follow the load, so the comparison shows nothing", slices.Max(before))
	}
}
