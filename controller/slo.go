package controller

import (
	"context"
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

// missingSLO returns those of the wanted components that have missed their SLO in the last minutes.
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
			out[id] = out[id] || missed > 0
		}
	}
	return out
}
