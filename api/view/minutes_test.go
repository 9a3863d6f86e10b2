package view_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// dailyJob is the usage of a component with three pods of half a core, which needs 6 cores at 01:10 each day.
type dailyJob struct{}

func (dailyJob) readings(from time.Time, minutes int) []float64 {
	out := make([]float64, minutes)
	for m := range out {
		out[m] = 1 + .01*float64(m%3)
		if at := from.Add(time.Duration(m) * time.Minute); at.Hour() == 1 && at.Minute() == 10 {
			out[m] = 6
		}
	}
	return out
}

func (j dailyJob) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	request, pods := .5, slices.Repeat([]int32{3}, 15)
	setup := schemas.Setup{MinReplicas: 3, MaxReplicas: 30, Requests: schemas.Requests{schemas.CPU: request}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
	for at := from; at.Before(to); at = at.Add(step) {
		readings := j.readings(at, 15)
		bucket := schemas.SeriesOfMinutes(at, readings)
		err := add(&schemas.Sample{
			Component: web, Start: at, CPURequest: &request, Scaling: &schemas.Scaling{Pods: pods, Ready: pods, Floor: pods, Setup: setup},
			CPU: &schemas.Usage{Mean: bucket.Mean[0], Max: bucket.Max[0], Count: 15}, Minutes: map[schemas.Resource]schemas.Readings{schemas.CPU: readings},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Only its pattern tells a real-time floor of the minute of a job, and the stored record of a decision lacks it.
func TestTheFloorsOfModeShadowKnowTheMinuteOfAJob(t *testing.T) {
	const week = 7 * 24 * time.Hour
	w, ctx, midnight := newWorld(t), t.Context(), now.Truncate(24*time.Hour)
	decided, end := midnight.Add(time.Hour), midnight.Add(2*time.Hour)
	env := jobs.Env{Store: w.store, Log: slog.New(slog.DiscardHandler), Run: "collect", Now: end, Version: "test"}
	w.must(collector.New(dailyJob{}, collector.Options{Backfill: week + 24*time.Hour})(ctx, env))

	start := decided.Add(-week)
	readings := dailyJob{}.readings(start, int(week/time.Minute))
	d := schemas.Decision{
		Component: web, Time: decided, Expires: end, Policy: schemas.DefaultPolicy(), Reason: schemas.FloorKept, MinReplicas: 3, MaxReplicas: 30,
		Live: live.Allow(schemas.SeriesOfMinutes(start, readings), 100, .5, 30),
	}
	d.Policy.Mode, d.Policy.LeadTime = schemas.Shadow, 2*time.Minute
	learned.Current{}.Complete(web, d.Live, d.Policy.LeadTime, start, readings)
	_, _, err := forecasts.Write(ctx, w.store, "test", forecasts.Set{Run: "decide", Now: decided, DataUntil: decided, Decisions: []schemas.Decision{d}}, nil)
	w.must(err)
	w.refresh()

	answer, _, err := w.History(ctx, web, decided, end, &wire.Component{ID: wire.ComponentID(web), Policy: wire.NewPolicy(&d.Policy)})
	w.must(err)
	var history wire.History
	w.must(json.Unmarshal(answer.Body, &history))
	if floors := history.Minutes.Floor; floors[9] < 12 || floors[2] > 4 {
		t.Errorf("the floors from 01:00 on are %v, want 12 pods only around 01:10", floors)
	}

	table := daily.Table{Day: midnight}
	w.must(new(balance.Ledger).Extend(ctx, w.store, &table, end))
	if b := table.Of(web).Balance; b == nil || b.With.Short != 0 || b.Alone.Short != 1 {
		t.Errorf("the balance is %+v, want the bad minute of the job only under the autoscaler alone", b)
	}
}
