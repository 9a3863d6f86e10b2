//go:build closedloop

package serve

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// checkWrite judges a write of the controller to an autoscaler.
func (x *crossing) checkWrite(w *workloadModel, before int) {
	if x.installed.readOnly {
		x.fail("readOnly: the HPA of %s is written", w)
	}
	if w.minReplicas == before {
		return
	}
	x.note("    %s: minReplicas %d -> %d", w, before, w.minReplicas)
	x.update()
	if w.minReplicas < min(before, w.own) {
		x.checkLowering(w)
	}
	switch least, most := x.bounds(w); {
	case w.minReplicas < least && w.minReplicas < before:
		x.fail("dip: %s falls from %d to %d, while %d are asked for", w, before, w.minReplicas, least)
	case w.minReplicas > before && w.minReplicas > most:
		x.fail("rise: %s rises from %d to %d, which nothing asks for", w, before, w.minReplicas)
	}
}

// checkAll judges the cluster at a tick.
func (x *crossing) checkAll() {
	for _, w := range x.workloads {
		if w.hasHPA {
			x.checkFloor(w)
		}
		if x.reports(w) {
			x.checkPolicy(w)
		}
	}
	for _, e := range x.installed.entries {
		x.checkCeiling(e)
	}
	for _, e := range x.events {
		if !e.deleted && had(toReport, e.edited, x.informed, e.namespace) && x.due() {
			x.checkEvent(e)
		}
	}
}

// due reports whether the statuses are checked at this tick.
func (x *crossing) due() bool { return time.Now().Second()%30 == 0 }

// reports says whether the statuses must now be right about a workload.
func (x *crossing) reports(w *workloadModel) bool {
	return x.due() && had(toReport, w.situation.since, x.informed, w.namespace)
}

func (x *crossing) checkFloor(w *workloadModel) {
	least, most := x.bounds(w)
	if w.minReplicas < least || w.minReplicas > most {
		x.fail("floor: %s has a minReplicas of %d, want from %d to %d", w, w.minReplicas, least, most)
	}
	slot := time.Now().Add(-toRun).Truncate(15 * time.Minute)
	renewed := w.planned.owed > w.own && x.calm[w.namespace].Before(slot)
	if renewed && w.expires.Before(slot.Add(45*time.Minute)) {
		x.fail("renewal: the floor of %s expires at %s, so the run of %s has not renewed it", w, stamp(w.expires), stamp(slot))
	}
}

func (x *crossing) checkCeiling(e entryModel) {
	if e.ceiling == 0 || x.installed.readOnly {
		return
	}
	added := 0
	for _, w := range x.selected(e) {
		if w.namespace != x.deleted && !x.hadRun(w.settings.since, w.namespace) {
			return
		}
		if _, byEvents := x.ofEvents(w); byEvents == 0 && w.hasHPA {
			added += max(0, w.minReplicas-w.own)
		}
	}
	if added > e.ceiling {
		x.fail("ceiling: floors add %d cores under %+v", added, e)
	}
}

// shownMode returns the mode that a status must have. It is empty while a promotion may be under way.
func (x *crossing) shownMode(w *workloadModel) schemas.Mode {
	switch sure, possible := x.modes(w); {
	case w.groupPaused || x.allPaused:
		return schemas.Off
	case x.installed.readOnly && sure != schemas.Off:
		return schemas.Shadow
	case sure == possible:
		return sure
	}
	return ""
}

func (x *crossing) checkPolicy(w *workloadModel) {
	var p v1alpha1.ScalingPolicy
	x.cluster.read(policies, w.namespace, w.name, &p)
	if !w.hasHPA { // which is what makes a workload without the usual labels known
		if slices.ContainsFunc(p.Status.Components, func(c v1alpha1.ComponentStatus) bool { return c.Applied }) {
			x.fail("policy: %s has no HPA, and the status %s", w, asJSON(p.Status))
		}
		return
	}
	if len(p.Status.Components) != 1 || !meta.IsStatusConditionTrue(p.Status.Conditions, v1alpha1.ConditionReady) {
		x.fail("policy: %s must be Ready with one workload, and has the status %s", w, asJSON(p.Status))
		return
	}
	c, floorsReady := p.Status.Components[0], meta.FindStatusCondition(p.Status.Conditions, v1alpha1.ConditionFloorsReady)
	switch mode, raised := x.shownMode(w), w.minReplicas > w.own; {
	case mode != "" && c.Mode != mode:
		x.fail("policy: %s has the mode %s, want %s", w, c.Mode, mode)
	case c.Applied != raised, w.minReplicas != w.own && (c.Floor == nil || int(*c.Floor) != w.minReplicas):
		x.fail("policy: %s has a minReplicas of %d over its own %d, and the status %s", w, w.minReplicas, w.own, asJSON(c))
	case x.fairShare(w) == mostPods && w.planned.owed == w.planned.most.value && w.planned.owed > 0 && floorsReady.Status != "True":
		x.fail("condition: %s has its floor, and the condition %s", w, asJSON(floorsReady))
	case !had(toReport+2*time.Minute, w.situation.since, x.informed, w.namespace):
		// A floor that is missing without a known cause is reported after two minutes, because a run writes its
		// floors before it publishes its decisions.
	case mode == schemas.Auto && !w.hpaPaused && x.fairShare(w) == mostPods && w.minReplicas < usualPods && floorsReady.Status == "True":
		x.fail("condition: %s has a minReplicas of %d, and the condition %s", w, w.minReplicas, asJSON(floorsReady))
	}
}

func (x *crossing) checkEvent(e *eventModel) {
	var o struct{ Status schemas.EventStatus }
	x.cluster.read(scalingEvents, e.namespace, e.name, &o)
	s := &o.Status
	if had(toAct, e.end.Add(e.rampDown), x.informed, e.namespace) {
		x.checkEnded(e, s)
	}
	if time.Since(e.start) < toReport || !time.Now().Before(e.end) {
		return
	}
	if s.Phase != schemas.EventActive || e.invalid && len(s.Warnings) == 0 {
		x.fail("event: %s is running (invalid edit: %t), and has the status %s", e, e.invalid, asJSON(s))
		return
	}
	settled, whole, short := true, true, false
	for w, c := range e.claims {
		if !x.reports(w) || !w.hasHPA || c.least.value == 0 && c.most.value > 0 {
			settled = false
			continue
		}
		x.checkEventWorkload(e, w, s)
		whole = whole && c.owed > 0 && w.minReplicas >= c.most.value && e.times <= 1 // a multiple may exceed maxReplicas
		short = short || c.most.value == 0 || w.minReplicas < c.least.value
	}
	if short && holds(s, "Feasible") || settled && whole && len(e.claims) > 0 && !(holds(s, "Feasible") && holds(s, "PodsReady")) {
		x.fail("condition: %s lacks a floor: %t, and has the status %s", e, short, asJSON(s))
	}
}

// checkEnded judges the status of an event that is over. It has ended once no autoscaler has its floor.
func (x *crossing) checkEnded(e *eventModel, s *schemas.EventStatus) {
	remains, settled := false, true
	for w := range e.claims {
		if !w.hasHPA || w.namespace == x.deleted {
			continue
		}
		floors := floor.ParseEvent(x.cluster.Get(hpas, w.namespace, w.name).GetAnnotations()[ourPrefix+"event-floor"]).All()
		has := slices.ContainsFunc(floors, func(f floor.Event) bool { return f.Name == e.String() })
		remains = remains || has && had(toAct, e.end, x.informed, w.namespace)
		settled = settled && !has && had(toAct, e.end, x.calm, w.namespace)
	}
	if ended := holds(s, "Ended"); s.Phase != schemas.EventEnded || s.Total.Held > 0 || remains && ended || settled && !ended {
		x.fail("event: %s is over (a floor remains: %t), and has the status %s", e, remains, asJSON(s))
	}
}

func (x *crossing) checkEventWorkload(e *eventModel, w *workloadModel, s *schemas.EventStatus) {
	i := slices.IndexFunc(s.Workloads, func(shown schemas.EventWorkload) bool { return shown.ID() == w.id() })
	if i < 0 {
		x.fail("event: %s lacks %s in the status %s", e, w, asJSON(s))
		return
	}
	shown, c := s.Workloads[i], e.claims[w]
	floor := int(shown.Floor)
	if floor < c.least.value || floor > c.most.value || int(shown.MinReplicas) != w.minReplicas || shown.Held != (floor > 0 && w.minReplicas >= floor) {
		x.fail("event: %s asks %s for %d to %d, which has a minReplicas of %d, and the status %s", e, w, c.least.value, c.most.value, w.minReplicas, asJSON(shown))
	}
}

func holds(s *schemas.EventStatus, condition string) bool {
	return slices.ContainsFunc(s.Conditions, func(c schemas.EventCondition) bool { return c.Type == condition && c.Status == "True" })
}

// checkAPI compares the mode of a workload in the REST API with the model.
func (x *crossing) checkAPI(w *workloadModel, mode schemas.Mode) {
	check(x.t, x.server.api.Refresh(x.t.Context()))
	answer := httptest.NewRecorder()
	x.server.api.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, fmt.Sprintf("/v1/policies/%s/%s", w, w.name), nil))
	var shown struct{ Policy struct{ Mode schemas.Mode } }
	if err := json.Unmarshal(answer.Body.Bytes(), &shown); err != nil || shown.Policy.Mode != mode {
		x.change(func() { x.fail("api: %s has the mode %s, and the answer %d %s", w, mode, answer.Code, answer.Body) })
	}
}

// checkRestored compares an HPA with its manifest.
func (x *crossing) checkRestored(w *workloadModel) {
	o := x.cluster.Get(hpas, w.namespace, w.name)
	want := map[string]string{"team": "ours"}
	if w.hpaPaused {
		want[ourPrefix+"paused"] = "true"
	}
	if spec := asJSON(o.Object["spec"]); spec != hpaSpec(w) || !maps.Equal(o.GetAnnotations(), want) || len(o.GetLabels()) > 0 {
		x.fail("restored: %s has the spec %s and the annotations %v, want %s and %v", w, spec, o.GetAnnotations(), hpaSpec(w), want)
	}
}

func asJSON(v any) string {
	text, _ := json.Marshal(v) // it was JSON before
	return string(text)
}
