package cluster

import (
	"context"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// promotedPrefix and the name of a component make the annotation of a policy that records the component's promotion
// to mode Auto. Its value is the evidence. It is not in the spec, which belongs to people and to their tools.
const promotedPrefix = "promoted.self-scaling.github.io/"

// Promotion returns the evidence on which a component was promoted, or "". The policy may be nil.
func Promotion(p *v1alpha1.ScalingPolicy, component string) string {
	if p == nil {
		return ""
	}
	return p.Annotations[promotedPrefix+component]
}

// SetPromotion records the promotion of a component or, without evidence, removes the record.
func (c *Client) SetPromotion(ctx context.Context, p *v1alpha1.ScalingPolicy, component, evidence string) error {
	var value any
	if evidence != "" {
		value = evidence
	}
	return c.patchMetadata(ctx, p, map[string]any{"annotations": map[string]any{promotedPrefix + component: value}})
}
