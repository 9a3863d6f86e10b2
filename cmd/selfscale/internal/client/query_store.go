package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

// store is a source that reads from a store.
type store struct {
	*Store
	name string
}

func queryStore(ctx context.Context, name string) (source, error) {
	s, err := OpenStore(ctx, name, true)
	if err != nil {
		return nil, err
	}
	return &store{s, name}, nil
}

func (s *store) find(ctx context.Context, name schemas.ComponentID) (schemas.ComponentID, error) {
	var all []candidate
	set, err := s.forecasts(ctx, nil, "")
	for i := range set.Decisions {
		all = append(all, candidate{ComponentID: set.Decisions[i].Component})
	}
	if err != nil { // there is usage only
		snapshot, err := s.snapshot(ctx)
		if err != nil {
			return name, err
		}
		ids, err := snapshot.Components(ctx, snapshot.Head.Manifest.From, snapshot.Head.Manifest.To)
		if err != nil {
			return name, err
		}
		for _, id := range ids {
			all = append(all, candidate{ComponentID: id})
		}
	}
	id, err := choose(name, all, "")
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		err = schemas.Errorf(schemas.CodeInvalidConfig, "store %s has no workload %s; without one the command lists them", s.name, typed(name))
	}
	return id, err
}

func (s *store) newest(ctx context.Context) (time.Time, error) {
	snapshot, err := s.snapshot(ctx)
	if err != nil {
		return time.Time{}, err
	}
	return snapshot.Head.Manifest.To, nil
}

func (s *store) snapshot(ctx context.Context) (*samples.Snapshot, error) {
	snapshot, err := samples.New(s.Store.Store, samples.Options{}).Snapshot(ctx)
	switch {
	case errors.Is(err, artifact.ErrNotFound):
		return nil, s.Nothing("samples")
	case err != nil:
		return nil, fmt.Errorf("store %s: %w", s.name, err)
	}
	return snapshot, nil
}

func (s *store) histories(ctx context.Context, id *schemas.ComponentID, since, until time.Time) ([]schemas.History, error) {
	snapshot, err := s.snapshot(ctx)
	if err != nil {
		return nil, err
	}
	from, to := snapshot.Head.Manifest.From.Truncate(snapshot.Step()), snapshot.Head.Manifest.To
	if !since.IsZero() && since.After(from) {
		from = since.Truncate(snapshot.Step())
	}
	if !until.IsZero() && until.Before(to) {
		to = until.Truncate(snapshot.Step())
	}
	if !from.Before(to) {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "store %s has samples from %s to %s only", s.name, instant(snapshot.Head.Manifest.From), instant(snapshot.Head.Manifest.To))
	}
	ids, err := snapshot.Components(ctx, from, to)
	if err != nil {
		return nil, err
	}
	if id != nil {
		if !slices.Contains(ids, *id) {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "store %s has no usage of %s in this time", s.name, id)
		}
		ids = []schemas.ComponentID{*id}
	}
	return snapshot.Histories(ctx, ids, from, to)
}

func (s *store) forecasts(ctx context.Context, _ *schemas.ComponentID, _ schemas.Resource) (forecasts.Set, error) {
	set, ok, err := forecasts.Latest(ctx, s.Store.Store)
	if err != nil {
		return set, fmt.Errorf("store %s: %w", s.name, err)
	}
	if !ok {
		return set, s.Nothing("forecasts")
	}
	return set, nil
}
