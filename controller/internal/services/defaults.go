package services

import (
	"cmp"
	"maps"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// describeSettings adds what selects a component, and where its settings come from.
func describeSettings(out *wire.Component, c *cluster.Component, r *cluster.Resolved) {
	if !c.LabelsUnknown {
		out.Labels = c.Labels()
	}
	out.Profile, out.ModeNote = cmp.Or(r.Profile, out.Profile), r.Note

	base := c.BasePolicy()
	sources := map[string]string{
		"cpuUtilization": base.CPUUtilizationFrom, "memoryUtilization": base.MemoryUtilizationFrom, "peakUtilization": base.PeakUtilizationFrom,
	}
	if c.LeadTime > 0 {
		sources["leadTime"] = "the start times of its pods"
	}
	maps.Copy(sources, r.Sources)
	if user := c.Owner.User; user != nil { // its bounds limit those of all other sources
		if r.Policy.MinReplicas == base.MinReplicas || sources["minReplicas"] == "" {
			sources["minReplicas"] = user.String()
		}
		if r.Policy.MaxReplicas == base.MaxReplicas || sources["maxReplicas"] == "" {
			sources["maxReplicas"] = user.String()
		}
	}
	maps.DeleteFunc(sources, func(_, source string) bool { return source == "" })
	out.Sources = sources
}

// promotionOf returns the controller's verdict on a component in mode Shadow, or the evidence on which it was promoted.
func promotionOf(component string, p *v1alpha1.ScalingPolicy, r *cluster.Resolved) *wire.Promotion {
	if r.Policy.Mode == schemas.Auto && r.Promoting != nil {
		return &wire.Promotion{Ready: true, Message: cluster.Promotion(p, component)}
	}
	if r.Policy.Mode != schemas.Shadow || p == nil {
		return nil
	}
	for i := range p.Status.Components {
		if s := &p.Status.Components[i]; s.Name == component && s.Promotion != "" {
			return &wire.Promotion{Ready: s.ReadyForAuto, Message: s.Promotion}
		}
	}
	return nil
}
