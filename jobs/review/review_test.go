package review_test

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

const day = 24 * time.Hour

var night = time.Date(2026, 3, 16, 0, 0, 0, 0, time.UTC)

func part(i int) schemas.ComponentID {
	return schemas.ComponentID{Namespace: "default", Service: "shop", Component: fmt.Sprint("part-", i)}
}

type world struct {
	*testing.T
	env jobs.Env
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// newWorld has three components with a week of usage, and the forecasts of its last hours.
func newWorld(t *testing.T) *world {
	store := artifact.New(membucket.New(nil), artifact.Options{})
	w := &world{t, jobs.Env{Store: store, Log: slog.New(slog.DiscardHandler), Run: "first", Now: night.Add(time.Minute), Version: "test"}}
	policy, request, pods := schemas.DefaultPolicy(), .5, slices.Repeat([]int32{20}, 15)
	policy.Mode, policy.MinReplicas, policy.MaxReplicas = schemas.Shadow, 2, 50
	setup := schemas.Setup{MinReplicas: 2, MaxReplicas: 50, Requests: schemas.Requests{schemas.CPU: request}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
	set := columnar.NewSamples(schemas.DefaultStep)
	for at := night.Add(-8 * day); at.Before(night); at = at.Add(schemas.DefaultStep) {
		cycle := forecasts.Set{Run: at.Format("cycle-1504"), Now: at, DataUntil: at}
		for i := range 3 {
			cores := float64(1 + i + 4*(at.Hour()/12))
			w.must(set.Add(&schemas.Sample{
				Component: part(i), Start: at, CPURequest: &request, CPU: &schemas.Usage{Count: 15, Mean: cores, Max: cores},
				Minutes: map[schemas.Resource]schemas.Readings{schemas.CPU: slices.Repeat([]float64{cores}, 15)},
				Scaling: &schemas.Scaling{Pods: pods, Ready: pods, Floor: make([]int32, 15), Setup: setup},
			}))
			cycle.Forecasts = append(cycle.Forecasts, &schemas.Forecast{Component: part(i), Resource: schemas.CPU, Origin: at, Step: schemas.DefaultStep, Levels: []float64{.5}, Values: []float64{4, 4, 4, 4}})
			cycle.Decisions = append(cycle.Decisions, schemas.Decision{Component: part(i), Time: at, Policy: policy, Reason: schemas.FloorKept, MinReplicas: int32(25 + i), MaxReplicas: 50, Expires: at.Add(time.Hour)})
		}
		if at.Minute() == 0 && night.Sub(at) <= 6*time.Hour {
			_, _, err := forecasts.Write(t.Context(), store, "test", cycle, nil)
			w.must(err)
		}
	}
	table := samples.New(store, samples.Options{})
	stage := table.Stage("collect")
	w.must(stage.Add(t.Context(), set))
	m, err := stage.Commit(t.Context())
	w.must(err)
	_, err = table.Merge(t.Context(), m, night)
	w.must(err)
	return w
}

// run reviews in shards of one component, without those that fail. It returns the plan and the newest table.
func (w *world) run(id string, failing ...string) ([]string, daily.Table) {
	w.Helper()
	env := w.env
	env.Run = id
	shards, err := review.Plan(w.Context(), env, 1)
	w.must(err)
	for _, env.Shard = range shards {
		if !slices.Contains(failing, env.Shard) {
			w.must(review.Shard(w.Context(), env))
		}
	}
	w.must(review.Commit(w.Context(), env))
	table, err := tuning.NewestTable(w.Context(), env.Store, night)
	w.must(err)
	return shards, table
}

func TestShardsComeToTheSameTableAlthoughOneFails(t *testing.T) {
	whole := newWorld(t)
	whole.must(review.Run(t.Context(), whole.env))
	left, want := whole.run("again")
	if len(left) > 0 || len(want.Components) != 3 {
		t.Fatalf("the shards %v are left, and the table is %+v", left, want)
	}
	for i, c := range want.Components {
		if c.Choice == nil || c.Balance == nil || c.Forecasts[schemas.CPU].Error != float64(24*(1+i)) {
			t.Errorf("%+v, want a choice, a balance and an error of %d cores in 24 buckets", c, 1+i)
		}
	}
	w := newWorld(t)
	if _, got := w.run("first", "00000", "00001"); got.Unfinished() != 2 || !cmp.Equal(want.Components[2], got.Components[2]) {
		t.Errorf("with two failed shards, the table is %+v", got)
	}
	if _, got := w.run("first", "00001"); got.Unfinished() != 1 {
		t.Errorf("%d are unfinished after a retry, want 1", got.Unfinished())
	}
	left, got := w.run("resubmitted")
	if diff := cmp.Diff(want, got); diff != "" || !slices.Equal(left, []string{"00001"}) {
		t.Errorf("another run has the shards %v, want 00001 (-at once +in shards):\n%s", left, diff)
	}
}

func TestUnfinishedComponentsKeepTheirChoiceForADay(t *testing.T) {
	w := newWorld(t)
	usual, careful := &schemas.Choice{Floor: schemas.Outcome{Quantile: .8}}, &schemas.Choice{Worse: "it was short of pods"}
	w.must(daily.Write(t.Context(), w.env.Store, "test", daily.Table{Day: night.Add(-2 * day), Components: []daily.Component{
		{ID: part(0), Choice: usual, Balance: &daily.Balance{Minutes: 1440}}, {ID: part(1), Choice: usual, Unfinished: true}, {ID: part(2), Choice: careful, Unfinished: true},
	}}))
	_, got := w.run("first", "00000", "00001", "00002")
	want := daily.Table{Day: night.Add(-day), Components: []daily.Component{
		{ID: part(0), Choice: usual, Unfinished: true}, {ID: part(1), Unfinished: true}, {ID: part(2), Choice: careful, Unfinished: true},
	}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAReviewTakesBackWhatHasHarmed(t *testing.T) {
	w := newWorld(t)
	harmed := &daily.Balance{Minutes: 1440, With: daily.Scaling{Short: 2000, Hours: 480}, Alone: daily.Scaling{Hours: 480}}
	w.must(daily.Write(t.Context(), w.env.Store, "test", daily.Table{Day: night.Add(-2 * day), Components: []daily.Component{{ID: part(1), Balance: harmed}}}))
	_, got := w.run("first")
	for i := range 3 {
		if c := got.Of(part(i)).Choice; c == nil || (c.Worse != "") != (i == 1) {
			t.Errorf("%s has the choice %+v; want only part-1 to be worse off", part(i), c)
		}
	}
}
