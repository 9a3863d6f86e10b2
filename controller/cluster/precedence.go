package cluster

import (
	"context"
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// This file lets the policy of a person win over one that self-scaling has created.

// outranks reports whether a counts instead of b, which is for the same service.
func outranks(a, b *v1alpha1.ScalingPolicy) bool {
	if generated(a) != generated(b) {
		return generated(b)
	}
	return older(a, b)
}

// annotationGenerated has the name under which self-scaling has created a policy. A person's copy has another one.
const annotationGenerated = "self-scaling.github.io/generated-as"

// generated reports whether self-scaling has created a policy, and nobody has applied a manifest to it.
// A tool that restores a backup manages all fields, our annotation too.
func generated(p *v1alpha1.ScalingPolicy) bool {
	ours := false
	for _, e := range p.ManagedFields {
		if managesField(&e, "service") || managesField(&e, corev1.LastAppliedConfigAnnotation) {
			restored := managesField(&e, annotationGenerated) && p.Annotations[annotationGenerated] == p.Name
			if ours = e.Manager == FieldManager || restored; !ours {
				return false
			}
		}
	}
	return ours
}

// Yield gives up the claims of self-scaling to the settings of a policy, so that a person's server-side
// apply meets no conflict. It reports whether that has needed a request.
func (c *Client) Yield(ctx context.Context, p *v1alpha1.ScalingPolicy) (bool, error) {
	entries, changed := slices.Clone(p.ManagedFields), false
	for i, e := range entries {
		var fields map[string]map[string]any
		if e.Manager != FieldManager || e.FieldsV1 == nil || json.Unmarshal(e.FieldsV1.Raw, &fields) != nil {
			continue
		}
		for name := range fields["f:spec"] {
			if name != "." && name != "f:service" { // which cannot change, and tells who has created the policy
				delete(fields["f:spec"], name)
				changed = true
			}
		}
		data, _ := json.Marshal(fields) // it was JSON before
		entries[i].FieldsV1 = &metav1.FieldsV1{Raw: data}
	}
	if !changed {
		return false, nil
	}
	err := c.patchMetadata(ctx, p, map[string]any{"resourceVersion": p.ResourceVersion, "managedFields": entries})
	if code := schemas.CodeOf(err); code == schemas.CodeConflict || code == schemas.CodeNotFound { // the next look has the new state
		err = nil
	}
	if err == nil {
		p.ManagedFields = entries
	}
	return true, err
}
