package api

import (
	"context"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

// mostSavedServices is the number of services up to which each has series of its own.
const mostSavedServices = 1000

// savingsMetrics has the savings of whole periods, because few Prometheus servers keep 90 days.
type savingsMetrics struct {
	server *Server
	descs  []*prometheus.Desc // beside savedMeasures
}

func newSavingsMetrics(s *Server) *savingsMetrics {
	out := &savingsMetrics{server: s}
	for _, m := range savedMeasures {
		out.descs = append(out.descs, prometheus.NewDesc("selfscaling_saved_"+m.name,
			m.text+" that self-scaling has saved in the last 7, 30 or 90 days. Below 0, it is a cost. With over "+strconv.Itoa(mostSavedServices)+" services, there are only sums of namespaces.",
			[]string{"namespace", "service", "mode", "days"}, nil))
	}
	return out
}

// Describe implements [prometheus.Collector].
func (m *savingsMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range m.descs {
		ch <- d
	}
}

// Collect implements [prometheus.Collector].
func (m *savingsMetrics) Collect(ch chan<- prometheus.Metric) {
	by := "service"
	if len(m.server.catalog.load().policies) > mostSavedServices {
		by = "namespace"
	}
	for _, days := range []int{7, 30, 90} {
		all := m.server.savings(context.Background(), SavingsChoice{Days: days, By: by})
		if all.Loading {
			return
		}
		for _, x := range all.Items {
			for i, measure := range savedMeasures {
				if c := measure.of(&x.SavingsSum); c != nil {
					ch <- prometheus.MustNewConstMetric(m.descs[i], prometheus.GaugeValue, c.Saved, x.Namespace, x.Service, string(x.Mode), strconv.Itoa(days))
				}
			}
		}
	}
}
