package forecasts

import (
	"context"
	"encoding/json"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// EachDecision calls yield with each decision of the head with a number. There are none if that is 0.
func EachDecision(ctx context.Context, store *artifact.Store, number uint64, yield func(*schemas.Decision)) error {
	if number == 0 {
		return nil
	}
	head, err := store.ReadHead(ctx, schemas.ForecastsHead, number)
	if err != nil {
		return err
	}
	return ScanDecisions(ctx, store, head, func(r columnar.DecisionRow) error {
		var d schemas.Decision
		if err := json.Unmarshal([]byte(r.Record), &d); err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "decision of %s: %w", r.Component, err)
		}
		yield(&d)
		return nil
	})
}
