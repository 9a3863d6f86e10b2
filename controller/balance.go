package controller

import (
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/store/daily"
)

// balanceTimeout bounds the replay of one day.
const balanceTimeout = 5 * time.Minute

// today is the turn that writes what self-scaling has changed on the running day.
func (c *Controller) today(ctx context.Context, _ time.Time) (next time.Time, err error) {
	c.mu.Lock()
	until := c.facts.until
	c.mu.Unlock()
	start := until.Truncate(day)
	if !until.After(start) || until.Equal(c.balanced) {
		return next, nil
	}
	store, err := c.config.Store(ctx)
	if err != nil {
		return next, fmt.Errorf("open the store: %w", err)
	}
	table := daily.Table{Day: start, Until: until}
	if err := c.ledger.Extend(ctx, store, &table, until); err != nil {
		return next, fmt.Errorf("compare the day with one under the autoscalers alone: %w", err)
	}
	if err := daily.WriteToday(ctx, store, c.config.Version, table); err != nil {
		return next, fmt.Errorf("write what the day has come to: %w", err)
	}
	c.balanced = until
	c.metrics.today(&table)
	return next, nil
}
