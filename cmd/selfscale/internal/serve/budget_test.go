//go:build closedloop

package serve

import (
	"testing"

	"github.com/self-scaling/self-scaling/schemas"
)

// judgeBudget fails if a workload has cost more than its budget and five points in any seven days, or
// more than twice its budget on any day. One pod is always within the budget.
func (x *trial) judgeBudget(t *testing.T, id schemas.ComponentID) {
	t.Helper()
	var policy schemas.Policy
	x.settings.Overlay(&policy)
	for _, rule := range []struct {
		days          int
		times, points float64
	}{{1, 2, 0}, {7, 1, .05}} {
		for from := 0; from+rule.days <= x.days; from++ {
			with, alone := x.with[id].days(from, from+rule.days), x.alone[id].days(from, from+rule.days)
			allowed := rule.times*max(policy.BudgetShare()*alone.ReplicaMinutes, float64(alone.Minutes)) + rule.points*alone.ReplicaMinutes
			if with.ReplicaMinutes-alone.ReplicaMinutes > allowed {
				t.Errorf("%s is over its budget: %d days from day %d on cost %+.1f %%, and may cost %+.1f %%", id, rule.days, from, above(with, alone), 100*allowed/alone.ReplicaMinutes)
			}
		}
	}
}
