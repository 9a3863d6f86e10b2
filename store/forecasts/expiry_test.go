package forecasts_test

import (
	"fmt"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestTheStoreStopsGrowing(t *testing.T) {
	const day = 24 * time.Hour
	ctx, clock := t.Context(), clocktesting.NewFakeClock(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	store := artifact.New(membucket.New(clock), artifact.Options{Clock: clock})
	keep := artifact.DefaultSweepOptions()
	keep.Expiry = artifact.DefaultExpiry()
	// kept sweeps, and counts the forecasts, decisions and balances that can be read, and all objects.
	kept := func() (n [4]int) {
		report, err := store.Sweep(ctx, keep)
		if err != nil || report.Spared {
			t.Fatalf("sweep: %+v, %v", report, err)
		}
		for head := range store.Heads(ctx, schemas.ForecastsHead) {
			_ = forecasts.Scan(ctx, store, head, func(*schemas.Forecast) error { n[0]++; return nil })
			_ = forecasts.ScanDecisions(ctx, store, head, func(columnar.DecisionRow) error { n[1]++; return nil })
		}
		for head := range store.Heads(ctx, schemas.DailyHead) {
			if _, err := daily.Read(ctx, store, head); err == nil {
				n[2]++
			}
		}
		n[3] = report.Kept + report.Young
		return n
	}
	id := schemas.ComponentID{Service: "shop", Component: "web"}
	for i := 1; i <= 400; i++ {
		clock.Step(day)
		now := clock.Now()
		set := forecasts.Set{
			Run: fmt.Sprint("run-", i), Now: now, DataUntil: now,
			Forecasts: []*schemas.Forecast{{Component: id, Resource: schemas.CPU, Origin: now, Step: schemas.DefaultStep, Levels: []float64{.5}, Values: []float64{1}}},
			Decisions: []schemas.Decision{{Component: id, Time: now, Expires: now, Policy: schemas.DefaultPolicy(), Reason: schemas.FloorKept}},
		}
		if _, _, err := forecasts.Write(ctx, store, "test", set, nil); err != nil {
			t.Fatal(err)
		}
		if err := daily.Write(ctx, store, "test", daily.Table{Day: now.Add(-day)}); err != nil {
			t.Fatal(err)
		}
		if i != 370 && i != 400 {
			continue
		}
		// Decisions and balances have a head and a file each, and there are 15 manifests of runs.
		if got, want := kept(), [4]int{3, 15, 367, 3 + 2*15 + 2*367 + 15}; got != want {
			t.Errorf("day %d: the store has %v, want %v", i, got, want)
		}
	}
	clock.Step(1000 * day)
	if got, want := kept(), [4]int{1, 1, 1, 5}; got != want {
		t.Errorf("after years without a run, the store has %v, want the newest results: %v", got, want)
	}
}
