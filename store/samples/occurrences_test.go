package samples_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/samples"
)

func TestMarkedTimesAreKeptForThirteenMonths(t *testing.T) {
	ctx, sale := t.Context(), time.Date(2026, 11, 27, 20, 0, 0, 0, time.UTC)
	table := samples.New(artifact.New(membucket.New(nil), artifact.Options{}), samples.Options{})
	marked, other := schemas.ComponentID{Service: "shop", Component: "web"}, schemas.ComponentID{Service: "wiki", Component: "web"}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct{ days, want int }{{0, 0}, {1, 2}, {40, 2}, {390, 2}, {400, 0}} {
		run, at := fmt.Sprint("run-", tt.days), sale.AddDate(0, 0, tt.days)
		set := columnar.NewSamples(schemas.DefaultStep)
		for i := range 4 {
			for _, id := range []schemas.ComponentID{marked, other} {
				start := at.Add(time.Duration(i) * schemas.DefaultStep)
				must(set.Add(&schemas.Sample{Component: id, Start: start, CPU: &schemas.Usage{Mean: 3, Max: 4, Count: 15}, Custom: &schemas.Metric{Name: "requests", Target: 10, Usage: &schemas.Usage{Mean: 70, Max: 90, Count: 15}}}))
			}
		}
		stage := table.Stage(run)
		must(stage.Add(ctx, set))
		staged, err := stage.Commit(ctx)
		must(err)
		_, err = table.Merge(ctx, staged, at.Add(time.Hour))
		must(err)
		snapshot, err := table.Snapshot(ctx)
		must(err)
		must(snapshot.KeepOccurrences(ctx, run, map[schemas.ComponentID][]samples.Period{marked: {{From: sale, To: sale.Add(30 * time.Minute)}}}, at.Add(time.Hour)))
		kept, err := snapshot.Occurrences(ctx)
		must(err)
		histories, err := kept.Histories(ctx, []schemas.ComponentID{marked, other}, sale, sale.Add(time.Hour))
		must(err)
		values := 0
		for _, h := range histories {
			for _, s := range h.Series {
				for _, v := range s.Mean {
					if !math.IsNaN(v) {
						values++
					}
				}
			}
		}
		if values != 2*tt.want {
			t.Errorf("after %d days, %d values are kept, want the CPU and the metric of %d buckets", tt.days, values, tt.want)
		}
	}
}
