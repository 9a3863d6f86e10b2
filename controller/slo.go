package controller

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// SLOs is an optional interface for [Loads] or a [Usage]. With it, the controller learns within a minute that a
// component misses its SLO. Otherwise the next run does.
type SLOs interface {
	// RecentMisses returns [schemas.Sample.Missed] for the minutes up to a time. Each query is about the workload of
	// the given name. It takes a few seconds at most. A component whose query fails has only unknown minutes.
	RecentMisses(ctx context.Context, queries, workloads map[schemas.ComponentID]string, at time.Time, minutes int) map[schemas.ComponentID][]float64
}

// missesCount is the number of minutes for which a miss is recent.
const missesCount = 5

// missingSLO reports whether each of the wanted components has missed its SLO in the last minutes. One without any
// answer in them has no entry.
func (c *Controller) missingSLO(ctx context.Context, decisions map[schemas.ComponentID]*schemas.Decision, now time.Time, wanted func(*schemas.Decision) bool) map[schemas.ComponentID]bool {
	source, ok := c.config.Loads.(SLOs)
	if !ok {
		source, ok = c.config.Usage.(SLOs)
	}
	c.mu.Lock()
	found := c.found
	c.mu.Unlock()
	queries, workloads := map[schemas.ComponentID]string{}, map[schemas.ComponentID]string{}
	for i := range found {
		if d := decisions[found[i].ID]; d != nil && d.Policy.SLO != "" && wanted(d) {
			queries[d.Component] = d.Policy.SLO
			_, workloads[d.Component], _ = strings.Cut(found[i].Target, "/")
		}
	}
	if !ok || len(queries) == 0 {
		return nil
	}
	out := map[schemas.ComponentID]bool{}
	for id, minutes := range source.RecentMisses(ctx, queries, workloads, now.Truncate(time.Minute), missesCount) {
		for _, missed := range minutes {
			if missed >= 0 {
				out[id] = out[id] || missed > 0
			}
		}
	}
	return out
}

// tellTarget notifies of what a new decision changes about the target of its component, with the evidence. Both
// decisions may be nil.
func (c *Controller) tellTarget(before, d *schemas.Decision) {
	if x := lastWithdrawal(d); before == nil && d != nil && x.At.Equal(d.Time) { // it came while no controller ran
		c.notify(d.Component, true, "TargetWithdrawn", x.Message)
	}
	if before == nil || d == nil || !d.Time.After(before.Time) {
		return
	}
	switch x, old := lastWithdrawal(d), lastWithdrawal(before); {
	case x.Refuted && !old.Refuted:
		c.notify(d.Component, false, "TargetNotAtFault", x.Message)
	case x.At.After(before.Time):
		c.notify(d.Component, true, "TargetWithdrawn", x.Message)
	case d.Applied && d.Policy.TunedTarget > max(d.Policy.CPUUtilization, writtenTarget(before)):
		message := fmt.Sprintf("raised the CPU target to %.0f %%, where yours is %.0f %%. %s", 100*d.Policy.TunedTarget, 100*d.Policy.CPUUtilization, d.Replay)
		if d.SLO != nil {
			message += " " + d.SLO.Message
		}
		c.notify(d.Component, false, "TargetRaised", message)
	}
	if d.SLO != nil && d.SLO.Warning != "" && (before.SLO == nil || before.SLO.Warning == "") {
		c.notify(d.Component, true, "SLOWarning", d.SLO.Warning)
	}
}

func writtenTarget(d *schemas.Decision) float64 {
	if !d.Applied {
		return 0
	}
	return d.Policy.TunedTarget
}

// lastWithdrawal returns the newest one of a decision, which may be nil, or the zero value.
func lastWithdrawal(d *schemas.Decision) schemas.Withdrawal {
	if d == nil || d.Watch == nil || len(d.Watch.Withdrawals) == 0 {
		return schemas.Withdrawal{}
	}
	return d.Watch.Withdrawals[len(d.Watch.Withdrawals)-1]
}
