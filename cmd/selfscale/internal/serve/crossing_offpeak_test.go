//go:build closedloop

package serve

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file gives one workload of a crossing a minReplicas that is sized for the day, and an off-peak minimum. Its steps
// have random numbers of their own, so that a seed keeps its other steps.

const (
	disruptionBudgets = "poddisruptionbudgets"
	// daytimePods are added to the minReplicas of that workload.
	daytimePods = 5
)

// offPeakModel is the oracle for that workload.
type offPeakModel struct {
	// What its users have set: offPeakMinReplicas, and minAvailable of a PodDisruptionBudget. 0 is none.
	setting, minAvailable int
	// backsOff means that a deployment has ended a lowered minimum, and that its record has stayed since.
	backsOff bool
	// wanted is the lowest minReplicas that a run may decide, and lowest the lowest that the last runs may have decided.
	wanted lasting[int]
	lowest int
	// barred says that something has come which ends a lowered minimum at once.
	barred lasting[bool]
}

// chooseOffPeak picks the workload, in two of three seeds.
func (m *model) chooseOffPeak(r *rand.Rand) {
	if r.IntN(3) > 0 {
		w := oneOf(r, m.workloads...)
		w.offPeak = &offPeakModel{lowest: mostPods}
		w.own += daytimePods
	}
}

// offPeakStep may change what the off-peak minimum depends on.
func (x *crossing) offPeakStep(w *workloadModel) {
	o := w.offPeak
	switch n := x.quietRandom.IntN(16); {
	case n < 4 && o.setting == 0, n == 0:
		o.setting = oneOf(x.quietRandom, 3, 3, 3, 5, 0)
		x.setPolicy(w, fmt.Sprintf(`{"spec":{"offPeakMinReplicas":%s}}`, orNull(o.setting > 0, fmt.Sprint(o.setting))))
	case n < 6 && w.mode != schemas.Auto:
		w.mode = schemas.Auto
		x.setPolicy(w, `{"spec":{"mode":"Auto"}}`)
	case n == 6 && w.minReplicas < w.own && w.hasHPA:
		x.cluster.applyHPA(w)
		x.deployed(w, true)
	case n == 7 && o.minAvailable == 0 && x.quietRandom.IntN(3) == 0:
		o.minAvailable = 4
		x.note("a PodDisruptionBudget keeps %d pods of %s", o.minAvailable, w)
		x.cluster.create(disruptionBudgets, w.namespace, fmt.Sprintf(`{"apiVersion":"policy/v1","kind":"PodDisruptionBudget","metadata":{"name":%[1]q},`+
			`"spec":{"minAvailable":%[2]d,"selector":{"matchLabels":{"app":%[1]q}}}}`, w.name, o.minAvailable))
	case n == 8 && x.quietRandom.IntN(3) == 0:
		r := refusalModel{namespace: w.namespace, resource: disruptionBudgets, code: http.StatusForbidden, until: time.Now().Add(90 * time.Second)}
		x.note("%d for %s in %s until %s", r.code, r.resource, r.namespace, r.until.UTC().Format(time.TimeOnly))
		x.refusals = append(x.refusals, r)
	}
}

// deployed judges a workload after a deployment. Lowered says that it was below its own minReplicas before.
func (x *crossing) deployed(w *workloadModel, lowered bool) {
	x.note("HPA %s is applied with a minReplicas of %d, and has %d", w, w.own, w.minReplicas)
	if w.minReplicas < w.own || lowered && w.minReplicas != w.own {
		x.fail("deployment: %s has a minReplicas of %d instead of %d", w, w.minReplicas, w.own)
	}
	if lowered {
		w.offPeak.backsOff = true
	}
	if !x.admission || lowered {
		x.forgive(w)
	}
}

func (m *model) updateOffPeak(w *workloadModel) {
	o := w.offPeak
	sure, possible := m.modes(w)
	byEvents, _ := m.ofEvents(w)
	o.backsOff = o.backsOff && m.open(w) && sure == schemas.Auto && o.setting > 0
	o.barred.set(!m.open(w) || possible != schemas.Auto || byEvents > 0)
	wanted := mostPods
	if o.setting > 0 && w.announced == 0 {
		wanted = max(usualPods, o.setting)
	}
	o.wanted.set(wanted)
	o.lowest = min(o.lowest, wanted)
	if m.hadRun(o.wanted.since, w.namespace) && !m.installed.readOnly {
		o.lowest = wanted
	}
}

// lowestMinimum returns the minReplicas below which a workload must not be.
func (m *model) lowestMinimum(w *workloadModel) int {
	o := w.offPeak
	if o == nil || o.backsOff || o.barred.value && had(toAct, o.barred.since, m.calm, w.namespace) && !m.installed.readOnly {
		return w.own
	}
	return min(w.own, o.lowest)
}

// checkLowering judges a write that has gone further below the user's minReplicas.
func (x *crossing) checkLowering(w *workloadModel) {
	x.lowerings++
	if w.offPeak == nil || w.minReplicas <= w.offPeak.minAvailable || x.refusal(w.namespace, disruptionBudgets, false) != 0 {
		x.fail("off-peak: %s is lowered to %d, with %+v", w, w.minReplicas, w.offPeak)
	}
}
