package events

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// fleet has the workloads of one look at the cluster.
type fleet struct {
	event.Snapshot                  // nil if the look has failed
	workloads      []event.Workload // sorted
	// unread has the error of each namespace whose workloads are unknown. The empty name stands for all.
	unread map[string]error
}

func newFleet(s event.Snapshot, err error) *fleet {
	if err != nil {
		return &fleet{unread: map[string]error{"": err}}
	}
	return &fleet{s, s.Workloads(), s.Unread()}
}

// refusalOf returns the entry of a namespace in a map in which the empty name stands for all.
func refusalOf(unread map[string]error, namespace string) error {
	return cmp.Or(unread[namespace], unread[""])
}

func byID(w event.Workload, id schemas.ComponentID) int { return w.ID.Compare(id) }

// find returns a workload, or nil.
func (f *fleet) find(id schemas.ComponentID) *event.Workload {
	i, ok := slices.BinarySearchFunc(f.workloads, id, byID)
	if !ok {
		return nil
	}
	return &f.workloads[i]
}

// selected returns copies of the workloads of an event. In doubt, one that the event has planned stays.
func (f *fleet) selected(a *accepted) (out []event.Workload) {
	planned := map[schemas.ComponentID]*schemas.EventWorkload{}
	last := event.Planned(&a.ScalingEvent)
	for i := range last {
		x := &last[i]
		planned[x.ID()] = x
		if why := f.missing(x); why != nil && a.includes(x.Namespace) {
			out = append(out, event.Missing(x, *why))
		}
	}
	for _, w := range f.workloads {
		x := planned[w.ID]
		// The labels of an autoscaler go with it.
		doubtful := x != nil && (w.LabelsUnknown || w.Fixed && !x.Since.IsZero() && hadAutoscaler(x))
		if a.includes(w.ID.Namespace) && (doubtful || a.selector.Matches(labels.Set(w.Labels))) {
			out = append(out, w)
		}
	}
	slices.SortFunc(out, func(a, b event.Workload) int { return a.ID.Compare(b.ID) })
	return out
}

func hadAutoscaler(x *schemas.EventWorkload) bool {
	return x.MinReplicas > 0 || obstacle(x, event.NoAutoscaler) != nil
}

func obstacle(x *schemas.EventWorkload, reason string) *schemas.EventObstacle {
	if i := slices.IndexFunc(x.Obstacles, func(o schemas.EventObstacle) bool { return o.Reason == reason }); i >= 0 {
		return &x.Obstacles[i]
	}
	return nil
}

// missing says why a planned workload stays in its event although it is not found, or returns nil.
func (f *fleet) missing(x *schemas.EventWorkload) *schemas.EventObstacle {
	switch refusal := refusalOf(f.unread, x.Namespace); {
	case f.find(x.ID()) != nil:
	case refusal != nil:
		return &schemas.EventObstacle{Reason: event.Unreadable, Message: "It cannot be read now, so its floor stays as it is: " + refusal.Error()}
	case !x.Since.IsZero(): // also without a floor, as in a pause, because its pods were counted
		return &schemas.EventObstacle{Reason: event.NoAutoscaler, Message: "The workload or its autoscaler is gone. The floor returns as soon as both exist again."}
	}
	return nil
}

// inputs are what the plan of an event depends on, besides the cluster.
type inputs struct {
	// ahead are the events whose pods come first in a quota.
	ahead    []*schemas.ScalingEvent
	usual    forecasts
	refusals map[schemas.ComponentID]string
}

// plan returns the status of an event.
func (in *installation) plan(f *fleet, a *accepted, with inputs, now time.Time) schemas.EventStatus {
	e, workloads := &a.ScalingEvent, f.selected(a)
	warnings := f.warnings(a)
	if len(workloads) > event.MostWorkloads {
		tooMany := fmt.Errorf("the event selects %d workloads, and one event can have %d; split it by labels or namespaces", len(workloads), event.MostWorkloads)
		if !running(&e.Status) {
			return event.Invalid(e, tooMany, now)
		}
		workloads = onlyPlanned(e, workloads)
		warnings = append(warnings, "The event keeps the workloads that it had, because "+tooMany.Error()+".")
	}
	promised, bases := promised(e, with.ahead, now), multiplied(with.ahead, now)
	var quotas event.Quotas
	if f.Snapshot != nil {
		quotas = f.Quotas(promised)
	}
	for i := range workloads {
		w := &workloads[i]
		w.Usual = with.usual[askOf(e, w.ID)]
		w.Promised = promised[w.ID]
		w.Refusal = with.refusals[w.ID]
		w.Base = base(e, w, bases[w.ID])
		if quotas != nil {
			w.Quota = quotas.Room(w.ID)
		}
	}
	status := in.Planner.Plan(e, workloads, now)
	if now.Before(status.End) {
		f.remedyQuotas(&status, promised)
		status.Unchecked = append(status.Unchecked, f.unchecked(a)...)
	}
	status.Warnings = append(warnings, status.Warnings...)
	event.Summarize(&e.Spec, &status, now)
	return status
}

func onlyPlanned(e *schemas.ScalingEvent, workloads []event.Workload) []event.Workload {
	planned := map[schemas.ComponentID]bool{}
	for _, x := range event.Planned(e) {
		planned[x.ID()] = true
	}
	return slices.DeleteFunc(workloads, func(w event.Workload) bool { return !planned[w.ID] })
}

// warnings returns what is wrong with the spec of an event that is carried out.
func (f *fleet) warnings(a *accepted) []string {
	out := a.warnings()
	for _, name := range a.namespaces {
		if err := f.checkNamespace(name); err != nil && len(out) < 10 {
			out = append(out, fmt.Sprintf("The event may miss workloads: %.400s.", err.Error()))
		}
	}
	return out
}

// checkNamespace returns an error if no workload is known in a namespace.
func (f *fleet) checkNamespace(name string) error {
	if refusal := refusalOf(f.unread, name); refusal != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the namespace %s is gone or cannot be read: %w", name, refusal)
	}
	if !slices.ContainsFunc(f.workloads, func(w event.Workload) bool { return w.ID.Namespace == name }) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the namespace %s does not exist, or has no workload that self-scaling knows; check its spelling", name)
	}
	return nil
}

// checkChange returns an error if a selection has got a namespace without workloads, or has become an empty one.
func (f *fleet) checkChange(was, is *selection) error {
	if was.selector.String() == is.selector.String() && slices.Equal(was.namespaces, is.namespaces) {
		return nil
	}
	for _, name := range is.namespaces {
		if err := f.checkNamespace(name); err != nil && !slices.Contains(was.namespaces, name) {
			return err
		}
	}
	matches := func(w event.Workload) bool {
		return is.includes(w.ID.Namespace) && is.selector.Matches(labels.Set(w.Labels))
	}
	if !slices.ContainsFunc(f.workloads, matches) {
		return errors.New("the edited selector matches no workload; to end the event, delete it")
	}
	return nil
}

// unchecked tells an event for all namespaces of those that were left out. Each team may read that, so it names none.
func (f *fleet) unchecked(a *accepted) []string {
	if a.namespaces != nil || len(f.unread) == 0 || f.Snapshot == nil {
		return nil
	}
	return []string{"the workloads of " + sizing.Count(int32(len(f.unread)), "watched namespace") + " that cannot be read, see selfscale doctor"}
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

// multiplied returns the highest floor that a running multiple of the current pods has given each workload.
func multiplied(events []*schemas.ScalingEvent, now time.Time) map[schemas.ComponentID]floor.Event {
	out := map[schemas.ComponentID]floor.Event{}
	begun(events, func(e *schemas.ScalingEvent, x *schemas.EventWorkload) {
		if e.Spec.TimesCurrent > 0 && now.Before(event.Released(e)) && x.Floor > out[x.ID()].Replicas {
			out[x.ID()] = floorOf(e, x, x.Floor)
		}
	})
	return out
}

// base returns the number that a multiple starts from if the pods are those of an earlier multiple, and otherwise 0.
// That may be the event itself, whose status a restore has lost.
func base(e *schemas.ScalingEvent, w *event.Workload, earlier floor.Event) int32 {
	for _, recorded := range w.Raised.All() {
		if recorded.Name == event.Key(e) && recorded.Replicas > earlier.Replicas {
			earlier = recorded
		}
	}
	if earlier.Replicas < w.Replicas {
		return 0
	}
	return earlier.Before
}

// begun calls visit for each workload of some events whose ramp has begun.
func begun(events []*schemas.ScalingEvent, visit func(*schemas.ScalingEvent, *schemas.EventWorkload)) {
	for _, e := range events {
		for i := range e.Status.Workloads {
			if x := &e.Status.Workloads[i]; !x.Since.IsZero() && e.Status.Phase != schemas.EventInvalid {
				visit(e, x)
			}
		}
	}
}

func floorOf(e *schemas.ScalingEvent, x *schemas.EventWorkload, replicas int32) floor.Event {
	return floor.Event{Replicas: replicas, Until: event.Released(e), Name: event.Key(e), Before: cmp.Or(x.Base, x.Before), InShadow: e.Spec.IncludeShadow}
}

// addFloors adds the floors of a planned event, as pick chooses them.
func (f *fleet) addFloors(floors event.Floors, a *accepted, pick func(*event.Workload, *schemas.EventWorkload) int32) {
	for i := range a.Status.Workloads {
		x := &a.Status.Workloads[i]
		w := f.find(x.ID())
		// A status may be older than a pause, and whoever can edit it must not reach another namespace.
		if w == nil || !w.Takes(&a.Spec) || !a.includes(x.Namespace) || a.Status.Phase == schemas.EventInvalid {
			continue
		}
		if n := min(pick(w, x), w.Policy.MaxReplicas); n > 0 {
			floors[w.ID] = append(floors[w.ID], floorOf(&a.ScalingEvent, x, n))
		}
	}
}

// addHandOvers lets each event that has not begun keep the pods of the floors that last until its start. They then
// stay even if no controller is there to begin it. None of this raises an autoscaler.
func (f *fleet) addHandOvers(floors event.Floors, open []*accepted) {
	present := maps.Clone(floors)
	for _, a := range open {
		f.addFloors(floors, a, func(_ *event.Workload, x *schemas.EventWorkload) (kept int32) {
			for _, earlier := range present[x.ID()] {
				if x.Since.IsZero() && !earlier.Until.Before(a.Status.Start) && earlier.Until.Before(event.Released(&a.ScalingEvent)) {
					kept = max(kept, min(earlier.Replicas, x.Floor))
				}
			}
			return kept
		})
	}
}

// remedyQuotas gives each obstacle of a quota the command that makes room for all pods of the event in that
// namespace. The remedy for a maxReplicas gets it too, if its pods would then meet a quota that nothing meets now.
func (f *fleet) remedyQuotas(status *schemas.EventStatus, promised map[schemas.ComponentID]int32) {
	floors, short, met := maps.Clone(promised), map[string][]schemas.ComponentID{}, map[string]bool{}
	for i := range status.Workloads {
		x := &status.Workloads[i]
		floors[x.ID()] = max(floors[x.ID()], x.Floor)
		if obstacle(x, event.Quota) != nil || obstacle(x, event.MaxReplicas) != nil {
			floors[x.ID()] = max(floors[x.ID()], x.Asked)
			short[x.Namespace] = append(short[x.Namespace], x.ID())
		}
		met[x.Namespace] = met[x.Namespace] || obstacle(x, event.Quota) != nil
	}
	if len(short) == 0 {
		return
	}
	quotas, commands := f.Quotas(floors), map[string]string{}
	if quotas == nil {
		return
	}
	for namespace, ids := range short {
		commands[namespace] = quotas.Remedy(ids)
	}
	for i := range status.Workloads {
		x := &status.Workloads[i]
		if o := obstacle(x, event.Quota); o != nil {
			o.Command = commands[x.Namespace]
		}
		if o := obstacle(x, event.MaxReplicas); o != nil && o.Command != "" && !met[x.Namespace] && commands[x.Namespace] != "" {
			o.Message += " So many pods also need a larger ResourceQuota."
			o.Command += " && " + commands[x.Namespace]
		}
	}
}

// homeOf returns the namespace in the key of an event.
func homeOf(key string) string {
	namespace, _, _ := strings.Cut(key, "/")
	return namespace
}
