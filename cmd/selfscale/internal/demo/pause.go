package demo

import (
	"context"
	"slices"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/schemas"
)

var _ api.Pauser = Services{}

// Pause implements [api.Pauser].
func (s Services) Pause(_ context.Context, namespace, service string, paused bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if namespace != "" || service != "" && s.policies[service] == nil {
		return schemas.Errorf(schemas.CodeNotFound, "there is no group %s/%s", namespace, service)
	}
	before := s.paused
	s.paused = slices.DeleteFunc(slices.Clone(before), func(name string) bool { return name == service })
	if paused {
		s.paused = append(s.paused, service)
	}
	err := s.keep(s.policies, s.trainValues)
	if err != nil {
		s.paused = before
	}
	return err
}

// AllPaused implements [api.Pauser].
func (s Services) AllPaused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isPaused("")
}

// isPaused reports whether a service or the whole installation is paused. The caller holds the lock.
func (c *Cluster) isPaused(service string) bool {
	return slices.Contains(c.paused, "") || slices.Contains(c.paused, service)
}
