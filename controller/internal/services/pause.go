package services

import (
	"context"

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
	p, err := s.Policy(ctx, namespace, service) // which knows only the watched namespaces
	if err == nil && p.Version == "" {          // the pause needs a policy to be written on
		err = s.Discover(ctx)
	}
	if err != nil {
		return err
	}
	return s.client.PauseService(ctx, cluster.ServiceKey{Namespace: namespace, Service: service}, paused)
}

// AllPaused implements [api.Pauser].
func (s *Services) AllPaused() bool { return s.paused.Load() }
