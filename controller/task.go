package controller

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// task is work that the controller repeats in turns.
type task struct {
	name    string
	every   time.Duration // between the beginnings of two turns
	rest    time.Duration // the shortest time between them if another task requests a turn
	timeout time.Duration // of one turn
	// turn does the work once. It may return a time before which the next turn must begin.
	turn   func(ctx context.Context, now time.Time) (next time.Time, err error)
	kicked chan struct{}

	mu    sync.Mutex
	begun time.Time // when the current turn began; zero between turns
	told  string    // the last failure that was logged
}

// loop takes turns until ctx ends.
func (c *Controller) loop(ctx context.Context, t *task) {
	for ctx.Err() == nil {
		now := c.config.Clock.Now().UTC()
		next := now.Add(t.every)
		due, err := c.turn(ctx, t, now)
		if (err == nil || due.After(now)) && !due.IsZero() && due.Before(next) {
			next = due
		}
		if c.sleep(ctx, next, t.kicked) && c.config.Clock.Since(now) < t.rest {
			c.sleep(ctx, now.Add(t.rest), nil)
		}
	}
}

// sleep returns at a time, or earlier if ctx ends or wake receives a value. It reports whether wake
// did.
func (c *Controller) sleep(ctx context.Context, until time.Time, wake <-chan struct{}) bool {
	timer := c.config.Clock.NewTimer(max(until.Sub(c.config.Clock.Now()), 0))
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C():
	case <-wake:
		return true
	}
	return false
}

// turn takes one turn. It logs a failure when it begins, changes or ends, not at every turn. A panic
// counts as a failure.
func (c *Controller) turn(ctx context.Context, t *task, now time.Time) (next time.Time, err error) {
	t.mark(now)
	defer t.mark(time.Time{})
	limited, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	next, err = attempt(limited, t, now)
	if ctx.Err() != nil {
		return next, err // an interrupted turn is neither a success nor a failure
	}
	end := c.config.Clock.Now()
	c.metrics.turn(t.name, end.Sub(now), end, err)
	text := ""
	if err != nil {
		text = err.Error()
	}
	switch {
	case text == t.told:
	case err != nil:
		c.config.Logger.Error("task failed", "task", t.name, "error", text)
	default:
		c.config.Logger.Info("task succeeds again", "task", t.name)
	}
	t.told = text
	return next, err
}

func attempt(ctx context.Context, t *task, now time.Time) (next time.Time, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = schemas.Errorf(schemas.CodeInternal, "%s panicked: %s\n%s", t.name, fmt.Sprint(r), debug.Stack())
		}
	}()
	return t.turn(ctx, now)
}

func (t *task) mark(begun time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.begun = begun
}

// stuck is the time after its limit at which a turn counts as stuck.
const stuck = 2 * time.Minute

// Live returns an error if a turn has exceeded its limit by far. Such a turn ignores the end of its
// context, and only a restart of the process helps.
func (c *Controller) Live() error {
	now := c.config.Clock.Now()
	for _, t := range c.tasks {
		t.mu.Lock()
		begun := t.begun
		t.mu.Unlock()
		if !begun.IsZero() && now.Sub(begun) > t.timeout+stuck {
			return schemas.Errorf(schemas.CodeInternal, "task %s: a turn must end within %s, but one has gone on for %s", t.name, t.timeout, now.Sub(begun).Round(time.Second))
		}
	}
	return nil
}
