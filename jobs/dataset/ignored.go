package dataset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// decisionsLabel is the label of a plan with the number of the head whose decisions say what is ignored.
const decisionsLabel = "decisions"

// noteDecisions puts the newest decisions into a plan, if there are any.
func (b *builder) noteDecisions(ctx context.Context, plan *artifact.Manifest) error {
	head, err := b.store.Latest(ctx, schemas.ForecastsHead)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("find the newest decisions: %w", err)
	}
	plan.Labels[decisionsLabel] = strconv.FormatUint(head.Number, 10)
	return nil
}

// ignored returns the periods that a training must not learn from, as the decisions of the plan have them.
func (b *builder) ignored(ctx context.Context) (map[schemas.ComponentID]schemas.IgnoredPeriods, error) {
	if b.decisions == "" {
		return nil, nil
	}
	number, err := strconv.ParseUint(b.decisions, 10, 64)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeCorrupt, "the label %s of the plan must be a number, but is %q", decisionsLabel, b.decisions)
	}
	head, err := b.store.ReadHead(ctx, schemas.ForecastsHead, number)
	if err != nil {
		return nil, err
	}
	out := map[schemas.ComponentID]schemas.IgnoredPeriods{}
	err = forecasts.ScanDecisions(ctx, b.store, head, func(r columnar.DecisionRow) error {
		var d schemas.Decision
		if err := json.Unmarshal([]byte(r.Record), &d); err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "decision of %s: %w", r.Component, err)
		}
		if periods := d.Ignored(); len(periods) > 0 {
			out[r.Component] = periods
		}
		return nil
	})
	return out, err
}
