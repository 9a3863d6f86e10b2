package controller

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/controller/accuracy"
	"github.com/self-scaling/self-scaling/controller/schedule"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// Plan is the schedule of a pipeline.
type Plan struct {
	Pipeline string
	Schedule schedule.Schedule
	// Deadline is the longest delay after which a run for a slot may still start. Of several
	// missed slots only the newest gets a run. The default is ten minutes.
	Deadline time.Duration
	// Grace is the time that the controller waits for a CronWorkflow to start the run. It is 0
	// without a CronWorkflow.
	Grace time.Duration
	// Suspend stops new runs.
	Suspend bool
}

func (p *Plan) validate(known map[string]bool) error {
	if p.Deadline == 0 {
		p.Deadline = 10 * time.Minute
	}
	switch {
	case !known[p.Pipeline]:
		return schemas.Errorf(schemas.CodeInvalidConfig, "plan: pipeline must be a known one, but is %q", p.Pipeline)
	case p.Deadline < time.Minute:
		return schemas.Errorf(schemas.CodeInvalidConfig, "plan of %s: deadline must be at least 1m, but is %s", p.Pipeline, p.Deadline)
	case p.Grace < 0 || p.Grace >= p.Deadline:
		return schemas.Errorf(schemas.CodeInvalidConfig, "plan of %s: grace must be from 0s to less than the deadline, %s, but is %s", p.Pipeline, p.Deadline, p.Grace)
	}
	return nil
}

// The triggers of runs, as they appear in metrics and logs.
const (
	bySchedule = "schedule"
	byHistory  = "history"
	byDrift    = "drift"
	byFirst    = "first"
	byMode     = "mode"
)

// start is a run that is due.
type start struct {
	request workflows.Request
	trigger string
	why     string // an explanation for the log; empty for a scheduled run
}

// Prefixes of the run-ids of runs without a slot.
const (
	firstPrefix  = "full-first-"
	demandPrefix = "train-demand-"
	modePrefix   = "infer-mode-"
)

// triggerOf returns the trigger of a run, according to its run-id.
func triggerOf(r *workflows.Run) string {
	_, scheduled := schedule.Slot(r.Pipeline, r.ID)
	switch {
	case scheduled, strings.HasPrefix(r.ID, nightPrefix):
		return bySchedule
	case strings.HasPrefix(r.ID, firstPrefix):
		return byFirst
	case strings.HasPrefix(r.ID, demandPrefix):
		return "demand"
	case strings.HasPrefix(r.ID, modePrefix):
		return byMode
	}
	return "request"
}

// due returns the run that a plan needs now, or false. Runs are the known runs of all pipelines.
func (p *Plan) due(now time.Time, runs []workflows.Run) (start, bool) {
	slot, ok := p.Schedule.Last(now.Add(-p.Grace), p.Deadline-p.Grace)
	if !ok || served(p.Pipeline, slot, runs) || active(p.Pipeline, runs) {
		return start{}, false
	}
	return start{
		request: workflows.Request{
			Pipeline: p.Pipeline, RunID: schedule.RunID(p.Pipeline, slot),
			Parameters: map[string]string{nowParameter: slot.Format(time.RFC3339)},
		},
		trigger: bySchedule,
	}, true
}

// next returns the time at which the next run may be due, or the zero time.
func (p *Plan) next(now time.Time) time.Time {
	slot := p.Schedule.Next(now.Add(-p.Grace))
	if slot.IsZero() {
		return slot
	}
	return slot.Add(p.Grace)
}

// The parameters that the controller sets.
const (
	nowParameter      = "now"
	backfillParameter = "backfill"
)

// served reports whether a slot of a pipeline has had its run. That is the run of this slot or of a later
// one, or a run without a slot that was submitted since. The pipeline full trains, too.
func served(pipeline string, slot time.Time, runs []workflows.Run) bool {
	return slices.ContainsFunc(runs, func(r workflows.Run) bool {
		if pipeline == "train" && r.Pipeline == "full" && r.Phase != workflows.Failed {
			return !r.Submitted.Before(slot)
		}
		if r.Pipeline != pipeline {
			return false
		}
		if of, ok := schedule.Slot(pipeline, r.ID); ok {
			return !of.Before(slot)
		}
		return !r.Submitted.Before(slot)
	})
}

// active reports whether a run of a pipeline is pending or running.
func active(pipeline string, runs []workflows.Run) bool {
	return slices.ContainsFunc(runs, func(r workflows.Run) bool { return r.Pipeline == pipeline && !r.Phase.Done() })
}

// Training configures trainings without a schedule. The controller starts one when a component has enough
// history and is new to the models, and when the forecasts of many components are worse than the usage of
// the day before.
type Training struct {
	// Disabled turns such trainings off.
	Disabled bool
	// Interval is the shortest time between a training and a later one without a schedule. The
	// default is six hours.
	Interval time.Duration
}

// driftShare is the share of components with bad forecasts that justifies a training. A single component
// among many may be impossible to forecast.
const driftShare = 0.05

// demand is a reason to start a training.
type demand struct{ trigger, why string }

// demanded returns a reason to start a training, or nil.
func demanded(learnable []schemas.ComponentID, drift accuracy.Drift) *demand {
	switch {
	case len(learnable) > 0:
		return &demand{byHistory, plural(len(learnable), "workload has", "workloads have") + " enough history that no model has been trained on, such as " + learnable[0].String()}
	case len(drift.Drifting) > 0 && float64(len(drift.Drifting)) >= driftShare*float64(drift.Judged):
		return &demand{byDrift, "forecasts of " + plural(len(drift.Drifting), "workload are", "workloads are") + " worse than repeating yesterday's usage, such as those of " + drift.Drifting[0].String()}
	}
	return nil
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}

// start returns the training for a demand, or false if one is active or began within the interval. All
// demands within one interval have the same run-id, so two controllers start one training.
func (t *Training) start(d *demand, now time.Time, runs []workflows.Run) (start, bool) {
	if d == nil || t.Disabled {
		return start{}, false
	}
	for _, r := range runs {
		if (r.Pipeline == "train" || r.Pipeline == "full") && (!r.Phase.Done() || now.Sub(begun(&r)) < t.Interval) {
			return start{}, false
		}
	}
	stretch := now.UTC().Truncate(t.Interval)
	return start{workflows.Request{Pipeline: "train", RunID: demandPrefix + stretch.Format("2006-01-02T1504")}, d.trigger, d.why}, true
}

func begun(r *workflows.Run) time.Time {
	if r.Started != nil {
		return *r.Started
	}
	return r.Submitted
}

// beginning is the length of history that makes a first run unnecessary.
const beginning = 6 * time.Hour

// first returns the first run of an installation whose source of usage has a history. The run reads the
// history, trains and forecasts. There is one such run a day until the store has enough history.
func first(backfill, measured time.Duration, now time.Time, pipelines []workflows.Pipeline, runs []workflows.Run) (start, bool) {
	i := slices.IndexFunc(pipelines, func(p workflows.Pipeline) bool { return p.Name == "full" })
	if measured >= min(beginning, backfill) || i < 0 || active("full", runs) {
		return start{}, false
	}
	r := workflows.Request{Pipeline: "full", RunID: firstPrefix + now.UTC().Format(time.DateOnly)}
	if slices.ContainsFunc(runs, func(x workflows.Run) bool { return x.ID == r.RunID }) {
		return start{}, false
	}
	if slices.ContainsFunc(pipelines[i].Parameters, func(p workflows.Parameter) bool { return p.Name == backfillParameter }) {
		r.Parameters = map[string]string{backfillParameter: backfill.String()}
	}
	return start{r, byFirst, "almost no usage is stored yet, and earlier usage can be read"}, true
}

// switched are components that need a decision before the next cycle.
type switched struct {
	components []schemas.ComponentID
	since      time.Time // when the last of them was found
}

// gathered is the time that the controller waits for further components after one was switched on. One
// run then decides about all of them.
const gathered = 5 * time.Second

func (s *switched) runID() string { return modePrefix + s.since.UTC().Format("2006-01-02T150405Z") }

// answered reports whether a run has started since the last component was switched on. If that run
// failed, the next cycle decides.
func (s *switched) answered(runs []workflows.Run) bool {
	return slices.ContainsFunc(runs, func(r workflows.Run) bool {
		// A run that makes up for an earlier slot may repeat one from before a restart, and then decides nothing.
		if slot, ok := schedule.Slot(r.Pipeline, r.ID); ok && slot.Before(s.since) {
			return false
		}
		return r.ID == s.runID() || (r.Pipeline == "infer" || r.Pipeline == "cycle") && !r.Submitted.Before(s.since)
	})
}

// start returns the run that decides about the components, or false if none is due. An active run may
// have read the policies before the change, so the new run waits for its end.
func (s *switched) start(now time.Time, runs []workflows.Run) (start, bool) {
	if len(s.components) == 0 || now.Before(s.since.Add(gathered)) || active("infer", runs) || active("cycle", runs) {
		return start{}, false
	}
	return start{
		request: workflows.Request{Pipeline: "infer", RunID: s.runID()},
		trigger: byMode,
		why:     plural(len(s.components), "workload was", "workloads were") + " switched on, changed or left without a floor, such as " + s.components[0].String(),
	}, true
}
