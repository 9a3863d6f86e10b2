//go:build closedloop

package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/calendarview"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

const monthEnds = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nBEGIN:VEVENT\r\nUID:closing\r\nSUMMARY:Month-end closing\r\n" +
	"DTSTART:20200131T100000Z\r\nDTEND:20200131T160000Z\r\nRRULE:FREQ=MONTHLY;BYMONTHDAY=-1\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"

// On the last day of each month, three batches of an hour each triple the load, and a little more each month.
// The collector and the inference step run on the store, which keeps four weeks: every quarter of an hour on
// each month's last two days, with nightly tuning and live floors, and otherwise once a day.
func TestClosedLoopLearnsTheEndOfAMonth(t *testing.T) {
	if !*long {
		t.Skip("with -long")
	}
	var ends []int // the days, counted from the start
	for d := 10; len(ends) < 3; d++ {
		if demo.ReplayStart.AddDate(0, 0, d+1).Day() == 1 {
			ends = append(ends, d)
		}
	}
	var load []float64
	for seed := uint64(1); len(load) < (ends[2]+1)*dayLong; seed++ {
		load = append(load, shop(seed)...)
	}
	busy := map[int]bool{}
	for i, d := range ends {
		busy[d-1], busy[d] = true, true
		for m := 10 * 60; m < 16*60; m++ {
			if m/60%2 == 0 {
				load[d*dayLong+m] *= 3 + .05*float64(i)
			}
		}
	}
	w := deployment(schemas.TuningAdvise, "ledger", load, sim.Pods{Memory: schemas.PodMemory{Own: .5 * gib}})
	cluster, err := demo.NewClusterOf([]sim.Workload{w}, "")
	check(t, err)
	twin, err := sim.New(sim.Config{Start: demo.ReplayStart}, []sim.Workload{w})
	check(t, err)
	with, alone := observe(cluster.Source()), observe(twin)

	file := filepath.Join(t.TempDir(), "closing.ics")
	check(t, os.WriteFile(file, []byte(monthEnds), 0o600))
	calendars, err := calendar.Load([]string{"events:" + file}, nil)
	check(t, err)
	profile, err := autoscaler.Profile("default")
	check(t, err)
	q := newQuick(t, cluster)
	infer := inference.New(inference.Config{
		Framework: autoscaler.Only(profile, cluster.Binder(), calendarview.New(calendars)),
		Catalog:   func(context.Context) (inference.Catalog, error) { return cluster, nil },
		Done:      func(set forecasts.Set, _ []runtime.Result) { q.decisions = set.Decisions },
	})
	log := slog.New(slog.NewTextHandler(complaints{t}, &slog.HandlerOptions{Level: slog.LevelWarn}))
	for minute := range (ends[2] + 1) * dayLong {
		now := cluster.Clock().Now()
		q.read = now // so that quick leaves the decisions to the step
		if minute > 0 && (minute%dayLong == 0 || busy[minute/dayLong] && minute%15 == 0) {
			q.collect(now)
			check(t, infer(t.Context(), jobs.Env{Store: q.store, Log: log, Run: fmt.Sprint("cycle-", minute), Now: now, Version: "test"}))
			if minute%dayLong == 0 && busy[minute/dayLong] {
				q.review(now)
			}
		}
		q.minute()
		check(t, errors.Join(cluster.Step(), twin.Step(cluster.Clock().Now())))
	}
	var bad []int
	for i, d := range ends {
		bad = append(bad, with[w.Component][d].UnderProvisionedMinutes)
		t.Logf("FIGURE month-end %d has %d bad minutes, and %d with the HPA alone; it costs %+.0f %%", i+1, bad[i], alone[w.Component][d].UnderProvisionedMinutes, above(with[w.Component][d], alone[w.Component][d]))
	}
	if bad[0] < 6 || 3*bad[2] > bad[0] {
		t.Errorf("the month-ends have %v bad minutes; want some at the first, and at most a third of those at the third", bad)
	}
}
