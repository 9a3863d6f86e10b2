package controller_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/workflows"
)

func TestTheReviewIsARunUntilTheDayIsFinished(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Pipelines, c.Plans, c.Training.Disabled = workflows.All(), nil, true })
	after := func(d time.Duration, what string, want int) {
		t.Helper()
		w.clock.Step(d)
		w.turn("store", "accuracy", "runs")
		same(t, "runs "+what, want, len(w.runs.ids()))
	}
	write := func(unfinished bool) {
		w.runs.finish("", workflows.Failed)
		w.must(daily.Write(t.Context(), w.store, "test", daily.Table{Day: noon.Add(-36 * time.Hour), Components: []daily.Component{{ID: web("web"), Unfinished: unfinished}}}))
	}
	w.scaled(24*time.Hour, "web")
	after(0, "before the first decisions", 0)
	w.decide(schemas.FloorKept, 2, "web")
	after(0, "when a day is measured", 1)
	same(t, "the run", []string{"review-night-2026-03-16T12"}, w.runs.ids())
	w.runs.finish("", workflows.Failed)
	w.restart()
	after(30*time.Minute, "soon after a failure", 1)
	after(30*time.Minute, "an hour after it", 2)
	after(2*time.Hour, "while one is active", 2)
	write(true)
	after(0, "soon after a failed shard", 2)
	after(4*time.Hour, "six hours after it", 3)
	write(false)
	after(7*time.Hour, "when all is finished", 3)
}
