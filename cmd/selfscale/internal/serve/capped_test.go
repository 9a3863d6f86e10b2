//go:build closedloop

package serve

import (
	"math"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// oneThread is pods that cannot use more than half of their request, although they have no limit.
var oneThread = sim.Pods{Capacity: .5, Ceiling: .5}

// An hourly job needs far more than the pods can show, and than the budget pays for.
func TestClosedLoopGivesUpOnACappedJob(t *testing.T) {
	if !*long {
		t.Skip("the flag -long runs it")
	}
	load := plus(times(office(31)[:21*dayLong], .5), 5, func(m int) bool { return m%60 < 5 })
	w := deployment(schemas.TuningAdvise, "job", load, oneThread)
	w.MaxReplicas = 100
	x := trial{days: 21, installed: weekLong - 60}
	x.run(t, []sim.Workload{w})
	t.Logf("FIGURE a capped job costs %+.1f %% in the first week, and %+.1f %% in the second%s", x.cost(w.Component, 7, 14), x.cost(w.Component, 14, 21), x.table(w.Component, 7))
	if x.cost(w.Component, 14, 21) > 1 {
		t.Error("floors that were in vain are tried again")
	}
}

// Floors keep the pods from their ceiling. Under the HPA alone, they would still reach it, and that would add fewer pods.
func TestClosedLoopRemembersACeiling(t *testing.T) {
	if !*long || *whole {
		t.Skip("the flag -long runs it, without -whole")
	}
	load := plus(times(office(32)[:17*dayLong], .5), 1.5, func(m int) bool { return m%120 < 8 })
	w := deployment(schemas.TuningAdvise, "thread", load, oneThread)
	w.MaxReplicas = 100
	x := trial{days: 17, installed: weekLong - 60}
	x.run(t, []sim.Workload{w})
	night := x.quick.night.Of(w.Component)
	said, cost := 100*(night.Balance.With.Hours/night.Balance.Alone.Hours-1), x.cost(w.Component, 15, 16)
	t.Logf("FIGURE a day under a ceiling of %g cores costs %+.1f %%, and its balance says %+.1f %%%s", night.Choice.Ceiling, cost, said, x.table(w.Component, 7))
	if math.Abs(night.Choice.Ceiling/(oneThread.Ceiling*request)-1) > .02 || math.Abs(cost-said) > 5 {
		t.Error("want the ceiling remembered, and the balance within 5 points")
	}
}
