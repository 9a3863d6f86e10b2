package demo

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// RecentMetric implements [controller.MetricUsage].
func (c *Cluster) RecentMetric(id schemas.ComponentID, _ string) []float64 {
	u, _ := c.sim.Measured(id, 60)
	return u.Load
}

// RecentMisses implements [controller.SLOs].
func (c *Cluster) RecentMisses(_ context.Context, queries, _ map[schemas.ComponentID]string, _ time.Time, minutes int) map[schemas.ComponentID][]float64 {
	out := map[schemas.ComponentID][]float64{}
	for id, query := range queries {
		out[id] = c.sim.RecentMisses(id, query, minutes)
	}
	return out
}
