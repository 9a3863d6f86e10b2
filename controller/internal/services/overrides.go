package services

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
)

var _ api.OverrideLister = (*Services)(nil)

// overrides is the last list, which callers share for half a second.
type overrides struct {
	mu     sync.Mutex
	last   wire.Overrides
	listed time.Time
}

// Overrides implements [api.OverrideLister].
func (s *Services) Overrides(ctx context.Context) (wire.Overrides, error) {
	s.overrides.mu.Lock()
	defer s.overrides.mu.Unlock()
	if s.options.Clock.Since(s.overrides.listed) < time.Second/2 {
		return s.overrides.last, nil
	}
	out := wire.Overrides{Items: []wire.Override{}}
	all, err := bind.ListUnrestored(ctx, s.quick, s.options.Scope.Namespaces...)
	var unread *bind.UnreadError
	if errors.As(err, &unread) && len(unread.Namespaces) < len(s.options.Scope.Namespaces) {
		out.Unread = unread.Namespaces
	} else if err != nil {
		return out, err
	}
	unlisted := s.Unlisted()
	for _, name := range s.options.Scope.Namespaces {
		if slices.Contains(unlisted, name) || slices.Contains(out.Unread, name) {
			out.Unlisted = append(out.Unlisted, name)
		}
	}
	for _, b := range all {
		service, _, _ := strings.Cut(strings.TrimPrefix(b.Component, b.Namespace+"/"), "/")
		out.Items = append(out.Items, wire.Override{Namespace: b.Namespace, Service: service, Autoscaler: b.Autoscaler, Changes: b.Changes})
	}
	s.overrides.last = out
	s.overrides.listed = s.options.Clock.Now()
	return out, nil
}

// Unlisted returns the watched namespaces whose workloads could not be read at the last look.
func (s *Services) Unlisted() []string {
	set := s.set.Load()
	return slices.DeleteFunc(slices.Clone(s.options.Scope.Namespaces), func(name string) bool { return set.Unread(name) == nil })
}
