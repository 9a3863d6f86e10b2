package inference

import (
	"context"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// doubts returns [framework.Candidate.Doubt] for those of some components that have an off-peak minimum.
func doubts(ctx context.Context, s *samples.Snapshot, ids []schemas.ComponentID, catalog Catalog, end time.Time) (map[schemas.ComponentID]string, error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id schemas.ComponentID) bool { return catalog.Policy(id).OffPeakMinReplicas == 0 })
	scaled, err := s.Scaled(ctx, ids, end.Add(-time.Hour), end)
	out := map[schemas.ComponentID]string{}
	for i := range scaled {
		x := &scaled[i]
		policy := catalog.Policy(x.Component)
		out[x.Component] = tuning.OffPeakDoubt(x, &policy, end)
	}
	return out, err
}
