package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestEachMoveOfATargetHasOneEventWithItsEvidence(t *testing.T) {
	w := newWorld(t)
	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto}}
	withdrawal := schemas.Withdrawal{At: noon.Add(45 * time.Minute), Message: "it missed 9 minutes"}
	refuted := schemas.Withdrawal{At: withdrawal.At, Refuted: true, Message: "the misses went on"}
	for i, step := range []struct {
		target      float64
		withdrawals []schemas.Withdrawal
		want        string
	}{
		{0, nil, ""},
		{.8, nil, "TargetRaised web: raised the CPU target to 80 %, where yours is 70 %. If a pod serves well. It has held."},
		{.8, nil, ""},
		{0, []schemas.Withdrawal{withdrawal}, "TargetWithdrawn web: it missed 9 minutes"},
		{0, []schemas.Withdrawal{withdrawal}, ""},
		{0, []schemas.Withdrawal{refuted}, "TargetNotAtFault web: the misses went on"},
		{0, []schemas.Withdrawal{refuted}, ""},
	} {
		now := noon.Add(time.Duration(i) * schemas.DefaultStep)
		w.at(now.Format("15:04"))
		d := schemas.Decision{
			Component: web("web"), Time: now, Policy: schemas.DefaultPolicy(), Expires: now.Add(time.Hour), Reason: schemas.FloorKept, Applied: true,
			Replay: "If a pod serves well.", SLO: &schemas.SLOStatus{Message: "It has held."}, Watch: &schemas.TargetWatch{Withdrawals: step.withdrawals},
		}
		d.Policy.Mode, d.Policy.TunedTarget = schemas.Auto, step.target
		_, _, err := forecasts.Write(t.Context(), w.store, "test", forecasts.Set{Run: w.run(), Now: now, DataUntil: now, Decisions: []schemas.Decision{d}}, nil)
		w.must(err)
		w.turn("store", "components", "components")
		told := slices.DeleteFunc(w.told(), func(text string) bool { return !strings.HasPrefix(text, "Target") })
		same(t, "the Events of run "+now.Format("15:04"), step.want, strings.Join(told, "; "))
	}
}

func TestAControllerThatStartsTellsOfTheWithdrawalOfTheNewestRun(t *testing.T) {
	for at, want := range map[time.Time]string{noon: "TargetWithdrawn web: it missed 9 minutes", noon.Add(-time.Hour): ""} {
		w := newWorld(t)
		w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto}}
		w.at(noon.Format("15:04"))
		d := schemas.Decision{
			Component: web("web"), Time: noon, Policy: schemas.DefaultPolicy(), Expires: noon.Add(time.Hour), Reason: schemas.FloorKept, Applied: true,
			Watch: &schemas.TargetWatch{Withdrawals: []schemas.Withdrawal{{At: at, Message: "it missed 9 minutes"}}},
		}
		d.Policy.Mode = schemas.Auto
		_, _, err := forecasts.Write(t.Context(), w.store, "test", forecasts.Set{Run: w.run(), Now: noon, DataUntil: noon, Decisions: []schemas.Decision{d}}, nil)
		w.must(err)
		w.turn("store", "components", "components")
		told := slices.DeleteFunc(w.told(), func(text string) bool { return !strings.HasPrefix(text, "Target") })
		same(t, "the Events for a withdrawal at "+at.Format("15:04"), want, strings.Join(told, "; "))
	}
}
