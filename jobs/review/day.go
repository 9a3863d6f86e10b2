package review

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

// reviewed returns the table of a day for the components that a store shows: the accuracy of their forecasts,
// their balance, and how they are best scaled. It returns an error only if another try could do better.
func reviewed(ctx context.Context, store *artifact.Store, log *slog.Logger, start time.Time) (daily.Table, error) {
	table, err := Judge(ctx, store, start)
	if err != nil {
		return table, err
	}
	lasting := func(what string, err error) error {
		if err == nil {
			return nil
		}
		if ctx.Err() != nil || schemas.CodeOf(err) == schemas.CodeUnavailable {
			return fmt.Errorf("%s: %w", what, err)
		}
		log.WarnContext(ctx, "not all components are reviewed", "task", what, "error", err)
		return nil
	}
	if cause := tuning.Extend(ctx, store, &table); cause != nil {
		if err := lasting("choose quantiles by a replay", cause); err != nil {
			return table, err
		}
		if err := carry(ctx, store, &table); err != nil {
			return table, err
		}
	}
	err = new(balance.Ledger).Extend(ctx, store, &table, start.Add(day))
	if err := lasting("compare the day with one under the autoscalers alone", err); err != nil {
		return table, err
	}
	return table, lasting("take back what has harmed", tuning.Guard(ctx, store, &table))
}

// carry marks the components of a store that have no result of a replay as unfinished, and gives them the
// choice of the day before. A choice is carried once, so that no stale target holds for good. Only one that
// has taken back a harm is carried further.
func carry(ctx context.Context, store *artifact.Store, table *daily.Table) error {
	ids, err := decided(ctx, store)
	if err != nil {
		return err
	}
	before, err := stored(ctx, store, table.Day.Add(-day))
	if err != nil && !errors.Is(err, artifact.ErrNotFound) {
		return err
	}
	for _, id := range ids {
		c, old := table.Of(id), before.Of(id)
		if c.Choice != nil || c.NotReplayed != "" {
			continue
		}
		if c.Unfinished = true; old.Choice != nil && (!old.Unfinished || old.Choice.Worse != "") {
			c.Choice = old.Choice
		}
	}
	return nil
}

// stored returns the table of a day. The error wraps [artifact.ErrNotFound] if it is missing or damaged.
func stored(ctx context.Context, store *artifact.Store, start time.Time) (daily.Table, error) {
	for head, err := range store.Heads(ctx, schemas.DailyHead) {
		if err != nil {
			return daily.Table{}, err
		}
		if head.Manifest.From.Before(start) {
			break
		}
		if head.Manifest.From.Equal(start) {
			if table, err := daily.Read(ctx, store, head); !lost(err) {
				return table, err
			}
		}
	}
	return daily.Table{}, fmt.Errorf("table of %s: %w", start.Format(time.DateOnly), artifact.ErrNotFound)
}

// lost reports whether err means that an object is missing or damaged, rather than out of reach.
func lost(err error) bool {
	code := schemas.CodeOf(err)
	return code == schemas.CodeNotFound || code == schemas.CodeCorrupt || code == schemas.CodeInvalidData
}
