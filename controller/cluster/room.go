package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file finds out whether there is room for more pods of a component. Pods for which
// there is none serve nobody. If they take the last room, the pods of others have none.
//
// Nodes are full if a pod has waited for their CPU, memory or GPUs for a while. A cluster that can
// add nodes has done so by then. A namespace is full if a ResourceQuota says so.

// patience is the time after which a pod that waits for room means that the cluster is full.
const patience = 10 * time.Minute

// waits reports whether a pod has waited for room for longer than patience.
func waits(p *corev1.Pod, now time.Time) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable {
			lacks := func(r corev1.ResourceName) bool { return strings.Contains(c.Message, "Insufficient "+string(r)) }
			return now.Sub(c.LastTransitionTime.Time) > patience &&
				(lacks(corev1.ResourceCPU) || lacks(corev1.ResourceMemory) || slices.ContainsFunc(slices.Collect(maps.Keys(extended(&p.Spec))), lacks))
		}
	}
	return false
}

// crowd sets the room of a component to 0 if a pod that needs no more has none: one of its own, or
// one that may use all of its nodes.
func (w *workloads) crowd(c *Component, f *found) {
	newest := cmp.Or(w.sizing(f), &Pod{})
	for _, p := range w.waiting {
		own := slices.ContainsFunc(f.pods, func(x *Pod) bool { return x.Name == p.Name && x.Namespace == p.Namespace })
		fits := len(c.Requests)+len(c.Extended) > 0 && (own || p.placement.covers(&newest.placement))
		for _, r := range schemas.PodResources() {
			fits = fits && p.Requests[r] <= c.Requests[r]
		}
		for name, amount := range p.extended {
			fits = fits && amount <= c.Extended[name]
		}
		if fits {
			c.Target.Limit(0, fmt.Sprintf("the cluster is full: pod %s/%s, which requests no more, has waited for room for over %.0f minutes", p.Namespace, p.Name, patience.Minutes()))
			return
		}
	}
}

// Quotas are the ResourceQuotas of a cluster, by namespace.
type Quotas map[string][]corev1.ResourceQuota

// Quotas returns the quotas of a scope that hold for all pods. Without the permission to read
// them, there are none.
func (c *Client) Quotas(ctx context.Context, scope Scope) (Quotas, error) {
	out := Quotas{}
	for _, ns := range scope.namespaces() {
		err := pages(ctx, "resourcequotas", func() {}, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			return each(ctx, c, corev1.SchemeGroupVersion.WithResource("resourcequotas"), ns, opts, "", func(q *corev1.ResourceQuota) {
				if len(q.Spec.Scopes) == 0 && q.Spec.ScopeSelector == nil {
					out[q.Namespace] = append(out[q.Namespace], *q)
				}
			})
		})
		if schemas.CodeOf(err) == schemas.CodeInvalidConfig || schemas.CodeOf(err) == schemas.CodeNotFound {
			continue
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// spare is the share of a quota that floors leave to others.
const spare = 0.1

// Limit limits the room of a component to what the quotas of its namespace leave. The components of
// a namespace share it: what the floor of one takes counts as used in q.
func (q Quotas) Limit(c *Component) {
	room := &quotaRoom{q[c.ID.Namespace], c}
	if left, reason := room.Left(); reason != "" {
		c.Target.Limit(left, reason)
		c.Target.Shared = room
	}
}

// quotaRoom is the room that quotas have for the pods of a component.
type quotaRoom struct {
	quotas []corev1.ResourceQuota
	of     *Component
}

// each visits the entries of the quotas that count the component's pods, with what one pod takes.
func (r *quotaRoom) each(visit func(q *corev1.ResourceQuota, name corev1.ResourceName, perPod float64)) {
	requests, limits := r.of.Requests, r.of.Limits
	perPod := map[corev1.ResourceName]float64{
		corev1.ResourcePods: 1, "count/pods": 1,
		corev1.ResourceCPU: requests[schemas.CPU], corev1.ResourceRequestsCPU: requests[schemas.CPU], corev1.ResourceLimitsCPU: limits[schemas.CPU],
		corev1.ResourceMemory: requests[schemas.Memory], corev1.ResourceRequestsMemory: requests[schemas.Memory], corev1.ResourceLimitsMemory: limits[schemas.Memory],
	}
	for name, amount := range r.of.Extended {
		perPod[corev1.DefaultResourceRequestsPrefix+name] = amount
	}
	for i := range r.quotas {
		for _, name := range slices.Sorted(maps.Keys(r.quotas[i].Status.Hard)) {
			if perPod[name] > 0 {
				visit(&r.quotas[i], name, perPod[name])
			}
		}
	}
}

// Left implements [framework.SharedRoom]. The reason is empty if no quota counts the pods.
func (r *quotaRoom) Left() (left int32, reason string) {
	left = math.MaxInt32
	r.each(func(q *corev1.ResourceQuota, name corev1.ResourceName, perPod float64) {
		hard, used := q.Status.Hard[name], q.Status.Used[name]
		pods := math.Floor(((1-spare)*hard.AsApproximateFloat64() - used.AsApproximateFloat64()) / perPod)
		if n := int32(min(max(0, pods), schemas.MaxReplicas)); n < left {
			left, reason = n, fmt.Sprintf("ResourceQuota/%s allows %s of %s, of which %s are used or promised to floors, and floors leave a tenth to others", q.Name, hard.String(), name, used.String())
		}
	})
	return left, reason
}

// Take implements [framework.SharedRoom].
func (r *quotaRoom) Take(pods int32) {
	r.each(func(q *corev1.ResourceQuota, name corev1.ResourceName, perPod float64) {
		if q.Status.Used == nil {
			q.Status.Used = corev1.ResourceList{}
		}
		used := q.Status.Used[name]
		used.Add(*resource.NewMilliQuantity(int64(math.Round(1000*perPod))*int64(pods), q.Status.Hard[name].Format))
		q.Status.Used[name] = used
	})
}
