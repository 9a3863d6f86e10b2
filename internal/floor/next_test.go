package floor_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

var noon = time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)

// hpa is an autoscaler with minReplicas 2 and maxReplicas 20, and the record that a writer keeps on it.
type hpa struct{ floor.Record }

func newHPA() *hpa {
	h := &hpa{}
	h.Floors = schemas.Moves{{}}
	h.Autoscaler = floor.Autoscaler{HPA: true, MaxReplicas: 20, ScaleTarget: "Deployment/web"}
	for i, own := range []floor.Value{2, 60, floor.Unset} {
		h.Fields[i] = floor.Field{State: floor.State{Live: own, Own: own}, Desired: own}
	}
	return h
}

// write does what a writer does with the result of Next, some minutes after noon.
func (h *hpa) write(in floor.Intent, minute int) floor.Outcome {
	next, out := floor.Next(h.Record, in, at(minute))
	if out.Untouched {
		return out
	}
	for i := range next.Fields {
		next.Fields[i].Live = next.Fields[i].Desired
		next.Fields[i].Reset = false
	}
	next.Recorded = next.Holds() || next.Contested != ""
	h.Record = next
	return out
}

func (h *hpa) minReplicas() floor.Value { return h.Fields[floor.MinReplicas].Live }

func at(minute int) time.Time { return noon.Add(time.Duration(minute) * time.Minute) }

// decide is the intent of a decision that expires some minutes after noon.
func decide(replicas int32, expires int, moves ...schemas.Move) floor.Intent {
	d := &schemas.Decision{Reason: schemas.FloorRaised, MinReplicas: replicas, MaxReplicas: 20, Moves: moves, Expires: at(expires)}
	return floor.Intent{Action: floor.Decide, Installation: "ours", Workload: "Deployment/web", Decision: d}
}

func schedule(replicas int32, until int) floor.Intent {
	return floor.Intent{Action: floor.Schedule, Installation: "ours", Event: floor.Event{Replicas: replicas, Until: at(until), Name: "shop/sale", Before: 2}}
}

func byOthers(in floor.Intent) floor.Intent {
	in.Installation = "theirs"
	return in
}

func TestTheLifeOfAFloor(t *testing.T) {
	type step struct {
		minute int
		intent floor.Intent
		want   floor.Value
	}
	tick, expire := floor.Intent{Action: floor.Tick}, floor.Intent{Action: floor.Expire}
	for name, steps := range map[string][]step{
		"it holds until it expires":               {{0, decide(6, 30), 6}, {29, tick, 6}, {30, tick, 2}},
		"it stays within the user's bounds":       {{0, decide(50, 30), 20}, {1, decide(1, 30), 2}},
		"a tick moves it, and an expiry does not": {{0, decide(6, 30, schemas.Move{From: at(5), MinReplicas: 9}), 6}, {5, expire, 6}, {5, tick, 9}},
		"a release ends it and its event":         {{0, decide(6, 30), 6}, {0, schedule(9, 60), 9}, {1, floor.Intent{Action: floor.Release}, 2}, {2, tick, 2}},
		"the higher of plan and event counts":     {{0, schedule(9, 20), 9}, {1, decide(6, 30), 9}, {2, decide(12, 30), 12}},
		"an event outlasts the plan":              {{0, decide(6, 30), 6}, {0, schedule(9, 60), 9}, {45, tick, 9}, {60, tick, 2}},
		"the plan outlasts an event":              {{0, decide(6, 30), 6}, {0, schedule(9, 10), 9}, {10, tick, 6}},
		"a run renews no event that is over":      {{0, schedule(9, 10), 9}, {15, decide(4, 45), 4}},
		"others wait until it has expired":        {{0, decide(6, 30), 6}, {1, byOthers(decide(9, 60)), 6}, {30, byOthers(tick), 6}, {30, byOthers(decide(9, 60)), 9}},
		"others wait for the end of an event":     {{0, decide(6, 30), 6}, {0, schedule(7, 40), 7}, {35, byOthers(decide(9, 60)), 7}},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHPA()
			for i, s := range steps {
				for _, attempt := range []string{"first", "repeated"} {
					h.write(s.intent, s.minute)
					if got := h.minReplicas(); got != s.want {
						t.Fatalf("after the %s write of step %d, minReplicas is %d, want %d", attempt, i, got, s.want)
					}
				}
			}
		})
	}
}

func TestWhatEndsARecordBeforeItsTime(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(*hpa)
		action floor.Action
		want   floor.Value
		out    floor.Outcome
	}{
		{"a pause", func(h *hpa) { h.Paused = true }, floor.Tick, 2, floor.Outcome{Why: floor.Paused}},
		{"another workload", func(h *hpa) { h.ScaleTarget = "Deployment/api" }, floor.Tick, 2, floor.Outcome{Why: "the autoscaler scales another workload now"}},
		{"a copy keeps its values", func(*hpa) {}, floor.Forget, 6, floor.Outcome{}},
		{"only our own HPA is deleted", func(h *hpa) { h.Owned = true }, floor.Remove, 6, floor.Outcome{Deleted: true}},
		{"the user's HPA is restored", func(*hpa) {}, floor.Remove, 2, floor.Outcome{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := newHPA()
			h.write(decide(6, 30), 0)
			tt.change(h)
			out := h.write(floor.Intent{Action: tt.action}, 1)
			if out != tt.out || h.minReplicas() != tt.want {
				t.Errorf("minReplicas is %d after %+v, want %d after %+v", h.minReplicas(), out, tt.want, tt.out)
			}
		})
	}
}

func TestOnlyTheEndOfADecisionIsAnExpiry(t *testing.T) {
	for want, in := range map[bool]floor.Intent{true: decide(6, 30), false: schedule(6, 30)} {
		h := newHPA()
		h.write(in, 0)
		if out := h.write(floor.Intent{Action: floor.Expire}, 30); out.Expired != want || h.minReplicas() != 2 {
			t.Errorf("minReplicas is %d after %+v, want 2 and Expired %t", h.minReplicas(), out, want)
		}
	}
}

func TestAToolThatKeepsResettingTheFloorWinsForAnHour(t *testing.T) {
	h := newHPA()
	h.SetBy = "2 by argocd"
	h.write(decide(6, 30), 0)
	for minute := 1; minute <= 6; minute++ {
		h.Fields[floor.MinReplicas].State = floor.State{Live: 2, Own: 2, Reset: true}
		if out := h.write(floor.Intent{Action: floor.Tick}, minute); out.Reapplied != (minute < 6) || out.Contested != (minute == 6) {
			t.Fatalf("reset %d: %+v", minute, out)
		}
	}
	h.write(decide(6, 95), 65)
	if got := h.minReplicas(); got != 2 {
		t.Errorf("during the backoff, minReplicas is %d, want 2", got)
	}
	h.write(decide(6, 96), 66)
	if got := h.minReplicas(); got != 6 {
		t.Errorf("after the backoff, minReplicas is %d, want 6", got)
	}
}

func TestUntuningKeepsTheFloor(t *testing.T) {
	h, in := newHPA(), decide(6, 30)
	in.Decision.Policy.TunedTarget = 0.8
	h.write(in, 0)
	if got := h.Fields[floor.Target].Live; got != 80 {
		t.Fatalf("the tuned target is %d, want 80", got)
	}
	out := h.write(floor.Intent{Action: floor.Untune}, 1)
	if got := h.Fields[floor.Target].Live; !out.Untuned || got != 60 || h.minReplicas() != 6 {
		t.Errorf("the target is %d and minReplicas %d after %+v, want 60 and 6", got, h.minReplicas(), out)
	}
}
