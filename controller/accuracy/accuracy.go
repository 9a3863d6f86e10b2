// Package accuracy tells whether a new training could improve the forecasts.
package accuracy

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

const day = 24 * time.Hour

// Judge is [review.Judge].
func Judge(ctx context.Context, store *artifact.Store, start time.Time) (daily.Table, error) {
	return review.Judge(ctx, store, start)
}
