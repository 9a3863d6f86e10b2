package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/record"
)

// runsInterval is the time between two turns of the task runs if no run is due.
const runsInterval = 30 * time.Second

// runs watches runs and starts those that are due.
type runs struct {
	*Controller
	// seen has the ends that the controller has logged, by run-id. It is nil before the first turn.
	seen     ends
	recorded ends // the same for the runs in the store
	// standing has the run-ids that another request uses and that are in the log.
	standing map[string]bool
}

// ends has the times at which runs have ended, by run-id. A Workflow that was resubmitted has the run-id
// of the original, so one id may have several.
type ends map[string][]time.Time

func (e ends) has(run *workflows.Run) bool { return slices.ContainsFunc(e[run.ID], run.Finished.Equal) }

func (e ends) add(run *workflows.Run) {
	if !e.has(run) {
		e[run.ID] = append(e[run.ID], *run.Finished)
	}
}

func newRuns(c *Controller) *runs {
	return &runs{Controller: c, recorded: ends{}, standing: map[string]bool{}}
}

// turn logs and records the runs that ended, and starts those that are due. It returns the time at which
// the next run may be due.
func (r *runs) turn(ctx context.Context, now time.Time) (next time.Time, err error) {
	all, err := r.config.Runs.List(ctx, workflows.ListOptions{})
	if err != nil {
		return time.Time{}, fmt.Errorf("list runs: %w", err)
	}
	r.metrics.runs(all)
	r.watch(all)
	for i := range r.config.Plans {
		next = earliest(next, r.config.Plans[i].next(now))
	}
	r.mu.Lock()
	if r.switched.answered(all) {
		r.switched = switched{}
	}
	if due := r.switched.since.Add(gathered); due.After(now) {
		next = earliest(next, due)
	}
	r.mu.Unlock()
	return next, errors.Join(r.begin(ctx, now, all), r.record(ctx, all))
}

// earliest returns the earlier of two times. The zero time does not count.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// watch logs the runs that have ended since the last turn.
func (r *runs) watch(all []workflows.Run) {
	ended := ends{}
	for i := range all {
		run := &all[i]
		if !run.Phase.Done() || run.Finished == nil {
			continue
		}
		ended.add(run)
		if r.seen == nil || r.seen.has(run) {
			continue
		}
		r.metrics.ended(run)
		r.config.Logger.Info("run ended", "run", run.ID, "pipeline", run.Pipeline, "phase", string(run.Phase), "message", run.Message)
		if run.Phase == workflows.Failed {
			r.config.Notify(Notice{Warning: true, Reason: "RunFailed", Message: fmt.Sprintf("run %s of the pipeline %s failed: %s", run.ID, run.Pipeline, run.Message)})
		}
		r.kick("store")
	}
	r.seen = ended
}

// record writes the runs that have ended to the store, because the engine deletes them after a while.
func (r *runs) record(ctx context.Context, all []workflows.Run) error {
	ended := ends{}
	var store *artifact.Store
	var errs []error
	for i := range all {
		run := &all[i]
		if !run.Phase.Done() || run.Finished == nil {
			continue
		}
		if !r.recorded.has(run) {
			if store == nil {
				var err error
				if store, err = r.config.Store(ctx); err != nil {
					return fmt.Errorf("keep the ends of runs: %w", err)
				}
			}
			if err := r.keep(ctx, store, run); err != nil {
				errs = append(errs, err)
				if schemas.CodeOf(err) == schemas.CodeUnavailable {
					break // the others fail too
				}
				continue
			}
		}
		ended.add(run)
	}
	if len(errs) == 0 {
		r.recorded = ended
		return nil
	}
	for id, at := range ended {
		r.recorded[id] = at
	}
	return errors.Join(errs...)
}

// keep writes the record of a run unless the store already has it.
func (r *runs) keep(ctx context.Context, store *artifact.Store, run *workflows.Run) error {
	kept, err := record.NewReader(store).Get(ctx, run.ID)
	if err == nil && !kept.Finished.Before(*run.Finished) && len(kept.Steps) >= len(run.Steps) {
		return nil
	}
	if err != nil && schemas.CodeOf(err) == schemas.CodeUnavailable {
		return fmt.Errorf("keep the end of run %s: %w", run.ID, err)
	}
	return record.Write(ctx, store, r.config.Version, *run)
}

// begin starts the runs that are due.
func (r *runs) begin(ctx context.Context, now time.Time, all []workflows.Run) error {
	suspended := map[string]bool{}
	if r.config.Suspended != nil {
		var err error
		if suspended, err = r.config.Suspended(ctx); err != nil {
			return fmt.Errorf("ask what is suspended: %w", err)
		}
	}
	r.mu.Lock()
	demand, facts, switched := r.demand, r.facts, r.switched
	r.mu.Unlock()

	var starts []start
	for i := range r.config.Plans {
		p := &r.config.Plans[i]
		if suspended[p.Pipeline] = suspended[p.Pipeline] || p.Suspend; suspended[p.Pipeline] {
			continue
		}
		if p.Pipeline == "train" && facts.until.IsZero() {
			continue // a new installation has nothing to learn from
		}
		if s, ok := p.due(now, all); ok {
			starts = append(starts, s)
		}
	}
	if s, ok := switched.start(now, all); ok && !suspended["cycle"] && !suspended["infer"] {
		starts = append(starts, s)
	}
	if facts.known {
		if s, ok := first(r.config.Backfill, facts.until.Sub(facts.from), now, r.config.Pipelines, all); ok {
			starts = append(starts, s)
		} else if s, ok := resumed(r.config.Backfill, &facts, now, all); ok {
			starts = append(starts, s)
		} else if s, ok := nightly(&facts, now, all); ok && slices.ContainsFunc(r.config.Pipelines, isReview) {
			starts = append(starts, s)
		}
	}
	if s, ok := r.config.Training.start(demand, now, all); ok && !suspended["train"] {
		starts = append(starts, s)
	}
	var errs []error
	for _, s := range starts {
		// A run that was started in this turn may do the same work.
		if active(s.request.Pipeline, all) || s.trigger == byMode && active("cycle", all) {
			continue
		}
		run, err := r.submit(ctx, s)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		all = append(all, run)
	}
	return errors.Join(errs...)
}

// submit asks for one run. If that run exists, submit returns it.
func (r *runs) submit(ctx context.Context, s start) (workflows.Run, error) {
	run, err := r.config.Runs.Submit(ctx, s.request)
	switch schemas.CodeOf(err) {
	case "":
		if _, known := r.seen[run.ID]; !known {
			r.metrics.submitted(s.request.Pipeline, s.trigger)
			r.config.Logger.Info("run submitted", "run", run.ID, "pipeline", run.Pipeline, "trigger", s.trigger, "reason", s.why)
			if s.why != "" {
				r.config.Notify(Notice{Reason: "RunSubmitted", Message: fmt.Sprintf("run %s of the pipeline %s was started: %s", run.ID, run.Pipeline, s.why)})
			}
		}
		return run, nil
	case schemas.CodeConflict:
		// A run with this run-id and other parameters exists. It is not replaced.
		if !r.standing[s.request.RunID] {
			r.standing[s.request.RunID] = true
			r.config.Logger.Warn("run stands with other parameters", "run", s.request.RunID, "error", err)
		}
		return r.config.Runs.Get(ctx, s.request.RunID)
	}
	return workflows.Run{}, fmt.Errorf("submit %s: %w", s.request.Pipeline, err)
}
