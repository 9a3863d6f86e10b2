// Package workloads is the one answer to which workloads exist, with their autoscaler, effective policy and
// problem. Runs, the control loop, the REST API and ScalingEvents all ask a [Source].
package workloads

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Workload is a workload with its effective settings.
type Workload struct {
	*cluster.Component
	cluster.Resolved
	// Problem says why its settings are not known. It then has the built-in ones, in mode Shadow.
	Problem error
	// Paused means that its group or the whole installation is paused.
	Paused bool
}

// Autoscaler returns the autoscaler that gets the floor, or nil.
func (w *Workload) Autoscaler() *cluster.Autoscaler { return cmp.Or(w.Owner.User, w.Owner.Ours) }

// Facts returns what decides whether it keeps its floor. Ours means that the floor is in an HPA that
// self-scaling has created.
func (w *Workload) Facts(ours bool) floor.Facts {
	facts := floor.Facts{Paused: w.Paused}
	if w.Problem == nil {
		facts.Mode = w.Policy.Mode
	}
	if w.Problem == nil && !w.Unknown && w.Target != nil {
		facts.UnwantedHPA = ours && !w.Policy.CreateHPA
		facts.Hindrance = w.Target.Hindrance()
	}
	return facts
}

// GroupOf returns the group of a workload, which has one ScalingPolicy.
func GroupOf(id schemas.ComponentID) cluster.ServiceKey {
	return cluster.ServiceKey{Namespace: id.Namespace, Service: id.Service}
}

// Policies are the ScalingPolicies at one time.
type Policies struct {
	// Effective has the policy that counts for each group, and All also those without an effect.
	Effective cluster.Policies
	All       []*v1alpha1.ScalingPolicy
	// AllPaused means that the whole installation is paused.
	AllPaused bool

	unreadable map[string]error // as from [cluster.Client.ListPolicies]
	profiles   []string
}

// Unreadable returns why a policy of a group cannot be read, or nil. Even if another one can be read, what its
// people want is then unknown.
func (p *Policies) Unreadable(group cluster.ServiceKey) error {
	for _, name := range slices.Sorted(maps.Keys(p.unreadable)) {
		var policy *cluster.UnreadablePolicy
		if errors.As(p.unreadable[name], &policy) && policy.Key == group {
			return policy
		}
	}
	return cmp.Or(p.unreadable[group.Namespace+"/"], p.unreadable[group.Namespace+"/"+cluster.PolicyName(group.Service)])
}

// Resolve returns a component with its settings.
func (p *Policies) Resolve(c *cluster.Component) *Workload {
	resolved, err := p.Effective.Resolve(c)
	w := &Workload{Component: c, Resolved: resolved, Paused: p.AllPaused || p.Effective.Paused(c.ID)}
	w.Problem = cmp.Or(p.Unreadable(GroupOf(c.ID)), err, p.checkProfile(w))
	if w.Problem != nil {
		w.Resolved = cluster.Resolved{Policy: c.BasePolicy()}
	}
	return w
}

func (p *Policies) checkProfile(w *Workload) error {
	if w.Profile == "" || slices.Contains(p.profiles, w.Profile) {
		return nil
	}
	source := w.Sources["profile"]
	if own := p.Effective[GroupOf(w.ID)]; own != nil && own.Profile(w.ID.Component) != "" {
		source = v1alpha1.Kind + " " + own.Namespace + "/" + own.Name
	}
	return schemas.Errorf(schemas.CodeInvalidConfig, "%s: workload %s: profile must be one of %s, but is %q", source, w.ID.Component, strings.Join(p.profiles, ", "), w.Profile)
}

// Set has the workloads of a cluster at one time.
type Set struct {
	*Policies
	// Autoscalers names the namespaces that could not be read. Their workloads are unknown, and not gone.
	Autoscalers *cluster.Autoscalers
	Components  []*cluster.Component // sorted
	Listed      time.Time            // when the workloads and their pods were listed
}

// Under returns the same workloads under newer policies.
func (s Set) Under(newer *Policies) *Set {
	s.Policies = newer
	return &s
}

// Workloads returns all workloads, sorted.
func (s *Set) Workloads() []*Workload {
	out := make([]*Workload, len(s.Components))
	for i, c := range s.Components {
		out[i] = s.Resolve(c)
	}
	return out
}

// WithoutPolicy returns the components whose group is known to have no policy.
func (s *Set) WithoutPolicy() []*cluster.Component {
	return slices.DeleteFunc(slices.Clone(s.Components), func(c *cluster.Component) bool {
		return s.Effective[GroupOf(c.ID)] != nil || s.Unreadable(GroupOf(c.ID)) != nil
	})
}

// Find returns a component, or nil. The set may be nil.
func (s *Set) Find(id schemas.ComponentID) *cluster.Component {
	if s == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(s.Components, id, func(c *cluster.Component, id schemas.ComponentID) int { return c.ID.Compare(id) })
	if !ok {
		return nil
	}
	return s.Components[i]
}

// Unread returns why the workloads of a namespace are unknown, or nil. The set may be nil.
func (s *Set) Unread(namespace string) error {
	if s == nil {
		return nil
	}
	return s.Autoscalers.Unread()[namespace]
}
