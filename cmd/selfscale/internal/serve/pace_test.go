//go:build closedloop

package serve

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/schemas"
)

// A batch of work fills a quarter of each hour. What the last night says of the week must be near the truth.
func TestClosedLoopWithMaxStepAndHold(t *testing.T) {
	if !*long {
		t.Skip("the flag -long runs it")
	}
	load := scaled(shop(1), 2.5, func(m int) bool { return m%60 < 15 })
	step, hold := int32(2), schemas.Duration(time.Hour)
	for name, limit := range map[string]schemas.Settings{"maxStep": {MaxStep: &step}, "hold": {Hold: &hold}} {
		w := deployment(schemas.TuningApply, "web", load, sim.Pods{})
		x := trial{days: 15, installed: weekLong - 60, settings: limit}
		x.run(t, []sim.Workload{w})
		if x.quick == nil {
			t.Skip("with -whole, the nightly tuning is not at hand")
		}
		said, truth := x.quick.night.Of(w.Component).Choice.Best, x.with[w.Component].days(7, 14)
		t.Logf("FIGURE with %s, the night says %d bad minutes for %.0f replica-hours; there were %s", name, said.Short, said.Hours, spell(truth))
		if truth.UnderProvisionedMinutes > 2*said.Short+10 || truth.ReplicaHours() > 1.1*said.Hours {
			t.Errorf("with %s, the choice rests on floors that are never written", name)
		}
	}
}
