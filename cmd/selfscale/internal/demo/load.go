package demo

import (
	"github.com/self-scaling/self-scaling/schemas"
)

// RecentMetric implements [controller.MetricUsage].
func (c *Cluster) RecentMetric(id schemas.ComponentID, _ string) []float64 {
	u, _ := c.sim.Measured(id, 60)
	return u.Load
}
