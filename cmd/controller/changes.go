package main

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/api/delegate"
	"github.com/self-scaling/self-scaling/api/rollback"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/workflows"
)

// changes are those that the API leaves to the controller. Every replica makes them, not only the leader:
// a run has one object, whoever creates it.
type changes struct {
	workflows.Submitter
	delegate.EventChecker
	cluster   *cluster.Client
	namespace string
	store     func(context.Context) (*artifact.Store, error)
	keep      artifact.SweepOptions
}

var _ delegate.Changes = (*changes)(nil)

// SetTrainValues implements [delegate.Changes].
func (c *changes) SetTrainValues(ctx context.Context, v delegate.TrainValues) error {
	return c.cluster.SetTrainValues(ctx, c.namespace, cluster.TrainValues{HistoryDays: v.History, FutureDays: v.Future})
}

// RollBack implements [delegate.Changes].
func (c *changes) RollBack(ctx context.Context, r delegate.Rollback) (wire.RolledBack, error) {
	store, err := c.store(ctx)
	if err != nil {
		return wire.RolledBack{}, err
	}
	return rollback.Roll(ctx, store, programVersion(), time.Now(), r.From, r.Rollback)
}

// Sweep implements [delegate.Changes].
func (c *changes) Sweep(ctx context.Context) (int, error) {
	store, err := c.store(ctx)
	if err != nil {
		return 0, err
	}
	report, err := store.Sweep(ctx, c.keep)
	return len(report.Deleted), err
}
