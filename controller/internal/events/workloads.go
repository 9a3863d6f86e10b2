package events

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// snapshot is the cluster at one time.
type snapshot struct {
	*workloads.Set
	home    string // the namespace of the installation
	quotas  cluster.Quotas
	members []*member // sorted
}

// member is a workload that an event may select.
type member struct {
	*cluster.Component
	event.Workload
	autoscaler *cluster.Autoscaler
}

func (in *installation) look(ctx context.Context) (*snapshot, error) {
	set, err := in.Read(ctx, 0)
	if err != nil {
		return nil, err
	}
	s := &snapshot{Set: set, home: in.Client.Installation}
	for _, w := range set.Workloads() {
		s.members = append(s.members, s.member(w))
	}
	// Quotas are read after the pods, so that a pod which starts in between does not look like free room.
	s.quotas, err = in.Quick.Quotas(ctx, in.Scope)
	return s, err
}

func (s *snapshot) member(c *workloads.Workload) *member {
	m := &member{Component: c.Component, autoscaler: c.Autoscaler()}
	m.Workload = event.Workload{
		ID: c.ID, Replicas: c.Replicas, Base: c.Replicas, Ready: c.Ready, Existing: c.Target.CurrentReplicas, Requests: c.Requests, Policy: c.Policy,
		ClusterFull: c.Target.CapacityLeft != nil, RaiseMax: m.raiseMax,
	}
	m.Barred, m.Uncertain = s.barred(m, c.Problem)
	if m.autoscaler != nil {
		raised := floor.ParseEvent(m.autoscaler.Object.GetAnnotations()[cluster.AnnotationEventFloor])
		if raised.Replicas >= c.Replicas { // the pods are those of an event, and not those of the load
			m.Base = min(c.Replicas, raised.Before)
		}
	}
	return m
}

// barred returns why a workload can have no floor, or nil, and whether that is only for a lack of knowledge.
// Invalid is the error of its policy.
func (s *snapshot) barred(m *member, invalid error) (*schemas.EventObstacle, bool) {
	c, id := m.Component, m.Component.ID
	obstacle := func(reason, message, command string) *schemas.EventObstacle {
		return &schemas.EventObstacle{Reason: reason, Message: strings.ToUpper(message[:1]) + message[1:] + ".", Command: command}
	}
	switch a := m.autoscaler; {
	case c.ReadOnly:
		return obstacle("ReadOnly", "the installation has readOnly: true, so it writes no floor", ""), false
	case s.AllPaused:
		return obstacle("Paused", "the whole installation is paused", "kubectl selfscale resume --all"), false
	case s.Effective.Paused(id):
		return obstacle("Paused", "it is paused", "kubectl selfscale resume "+id.Namespace+"/"+id.Service), false
	case a != nil && cluster.IsPaused(a.Object):
		return obstacle("Paused", a.String()+" is paused by an annotation", fmt.Sprintf("kubectl annotate %s %s-", kubectlName(a), cluster.AnnotationPaused)), false
	case c.Unknown:
		return obstacle("NotScalable", c.Target.Message, ""), true
	case c.Target.Hindrance() != "":
		return obstacle("NotScalable", c.Target.Hindrance(), ""), false
	case invalid != nil:
		return obstacle("InvalidPolicy", "its settings are not valid: "+invalid.Error(), ""), true
	case m.Policy.Mode != schemas.Auto:
		return obstacle("Mode", fmt.Sprintf("its mode is %s, in which self-scaling writes no floor", m.Policy.Mode), fmt.Sprintf("kubectl selfscale manage %s --mode Auto", id)), false
	case a == nil:
		return obstacle("NoAutoscaler", c.Ref().String()+" has no autoscaler that could hold a floor",
			fmt.Sprintf("kubectl autoscale %s --namespace %s --max %d", strings.ToLower(c.Ref().String()), id.Namespace, m.Policy.MaxReplicas)), false
	case a.Resource == cluster.HPAResource && c.Replicas == 0 && !a.ScaledToZero():
		return obstacle("NotScalable", c.Ref().String()+" is scaled to 0 replicas, which switches its HPA off",
			fmt.Sprintf("kubectl scale %s --namespace %s --replicas 1", strings.ToLower(c.Ref().String()), id.Namespace)), false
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
func (m *member) raiseMax(n int32) string {
	manage := fmt.Sprintf("kubectl selfscale manage %s --max %d", m.Workload.ID, n)
	user := m.Owner.User
	if user == nil || user.Bounds().Max >= n {
		return manage
	}
	field := "maxReplicas"
	if user.Resource == cluster.ScaledObjectResource {
		field = "maxReplicaCount"
	}
	patch := fmt.Sprintf(`kubectl patch %s --type merge --patch '{"spec":{"%s":%d}}'`, kubectlName(user), field, n)
	if m.Policy.MaxReplicas < user.Bounds().Max {
		return patch + " && " + manage
	}
	return patch
}

// selected returns the workloads that an event selects. One whose labels cannot be looked up stays as it was.
func (s *snapshot) selected(e *schemas.ScalingEvent, by *selection) []*member {
	return slices.DeleteFunc(slices.Clone(s.members), func(m *member) bool {
		id := m.Workload.ID
		if m.LabelsUnknown && slices.ContainsFunc(e.Status.Workloads, func(w schemas.EventWorkload) bool { return w.ID() == id }) {
			return !by.includes(id.Namespace)
		}
		return !by.includes(id.Namespace) || !by.selector.Matches(labels.Set(m.Labels()))
	})
}

// plan returns the status of an event. Others are the planned events whose pods come first in a quota.
func (in *installation) plan(s *snapshot, e *schemas.ScalingEvent, by *selection, others []*schemas.ScalingEvent, usual forecasts, now time.Time) schemas.EventStatus {
	members := s.selected(e, by)
	promised := promised(e, others, now)
	quotas := s.room(promised)
	workloads := make([]event.Workload, len(members))
	for i, m := range members {
		w := m.Workload
		w.Usual, w.Existing, w.Quota = usual[askOf(e, w.ID)], max(w.Existing, promised[w.ID]), roomOf(quotas, m)
		workloads[i] = w
	}
	status := event.Planner(in.Prices).Plan(e, workloads, now)
	if now.Before(status.End) {
		s.remedyQuotas(&status, promised)
	}
	return status
}

// promised returns the highest floors of the other events that overlap with one.
func promised(e *schemas.ScalingEvent, others []*schemas.ScalingEvent, now time.Time) map[schemas.ComponentID]int32 {
	start, end := event.Period(e)
	out := map[schemas.ComponentID]int32{}
	for _, other := range others {
		released := event.Released(other)
		if other.Status.Phase == schemas.EventInvalid || !other.Status.RampStart.Before(end) || !released.After(start) || !released.After(now) {
			continue
		}
		for i := range other.Status.Workloads {
			w := &other.Status.Workloads[i]
			out[w.ID()] = max(out[w.ID()], w.Floor)
		}
	}
	return out
}

// room returns a copy of the quotas in which the pods of some floors count as used.
func (s *snapshot) room(floors map[schemas.ComponentID]int32) cluster.Quotas {
	quotas := cluster.Quotas{}
	for namespace, list := range s.quotas {
		for i := range list {
			quotas[namespace] = append(quotas[namespace], *list[i].DeepCopy())
		}
	}
	for _, m := range s.members {
		if more := floors[m.Workload.ID] - m.Existing; more > 0 {
			if room := roomOf(quotas, m); room != nil {
				room.Take(more)
			}
		}
	}
	return quotas
}

// roomOf returns the room that quotas have for the pods of a workload, or nil if none counts them.
func roomOf(quotas cluster.Quotas, m *member) event.Room {
	c, target := *m.Component, *m.Target
	c.Target = &target
	quotas.Limit(&c)
	if target.Shared == nil {
		return nil
	}
	return target.Shared
}

// remedyQuotas gives each obstacle of a quota the command that makes room for all pods of the event in that
// namespace.
func (s *snapshot) remedyQuotas(status *schemas.EventStatus, floors map[schemas.ComponentID]int32) {
	var obstacles []*schemas.EventObstacle
	var namespaces []string
	for i := range status.Workloads {
		w := &status.Workloads[i]
		floors[w.ID()] = max(floors[w.ID()], w.Asked)
		if k := slices.IndexFunc(w.Obstacles, func(o schemas.EventObstacle) bool { return o.Reason == event.Quota }); k >= 0 {
			obstacles, namespaces = append(obstacles, &w.Obstacles[k]), append(namespaces, w.Namespace)
		}
	}
	if obstacles == nil {
		return
	}
	quotas := s.room(floors)
	for i, o := range obstacles {
		o.Command = raiseQuotas(quotas[namespaces[i]])
	}
}

func raiseQuotas(quotas []corev1.ResourceQuota) string {
	var commands []string
	for i := range quotas {
		q := &quotas[i]
		if hard := cluster.QuotaNeeded(q); len(hard) > 0 {
			patch, _ := json.Marshal(map[string]any{"spec": map[string]any{"hard": hard}}) // of quantities
			commands = append(commands, fmt.Sprintf("kubectl patch resourcequota %s --namespace %s --type merge --patch '%s'", q.Name, q.Namespace, patch))
		}
	}
	return strings.Join(commands, " && ")
}
