package event

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// The conditions of an event.
const (
	Feasible  = "Feasible"
	PodsReady = "PodsReady"
	Ended     = "Ended"
)

// Invalid returns the status of an event that cannot be carried out. It keeps what was measured, so that a
// mistaken edit of a running event can be taken back.
func Invalid(e *schemas.ScalingEvent, why error, now time.Time) schemas.EventStatus {
	s := schemas.EventStatus{Phase: schemas.EventInvalid, Message: why.Error(), Start: e.Status.Start, Workloads: e.Status.Workloads}
	for _, name := range []string{Feasible, PodsReady, Ended} {
		s.Conditions = append(s.Conditions, condition(e.Status.Conditions, name, false, "Invalid", s.Message, now))
	}
	return s
}

// Summarize sets the totals, the message and the conditions of a status from its phase and its workloads.
func Summarize(spec *schemas.EventSpec, s *schemas.EventStatus, now time.Time) {
	s.Total, s.Amount = total(s), spec.Amount()
	s.Pods = fmt.Sprintf("%d/%d", s.Total.Ready, s.Total.Planned)

	feasible, reason, check := feasibility(s)
	floors, waiting := 0, 0
	for i := range s.Workloads {
		if w := &s.Workloads[i]; w.Floor > 0 {
			floors++
			if w.Ready < w.Floor || w.Since.IsZero() {
				waiting++
			}
		}
	}
	running := s.Phase == schemas.EventRampingUp || s.Phase == schemas.EventActive
	progress := fmt.Sprintf("%d of %d planned pods are Ready.", s.Total.Ready, s.Total.Planned)
	switch s.Phase {
	case schemas.EventScheduled:
		s.Message = fmt.Sprintf("The floors begin to rise at %s. %s", stamp(s.RampStart), check)
	case schemas.EventRampingUp, schemas.EventActive:
		s.Message = progress + " " + check
	default:
		s.Message = result(spec, s)
		progress = "The event is over."
	}
	s.Conditions = []schemas.EventCondition{
		condition(s.Conditions, Feasible, feasible, reason, check, now),
		condition(s.Conditions, PodsReady, running && floors > 0 && waiting == 0, string(s.Phase), progress, now),
		condition(s.Conditions, Ended, s.Phase == schemas.EventEnded, string(s.Phase), "", now),
	}
}

func total(s *schemas.EventStatus) schemas.EventTotal {
	t := schemas.EventTotal{Workloads: int32(len(s.Workloads)), Currency: s.Total.Currency}
	var usual, observed float64 // in pods, so that each workload counts by its size
	for i := range s.Workloads {
		w := &s.Workloads[i]
		if len(w.Obstacles) > 0 {
			t.Blocked++
		}
		t.Before, t.Asked, t.Planned, t.Ready = t.Before+w.Before, t.Asked+w.Asked, t.Planned+w.Planned, t.Ready+w.Ready
		t.AddedCores, t.AddedMemoryGiB, t.Cost = rounded(t.AddedCores+w.AddedCores), rounded(t.AddedMemoryGiB+w.AddedMemoryGiB), rounded(t.Cost+w.Cost)
		if w.ObservedTimes > 0 && w.Usual != nil {
			usual, observed = usual+w.Usual.Pods, observed+w.Usual.Pods*w.ObservedTimes
		}
	}
	if usual > 0 {
		t.ObservedTimes = rounded(observed / usual)
	}
	return t
}

// feasibility says whether every workload can get its pods.
func feasibility(s *schemas.EventStatus) (ok bool, reason, message string) {
	switch t := &s.Total; {
	case t.Workloads == 0:
		return false, "NoWorkloads", "The selector matches no workload. It is compared with the labels of autoscalers and workloads, not with those of pods."
	case t.Blocked == 0:
		return true, "NoObstacles", "Every workload can get its pods."
	}
	var reasons []string
	for i := range s.Workloads {
		for _, o := range s.Workloads[i].Obstacles {
			reasons = append(reasons, o.Reason)
		}
	}
	slices.Sort(reasons)
	return false, "Blocked", fmt.Sprintf("%d of %s will not get all the pods that the event asks for (%s).",
		s.Total.Blocked, sizing.Count(s.Total.Workloads, "workload"), strings.Join(slices.Compact(reasons), ", "))
}

// result compares the load of an event that is over with what it has assumed.
func result(spec *schemas.EventSpec, s *schemas.EventStatus) string {
	ended := fmt.Sprintf("The event ended at %s.", stamp(s.End))
	switch observed := s.Total.ObservedTimes; {
	case observed == 0 && slices.ContainsFunc(s.Workloads, func(w schemas.EventWorkload) bool { return w.Usual != nil }):
		return ended + " Its load is compared with the forecast once its usage is collected."
	case observed == 0:
		return ended + " There was no forecast to compare its load with."
	case spec.Times > 0:
		return fmt.Sprintf("%s The load peaked at %.1f times the forecast, and the event assumed %g.", ended, observed, spec.Times)
	default:
		return fmt.Sprintf("%s The load peaked at %.1f times the forecast.", ended, observed)
	}
}

func condition(before []schemas.EventCondition, name string, holds bool, reason, message string, now time.Time) schemas.EventCondition {
	c := schemas.EventCondition{Type: name, Status: "False", Reason: reason, Message: message, LastTransitionTime: now}
	if holds {
		c.Status = "True"
	}
	for _, old := range before {
		if old.Type == name && old.Status == c.Status {
			c.LastTransitionTime = old.LastTransitionTime
		}
	}
	return c
}

// Observe notes the highest usage of each workload during an event that is over.
func Observe(s *schemas.EventStatus, peaks map[schemas.ComponentID]float64) {
	for i := range s.Workloads {
		w := &s.Workloads[i]
		if peak, ok := peaks[w.ID()]; ok && w.Usual != nil && w.Usual.Usage > 0 {
			w.ObservedTimes = rounded(peak / w.Usual.Usage)
		}
	}
}

// Restrict returns an event as somebody sees it who may know only of some namespaces. It reports false if
// the event concerns none of them.
func Restrict(e schemas.ScalingEvent, visible func(namespace string) bool) (schemas.ScalingEvent, bool) {
	all := len(e.Status.Workloads)
	e.Spec.Namespaces = slices.DeleteFunc(slices.Clone(e.Spec.Namespaces), func(name string) bool { return !visible(name) })
	e.Status.Workloads = slices.DeleteFunc(slices.Clone(e.Status.Workloads), func(w schemas.EventWorkload) bool { return !visible(w.Namespace) })
	if len(e.Status.Workloads) < all && e.Status.Phase != schemas.EventInvalid {
		Summarize(&e.Spec, &e.Status, e.Created)
	}
	return e, visible(e.Namespace) || len(e.Status.Workloads) > 0
}
