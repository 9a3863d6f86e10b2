package sim

import "github.com/self-scaling/self-scaling/schemas"

// Outage says who gets no CPU and memory usage of a workload. Its minutes are still judged by the true load.
type Outage int

// The kinds of outage.
const (
	NoOutage Outage = iota
	// SourceOutage hides the usage from self-scaling only, as an outage of Prometheus does.
	SourceOutage
	// MetricsOutage also hides it from the autoscaler, as an outage of the metrics API does.
	MetricsOutage
)

// SetOutage begins or ends an outage of the metrics of a component.
func (c *Cluster) SetOutage(id schemas.ComponentID, o Outage) error {
	return c.change(id, func(w *workload) error {
		w.outage = o
		return nil
	})
}
