package controller

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/controller/accuracy"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/workflows"
)

const (
	day = 24 * time.Hour
	// reviewInterval is the time between two reviews. After a training there is another one.
	reviewInterval = time.Hour
	// reviewTimeout bounds a review, which may read the forecasts of two days.
	reviewTimeout = 15 * time.Minute
	// shardInterval is the time until the failed shards of a review get another run.
	shardInterval = 6 * time.Hour

	reviewPipeline = "review"
	nightPrefix    = "review-night-"
)

// unreviewed reports whether a day is measured to its end, and has no complete table.
func (f *facts) unreviewed() bool {
	today := f.until.Truncate(day)
	return f.from.Before(today) && (f.judged.Before(today) || f.unfinished)
}

func isReview(p workflows.Pipeline) bool { return p.Name == reviewPipeline }

// nightly returns the run of the pipeline review, if one is due. It waits for the first decisions, which name
// the components, and for a history that is being read.
func nightly(f *facts, now time.Time, runs []workflows.Run) (start, bool) {
	if !f.unreviewed() || f.head == 0 || active("full", runs) {
		return start{}, false
	}
	rest := reviewInterval
	if !f.judged.Before(f.until.Truncate(day)) {
		rest = shardInterval
	}
	for _, r := range runs {
		if strings.HasPrefix(r.ID, nightPrefix) && now.Sub(r.Submitted) < rest {
			return start{}, false
		}
	}
	return start{request: workflows.Request{Pipeline: reviewPipeline, RunID: nightPrefix + now.UTC().Format("2006-01-02T15")}, trigger: bySchedule}, true
}

// review is the turn that decides whether a training is needed. It also reviews yesterday if no pipeline does.
func (c *Controller) review(ctx context.Context, now time.Time) (next time.Time, err error) {
	c.mu.Lock()
	f := c.facts
	c.mu.Unlock()
	if f.until.IsZero() {
		return next, nil
	}
	store, err := c.config.Store(ctx)
	if err != nil {
		return next, fmt.Errorf("open the store: %w", err)
	}
	if today := f.until.Truncate(day); f.unreviewed() && !slices.ContainsFunc(c.config.Pipelines, isReview) {
		env := jobs.Env{Store: store, Log: c.config.Logger, Run: "review-" + today.Format(time.DateOnly), Now: today, Version: c.config.Version}
		if err := review.Run(ctx, env); err != nil {
			return next, err
		}
		c.kick("store")
	}
	learnable, err := accuracy.Learnable(ctx, store, now)
	if err != nil {
		return next, fmt.Errorf("look for components to learn from: %w", err)
	}
	if c.drift, err = accuracy.Drifting(ctx, store, c.drift); err != nil {
		return next, fmt.Errorf("look for forecasts that drift: %w", err)
	}
	c.metrics.drifting.WithLabelValues().Set(float64(len(c.drift.Drifting)))
	c.mu.Lock()
	if c.demand = nil; !f.held {
		c.demand = demanded(learnable, c.drift)
	}
	wanted := c.demand != nil
	c.mu.Unlock()
	if wanted {
		c.kick("runs")
	}
	return next, nil
}
