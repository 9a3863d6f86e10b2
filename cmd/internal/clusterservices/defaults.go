package clusterservices

import (
	"cmp"
	"maps"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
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
