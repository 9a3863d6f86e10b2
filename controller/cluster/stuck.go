package cluster

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// This file finds out, in Kubernetes' own words, why a workload lacks Ready pods.

// WaitingPods are the pods of a component that wait at one stage of their start. The zero value is none.
type WaitingPods struct {
	Count int32
	// Since is when the first of them began to wait. Reason and Message are those of that pod, and may be empty.
	// The message names no object of another namespace.
	Since           time.Time
	Reason, Message string
}

// stage is where the start of a pod waits.
type stage int

const (
	stageUnscheduled stage = iota
	stageStarting
	stageFailing
)

// wait is what one pod waits for.
type wait struct {
	stage           stage
	since           time.Time
	reason, message string
}

// unscheduled returns the condition that a pod has no node, or nil.
func unscheduled(p *corev1.Pod) *corev1.PodCondition {
	if c := podCondition(p, corev1.PodScheduled); c != nil && c.Status == corev1.ConditionFalse {
		return c
	}
	return nil
}

func podCondition(p *corev1.Pod, kind corev1.PodConditionType) *corev1.PodCondition {
	if i := slices.IndexFunc(p.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind }); i >= 0 {
		return &p.Status.Conditions[i]
	}
	return nil
}

// waitOf returns what a pod waits for, or nil if all its containers have started.
func waitOf(p *corev1.Pod) *wait {
	out := &wait{stage: stageStarting, since: p.CreationTimestamp.Time}
	scheduled := podCondition(p, corev1.PodScheduled)
	if c := cmp.Or(podCondition(p, corev1.PodReady), scheduled); c != nil && !c.LastTransitionTime.IsZero() {
		out.since = c.LastTransitionTime.Time
	}
	if c := unscheduled(p); c != nil {
		return &wait{stageUnscheduled, out.since, c.Reason, withoutForeignNames(c.Message, p.Namespace)}
	}
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		switch w := c.State.Waiting; {
		case w == nil:
		case w.Reason == "", w.Reason == "ContainerCreating", w.Reason == "PodInitializing":
			out.reason = w.Reason
		default:
			return &wait{stageFailing, out.since, w.Reason, w.Message}
		}
	}
	if p.Status.Phase != corev1.PodPending {
		return nil
	}
	if p.Spec.NodeName == "" && scheduled == nil { // no scheduler has looked at it
		out.stage = stageUnscheduled
	}
	return out
}

// namespacedName matches "namespace/name", but neither "0/3" nor "nvidia.com/gpu".
var namespacedName = regexp.MustCompile(`(^|[^\w./-])([0-9-]*[a-z][a-z0-9-]*)/[a-z0-9]([a-z0-9.-]*[a-z0-9])?`)

// withoutForeignNames removes the objects of other namespaces from a scheduler's message.
func withoutForeignNames(message, namespace string) string {
	return namespacedName.ReplaceAllStringFunc(message, func(found string) string {
		parts := namespacedName.FindStringSubmatch(found)
		if parts[2] == namespace {
			return found
		}
		return parts[1] + "(in another namespace)"
	})
}

// countWait adds a pod to those that wait at its stage.
func (c *Component) countWait(w *wait) {
	if w == nil {
		return
	}
	pods := [...]*WaitingPods{stageUnscheduled: &c.Unscheduled, stageStarting: &c.Starting, stageFailing: &c.Failing}[w.stage]
	if pods.Count == 0 || w.since.Before(pods.Since) {
		*pods = WaitingPods{Count: pods.Count, Since: w.since, Reason: w.reason, Message: w.message}
	}
	pods.Count++
}

func deploymentFailure(d *appsv1.Deployment) string {
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			return cmp.Or(c.Message, c.Reason)
		}
	}
	return ""
}

// replicaFailure returns the message of a workload's condition ReplicaFailure, or "". A workload that is in no list
// is read only while it lacks pods.
func (w *workloads) replicaFailure(ctx context.Context, l *workload, pods int) string {
	listed := l.ref.group() == appsv1.GroupName && l.ref.Kind != "ReplicaSet"
	if listed || pods >= int(l.replicas) {
		return l.failure
	}
	kind, err := w.kind(ctx, l.ref)
	if err != nil || w.lookUp(l.ref.Namespace) != nil {
		return ""
	}
	resource := schema.FromAPIVersionAndKind(l.ref.APIVersion, l.ref.Kind).GroupVersion().WithResource(kind.resource)
	object, err := w.client.Dynamic.Resource(resource).Namespace(l.ref.Namespace).Get(ctx, l.ref.Name, metav1.GetOptions{})
	if err != nil {
		return ""
	}
	for _, c := range loan.MapsAt[map[string]any](object, "status", "conditions") {
		if message, _ := c["message"].(string); c["type"] == string(appsv1.ReplicaSetReplicaFailure) && c["status"] == string(corev1.ConditionTrue) {
			return message
		}
	}
	return ""
}
