package inference

import (
	"context"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// loadProblems returns why the queries of some components have failed in the bucket before an end.
func loadProblems(ctx context.Context, s *samples.Snapshot, ids []schemas.ComponentID, catalog Catalog, end time.Time) (map[schemas.ComponentID]string, error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id schemas.ComponentID) bool { return catalog.Policy(id).Load == "" })
	scaled, err := s.Scaled(ctx, ids, end.Add(-s.Step()), end)
	out := map[schemas.ComponentID]string{}
	for _, x := range scaled {
		out[x.Component] = x.Setup().LoadProblem
	}
	return out, err
}
