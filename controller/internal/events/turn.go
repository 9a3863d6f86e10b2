package events

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// turn is one pass over all events.
type turn struct {
	*Runner
	now       time.Time
	open      []*accepted // the events that have floors now or later, the oldest first
	over      []*accepted // the events whose time has passed
	remaining []string    // the keys of the events whose floors are on autoscalers that refuse a write
	frozen    []string    // the keys of the events that have begun, and have no valid spec
	fleet     *fleet
	answers   answers
	questions questions
	errs      []error // one bad event stops no other
}

// run stores the plan of each event, writes the floors that the stored plans ask for, and then stores what it has
// observed. A plan that cannot be stored is not acted on, because the next turn would measure our own pods.
func (t *turn) run(ctx context.Context) {
	t.list(ctx)
	t.answers = t.reader.answers()
	defer t.report()
	defer t.conclude(ctx)
	for _, o := range t.known {
		t.sort(ctx, o)
	}
	if len(t.open) == 0 && t.now.Sub(t.settled) < whileSettled {
		return
	}
	snapshot, err := t.Cluster.Look(ctx, t.maxAge())
	t.note(err)
	t.fleet = newFleet(snapshot, err)
	t.now = t.Runner.now()
	t.forgetLost()
	refusals := map[*accepted]map[schemas.ComponentID]string{}
	for _, a := range t.open {
		t.keepSelection(t.fleet, a)
		refusals[a] = lastRefusals(a)
		t.store(ctx, a, refusals[a])
	}
	if t.fleet.Snapshot == nil {
		return
	}
	written := t.write(ctx)
	tried := map[string]trial{}
	for _, a := range t.open {
		tried[event.Key(&a.ScalingEvent)] = t.try(ctx, a, refusals[a])
		noteWritten(a, written, refusals[a])
		t.store(ctx, a, refusals[a])
		t.questions.add(t.fleet, &a.ScalingEvent)
	}
	t.tried = tried
	t.settled = time.Time{}
	if len(t.open)+len(t.frozen) == 0 && len(t.errs) == 0 && len(t.unread) == 0 {
		t.settled = t.now
	}
}

func (t *turn) note(err error) {
	if err != nil {
		t.errs = append(t.errs, err)
	}
}

// report hands the results of the turn to the metrics and to the reader of the store.
func (t *turn) report() {
	var events []*schemas.ScalingEvent
	for _, o := range t.known {
		events = append(events, &o.ScalingEvent)
	}
	t.Observe(events, t.now)
	t.reader.ask(t.questions)
}

// sort adds an event to the open ones or to those that are over, or stores the status of one that is invalid.
func (t *turn) sort(ctx context.Context, o *event.Object) {
	a, err := t.accept(o)
	if err != nil && running(&o.Status) && t.now.Before(o.Status.End) {
		t.freeze(ctx, o, err)
		return
	}
	if err != nil {
		t.note(t.setStatus(ctx, o, event.Invalid(&o.ScalingEvent, err, t.now)))
		return
	}
	if _, end := event.Period(&a.ScalingEvent); t.now.Before(end.Add(time.Duration(a.Spec.RampDown))) {
		t.open = append(t.open, a)
		return
	}
	t.over = append(t.over, a)
}

// conclude stores the status of each event that is over. It follows the writes, so it knows if they were refused.
func (t *turn) conclude(ctx context.Context) {
	for _, a := range t.over {
		t.storeResult(ctx, a)
	}
}

func (t *turn) storeResult(ctx context.Context, a *accepted) {
	o := a.object
	status := t.Planner.Plan(&a.ScalingEvent, nil, t.now)
	if a.ignored != nil {
		status.Accepted = &a.Spec
		status.Warnings = a.warnings()
	}
	event.Observe(&status, t.answers.peaks[resultKey(&a.ScalingEvent)])
	event.Summarize(&a.Spec, &status, t.now)
	if slices.Contains(t.remaining, event.Key(&a.ScalingEvent)) {
		event.NoteRemaining(&status, o.Status.Conditions, "Some autoscalers still have its floors, because the controller could not change them. It tries again, and its log has the cause.", t.now)
	}
	if refusalOf(t.unread, o.Namespace) == nil { // otherwise, the write would probably fail for ever
		t.note(t.setStatus(ctx, o, status))
	}
	forecast := slices.ContainsFunc(status.Workloads, func(x schemas.EventWorkload) bool { return x.Usual != nil })
	if forecast && status.Total.ObservedTimes == 0 && t.now.Sub(status.End) < resultWait {
		t.questions.results[resultKey(&o.ScalingEvent)] = status
	}
}

// freeze leaves the floors of an event as they are. Its last valid spec is unknown, as with an outdated CRD.
func (t *turn) freeze(ctx context.Context, o *event.Object, why error) {
	t.frozen = append(t.frozen, event.Key(&o.ScalingEvent))
	status := o.Status
	status.Message = "The spec is not valid, so the floors stay as they are until the end, and nothing is observed."
	status.Verdict = status.Message
	status.Warnings = []string{fmt.Sprintf("The event keeps its floors, although its spec is not valid: %.400s.", why.Error())}
	status.Conditions = event.Invalid(&o.ScalingEvent, errors.New(status.Message), t.now).Conditions
	t.note(t.setStatus(ctx, o, status))
}

// maxAge returns how old the list of pods may be. A ramp begins with the pods that run at that moment.
func (t *turn) maxAge() time.Duration {
	age := whileWaiting
	for _, a := range t.open {
		s := &a.Status
		waits := slices.ContainsFunc(s.Workloads, func(x schemas.EventWorkload) bool { return x.Since.IsZero() })
		switch {
		case !planned(a.object), waits && !t.now.Add(whileRunning).Before(s.RampStart):
			return 0
		case running(s) && s.Total.Ready < s.Total.Planned:
			age = min(age, whileRunning-time.Second)
		case running(s):
			age = min(age, 2*whileRunning-time.Second)
		}
	}
	return age
}

// planned reports whether the status of an event is about its present spec.
func planned(o *event.Object) bool {
	return len(o.Status.Conditions) > 0 && o.Status.Conditions[0].ObservedGeneration == o.Generation
}

// forgetLost forgets the events of a namespace of which nothing can be read any more, as after its deletion. Floors
// that they may still have stay until their recorded end.
func (t *turn) forgetLost() {
	lost := func(namespace string) bool {
		return t.unread[namespace] != nil && t.fleet.unread[namespace] != nil && namespace != t.Cluster.Home()
	}
	t.known = slices.DeleteFunc(t.known, func(o *event.Object) bool { return lost(o.Namespace) })
	t.open = slices.DeleteFunc(t.open, func(a *accepted) bool { return lost(a.Namespace) })
}

// store plans an event, and stores its status.
func (t *turn) store(ctx context.Context, a *accepted, refusals map[schemas.ComponentID]string) {
	if t.fleet.Snapshot == nil && len(event.Planned(&a.ScalingEvent)) == 0 { // nothing is known about it
		return
	}
	status := t.plan(t.fleet, a, inputs{t.ahead(a), t.answers.forecasts, refusals}, t.now)
	if refusal := refusalOf(t.unread, a.Namespace); refusal != nil {
		status.Warnings = append(status.Warnings, fmt.Sprintf("The event keeps its last known plan, and an edit would not be seen: %.400s.", refusal.Error()))
	}
	err := t.setStatus(ctx, a.object, status)
	if schemas.CodeOf(err) == schemas.CodeNotFound { // it was deleted
		a.Status = schemas.EventStatus{}
		return
	}
	t.note(err)
	a.Status = a.object.Status
}

// ahead returns the events whose pods come before those of an event in a quota: the older ones, and those
// that have begun.
func (t *turn) ahead(a *accepted) (out []*schemas.ScalingEvent) {
	older := true
	for _, other := range t.open {
		older = older && other != a
		if other != a && (older || running(&other.Status)) {
			out = append(out, &other.ScalingEvent)
		}
	}
	return out
}

// write writes the floors of all events, and notes their periods.
func (t *turn) write(ctx context.Context) map[schemas.ComponentID]event.Written {
	floors, periods, open := event.Floors{}, map[schemas.ComponentID][]schemas.EventPeriod{}, map[string]bool{}
	for _, a := range t.open {
		e := &a.ScalingEvent
		open[event.Key(e)] = true
		t.fleet.addFloors(floors, a, func(w *event.Workload, x *schemas.EventWorkload) int32 { return event.Floor(e, w, x, t.now) })
		begun([]*schemas.ScalingEvent{e}, func(_ *schemas.ScalingEvent, x *schemas.EventWorkload) {
			periods[x.ID()] = append(periods[x.ID()], event.PeriodOf(e, x))
		})
	}
	t.fleet.addHandOvers(floors, t.open)
	stays := func(key, namespace string) bool {
		if open[key] {
			return t.fleet.unread[namespace] != nil
		}
		return refusalOf(t.unread, homeOf(key)) != nil || slices.Contains(t.frozen, key)
	}
	written, err := t.fleet.SetFloors(ctx, floors, stays, t.now)
	t.note(err)
	if refused := (*event.RefusedError)(nil); errors.As(err, &refused) {
		t.remaining = refused.Events
	}
	t.note(t.fleet.Remember(ctx, periods, stays, t.now))
	for id, w := range written {
		t.fleet.find(id).MinReplicas = w.MinReplicas
	}
	return written
}

// lastRefusals returns the refusals in the status of an event.
func lastRefusals(a *accepted) map[schemas.ComponentID]string {
	out := map[schemas.ComponentID]string{}
	for i := range a.Status.Workloads {
		x := &a.Status.Workloads[i]
		if o := obstacle(x, event.WriteRefused); o != nil {
			out[x.ID()] = o.Message
		}
	}
	return out
}

// noteWritten replaces the refusals of the workloads whose ramp has begun.
func noteWritten(a *accepted, written map[schemas.ComponentID]event.Written, refusals map[schemas.ComponentID]string) {
	for i := range a.Status.Workloads {
		if x := &a.Status.Workloads[i]; !x.Since.IsZero() {
			refusals[x.ID()] = written[x.ID()].Refusal
		}
	}
}

// trial is a dry run of the floors of an event.
type trial struct {
	generation int64
	at         time.Time
}

// try replaces the refusals of the workloads whose ramp has not begun by those of a dry run, if one is due. That
// is a request for each autoscaler, so it is repeated more often only as the ramp comes nearer.
func (t *turn) try(ctx context.Context, a *accepted, refusals map[schemas.ComponentID]string) trial {
	last := t.tried[event.Key(&a.ScalingEvent)]
	interval := min(max(a.Status.RampStart.Sub(t.now)/10, whileWaiting), time.Hour)
	if last.generation == a.object.Generation && t.now.Sub(last.at) < interval {
		return last
	}
	maps.Copy(refusals, t.fleet.tryFloors(ctx, a, t.now, func(x *schemas.EventWorkload) bool { return x.Since.IsZero() }))
	return trial{a.object.Generation, t.now}
}

// tryFloors returns the refusals of a dry run with the whole floors of some workloads of a planned event.
func (f *fleet) tryFloors(ctx context.Context, a *accepted, now time.Time, include func(*schemas.EventWorkload) bool) map[schemas.ComponentID]string {
	floors := event.Floors{}
	f.addFloors(floors, a, func(_ *event.Workload, x *schemas.EventWorkload) int32 {
		if !include(x) {
			return 0
		}
		return x.Floor
	})
	refusals := map[schemas.ComponentID]string{}
	written := f.TryFloors(ctx, floors, now)
	for id := range floors {
		refusals[id] = written[id].Refusal
	}
	return refusals
}
