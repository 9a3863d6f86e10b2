package eventcluster

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// snapshot implements [event.Snapshot].
type snapshot struct {
	*Cluster
	set    *workloads.Set
	quotas cluster.Quotas
}

// Look implements [event.Cluster].
func (c *Cluster) Look(ctx context.Context, maxAge time.Duration) (event.Snapshot, error) {
	set, err := c.source.Read(ctx, maxAge)
	if err != nil {
		return nil, err
	}
	// Quotas are read after the pods, so that a pod which starts in between does not look like free room.
	quotas, err := c.client.Quotas(ctx, c.source.Scope)
	if err != nil {
		return nil, err
	}
	return &snapshot{c, set, quotas}, nil
}

func (s *snapshot) Unread() map[string]error { return s.set.Autoscalers.Unread() }

func (s *snapshot) Workloads() (out []event.Workload) {
	for _, w := range s.set.Workloads() {
		out = append(out, s.workload(w))
	}
	return out
}

func (s *snapshot) workload(w *workloads.Workload) event.Workload {
	out := event.Workload{
		ID: w.ID, Labels: w.Labels(), LabelsUnknown: w.LabelsUnknown, Requests: w.Requests, Policy: w.Policy, OneByOne: w.OneByOne,
		Replicas: w.Replicas, Pods: w.Target.CurrentReplicas, Ready: w.Ready, ClusterFull: w.Target.CapacityLeft != nil,
		Fixed: true, RaiseMax: func(n int32) string { return raiseMax(w, n) }, ReplicaFailure: w.ReplicaFailure,
	}
	if a := w.Autoscaler(); a != nil {
		out.Fixed = false
		out.MinReplicas = minReplicas(a)
		out.Raised = floor.ParseEvent(a.Object.GetAnnotations()[cluster.AnnotationEventFloor])
	}
	if why := s.quotas.Unchecked(w.Component); why != "" {
		out.Unchecked = "the quotas of some workloads, which cannot be read or counted"
	}
	out.Barred, out.Uncertain = s.barred(w)
	out.Disputed = out.Fixed && out.Barred != nil && len(w.Owner.Users) > 1
	out.Pending, out.PendingSince = pending(w)
	return out
}

func minReplicas(a *cluster.Autoscaler) int32 {
	if n, ok := a.Live(); ok {
		return n
	}
	return a.Bounds().Min
}

// pending says why some pods of a workload do not start, and since when.
func pending(w *workloads.Workload) (string, time.Time) {
	pods, trouble := w.Failing, "cannot start"
	if pods.Count == 0 {
		pods, trouble = w.Unscheduled, "cannot be scheduled"
	}
	if pods.Count == 0 {
		return "", time.Time{}
	}
	why := strings.Trim(pods.Reason+": "+pods.Message, ": ")
	return fmt.Sprintf("%s %s: %s", sizing.Count(pods.Count, "pod"), trouble, cmp.Or(why, "the scheduler has not said why")), pods.Since
}

// barred returns why a workload can have no floor in any mode, or nil, and whether that is only for a lack of knowledge.
func (s *snapshot) barred(w *workloads.Workload) (*schemas.EventObstacle, bool) {
	obstacle := func(reason, message, command string) *schemas.EventObstacle {
		return &schemas.EventObstacle{Reason: reason, Message: strings.ToUpper(message[:1]) + message[1:] + ".", Command: command}
	}
	switch a, id := w.Autoscaler(), w.ID; {
	case w.ReadOnly:
		return obstacle("ReadOnly", "the installation has readOnly: true, so it writes no floor", ""), false
	case s.set.AllPaused:
		return obstacle("Paused", "the whole installation is paused", "kubectl selfscale resume --all"), false
	case w.Paused:
		return obstacle("Paused", "it is paused", "kubectl selfscale resume "+id.Namespace+"/"+id.Service), false
	case a != nil && cluster.IsPaused(a.Object):
		return obstacle("Paused", a.String()+" is paused by an annotation", fmt.Sprintf("kubectl annotate %s %s-", kubectlName(a), cluster.AnnotationPaused)), false
	case w.Unknown:
		return obstacle(event.Unreadable, w.Target.Message, ""), true
	case w.Target.Hindrance() != "":
		return obstacle("NotScalable", w.Target.Hindrance(), ""), false
	case a == nil:
		return nil, false
	case w.Problem != nil:
		return obstacle("InvalidPolicy", "its settings are not known: "+w.Problem.Error(), ""), true
	case a.Resource == cluster.HPAResource && w.Replicas == 0 && !a.ScaledToZero():
		return obstacle("NotScalable", w.Ref().String()+" is scaled to 0 replicas, which switches its HPA off",
			fmt.Sprintf("kubectl scale %s --namespace %s --current-replicas 0 --replicas 1", strings.ToLower(w.Ref().String()), id.Namespace)), false
	}
	return nil, false
}

func kubectlName(a *cluster.Autoscaler) string {
	kind := "hpa"
	if a.Resource == cluster.ScaledObjectResource {
		kind = "scaledobject"
	}
	return fmt.Sprintf("%s %s --namespace %s", kind, a.Object.GetName(), a.Object.GetNamespace())
}

// raiseMax returns the command that lets the floor of a workload reach a number. Its autoscaler has one limit,
// and its policy may have a lower one.
func raiseMax(w *workloads.Workload, n int32) string {
	manage := fmt.Sprintf("kubectl selfscale manage %s --max %d", w.ID, n)
	user := w.Owner.User
	if user == nil || user.Bounds().Max >= n {
		return manage
	}
	field := "maxReplicas"
	if user.Resource == cluster.ScaledObjectResource {
		field = "maxReplicaCount"
	}
	patch := fmt.Sprintf(`kubectl patch %s --type merge --patch '{"spec":{"%s":%d}}'`, kubectlName(user), field, n)
	if w.Policy.MaxReplicas < user.Bounds().Max {
		return patch + " && " + manage
	}
	return patch
}
