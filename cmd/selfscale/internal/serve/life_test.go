//go:build closedloop

package serve

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
)

var (
	life     = flag.String("life", "", "regular `expression` for the scenarios to run, such as advise/rollouts or . for all")
	lifeSeed = flag.Uint64("life-seed", 101, "seed of the load of the scenarios")
)

// Each scenario runs alone for two weeks, and then with self-scaling until a week after its event.
func TestClosedLoopWithLife(t *testing.T) {
	if *life == "" {
		t.Skip("the flag -life selects scenarios")
	}
	selected, err := regexp.Compile(*life)
	check(t, err)
	var all []sim.Workload
	running := map[schemas.ComponentID]scenario{}
	add := func(tuning string, s scenario) {
		id := schemas.ComponentID{Service: tuning, Component: s.name}
		if _, added := running[id]; s.name != "" && !added {
			all, running[id] = append(all, s.workload(tuning)), s
		}
	}
	byName := map[string]scenario{}
	for _, s := range scenarios(*lifeSeed) {
		byName[s.name] = s
	}
	for _, tuning := range []string{schemas.TuningAdvise, schemas.TuningApply} {
		for _, s := range scenarios(*lifeSeed) {
			if selected.MatchString(tuning + "/" + s.name) {
				add(tuning, s)
				add(tuning, byName[s.without])
			}
		}
	}
	if len(all) == 0 {
		t.Fatalf("no scenario matches %q", *life)
	}
	x := trial{days: lifeDays, installed: installedDay*dayLong - 60, change: func(c *sim.Cluster, minute int) {
		for id, s := range running {
			if s.change != nil {
				check(t, s.change(c, id, minute))
			}
		}
	}}
	x.run(t, all)

	for _, w := range all {
		id := w.Component
		with, alone := x.with[id].days(eventDay+1, lifeDays), x.alone[id].days(eventDay+1, lifeDays)
		t.Logf("FIGURE %s in the week after the event: %d bad minutes, alone %d; %+.1f %%%s", id, with.UnderProvisionedMinutes, alone.UnderProvisionedMinutes, above(with, alone), x.table(id, installedDay))
		if with.UnderProvisionedMinutes > alone.UnderProvisionedMinutes+10 {
			t.Errorf("%s is worse off than under its HPA alone", id)
		}
		if name := running[id].without; name != "" {
			usual := schemas.ComponentID{Service: id.Service, Component: name}
			bad, cost := x.with[usual].days(eventDay+1, lifeDays).UnderProvisionedMinutes, x.cost(usual, eventDay+1, lifeDays)
			if with.UnderProvisionedMinutes > bad+max(5, bad/4) || above(with, alone) > cost+5 {
				t.Errorf("%s poisons the week after it: without the incident, that has %d bad minutes for %+.1f %%", id, bad, cost)
			}
		}
		if most := running[id].mostCost; most > 0 && x.cost(id, installedDay, lifeDays) > most {
			t.Errorf("%s costs %+.1f %%, want at most %+.0f %%", id, x.cost(id, installedDay, lifeDays), most)
		}
	}
}

// table returns a line for each day of a workload, from the given one on.
func (x *trial) table(id schemas.ComponentID, from int) string {
	var lines strings.Builder
	for d := from; d < x.days; d++ {
		with, alone := x.with[id][d], x.alone[id][d]
		fmt.Fprintf(&lines, "\n  day %d, %s: %s (%+.0f %%), alone %s", d, demo.ReplayStart.AddDate(0, 0, d).Format("Mon"), spell(with), above(with, alone), spell(alone))
	}
	return lines.String()
}
