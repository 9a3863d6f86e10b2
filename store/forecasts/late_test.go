package forecasts_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestNewerDataCountsUnlessItsRunIsLate(t *testing.T) {
	noon := time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	cycle := forecasts.Set{Run: "cycle", Now: noon, DataUntil: noon}
	for later, want := range map[time.Duration]string{time.Minute: "cycle", 15 * time.Minute: "manual", time.Hour: "manual"} {
		manual := forecasts.Set{Run: "manual", Now: noon.Add(later), DataUntil: noon.Add(-15 * time.Minute)}
		store := artifact.New(membucket.New(nil), artifact.Options{})
		for _, s := range []forecasts.Set{manual, cycle} {
			if _, _, err := forecasts.Write(t.Context(), store, "test", s, nil); err != nil {
				t.Fatal(err)
			}
		}
		if got, _, err := forecasts.LatestDecisions(t.Context(), store); err != nil || got.Run != want {
			t.Errorf("with a manual run %s later, the current run is %q (%v), want %s", later, got.Run, err, want)
		}
	}
}
