package cluster

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file finds out how few pods a workload can do with, apart from its load.

// NoteDisruptionBudgets sets Drainable in the target of each component or, where the PodDisruptionBudgets cannot be
// listed, DrainableUnknown.
func (c *Client) NoteDisruptionBudgets(ctx context.Context, scope Scope, components []*Component) {
	budgets, failures := map[string][]*policyv1.PodDisruptionBudget{}, map[string]string{}
	for _, ns := range scope.namespaces() {
		err := Each(ctx, c, policyv1.SchemeGroupVersion.WithResource("poddisruptionbudgets"), ns, "poddisruptionbudgets", func(b *policyv1.PodDisruptionBudget) {
			budgets[b.Namespace] = append(budgets[b.Namespace], &policyv1.PodDisruptionBudget{Spec: b.Spec})
		})
		if err != nil {
			failures[ns] = err.Error()
		}
	}
	for _, x := range components {
		x.Target.DrainableUnknown = failures[metav1.NamespaceAll] + failures[x.ID.Namespace]
		for _, b := range budgets[x.ID.Namespace] {
			x.Target.Drainable = max(x.Target.Drainable, Drainable(b, x.podLabels...))
		}
	}
}

// Drainable returns the fewest pods of which a PodDisruptionBudget lets one be evicted. It is 0 if their number makes
// no difference, or if the budget selects none of some pods, which are given by their labels. Without any, it may.
func Drainable(b *policyv1.PodDisruptionBudget, pods ...map[string]string) int32 {
	selector, err := metav1.LabelSelectorAsSelector(b.Spec.Selector)
	selected := err != nil || len(pods) == 0 || slices.ContainsFunc(pods, func(p map[string]string) bool { return selector.Matches(labels.Set(p)) })
	minAvailable := b.Spec.MinAvailable
	if !selected || minAvailable == nil {
		return 0
	}
	if minAvailable.Type == intstr.Int {
		return min(minAvailable.IntVal, schemas.MaxReplicas) + 1
	}
	for n := 1; n <= 100; n++ { // 99 % need the most
		if needed, err := intstr.GetScaledValueFromIntOrPercent(minAvailable, n, true); err == nil && needed < n {
			return int32(n)
		}
	}
	return 0
}

// rollingOut reports whether the pods of a workload are of several revisions.
func rollingOut(pods []*Pod) bool {
	revision := func(p *Pod) string {
		if p.Owner != nil && p.Owner.Kind == "ReplicaSet" {
			return p.Owner.Name
		}
		return p.Labels[appsv1.ControllerRevisionHashLabelKey]
	}
	return slices.ContainsFunc(pods, func(p *Pod) bool { return revision(p) != revision(pods[0]) })
}
