package event

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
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

	s.Causes = Causes(spec, s.Workloads)
	feasible, reason, verdict := feasibility(s)
	s.Verdict = verdict
	check := verdict
	if len(s.Unchecked) > 0 {
		check += " Not checked: " + strings.Join(s.Unchecked, "; ") + "."
	}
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

// Recount is [Summarize] for a reader who has only a part of a status. An event whose spec is not valid keeps its
// message and its conditions, because nothing was observed about it.
func Recount(spec *schemas.EventSpec, s *schemas.EventStatus, now time.Time) {
	before := *s
	Summarize(spec, s, now)
	if slices.ContainsFunc(before.Conditions, func(c schemas.EventCondition) bool { return c.Reason == "Invalid" }) {
		s.Message, s.Verdict, s.Conditions = before.Message, before.Message, before.Conditions
	}
}

// NoteRemaining corrects the summary of an event that is over, but whose floors could not all be removed.
func NoteRemaining(s *schemas.EventStatus, before []schemas.EventCondition, why string, now time.Time) {
	s.Message += " " + why
	for i, c := range s.Conditions {
		if c.Type == Ended {
			s.Conditions[i] = condition(before, Ended, false, "FloorsRemain", why, now)
		}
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
		if w.Held {
			t.Held++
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

// feasibility says whether an obstacle was found.
func feasibility(s *schemas.EventStatus) (ok bool, reason, message string) {
	switch t := &s.Total; {
	case t.Workloads == 0:
		return false, "NoWorkloads", "The selector matches no workload. It is compared with the labels of autoscalers and workloads, not with those of pods."
	case t.Blocked == 0:
		return true, "NoObstacles", "No obstacle was found."
	}
	var reasons []string
	for _, c := range s.Causes {
		reasons = append(reasons, c.Reason)
	}
	slices.Sort(reasons)
	return false, "Blocked", fmt.Sprintf("%d of %s will not get all the pods that the event asks for (%s).",
		s.Total.Blocked, sizing.Count(s.Total.Workloads, "workload"), strings.Join(reasons, ", "))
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
	all, spec := len(e.Status.Workloads), *cmp.Or(e.Status.Accepted, &e.Spec)
	e.Status.Accepted = nil // which names namespaces, too
	e.Status.Warnings = visibleWarnings(&e, visible)
	e.Spec.Namespaces = slices.DeleteFunc(slices.Clone(e.Spec.Namespaces), func(name string) bool { return !visible(name) })
	e.Status.Workloads = slices.DeleteFunc(slices.Clone(e.Status.Workloads), func(w schemas.EventWorkload) bool { return !visible(w.Namespace) })
	switch {
	case e.Status.Phase == schemas.EventInvalid && !visible(e.Namespace): // the cause may quote any part of the spec
		e.Status = Invalid(&e, errors.New("its spec is not valid, and those who may see its namespace can read why"), e.Created)
	case e.Status.Phase != schemas.EventInvalid && len(e.Status.Workloads) < all:
		observed := e.Status.Verdict != ""
		Recount(&spec, &e.Status, e.Created)
		if !observed { // a status of release 0.3.0 must stay recognizable
			e.Status.Verdict = ""
		}
	}
	return e, visible(e.Namespace) || len(e.Status.Workloads) > 0
}

var namespaceLike = regexp.MustCompile(`[-a-z0-9]+`)

// visibleWarnings returns the warnings of an event, without the text of those that name one of its
// namespaces which the reader may not see.
func visibleWarnings(e *schemas.ScalingEvent, visible func(namespace string) bool) []string {
	hidden := map[string]bool{}
	for _, name := range e.Spec.Namespaces {
		hidden[name] = !visible(name)
	}
	for i := range e.Status.Workloads {
		name := e.Status.Workloads[i].Namespace
		hidden[name] = !visible(name)
	}
	out := slices.Clone(e.Status.Warnings)
	for i, warning := range out {
		if slices.ContainsFunc(namespaceLike.FindAllString(warning, -1), func(word string) bool { return hidden[word] }) {
			out[i] = "The event has a warning that names a namespace which you may not see."
		}
	}
	return slices.Compact(out)
}
