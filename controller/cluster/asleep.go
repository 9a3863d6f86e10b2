package cluster

import (
	"context"
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file finds workloads at zero replicas whose kind is not listed, such as Argo Rollouts. They
// have no pod that leads to them, but they have an autoscaler.

// asleep returns the targets of autoscalers that are scaled to 0 and not among those found. A target
// that cannot be looked up is left out, so its usage stays unknown.
func (w *workloads) asleep(ctx context.Context, scope Scope, found map[Ref]bool) []*workload {
	var out []*workload
	seen := map[Ref]bool{}
	var newest map[Ref]Ref
	for _, a := range w.scalers.All() {
		ref := a.Target()
		if ref.group() == appsv1.GroupName || scope.leavesAlone(ref.Namespace) || seen[ref.key()] || found[ref.key()] {
			continue
		}
		seen[ref.key()] = true
		l, err := w.get(ctx, ref)
		if err != nil || l == nil || l.replicas != 0 {
			continue
		}
		if newest == nil {
			newest = w.newestReplicaSets()
		}
		if set, ok := newest[ref.key()]; ok && w.readTemplate(ctx, set, l) != nil {
			continue // without its labels, it might get another name than when it runs
		}
		out = append(out, l)
	}
	return out
}

// newestReplicaSets returns the ReplicaSet that each owner has created last.
func (w *workloads) newestReplicaSets() map[Ref]Ref {
	out := map[Ref]Ref{}
	for ref, p := range w.parents {
		if ref.Kind != "ReplicaSet" || p.ref == nil {
			continue
		}
		owner := p.ref.key()
		other, ok := out[owner]
		if !ok || p.created > w.parents[other].created || p.created == w.parents[other].created && ref.Name > other.Name {
			out[owner] = ref
		}
	}
	return out
}

// readTemplate gives a workload the labels and resources of the pod template of a ReplicaSet.
func (w *workloads) readTemplate(ctx context.Context, replicaSet Ref, into *workload) error {
	if err := w.lookUp(replicaSet.Namespace); err != nil {
		return err
	}
	data, err := w.client.get(replicaSets, replicaSet.Namespace, metav1.ListOptions{}).Suffix(replicaSet.Name).SetHeader("Accept", "application/json").DoRaw(ctx)
	if err != nil {
		return err
	}
	var set appsv1.ReplicaSet
	if err := json.Unmarshal(data, &set); err != nil {
		return err
	}
	into.setTemplate(&set.Spec.Template)
	return nil
}
