// Package metrics has the Prometheus metrics of ScalingEvents.
package metrics

import (
	"cmp"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

func describe(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("selfscaling_event_"+name, help, []string{"namespace", "event"}, nil)
}

var (
	feasibleDesc = describe("feasible", "1 if no obstacle was found for a ScalingEvent. 0 if a workload is blocked, or if the event is invalid, has an edit that is ignored, could not be checked or selects nothing. An event that is over has no series.")
	startDesc    = describe("start_timestamp_seconds", "When the pods of a ScalingEvent must be Ready.")
	plannedDesc  = describe("planned_pods", "The pods that a ScalingEvent plans at its peak.")
	readyDesc    = describe("ready_pods", "The planned pods of a ScalingEvent that are Ready.")
)

// Collector has the series of the events that it has last observed. The zero value has none.
type Collector struct {
	series atomic.Pointer[[]prometheus.Metric]
}

// Describe implements [prometheus.Collector].
func (m *Collector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{feasibleDesc, startDesc, plannedDesc, readyDesc} {
		ch <- d
	}
}

// Collect implements [prometheus.Collector].
func (m *Collector) Collect(ch chan<- prometheus.Metric) {
	if series := m.series.Load(); series != nil {
		for _, s := range *series {
			ch <- s
		}
	}
}

// Observe replaces the series.
func (m *Collector) Observe(all []*schemas.ScalingEvent, now time.Time) {
	var series []prometheus.Metric
	for _, o := range all {
		start, end := period(o)
		if end.After(start) && !start.IsZero() && !now.Before(end) {
			continue
		}
		feasible := 0.0
		ignored := o.Status.Accepted != nil && !reflect.DeepEqual(*o.Status.Accepted, o.Spec)
		invalid := event.Validate(o) != nil || slices.ContainsFunc(o.Status.Conditions, func(c schemas.EventCondition) bool { return c.Reason == "Invalid" })
		if t := o.Status.Total; !invalid && !ignored && t.Workloads > 0 && t.Blocked == 0 {
			feasible = 1
		}
		for desc, value := range map[*prometheus.Desc]float64{
			feasibleDesc: feasible, startDesc: float64(cmp.Or(start, o.Created).Unix()), plannedDesc: float64(o.Status.Total.Planned), readyDesc: float64(o.Status.Total.Ready),
		} {
			series = append(series, prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, o.Namespace, o.Name))
		}
	}
	m.series.Store(&series)
}

// period returns the start and the end of the plan that is carried out, which an invalid edit does not change.
// Without a plan, they are those of the spec, as far as it has any.
func period(e *schemas.ScalingEvent) (start, end time.Time) {
	if e.Status.End.IsZero() {
		return event.Period(e)
	}
	return e.Status.Start, e.Status.End
}
