package clusterinference

import (
	"slices"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
)

// shareCeilings puts each component under the ceilings of the entries that select it. The floors in its autoscalers
// count from the start, because they stay if the run does not decide about it, or fails to write.
func shareCeilings(known *catalog.Catalog) {
	var ceilings defaults.Ceilings
	for _, c := range known.Components() {
		entries := c.Defaults
		if !c.LabelsUnknown { // otherwise, any of them may select it
			entries = entries.Matching(c.Labels())
		}
		member := ceilings.Join(entries, known.Policy(c.ID).MinReplicas, c.Requests[schemas.CPU])
		if member == nil {
			continue
		}
		for _, a := range slices.Concat(c.Owner.Users, []*cluster.Autoscaler{c.Owner.Ours}) {
			if a != nil {
				member.Hold(highestFloor(a))
			}
		}
		c.Target.Ceiling = member
	}
}

// highestFloor returns the highest one of the present and the planned floors of an autoscaler, or 0. The floor of
// a ScalingEvent is outside the ceilings.
func highestFloor(a *cluster.Autoscaler) int32 {
	var highest int32
	if a.Event() == "" {
		highest, _, _ = a.Floor()
	}
	for _, m := range a.Decided() {
		highest = max(highest, m.MinReplicas)
	}
	if live := a.LiveFloor(); live != nil {
		highest = max(highest, live.Replicas)
	}
	return min(highest, a.Bounds().Max) // its owner can change the annotations
}
