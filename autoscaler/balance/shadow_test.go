package balance_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/schemas"
)

// One day runs twice: with live floors and a higher target that are written, and in mode Shadow.
func TestShadowShowsWhatAutoDoes(t *testing.T) {
	usage, week := office(day), 7*day
	policy := schemas.DefaultPolicy()
	policy.Mode, policy.LeadTime, policy.TunedTarget = schemas.Shadow, 3*time.Minute, .8
	auto := newWorld(t, usage)
	auto.setup.Target = .8
	if err := auto.cluster.Tune(web, .8, 0); err != nil {
		t.Fatal(err)
	}
	var decisions []schemas.Decision
	var follower live.Follower
	for m := range day {
		now := midnight.Add(time.Duration(m) * time.Minute)
		if m%15 == 0 {
			terms := live.Allow(schemas.SeriesOfMinutes(midnight.AddDate(0, 0, -7), office(week+m)), 300, .5, 30)
			decisions = append(decisions, schemas.Decision{Time: now, Policy: policy, Reason: schemas.FloorKept, MinReplicas: 2, Live: terms})
		}
		auto.run(m+1, follower.Follow(decisions[m/15].Live, policy.LeadTime, usage[:m], now.Add(-time.Minute)).Replicas)
	}
	truth := auto.past(day)

	alone := newWorld(t, usage)
	alone.run(day, 0)
	p := alone.past(day)
	p.Policy = &policy
	if p.Shadow(decisions); slices.Max(p.Decided) < 10 || !slices.Equal(p.Decided, truth.Floor) {
		t.Errorf("the floors are %v, want %v", p.Decided, truth.Floor)
	}
	if got := balance.InSteps(*p, decisions); !slices.Equal(got, p.Decided) {
		t.Errorf("on a running day, the floors are %v, want %v", got, p.Decided)
	}
	got, want := alone.balance(p), auto.balance(truth)
	if got.With.Short != want.With.Short || math.Abs(got.With.Hours-want.With.Hours) > 1 || !got.Tuned {
		t.Errorf("Shadow shows %+v, and Auto has %+v", got, want)
	}
	if *got.Starts != *want.Starts || got.Starts.Alone < 12 || got.Requests[schemas.CPU] != .5 {
		t.Errorf("Shadow shows the starts %+v of pods with %v, and Auto has %+v", got.Starts, got.Requests, want.Starts)
	}
}

func TestTheMinutesAddUpToTheBalance(t *testing.T) {
	w := newWorld(t, office(day))
	w.run(8*hour-1, 0)
	w.run(day, 12)
	minutes, err := w.past(day).Minutes()
	if err != nil {
		t.Fatal(err)
	}
	if got := minutes[day-1].PodsAlone; got != 3 {
		t.Errorf("at night, the autoscaler alone has %d pods, want 3", got)
	}
	bad, alone := 0, 0
	for _, m := range minutes[hour:] {
		if m.Bad {
			bad++
		}
		if m.BadAlone {
			alone++
		}
	}
	if b := w.balance(w.past(day)); bad != b.With.Short || alone != b.Alone.Short || bad == 0 || alone <= bad {
		t.Errorf("%d and %d bad minutes, but the balance is %+v", bad, alone, b)
	}
}
