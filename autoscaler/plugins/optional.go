package plugins

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// Names of the Permit plugins that only the profiles of users enable.
const (
	NoConflictName = "NoConflict"
	MaxStepName    = "MaxStep"
)

// NoConflict rejects a component whose replicas somebody else sets. The framework does so
// without it, too.
type NoConflict struct{}

// Name returns [NoConflictName].
func (NoConflict) Name() string { return NoConflictName }

// Permit reads the conflict that the cluster has found.
func (NoConflict) Permit(_ context.Context, _ *framework.CycleState, c *framework.Candidate, _ *schemas.Decision) *framework.Status {
	if t := c.Target; t != nil && t.Conflict != "" {
		return rejected(schemas.TargetNotScalable, fmt.Sprintf("%s %s is left alone: %s", t.Kind, t.Name, t.Conflict))
	}
	return nil
}

// MaxStep limits the rise of any floor in one decision, whatever its policy allows. The larger one of
// the two limits holds, so that small workloads may multiply and large ones grow by a share.
type MaxStep struct {
	// Replicas and Percent are the largest rise in pods, and in percent of the floor before. 0
	// means no such limit.
	Replicas int32 `json:"replicas"`
	Percent  int32 `json:"percent"`
}

func newMaxStep(args []byte) (framework.Plugin, error) {
	p := &MaxStep{}
	if err := framework.DecodeArgs(args, p); err != nil {
		return nil, err
	}
	if p.Replicas < 0 || p.Percent < 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "replicas and percent must not be negative, but are %d and %d", p.Replicas, p.Percent)
	}
	return p, nil
}

// Name returns [MaxStepName].
func (*MaxStep) Name() string { return MaxStepName }

// Permit cuts a rise to the limit. As with maxStep of a policy, the floor then stands still until the
// next decision: one that fell meanwhile would rise by more.
func (p *MaxStep) Permit(_ context.Context, _ *framework.CycleState, _ *framework.Candidate, d *schemas.Decision) *framework.Status {
	if p.Replicas == 0 && p.Percent == 0 {
		return nil
	}
	d.Moves, d.Live = nil, nil
	base := d.Policy.MinReplicas
	if d.PreviousReplicas != nil {
		base = max(base, *d.PreviousReplicas)
	}
	// A workload that sleeps may wake up.
	step := max(1, float64(p.Replicas), math.Ceil(float64(base)*float64(p.Percent)/100))
	if top := float64(base) + step; float64(d.MinReplicas) > top {
		replicas.Limit(d, MaxStepName, int32(top), "no floor may rise by more than "+p.String()+" at once")
	}
	return nil
}

// String spells the limits.
func (p *MaxStep) String() string {
	var limits []string
	if p.Replicas > 0 {
		limits = append(limits, replicas.Count(p.Replicas, "pod"))
	}
	if p.Percent > 0 {
		limits = append(limits, fmt.Sprintf("%d %%", p.Percent))
	}
	return strings.Join(limits, " or ")
}
