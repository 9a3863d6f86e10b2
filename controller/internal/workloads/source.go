package workloads

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/watch"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Options configure a [Source]. Client, Clock and Log are required.
type Options struct {
	Client *cluster.Client
	// Quick reads the policies, if that must not wait for the other requests of Client.
	Quick *cluster.Client
	Scope cluster.Scope
	// Profiles are the names that a policy may use. The default is those that ship.
	Profiles []string
	// Changed is called when an autoscaler, a policy or the pause has changed. It must not block.
	Changed func()
	Clock   clock.PassiveClock
	Log     *slog.Logger
}

// Source reads the workloads of an installation. While [Source.Run] runs, it takes autoscalers and policies
// from a cache. Otherwise, every call lists them.
type Source struct {
	Options
	Cache *watch.Cache
	// pauseRead says that paused is not older than the cache.
	paused, pauseRead atomic.Bool

	mu     sync.Mutex
	last   *Set
	shape  []string        // of the autoscalers of last
	logged map[string]bool // what is already known to be unreadable
}

// NewSource makes no request.
func NewSource(o Options) *Source {
	o.Quick = cmp.Or(o.Quick, o.Client)
	if o.Profiles == nil {
		o.Profiles = plugins.ProfileNames()
	}
	return &Source{Options: o, Cache: watch.New(o.Client, watch.Options{Namespaces: o.Scope.Namespaces, Changed: o.Changed, Clock: o.Clock, Log: o.Log})}
}

// pauseInterval is the time between two looks for a pause of the installation.
const pauseInterval = 3 * time.Second

// Run updates the cache until ctx ends. It may then be called again.
func (s *Source) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	s.pauseRead.Store(false)
	all.Go(func() { s.Cache.Run(ctx) })
	failed := false
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		err := s.readPause(limited)
		if err != nil && !failed && ctx.Err() == nil {
			s.Log.Warn("a pause of all services would not be seen", "error", err)
		}
		failed = err != nil
	}, pauseInterval)
}

// AllPaused reports whether the installation was paused at the last look.
func (s *Source) AllPaused() bool { return s.paused.Load() }

func (s *Source) readPause(ctx context.Context) error {
	paused, err := s.Quick.AllPaused(ctx)
	if err == nil && s.paused.Swap(paused) != paused && s.Changed != nil {
		s.Log.Info("the pause of all services has changed", "paused", paused)
		s.Changed()
	}
	if err == nil || cluster.IsForbidden(err) { // Roles that were written for an earlier release lack the right
		s.pauseRead.Store(true)
	}
	return err
}

func (s *Source) policies(all []*v1alpha1.ScalingPolicy, unreadable map[string]error) *Policies {
	p := &Policies{Effective: cluster.NewPolicies(all), All: all, AllPaused: s.paused.Load(), unreadable: unreadable, profiles: s.Profiles}
	if p.AllPaused {
		p.Effective.Pause()
	}
	return p
}

// CachedPolicies returns the policies of the cache, or nil if it has none. It has none before the first look for a
// pause, because they would all count as not paused.
func (s *Source) CachedPolicies() *Policies {
	all, unreadable, ok := s.Cache.ListPolicies()
	if !ok || !s.pauseRead.Load() {
		return nil
	}
	return s.policies(all, unreadable)
}

// ListPolicies asks the API server for the policies.
func (s *Source) ListPolicies(ctx context.Context) (*Policies, error) {
	all, unreadable, err := s.Quick.ListPolicies(ctx, s.Scope.Namespaces...)
	if err != nil {
		return nil, err
	}
	if err := s.readPause(ctx); err != nil && !cluster.IsForbidden(err) {
		return nil, err
	}
	return s.policies(all, unreadable), nil
}

// GroupPolicies asks the API server for the policies of one group. It finds those of an earlier list, and one with the
// name that self-scaling would give it. It returns nil if that list is outdated, and only a new one can tell.
func (s *Source) GroupPolicies(ctx context.Context, earlier *Policies, group cluster.ServiceKey) *Policies {
	var names []string
	for _, p := range earlier.All {
		if p.Namespace == group.Namespace && p.Spec.Service == group.Service {
			names = append(names, p.Name)
		}
	}
	listed := len(names) > 0
	if !listed {
		names = []string{cluster.PolicyName(group.Service) + s.Client.PolicySuffix}
	}
	var all []*v1alpha1.ScalingPolicy
	for _, name := range names {
		p, err := s.Quick.Policy(ctx, group.Namespace, name)
		switch {
		case !listed && schemas.CodeOf(err) == schemas.CodeNotFound:
		case err != nil || p.Spec.Service != group.Service:
			return nil
		default:
			all = append(all, p)
		}
	}
	return s.policies(all, earlier.unreadable)
}

// Policies returns the cached policies, or else lists them.
func (s *Source) Policies(ctx context.Context) (*Policies, error) {
	if p := s.CachedPolicies(); p != nil {
		return p, nil
	}
	return s.ListPolicies(ctx)
}

// Autoscalers returns the cached autoscalers, or else lists them.
func (s *Source) Autoscalers(ctx context.Context) (all *cluster.Autoscalers, cached bool, err error) {
	all, cached = s.Cache.Autoscalers()
	if !cached {
		all, err = s.Client.SharedAutoscalers(ctx, s.Scope.Namespaces...)
	}
	return all, cached, err
}

// Read returns the workloads. Each floor changes an autoscaler and causes a look, so with a cache, the last list
// of workloads and pods is used again until it is maxAge old.
func (s *Source) Read(ctx context.Context, maxAge time.Duration) (*Set, error) {
	// A policy that is created after this line then belongs to a workload that is found below.
	policies, err := s.Policies(ctx)
	if err != nil {
		return nil, err
	}
	scalers, cached, err := s.Autoscalers(ctx)
	if err != nil {
		return nil, err
	}
	scalers.UseNames(policies.All)
	set, shape := &Set{Policies: policies, Autoscalers: scalers, Listed: s.Clock.Now()}, shapeOf(scalers)
	defer s.warn(set)
	if cached && s.reuse(set, shape, maxAge) {
		return set, nil
	}
	set.Components, err = s.Client.ComponentsUnder(ctx, s.Scope, scalers)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last, s.shape = set, shape
	return set, nil
}

// shapeOf spells what a list of workloads depends on in the autoscalers. No floor changes it.
func shapeOf(scalers *cluster.Autoscalers) (out []string) {
	for _, a := range scalers.All() {
		out = append(out, fmt.Sprint(a, a.Object.GetUID(), a.Target(), scalers.Owner(a.Target(), nil).Conflict))
	}
	return out
}

// reuse gives a set the workloads of the last list, and reports whether they are still valid.
func (s *Source) reuse(set *Set, shape []string, maxAge time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(shape) == 0 || !slices.Equal(shape, s.shape) || set.Listed.Sub(s.last.Listed) >= maxAge {
		return false
	}
	set.Listed = s.last.Listed
	maps.Copy(set.Autoscalers.Unread(), s.last.Autoscalers.Unread())
	for _, known := range s.last.Components {
		c := *known
		c.Owner = set.Autoscalers.Owner(c.Ref(), c.Requests)
		c.Owner.Conflict = known.Owner.Conflict
		set.Components = append(set.Components, &c)
	}
	return true
}

// warn logs once what cannot be read.
func (s *Source) warn(set *Set) {
	s.mu.Lock()
	defer s.mu.Unlock()
	logged := map[string]bool{}
	for what, all := range map[string]map[string]error{"policy": set.unreadable, "namespace": set.Autoscalers.Unread()} {
		for name, err := range all {
			if !s.logged[name] {
				s.Log.Warn("a "+what+" cannot be read", what, name, "error", err)
			}
			logged[name] = true
		}
	}
	s.logged = logged
}
