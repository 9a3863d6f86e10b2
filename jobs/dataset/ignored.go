package dataset

import (
	"context"
	"errors"
	"fmt"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// newestDecisions returns the number of their head, or 0 if there are none.
func (b *builder) newestDecisions(ctx context.Context) (uint64, error) {
	head, err := b.store.Latest(ctx, schemas.ForecastsHead)
	if errors.Is(err, artifact.ErrNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("find the newest decisions: %w", err)
	}
	return head.Number, nil
}

// ignored returns the periods that a training must not learn from, as the decisions of the plan have them.
func (b *builder) ignored(ctx context.Context) (map[schemas.ComponentID]schemas.IgnoredPeriods, error) {
	out := map[schemas.ComponentID]schemas.IgnoredPeriods{}
	err := forecasts.EachDecision(ctx, b.store, b.decisions, func(d *schemas.Decision) {
		if periods := d.Ignored(); len(periods) > 0 {
			out[d.Component] = periods
		}
	})
	return out, err
}
