package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// This file finds out whether there is room for more pods of a component. Pods for which
// there is none serve nobody. If they take the last room, the pods of others have none.
//
// Nodes are full if a pod has waited for their CPU, memory or GPUs for a while. A cluster that can
// add nodes has done so by then. A namespace is full if a ResourceQuota says so, see quota.go.

// patience is the time after which a pod that waits for room means that the cluster is full.
const patience = 10 * time.Minute

// waits reports whether a pod has waited for room for longer than patience.
func waits(p *corev1.Pod, now time.Time) bool {
	c := unscheduled(p)
	if c == nil || c.Reason != corev1.PodReasonUnschedulable || now.Sub(c.LastTransitionTime.Time) <= patience {
		return false
	}
	return strings.Contains(c.Message, "Insufficient ") || strings.Contains(c.Message, "Too many pods")
}

// crowd sets the room of a component to 0 if a pod that is no harder to place has none: one of its own, or
// one that may use all of its nodes.
func (w *workloads) crowd(c *Component, f *found) {
	newest, next := cmp.Or(w.sizing(f), &Pod{}), c.nextPod()
	for _, p := range w.waiting {
		if !p.footprint.easierThan(next) {
			continue
		}
		neighbor := p.Namespace == c.ID.Namespace
		own := neighbor && slices.ContainsFunc(f.pods, func(x *Pod) bool { return x.Name == p.Name })
		if !own && !p.placement.covers(&newest.placement) {
			continue
		}
		who := "a pod of another namespace" // whose names the component's team may not know
		if neighbor {
			who = "pod " + p.Namespace + "/" + p.Name
		}
		c.Target.Limit(0, fmt.Sprintf("the cluster is full: %s, which requests no more and has no lower priority, has waited for room for over %.0f minutes", who, patience.Minutes()))
		return
	}
}

// easierThan reports whether the scheduler finds room for the pod wherever it does for another one. It makes room
// for a pod by preempting those of a lower priority.
func (f *footprint) easierThan(other *footprint) bool {
	priorityUnknown := other.template && other.priorityClass != ""
	if priorityUnknown || f.priority < other.priority || f.neverPreempts && !other.neverPreempts {
		return false
	}
	for name, amount := range f.requests {
		if amount > other.requests[name] {
			return false
		}
	}
	return len(other.requests) > 0
}
