package cluster

import (
	"maps"
	"slices"
	"strings"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file reads the metric that a HorizontalPodAutoscaler scales on, besides the CPU and
// the memory of whole pods. The status of the autoscaler has the average over the pods, so
// self-scaling needs no access to a metrics server.
//
// A metric is forecast if its target is a value for each pod (AverageValue, or the
// utilization of one container), and if it does not depend on the number of pods: see meaning.go.
// Of several such metrics the largest counts, as for the autoscaler. They become one metric
// in pods.

// metricScaler has the fields of a HorizontalPodAutoscaler that describe its metrics.
type metricScaler struct {
	Spec struct {
		Metrics []autoscalingv2.MetricSpec `json:"metrics"`
	} `json:"spec"`
	Status struct {
		CurrentReplicas int32                                            `json:"currentReplicas"`
		DesiredReplicas int32                                            `json:"desiredReplicas"`
		CurrentMetrics  []autoscalingv2.MetricStatus                     `json:"currentMetrics"`
		Conditions      []autoscalingv2.HorizontalPodAutoscalerCondition `json:"conditions"`
	} `json:"status"`
}

// Metric returns the metric that the autoscaler of a workload scales on, or nil if there is
// none to forecast. Its usage is nil if the status does not have it. Left explains why
// other metrics are not forecast.
func (s *Autoscalers) Metric(target Ref) (metric *schemas.Metric, left []string) {
	all := s.triggers(target, "")
	return largest(all.of(schemas.KindLoad)), all.left()
}

// Metrics are the metrics of one autoscaler that can be forecast.
type Metrics struct {
	all      []schemas.Metric
	averages map[string]Average
	// Largest is the result of [Autoscalers.Metric].
	Largest *schemas.Metric
}

// Share returns the factor that converts a value of the named metric to Largest. It returns
// 0 if that metric is not among them. It also returns 0 if one of them is the metric of a
// container, because kube-state-metrics does not distinguish containers.
func (m *Metrics) Share(name string) (share float64) {
	if m == nil {
		return 0
	}
	for _, x := range m.all {
		switch {
		case strings.Contains(x.Name, ofContainer):
			return 0
		case x.Name == name && len(m.all) == 1:
			share = 1
		case x.Name == name:
			share = 1 / x.Target
		}
	}
	return share
}

// Average says how the named metric depends on pods.
func (m *Metrics) Average(name string) Average { return m.averages[name] }

// largest combines several metrics into one: the largest number of pods that any of them
// asks for. Its usage is unknown if that of one metric is unknown.
func largest(all []schemas.Metric) *schemas.Metric {
	switch len(all) {
	case 0:
		return nil
	case 1:
		return &all[0]
	}
	var names []string
	out := schemas.Metric{Target: 1, Usage: &schemas.Usage{Count: 1}}
	for _, m := range all {
		names = append(names, m.Name)
		if m.Usage == nil || out.Usage == nil || m.Usage.Max/m.Target > schemas.MaxCustom {
			out.Usage = nil
			continue
		}
		pods := max(out.Usage.Max, m.Usage.Max/m.Target)
		out.Usage.Mean, out.Usage.Max = pods, pods
	}
	out.Name = metricName("the largest of " + strings.Join(names, ", ") + " (in pods)")
	return &out
}

// metricName shortens a name to the length that can be stored.
func metricName(name string) string {
	return strings.ToValidUTF8(name[:min(len(name), schemas.MaxMetricName)], "")
}

// describeMetric returns the name of a metric, its name with those of its labels, and its target.
// The target is nil for the resources of whole pods, which are measured separately.
func describeMetric(m *autoscalingv2.MetricSpec) (name, words string, target *autoscalingv2.MetricTarget) {
	var id autoscalingv2.MetricIdentifier
	switch {
	case m.ContainerResource != nil:
		c := m.ContainerResource
		return containerMetric(c.Name, c.Container, c.Target.AverageUtilization), string(c.Name), &c.Target
	case m.Pods != nil:
		id, target = m.Pods.Metric, &m.Pods.Target
	case m.Object != nil:
		id, target = m.Object.Metric, &m.Object.Target
	case m.External != nil:
		id, target = m.External.Metric, &m.External.Target
	default:
		return "", "", nil
	}
	words = id.Name
	if id.Selector != nil {
		words += " " + strings.Join(slices.Sorted(maps.Keys(id.Selector.MatchLabels)), " ")
	}
	return id.Name, words, target
}

const ofContainer = " of container "

// containerMetric returns the name of a container's resource metric. It is a percentage of
// the request, or an amount.
func containerMetric(resource corev1.ResourceName, container string, utilization *int32) string {
	name := string(resource) + ofContainer + container
	if utilization != nil {
		name += " in %"
	}
	return name
}

// perPod returns the value for each pod, or 0 if there is none.
func perPod(utilization *int32, value *resource.Quantity) float64 {
	switch {
	case utilization != nil:
		return float64(*utilization)
	case value != nil:
		return value.AsApproximateFloat64()
	}
	return 0
}

// total returns the value of metric i over all pods, or nil if it is unknown. If the
// autoscaler cannot read its metrics, it reports that in its conditions and keeps the old
// values in the status. If it cannot read one of them, it leaves that one empty.
func (h *metricScaler) total(i int, name string) *schemas.Usage {
	for _, c := range h.Status.Conditions {
		if (c.Type == autoscalingv2.ScalingActive || c.Type == autoscalingv2.AbleToScale) && c.Status != corev1.ConditionTrue {
			return nil
		}
	}
	if i >= len(h.Status.CurrentMetrics) || h.Status.CurrentReplicas <= 0 {
		return nil
	}
	var of string
	var current autoscalingv2.MetricValueStatus
	switch m := &h.Status.CurrentMetrics[i]; {
	case m.ContainerResource != nil:
		c := m.ContainerResource
		if !strings.HasSuffix(name, "%") {
			c.Current.AverageUtilization = nil
		}
		of, current = containerMetric(c.Name, c.Container, c.Current.AverageUtilization), c.Current
	case m.Pods != nil:
		of, current = m.Pods.Metric.Name, m.Pods.Current
	case m.Object != nil:
		of, current = m.Object.Metric.Name, m.Object.Current
	case m.External != nil:
		of, current = m.External.Metric.Name, m.External.Current
	}
	if of != name || current.AverageUtilization == nil && current.AverageValue == nil {
		return nil
	}
	total := perPod(current.AverageUtilization, current.AverageValue) * float64(h.Status.CurrentReplicas)
	if schemas.CheckQuantity(name, total, schemas.MaxCustom) != nil {
		return nil
	}
	return &schemas.Usage{Mean: total, Max: total, Count: 1}
}
