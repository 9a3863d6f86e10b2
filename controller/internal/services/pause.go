package services

import (
	"context"
	"maps"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/controller/cluster"
)

var _ api.Pauser = (*Services)(nil)

// Pause implements [api.Pauser].
func (s *Services) Pause(ctx context.Context, namespace, service string, paused bool) error {
	if namespace == "" && service == "" {
		err := s.client.PauseAll(ctx, paused)
		if err == nil {
			s.paused.Store(paused)
		}
		return err
	}
	key := cluster.ServiceKey{Namespace: namespace, Service: service}
	set, err := s.readGroup(ctx, key) // which knows only the watched namespaces
	if err != nil {
		return err
	}
	if _, err := policyIn(set, key); err != nil {
		return err
	}
	// The pause needs a policy to be written on.
	if _, err := s.client.EnsurePolicies(ctx, maps.Clone(set.Effective), componentsOf(set, key)); err != nil {
		return err
	}
	defer s.policies.Store(nil)
	return s.client.PauseService(ctx, key, paused)
}

// AllPaused implements [api.Pauser].
func (s *Services) AllPaused() bool { return s.paused.Load() }
