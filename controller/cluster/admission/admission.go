// Package admission keeps what self-scaling has borrowed from an autoscaler through the deployments of
// its user. Without it, each deployment resets minReplicas for a moment, and the autoscaler deletes the
// pods that a floor has started.
//
// [Keep] is the rule, and [Serve] runs it as a webhook. The chart has the same rule as a
// MutatingAdmissionPolicy, for clusters that serve those. The tests in test/gitops hold both to one table
// of cases. Neither refuses a request.
package admission

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// Keep changes an update of an autoscaler by a field manager, so that borrowed fields stay and the record
// has the values that the user has sent. It never raises a field above what it was or what was sent,
// whatever the annotations say, and never keeps a minimum that is below the user's.
// After the record has expired, it changes nothing.
func Keep(old, o *unstructured.Unstructured, manager string, now time.Time) {
	keep(old, o, manager, now)
}

// keep is [Keep]. It returns the warnings for the sender.
func keep(old, o *unstructured.Unstructured, manager string, now time.Time) (warnings []string) {
	before, marks := old.GetAnnotations(), map[string]string{}
	maps.Copy(marks, o.GetAnnotations())
	if before[cluster.AnnotationOwned] != "" || loan.CopiedByKEDA(old) {
		return nil
	}
	if manager == cluster.FieldManager {
		loan.Disclaim(o)
		return nil
	}
	expires, _ := time.Parse(time.RFC3339, before[cluster.AnnotationExpires])
	if before[cluster.AnnotationFloor] == "" || !now.Before(expires) || cluster.IsPaused(o) {
		return nil
	}
	if loan.ScaleTarget(o) != loan.ScaleTarget(old) { // the floor is that of another workload
		return nil
	}
	_, hasRecord := marks[cluster.AnnotationFloor]
	for _, name := range loan.Marks { // a replacement has none of them
		if _, sent := marks[name]; !sent && before[name] != "" {
			marks[name] = before[name]
		}
	}
	for _, f := range loan.Fields {
		was, sent := f.Live(old), f.Live(o)
		own, readable := loan.Parse(before[f.OwnMark()])
		event, hasEvent := loan.Parse(before[cluster.AnnotationEventFloor])
		uncovered := hasEvent && f == loan.Floor && own == was && sent < min(was, event) // the user's minimum has held the event's pods
		switch {
		case !readable, was < 0, own == was && !uncovered, before[f.Mark()] != was.String(): // not borrowed
			continue
		case marks[f.Mark()] != before[f.Mark()], marks[f.OwnMark()] != before[f.OwnMark()]: // a backup has its own record
			continue
		case sent < 0 && f != loan.Floor: // the metric or the behavior is gone
			continue
		case f == loan.Floor && was < own && sent != was: // an off-peak minimum ends, and the controller backs off
			continue
		case f == loan.Target && sent < own: // the override ends, and the controller restores the window
			continue
		}
		value := was
		if f == loan.Floor {
			value = min(was, loan.Most(o))
		}
		if uncovered {
			value = min(value, event)
		}
		switch {
		case sent != was, inAppliedManifest(o, manager, f, sent):
			own = sent
			if f != loan.Window {
				value = max(value, sent)
			}
			f.Spell(marks, value, own, f.Appliers(o))
		case len(f.Appliers(o)) > 0, !hasRecord, manager == helm:
			warnings = append(warnings, echoWarning(f, sent))
		}
		marks[f.Mark()] = value.String()
		var field any = int64(value)
		if f == loan.Target {
			field = (&cluster.Autoscaler{Resource: cluster.HPAResource, Object: o}).WithTarget(int32(value))
		}
		_ = unstructured.SetNestedField(o.Object, field, f.Path(o)...) // the API server refuses a spec of another shape
		if value != own {
			f.Lend(o)
		}
	}
	o.SetAnnotations(marks)
	return warnings
}
