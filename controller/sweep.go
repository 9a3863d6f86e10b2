package controller

import (
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/controller/schedule"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Retention configures what the store keeps, and when a sweep deletes the rest.
type Retention struct {
	artifact.SweepOptions
	Schedule schedule.Schedule
}

const (
	// sweepInterval is the time until a failed sweep is repeated.
	sweepInterval = time.Hour
	// sweepTimeout is the time limit of a sweep. The next sweep continues one that was
	// interrupted.
	sweepTimeout = 30 * time.Minute
	// sweepDeadline is the age up to which a controller that starts runs a missed sweep.
	sweepDeadline = time.Hour
)

// sweeps runs the sweeps of the store by their schedule.
type sweeps struct {
	*Controller
	served time.Time // the last slot that had its sweep; zero before the first turn
}

// turn sweeps the store if a slot is due, and returns the next slot.
func (s *sweeps) turn(ctx context.Context, now time.Time) (time.Time, error) {
	r := s.config.Retention
	if s.served.IsZero() {
		s.served = now.Add(-sweepDeadline)
	}
	slot, ok := r.Schedule.Last(now, now.Sub(s.served))
	if !ok || !slot.After(s.served) {
		return r.Schedule.Next(now), nil
	}
	store, err := s.config.Store(ctx)
	if err != nil {
		return time.Time{}, fmt.Errorf("open the store: %w", err)
	}
	report, err := store.Sweep(ctx, r.SweepOptions)
	s.metrics.sweptAway(&report, s.config.Clock.Now(), err)
	if err != nil {
		return time.Time{}, err
	}
	s.config.Logger.Info("store swept", "deleted", len(report.Deleted), "deletedBytes", report.DeletedBytes,
		"kept", report.Kept, "keptBytes", report.KeptBytes, "young", report.Young, "invalid", report.Invalid)
	if report.Spared {
		const message = "the store grows without limit, because version 0.1.0 created it: set the Helm value retention.oldStore=true to have old forecasts and decisions deleted"
		s.config.Logger.Warn(message)
		s.config.Notify(Notice{Warning: true, Reason: "StoreGrows", Message: message})
	}
	s.served = slot
	return r.Schedule.Next(now), nil
}
