package controller

import (
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/controller/accuracy"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/review"
)

const (
	day = 24 * time.Hour
	// reviewInterval is the time between two reviews. After a training there is another one.
	reviewInterval = time.Hour
	// reviewTimeout bounds a review, which may read the forecasts of two days.
	reviewTimeout = 15 * time.Minute
)

// review is the turn that writes the accuracy of yesterday's forecasts, as soon as all of
// yesterday is measured. It also decides whether a training is needed.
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
	if today := f.until.Truncate(day); f.from.Before(today) && f.judged.Before(today) {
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
