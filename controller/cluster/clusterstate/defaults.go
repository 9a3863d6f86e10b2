package clusterstate

import (
	"slices"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// warnOfDefaults logs each warning about an entry of the defaults when it begins to apply.
func (cl *Cluster) warnOfDefaults(found []*cluster.Component, unread map[string]error) {
	warnings := cl.opts.Scope.DefaultsWarnings(found, unread)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, w := range warnings {
		if !slices.Contains(cl.defaultsWarnings, w) {
			cl.opts.Log.Warn("an entry of the defaults needs attention", "problem", w)
		}
	}
	cl.defaultsWarnings = warnings
}

// inheritMode shows the mode that a service has from the defaults, if all of its components have the same.
func inheritMode(s *v1alpha1.ScalingPolicyStatus, p *v1alpha1.ScalingPolicy) {
	if len(s.Components) == 0 || cluster.IsPaused(p) || cluster.ServiceSettings(p).Mode != nil ||
		slices.ContainsFunc(p.Spec.Components, func(c v1alpha1.ComponentSettings) bool { return c.Mode != nil }) {
		return
	}
	mode := s.Components[0].Mode
	if mode != "" && mode != s.Mode && !slices.ContainsFunc(s.Components, func(c v1alpha1.ComponentStatus) bool { return c.Mode != mode }) {
		s.Mode, s.Note = mode, "the mode is from the defaults"
	}
}
