package clusterservices

import (
	"maps"
	"slices"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// PolicyOf returns a policy as the REST interface has it.
func PolicyOf(p *v1alpha1.ScalingPolicy) api.ServicePolicy {
	out := api.ServicePolicy{
		ServicePolicy: wire.ServicePolicy{
			Namespace: p.Namespace, Service: p.Spec.Service,
			Settings: cluster.ServiceSettings(p), Components: map[string]wire.Settings{},
		},
		Version: p.ResourceVersion,
	}
	for i := range p.Spec.Components {
		c := &p.Spec.Components[i]
		out.Components[c.Name] = c.Settings
	}
	return out
}

// SpecOf returns the spec of a policy as it is wanted, after the one that it has:
// components stay in their order, and new ones come after them.
func SpecOf(w *api.ServicePolicy, from v1alpha1.ScalingPolicySpec) v1alpha1.ScalingPolicySpec {
	out := v1alpha1.ScalingPolicySpec{Service: w.Service, Settings: w.Settings}
	names := make([]string, 0, len(w.Components))
	for _, c := range from.Components {
		if _, ok := w.Components[c.Name]; ok && !slices.Contains(names, c.Name) {
			names = append(names, c.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(w.Components)) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		out.Components = append(out.Components, v1alpha1.ComponentSettings{Name: name, Settings: w.Components[name]})
	}
	return out
}
