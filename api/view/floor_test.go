package view_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestOneFloorAndWhy(t *testing.T) {
	made := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	at := func(minute time.Duration) time.Time { return made.Add(minute * time.Minute) }
	n := view.Newest{Reason: schemas.FloorRaised, Floor: 10, Own: 2, Made: made, Expires: at(45),
		Moves: schemas.Moves{{From: made, MinReplicas: 5}, {From: at(5), MinReplicas: 10}, {From: at(20), MinReplicas: 2}}}
	for _, tt := range []struct {
		mode            schemas.Mode
		minute          time.Duration
		has, live, want int32
		clamps          []wire.Clamp
		why             string
	}{
		{schemas.Auto, 6, 19, 19, 19, nil, "This is a real-time floor: it rises."},
		{schemas.Shadow, 6, 2, 19, 19, nil, "This is a real-time floor: it rises."},
		{schemas.Auto, 6, 10, 7, 10, nil, "a peak CPU usage of 2.39 cores around 12:00 UTC"},
		{schemas.Auto, 6, 10, 0, 10, []wire.Clamp{{Before: 12, After: 10, Message: "there is no room"}}, "The workload needs 12 replicas, but its floor is limited to 10, because there is no room."},
		{schemas.Auto, 1, 5, 0, 5, nil, "until 12:05 UTC"},
		{schemas.Auto, 6, 3, 0, 3, nil, "a floor of 10 replicas, but the autoscaler has a minReplicas of 3"},
		{schemas.Auto, 30, 2, 0, 2, nil, "Your own minReplicas is enough"},
		{schemas.Shadow, 50, 2, 19, 2, nil, "expired at 12:45 UTC"},
	} {
		c := &wire.Component{Policy: wire.Policy{Mode: tt.mode, MaxReplicas: 30}, AutoscalerMin: &tt.has, LiveFloor: &wire.LiveFloor{Replicas: tt.live, Message: "it rises"}}
		d := &wire.Decision{MinReplicas: 10, Clamps: tt.clamps, Demands: []wire.Demand{{Resource: schemas.CPU, Statistic: schemas.Peak, Usage: 2.39, Bucket: made, Replicas: 10}}}
		if floor, why := n.Present(c, at(tt.minute)), n.Why(c, d, at(tt.minute)); floor != tt.want || !strings.Contains(why, tt.why) {
			t.Errorf("%+v: the floor is %d: %s", tt, floor, why)
		}
	}
}

func TestAFloorThatWasCutNeverSaysThatNoneIsNeeded(t *testing.T) {
	now, has := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), int32(2)
	for want, d := range map[string]wire.Decision{
		"The workload needs 7 replicas, but its floor is limited to 2, because the ceiling is reached.": {
			Reason: schemas.NoRoom, Clamps: []wire.Clamp{{Before: 7, After: 5, Message: "of the budget"}, {Before: 5, After: 2, Message: "the ceiling is reached"}}},
		"The workload needs 5 replicas, but its floor is limited to 2, because of the budget.": {
			Reason: schemas.OverBudget, Clamps: []wire.Clamp{{Before: 5, After: 2, Message: "of the budget"}}},
		"The workload may need more, but its floor is limited to 2 until the next run, because the ceiling is reached.": {
			Reason: schemas.FloorKept, Message: "it is quiet; until the next run, floors stay at or below 2, because the ceiling is reached; more"},
		"Your own minReplicas is enough for the load that is expected now.": {
			Reason: schemas.FloorKept, Message: "it is quiet; until the next run, floors stay at or below 20, because the ceiling is reached",
			Clamps: []wire.Clamp{{Before: 1, After: 2}}},
	} {
		n := view.Newest{Floor: 2, Own: 2, Reason: d.Reason, Expires: now.Add(time.Hour)}
		if why := n.Why(&wire.Component{Policy: wire.Policy{Mode: schemas.Auto}, AutoscalerMin: &has}, &d, now); why != want {
			t.Errorf("the reason is %q, want %q", why, want)
		}
	}
}

func TestAFloorOnItsWayUpSaysWhy(t *testing.T) {
	now, has := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), int32(3)
	n := view.Newest{Floor: 10, Own: 2, Reason: schemas.FloorRaised, Expires: now.Add(time.Hour)}
	c := &wire.Component{Policy: wire.Policy{Mode: schemas.Auto, ScaleUp: &schemas.ScaleUpLimit{Pods: 1, PeriodSeconds: 60}}, AutoscalerMin: &has}
	if why := n.Why(c, &wire.Decision{MinReplicas: 10}, now); !strings.Contains(why, "a floor of 10 replicas, but behavior.scaleUp") {
		t.Errorf("the reason is %q, want the scale-up policy", why)
	}
}

func TestTheFloorOfAnEventSaysSo(t *testing.T) {
	now, has := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), int32(12)
	n := view.Newest{Floor: 2, Own: 2, Reason: schemas.InsufficientData, Expires: now.Add(time.Hour)}
	c := &wire.Component{Policy: wire.Policy{Mode: schemas.Auto}, AutoscalerMin: &has, ScalingEvent: "shop/sale"}
	if floor, why := n.Present(c, now), n.Why(c, &wire.Decision{}, now); floor != 12 || why != "The ScalingEvent shop/sale has set this floor." {
		t.Errorf("the floor is %d: %s", floor, why)
	}
}

func TestTheTableOfFloorsNamesTheRealCause(t *testing.T) {
	now, two, eight := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), int32(2), int32(8)
	n := &view.Newest{Floor: 8, Own: 2, Reason: schemas.FloorRaised, Expires: now.Add(time.Hour)}
	demands := []wire.Demand{{Resource: schemas.CPU, Statistic: schemas.Peak, Usage: 2, Bucket: now, Replicas: 8}}
	for _, tt := range []struct {
		c            wire.Component
		d            wire.Decision
		winner, want string
	}{
		{
			wire.Component{Policy: wire.Policy{Mode: schemas.Auto, MinReplicas: 8}, AutoscalerMin: &eight},
			wire.Decision{MinReplicas: 8, Message: "the autoscaler alone did as well"}, wire.ForecastFloor, "The policy has a minReplicas of 8",
		}, {
			wire.Component{Policy: wire.Policy{Mode: schemas.Auto, MinReplicas: 2}, AutoscalerMin: &two},
			wire.Decision{MinReplicas: 8, Demands: demands, Message: "it rises" + schemas.NotApplied + "a rule forbids it"}, wire.OwnMinimum, "The newest run did not write it: a rule forbids it.",
		}, {
			wire.Component{Policy: wire.Policy{Mode: schemas.Shadow, MinReplicas: 2}, AutoscalerMin: &two, PolicyError: "minReplicas exceeds maxReplicas"},
			wire.Decision{MinReplicas: 8}, wire.OwnMinimum, "The ScalingPolicy is not valid",
		}, {
			wire.Component{Policy: wire.Policy{Mode: schemas.Shadow, MinReplicas: 2}, AutoscalerMin: &eight, ScalingEvent: "prod/sale", Withheld: "it is read-only"},
			wire.Decision{MinReplicas: 8}, wire.EventFloor, "stays until you run selfscale release --all",
		}, { // The minReplicas of the policy is a default, which no autoscaler has.
			wire.Component{Policy: wire.Policy{Mode: schemas.Auto, MinReplicas: 1}, Target: &wire.Target{Scalable: true, Conflict: "Deployment/web is scaled by two HPAs"}},
			wire.Decision{MinReplicas: 8}, "", "Deployment/web is scaled by two HPAs",
		}, {
			wire.Component{Policy: wire.Policy{Mode: schemas.Auto, MinReplicas: 1}, Target: &wire.Target{Scalable: true}},
			wire.Decision{MinReplicas: 8}, "", "The workload has no autoscaler",
		},
	} {
		winner, text := "", ""
		for _, row := range new(view.View).Floors(t.Context(), &tt.c, n, &tt.d, now) {
			text += row.Why + "\n"
			if row.Wins {
				winner = row.Source
			}
		}
		if winner != tt.winner || !strings.Contains(text, tt.want) || winner == "" && strings.Contains(text, "has a minReplicas of") {
			t.Errorf("%q wins, want %q and %q in\n%s", winner, tt.winner, tt.want, text)
		}
	}
}
