//go:build closedloop

package serve

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

func someInstallation(r *rand.Rand) installationModel {
	auto := entryModel{mode: schemas.Auto}
	return installationModel{readOnly: r.IntN(6) == 0, entries: oneOf(r,
		nil,
		[]entryModel{auto},
		[]entryModel{{namespace: "bank", mode: schemas.Off}, auto},
		[]entryModel{{tier: "front", mode: schemas.Shadow}, auto},
		[]entryModel{{namespace: "shop", mode: schemas.Auto, ceiling: 3}, auto},
		[]entryModel{{tier: "back", mode: schemas.Auto, ceiling: 6}, {namespace: "shop", mode: schemas.Auto}},
		[]entryModel{{namespace: "media", mode: schemas.Shadow, promotes: true}, auto},
		[]entryModel{{tier: "back", mode: schemas.Shadow, promotes: true, ceiling: 4}, auto},
	)}
}

// step does one thing that users, their tools or their cluster do.
func (x *crossing) step() {
	w := oneOf(x.random, x.workloads...)
	for w.namespace == x.deleted {
		w = oneOf(x.random, x.workloads...)
	}
	if x.random.IntN(4) == 0 && x.server != nil && w.hasHPA && x.shownMode(w) != "" && had(toReport, w.situation.since, x.informed, w.namespace) {
		x.checkAPI(w, x.shownMode(w))
	}
	if x.random.IntN(14) == 0 {
		x.restart()
		return
	}
	step := oneOf(x.random,
		x.setMode, x.setMode, x.setMode, x.setBudget, x.announce, x.surge, x.surge,
		x.pauseGroup, x.pauseHPA, x.pauseAll, x.undo, x.undo, x.undo, x.undo,
		x.addSale, x.addSale, x.addHold, x.addHold, x.addFollower, x.editEvent, x.editEvent, x.deleteEvent,
		x.refuse, x.refuse, x.refuse, x.deleteNamespace, x.deleteHPA, x.deploy, x.deploy,
	)
	x.change(func() {
		step(w)
		for _, w := range x.workloads {
			if w.offPeak != nil && w.namespace != x.deleted {
				x.offPeakStep(w)
			}
		}
	})
}

func (x *crossing) restart() {
	x.stopController()
	x.change(func() {
		x.note("the controller stops")
		x.down = true
		x.backAt = time.Now().Add(oneOf(x.random, 0, 0, 30*time.Second, 150*time.Second))
		if x.random.IntN(2) == 0 || x.next.readOnly {
			x.next = someInstallation(x.random)
		}
	})
}

func (x *crossing) setPolicy(w *workloadModel, patch string) {
	x.note("policy %s: %s", w, patch)
	x.cluster.patch(policies, w.namespace, w.name, patch)
}

func (x *crossing) setMode(w *workloadModel) {
	w.mode = oneOf(x.random, "", schemas.Off, schemas.Shadow, schemas.Auto, schemas.Auto)
	x.setPolicy(w, fmt.Sprintf(`{"spec":{"mode":%s}}`, orNull(w.mode != "", asJSON(w.mode))))
}

// setBudget changes no floor, because the HPA alone would run the pods of the forecast, and the budget covers neither
// events nor scheduled floors. Nor does the SLO that comes and goes with it, which no Prometheus answers.
func (x *crossing) setBudget(w *workloadModel) {
	budget := oneOf(x.random, 2, 2, 200)
	x.setPolicy(w, fmt.Sprintf(`{"spec":{"budget":%d,"slo":%s}}`, budget, orNull(budget == 2, `"late > bool 0"`)))
}

func (x *crossing) announce(w *workloadModel) {
	w.announced = oneOf(x.random, 0, 5, 7)
	x.setPolicy(w, fmt.Sprintf(`{"spec":{"announced":%s}}`, orNull(w.announced > 0, fmt.Sprintf(`[{"name":"all day","minReplicas":%d}]`, w.announced))))
}

func orNull(given bool, value string) string {
	if given {
		return value
	}
	return "null"
}

// surge changes the pods that an HPA runs by itself, so that a hold has something to keep.
func (x *crossing) surge(w *workloadModel) {
	w.wanted = oneOf(x.random, 3, 4, 6, 7)
	x.note("the HPA of %s wants %d pods", w, w.wanted)
}

func pausePatch(paused bool) string {
	return fmt.Sprintf(`{"metadata":{"annotations":{"%spaused":%s}}}`, ourPrefix, orNull(paused, `"true"`))
}

func (x *crossing) pauseGroup(w *workloadModel) {
	w.groupPaused = !w.groupPaused
	x.setPolicy(w, pausePatch(w.groupPaused))
}

func (x *crossing) pauseHPA(w *workloadModel) {
	if !w.hasHPA {
		return
	}
	w.hpaPaused = !w.hpaPaused
	x.note("HPA %s: paused %t", w, w.hpaPaused)
	x.cluster.patch(hpas, w.namespace, w.name, pausePatch(w.hpaPaused))
}

func (x *crossing) pauseAll(*workloadModel) {
	x.allPaused = !x.allPaused
	x.note("all paused: %t", x.allPaused)
	if x.allPaused {
		x.cluster.create("configmaps", homeNamespace, `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"self-scaling-pause"}}`)
		return
	}
	x.cluster.delete("configmaps", homeNamespace, "self-scaling-pause")
}

// undo ends a pause or brings an HPA back, so that most workloads can have floors most of the time.
func (x *crossing) undo(*workloadModel) {
	if x.allPaused {
		x.pauseAll(nil)
		return
	}
	for _, i := range x.random.Perm(len(x.workloads)) {
		switch w := x.workloads[i]; {
		case w.namespace == x.deleted:
			continue
		case !w.hasHPA:
			x.deploy(w)
		case w.groupPaused:
			x.pauseGroup(w)
		case w.hpaPaused:
			x.pauseHPA(w)
		default:
			continue
		}
		return
	}
}

func (x *crossing) someEvent(w *workloadModel) *eventModel {
	return &eventModel{
		namespace: oneOf(x.random, w.namespace, homeNamespace), tier: oneOf(x.random, "", w.tier),
		includeShadow: x.random.IntN(2) == 0, rampDown: oneOf(x.random, 0, 0, 2*time.Minute),
	}
}

func (x *crossing) addSale(w *workloadModel) {
	e := x.someEvent(w)
	e.replicas = 5 + x.random.IntN(5)
	e.rampUp = oneOf(x.random, 0, 2*time.Minute)
	e.start = time.Now().Add(e.rampUp + oneOf(x.random, 0, 90*time.Second))
	x.addEvent(e)
}

func (x *crossing) addHold(w *workloadModel) {
	e := x.someEvent(w)
	e.hold = true
	e.times = oneOf(x.random, 1, 1.5)
	e.start = time.Now()
	x.addEvent(e)
}

// addFollower adds an event that starts just when another one ends.
func (x *crossing) addFollower(*workloadModel) {
	if before := x.openEvent(); before != nil {
		x.addEvent(&eventModel{namespace: before.namespace, tier: before.tier, includeShadow: before.includeShadow, start: before.end, follows: before, replicas: 5 + x.random.IntN(5)})
	}
}

// openEvent returns an event that has not ended, or nil.
func (x *crossing) openEvent() *eventModel {
	open := slices.DeleteFunc(slices.Clone(x.events), func(e *eventModel) bool { return e.deleted || !time.Now().Before(e.end) })
	if len(open) == 0 {
		return nil
	}
	return oneOf(x.random, open...)
}

func (x *crossing) addEvent(e *eventModel) {
	e.name = fmt.Sprint("event-", len(x.events)+1)
	e.end = e.start.Add(oneOf(x.random, 100*time.Second, 3*time.Minute, 5*time.Minute))
	e.edited = time.Now()
	e.claims = map[*workloadModel]*eventClaim{}
	for _, w := range x.workloads {
		if (e.namespace == homeNamespace || e.namespace == w.namespace) && cmp.Or(e.tier, w.tier) == w.tier {
			e.claims[w] = &eventClaim{fewest: w.pods}
		}
	}
	x.events = append(x.events, e)
	spec := map[string]any{"selector": map[string]any{}, "duration": e.end.Sub(e.start).String(), "rampDown": e.rampDown.String(), "includeShadow": e.includeShadow}
	if e.tier != "" {
		spec["selector"] = map[string]any{"matchLabels": map[string]string{"tier": e.tier}}
	}
	switch {
	case !e.hold:
		spec["start"] = stamp(e.start)
		spec["rampUp"] = e.rampUp.String()
		spec["nodeStartup"] = "0s"
		spec["replicas"] = e.replicas
	case e.times == 1:
		spec["keep"] = true
	default:
		spec["timesCurrent"] = e.times
	}
	x.note("event %s: %s", e, asJSON(spec))
	x.cluster.create(scalingEvents, e.namespace, fmt.Sprintf(`{"apiVersion":"self-scaling.github.io/v1alpha1","kind":"ScalingEvent",`+
		`"metadata":{"name":%q,"uid":%[1]q,"generation":1,"creationTimestamp":%q},"spec":%s}`, e.name, stamp(time.Now()), asJSON(spec)))
}

// editEvent makes or corrects a mistake in an event, or changes its number.
func (x *crossing) editEvent(*workloadModel) {
	e := x.openEvent()
	if e == nil {
		return
	}
	var patch string
	// Only an event that the controller has seen running has a last valid plan.
	switch seen := time.Since(e.start) >= toAct && had(toAct, e.edited, x.calm, append([]string{e.namespace}, e.namespaces()...)...); {
	case e.invalid:
		e.invalid = false
		patch = `{"spec":{"times":null,"timeZone":null}}`
	case seen && x.random.IntN(4) > 0:
		e.invalid = true
		patch = oneOf(x.random, `{"spec":{"times":2}}`, `{"spec":{"timeZone":"Europe/Madird"}}`)
	case !e.hold:
		e.replicas = 5 + x.random.IntN(5)
		patch = fmt.Sprintf(`{"spec":{"replicas":%d}}`, e.replicas)
	default:
		return
	}
	e.edited = time.Now()
	x.note("event %s: %s", e, patch)
	x.cluster.patch(scalingEvents, e.namespace, e.name, patch)
}

func (e *eventModel) namespaces() (out []string) {
	for w := range e.claims {
		out = append(out, w.namespace)
	}
	return out
}

func (x *crossing) deleteEvent(*workloadModel) {
	if e := x.openEvent(); e != nil {
		x.remove(e)
	}
}

// tidyUp deletes the events that have been over for a while, because listing them is much of a seed's work.
func (x *crossing) tidyUp() {
	for _, e := range x.events {
		if !e.deleted && time.Since(e.end.Add(e.rampDown)) > 2*toAct {
			x.remove(e)
		}
	}
}

func (x *crossing) remove(e *eventModel) {
	e.deleted = true
	x.note("event %s is deleted", e)
	x.cluster.delete(scalingEvents, e.namespace, e.name)
}

func (x *crossing) refuse(w *workloadModel) {
	r := oneOf(x.random,
		refusalModel{resource: hpas}, refusalModel{resource: policies}, refusalModel{resource: scalingEvents}, refusalModel{resource: scalingEvents},
		refusalModel{resource: "pods"}, refusalModel{resource: "deployments"}, refusalModel{resource: "resourcequotas"}, refusalModel{resource: "podmetrics"},
		refusalModel{resource: hpas, writes: true}, refusalModel{resource: hpas, writes: true},
		refusalModel{resource: policies, writes: true}, refusalModel{resource: scalingEvents, writes: true},
	)
	r.namespace = oneOf(x.random, "", w.namespace, w.namespace)
	r.code = oneOf(x.random, http.StatusForbidden, http.StatusServiceUnavailable)
	r.until = time.Now().Add(oneOf(x.random, 20*time.Second, 90*time.Second, 4*time.Minute))
	x.refusals = append(x.refusals, r)
	x.note("%d for %s (writes: %t) in %s until %s", r.code, r.resource, r.writes, cmp.Or(r.namespace, "all namespaces"), r.until.UTC().Format(time.TimeOnly))
	if x.random.IntN(2) == 0 {
		x.note("the watches end")
		x.cluster.EndWatches()
	}
}

func (x *crossing) deleteNamespace(in *workloadModel) {
	if x.deleted != "" {
		return
	}
	x.deleted = in.namespace
	x.note("the namespace %s is deleted", x.deleted)
	for _, e := range x.events {
		if e.namespace == x.deleted && !e.deleted {
			x.remove(e)
		}
	}
	for _, w := range x.selected(entryModel{namespace: x.deleted}) {
		x.deleteHPA(w)
		x.cluster.delete("deployments", w.namespace, w.name)
		x.cluster.delete(policies, w.namespace, w.name)
	}
}

func (x *crossing) deleteHPA(w *workloadModel) {
	x.note("HPA %s is deleted", w)
	w.hasHPA = false
	w.hpaPaused = false
	x.cluster.delete(hpas, w.namespace, w.name)
	x.cluster.noteMinReplicas(w)
}

func (x *crossing) deploy(w *workloadModel) {
	lowered, own := w.hasHPA && w.minReplicas < w.own, oneOf(x.random, w.own, 1, 2, 3)
	if w.offPeak != nil && own < daytimePods {
		own += daytimePods
	}
	// The manual says that a minimum which equals the floor cannot be told from it.
	if own != w.minReplicas {
		w.own = own
	}
	w.hasHPA = true
	x.cluster.applyHPA(w)
	x.deployed(w, lowered)
}

// finish ends all trouble and all floors in one of the ways that the manual has, and checks what is left.
func (x *crossing) finish() {
	if x.next.readOnly {
		x.stopController()
		x.next.readOnly = false
	}
	x.change(func() {
		x.note("the end begins")
		x.down = x.server == nil
		x.backAt = time.Now()
		for i := range x.refusals {
			x.refusals[i].until = slices.MinFunc([]time.Time{x.refusals[i].until, time.Now()}, time.Time.Compare)
		}
		oneOf(x.random, x.endByPause, x.endByModes)()
	})
	for began := time.Now(); !x.t.Failed() && !had(toAct, began, x.calm, x.remaining()...); {
		x.pass(crossingTick)
	}
	x.change(func() {
		for _, w := range x.workloads {
			if w.hasHPA {
				x.checkRestored(w)
			}
		}
	})
}

// remaining returns the namespaces that were not deleted.
func (x *crossing) remaining() []string {
	return slices.DeleteFunc(append([]string{homeNamespace}, watchedNamespaces...), func(name string) bool { return name == x.deleted })
}

func (x *crossing) endByPause() {
	if !x.allPaused {
		x.pauseAll(nil)
	}
}

func (x *crossing) endByModes() {
	for _, e := range x.events {
		if !e.deleted {
			x.remove(e)
		}
	}
	for _, w := range x.workloads {
		if w.namespace != x.deleted {
			w.mode = oneOf(x.random, schemas.Off, schemas.Shadow)
			x.setPolicy(w, fmt.Sprintf(`{"spec":{"mode":%q}}`, w.mode))
		}
	}
}
