package clusterstate

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// The reasons of conditions that are not reasons of decisions.
const (
	reasonScaled       = "Scaled"       // every component in mode Auto has its floor
	reasonNoneManaged  = "NoneManaged"  // no component is in mode Auto
	reasonNoComponents = "NoComponents" // no workload belongs to this policy; check its namespace and spec.service
	reasonValid        = "Valid"
	reasonInvalid      = "InvalidPolicy"
	reasonUnapplied    = "FloorNotApplied" // an autoscaler is below its floor
	reasonReadOnly     = "ReadOnly"        // mode Auto is set in a read-only installation
	reasonNoConflict   = "NoConflict"
	reasonPaused       = "Paused"
	reasonOverridden   = "Overridden"          // another policy of the service counts
	reasonUnreadable   = "NamespaceUnreadable" // the workloads or autoscalers cannot be listed
	reasonContested    = "Contested"           // the target or the window is given up
)

// Status returns the status of a policy from the states of the service's components,
// which are sorted. It keeps values of the old status that the controller does not
// know after a restart.
func Status(p *v1alpha1.ScalingPolicy, states []controller.State, now time.Time) v1alpha1.ScalingPolicyStatus {
	s := v1alpha1.ScalingPolicyStatus{Mode: p.Mode(), Note: note(p, states)}
	before := map[string]*v1alpha1.ComponentStatus{}
	for i := range p.Status.Components {
		before[p.Status.Components[i].Name] = &p.Status.Components[i]
	}
	var next schemas.Occurrence
	for i := range states {
		c := componentStatus(&states[i], before[states[i].ID.Component])
		if o, ok := p.Announced(c.Name).Next(now); ok && c.Mode != schemas.Off {
			c.NextFloor = o.Text(now)
			if s.NextFloor == "" || o.Start.Before(next.Start) {
				s.NextFloor, next = c.NextFloor, o
			}
		}
		if c.LastForecast != nil && (s.LastForecast == nil || s.LastForecast.Before(c.LastForecast)) {
			s.LastForecast = c.LastForecast
		}
		s.Components = append(s.Components, c)
	}
	s.MovesFloors = s.LastForecast != nil
	s.Summarize()
	for _, c := range p.Status.Conditions {
		s.Conditions = append(s.Conditions, *c.DeepCopy())
	}
	conditions := []metav1.Condition{ready(p), floorsReady(states), conflict(states)}
	if i := slices.IndexFunc(s.Components, func(c v1alpha1.ComponentStatus) bool { return c.Warning != "" }); i >= 0 {
		conditions = append(conditions, metav1.Condition{
			Type: v1alpha1.ConditionMaxReplicasTooLow, Status: metav1.ConditionTrue, Reason: "ForecastNeedsMore", Message: s.Components[i].Name + ": " + s.Components[i].Warning,
		})
	} else {
		meta.RemoveStatusCondition(&s.Conditions, v1alpha1.ConditionMaxReplicasTooLow)
	}
	if i := slices.IndexFunc(s.Components, func(c v1alpha1.ComponentStatus) bool { return c.Budget != "" }); i >= 0 {
		conditions = append(conditions, metav1.Condition{
			Type: v1alpha1.ConditionBudgetLimited, Status: metav1.ConditionTrue, Reason: string(schemas.OverBudget), Message: s.Components[i].Name + ": " + s.Components[i].Budget,
		})
	} else {
		meta.RemoveStatusCondition(&s.Conditions, v1alpha1.ConditionBudgetLimited)
	}
	setConditions(&s, p, now, conditions...)
	return s
}

func setConditions(s *v1alpha1.ScalingPolicyStatus, p *v1alpha1.ScalingPolicy, now time.Time, conditions ...metav1.Condition) {
	for _, c := range conditions {
		c.ObservedGeneration = p.Generation
		c.LastTransitionTime = metav1.NewTime(now)
		meta.SetStatusCondition(&s.Conditions, c)
	}
}

// note says what overrides the mode of a service.
func note(p *v1alpha1.ScalingPolicy, states []controller.State) string {
	if cluster.IsPaused(p) {
		return "paused"
	}
	var auto []string
	for i := range states {
		if states[i].Withheld != "" {
			return "read-only"
		}
		if states[i].Mode == schemas.Auto {
			auto = append(auto, states[i].ID.Component)
		}
	}
	if p.Mode() == schemas.Auto || len(auto) == 0 {
		return ""
	}
	return "Auto for " + strings.Join(auto, ", ")
}

// validated returns the present status of a policy with a new condition Ready. Up to release 0.3.0, that
// condition said what FloorsReady says.
func validated(p *v1alpha1.ScalingPolicy, now time.Time) v1alpha1.ScalingPolicyStatus {
	s := p.Status
	s.ObservedGeneration = 0
	s.Conditions = slices.Clone(s.Conditions)
	old := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionReady)
	if old != nil && meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionFloorsReady) == nil {
		floors := *old
		floors.Type = v1alpha1.ConditionFloorsReady
		s.Conditions = append(s.Conditions, floors)
	}
	setConditions(&s, p, now, ready(p))
	return s
}

// unreadable returns the status of a policy whose workloads are unknown. It keeps what was last known of them.
func unreadable(p *v1alpha1.ScalingPolicy, cause error, now time.Time) v1alpha1.ScalingPolicyStatus {
	s := validated(p, now)
	setConditions(&s, p, now, metav1.Condition{
		Type: v1alpha1.ConditionFloorsReady, Status: metav1.ConditionFalse, Reason: reasonUnreadable,
		Message: "no floor is renewed, and the rest of this status is outdated, because self-scaling cannot read this namespace: " + cause.Error(),
	})
	return s
}

// overridden returns the status of a policy that has no effect, because another one counts.
func overridden(p, counts *v1alpha1.ScalingPolicy, now time.Time) v1alpha1.ScalingPolicyStatus {
	s := v1alpha1.ScalingPolicyStatus{Note: "overridden by " + counts.Name}
	s.Conditions = slices.DeleteFunc(slices.Clone(p.Status.Conditions), func(c metav1.Condition) bool {
		return c.Type != v1alpha1.ConditionReady && c.Type != v1alpha1.ConditionFloorsReady
	})
	setConditions(&s, p, now, ready(p), metav1.Condition{
		Type: v1alpha1.ConditionFloorsReady, Status: metav1.ConditionFalse, Reason: reasonOverridden,
		Message: "this policy has no effect, because " + v1alpha1.Kind + " " + counts.Name + " covers the same workloads and takes precedence; delete one of the two",
	})
	return s
}

func componentStatus(s *controller.State, before *v1alpha1.ComponentStatus) v1alpha1.ComponentStatus {
	c := v1alpha1.ComponentStatus{
		Name: s.ID.Component, Mode: s.Mode, Target: s.Target, Floor: s.Asked, Applied: s.Floor != nil,
		Reason: s.Reason, Message: s.Message, Accuracy: s.Accuracy, Advice: s.Advice, Budget: s.Budget,
	}
	if s.Mode == schemas.Shadow && s.Live != nil && s.Asked != nil && s.Live.Replicas == *s.Asked {
		c.LiveMessage = s.Live.Message
	}
	if s.Shortage != nil {
		c.Warning = s.Shortage.String()
	}
	if s.Floor != nil && !s.Expires.IsZero() {
		c.Expires = instant(s.Expires)
	}
	switch {
	case !s.LastForecast.IsZero():
		c.LastForecast = instant(s.LastForecast)
	case before != nil:
		c.LastForecast = before.LastForecast
	}
	if len(c.Accuracy) == 0 {
		c.Accuracy = nil
	}
	return c
}

// instant returns a time as the API of Kubernetes stores it, in whole seconds.
func instant(t time.Time) *metav1.Time {
	out := metav1.NewTime(t.UTC().Truncate(time.Second))
	return &out
}

// ready returns the condition that each setting of a policy is valid. A deployment that has the policy waits for
// it, so it depends on neither the workloads, nor the defaults, nor the state of the installation.
func ready(p *v1alpha1.ScalingPolicy) metav1.Condition {
	var problems []string
	p.Spec.Check(func(name, message string) { problems = append(problems, name+": "+message) })
	for i := range p.Spec.Components {
		c := &p.Spec.Components[i]
		c.Check(func(name, message string) { problems = append(problems, c.Name+": "+name+": "+message) })
	}
	if len(problems) > 0 {
		return metav1.Condition{Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: reasonInvalid, Message: problems[0]}
	}
	return metav1.Condition{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, Reason: reasonValid, Message: "the settings are valid; the condition FloorsReady says whether they are carried out"}
}

// floorsReady returns the condition that every component in mode Auto has its floor.
func floorsReady(states []controller.State) metav1.Condition {
	c := metav1.Condition{Type: v1alpha1.ConditionFloorsReady, Status: metav1.ConditionTrue, Reason: reasonScaled, Message: "every workload in mode Auto has its floor, or needs none"}
	managed := false
	for i := range states {
		s := &states[i]
		managed = managed || s.Mode == schemas.Auto
		if s.Mode == schemas.Auto && s.Cut != "" {
			c.Message = "not every workload gets the floor that it needs: " + s.ID.Component + " " + s.Cut
		}
		reason, message := "", s.Message
		switch {
		case s.Mode == "":
			reason = reasonInvalid
		case s.Mode == schemas.Auto && !s.Good():
			reason = string(s.Reason)
		case s.Withheld != "":
			reason, message = reasonReadOnly, s.Withheld
		case s.Unapplied != "":
			reason, message = reasonUnapplied, s.Unapplied
		}
		if reason != "" {
			c.Status, c.Reason, c.Message = metav1.ConditionFalse, reason, s.ID.Component+": "+message
			return c
		}
	}
	switch {
	case len(states) == 0:
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, reasonNoComponents, "no workload belongs to this policy; check its namespace and spec.service"
	case states[0].Paused:
		c.Reason, c.Message = reasonPaused, "self-scaling is paused for these workloads, so it sets no floors in any mode"
	case !managed:
		c.Reason, c.Message = reasonNoneManaged, "no workload is in mode Auto"
	}
	return c
}

// conflict returns the condition that something else controls a component's number of
// replicas.
func conflict(states []controller.State) metav1.Condition {
	for i := range states {
		if s := &states[i]; s.Conflict != "" {
			return metav1.Condition{Type: v1alpha1.ConditionConflict, Status: metav1.ConditionTrue, Reason: string(schemas.TargetNotScalable), Message: s.ID.Component + ": " + s.Conflict}
		}
	}
	for i := range states {
		if s := &states[i]; s.Contest != "" {
			return metav1.Condition{Type: v1alpha1.ConditionConflict, Status: metav1.ConditionTrue, Reason: reasonContested, Message: s.ID.Component + ": " + s.Contest}
		}
	}
	return metav1.Condition{Type: v1alpha1.ConditionConflict, Status: metav1.ConditionFalse, Reason: reasonNoConflict, Message: "nothing else controls the replicas of these workloads"}
}
