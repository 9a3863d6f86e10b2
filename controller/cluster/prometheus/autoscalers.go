package prometheus

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// Autoscaler is a HorizontalPodAutoscaler as kube-state-metrics describes it.
type Autoscaler struct {
	Namespace, Name string
	// Target is the workload. Its APIVersion may be empty.
	Target                   cluster.Ref
	MinReplicas, MaxReplicas int32
	// Utilization is the target of each resource, as a share of a pod's request. Amount is a
	// target for each pod, in cores or bytes.
	Utilization, Amount map[schemas.Resource]float64
	// Others are the names of the other metrics that it scales on.
	Others []string
}

// Autoscalers returns the autoscalers of [Source.Scalers], sorted by namespace and name. Targets for
// single containers are among the others.
func (s *Source) Autoscalers(ctx context.Context, at time.Time) ([]*Autoscaler, error) {
	all, err := s.described(ctx, at)
	var out []*Autoscaler
	for _, h := range all {
		t := h.Spec.ScaleTargetRef
		a := &Autoscaler{
			Namespace: h.Namespace, Name: h.Name, Target: cluster.Ref{Namespace: h.Namespace, APIVersion: t.APIVersion, Kind: t.Kind, Name: t.Name},
			MinReplicas: *h.Spec.MinReplicas, MaxReplicas: h.Spec.MaxReplicas, Utilization: map[schemas.Resource]float64{}, Amount: map[schemas.Resource]float64{},
		}
		for _, m := range h.Spec.Metrics {
			switch r := m.Resource; {
			case m.External != nil:
				a.Others = append(a.Others, m.External.Metric.Name)
			case r == nil:
				a.Others = append(a.Others, fmt.Sprintf("%s of container %s", m.ContainerResource.Name, m.ContainerResource.Container))
			case r.Target.AverageUtilization != nil:
				a.Utilization[schemas.Resource(r.Name)] = float64(*r.Target.AverageUtilization) / 100
			default:
				a.Amount[schemas.Resource(r.Name)] = float64(r.Target.AverageValue.MilliValue()) / 1000
			}
		}
		out = append(out, a)
	}
	return out, err
}

// Scalers returns the autoscalers of a cluster shortly before a time, without their behavior. It is
// for those who may not read them from the API server. Skipped has an error for each one that is
// left out.
func (s *Source) Scalers(ctx context.Context, at time.Time) (all *cluster.Autoscalers, skipped []error, err error) {
	described, err := s.described(ctx, at)
	all = cluster.NewAutoscalers()
	for _, h := range described {
		object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(h)
		switch {
		case h.Spec.Metrics == nil:
			err = fmt.Errorf("HorizontalPodAutoscaler %q: Prometheus must have its targets in kube_horizontalpodautoscaler_spec_target_metric, but has none", h.Namespace+"/"+h.Name)
		case err == nil:
			err = all.Admit(&unstructured.Unstructured{Object: object})
		}
		if err != nil {
			skipped = append(skipped, err)
		}
	}
	return all, skipped, err
}

type hpa = autoscalingv2.HorizontalPodAutoscaler

// described makes the objects that kube-state-metrics describes.
func (s *Source) described(ctx context.Context, at time.Time) ([]*hpa, error) {
	found := map[key]*hpa{}
	exporters := map[model.LabelValue]bool{} // a series without a container may get that of kube-state-metrics
	for _, q := range []struct {
		metric string
		take   func(*hpa, model.Metric, float64)
	}{
		{"info", func(h *hpa, m model.Metric, _ float64) {
			exporters[m["container"]] = true
			h.Spec.ScaleTargetRef = autoscalingv2.CrossVersionObjectReference{APIVersion: string(m["scaletargetref_api_version"]), Kind: string(m["scaletargetref_kind"]), Name: string(m["scaletargetref_name"])}
		}},
		{"spec_min_replicas", func(h *hpa, _ model.Metric, v float64) { *h.Spec.MinReplicas = count(v) }},
		{"spec_max_replicas", func(h *hpa, _ model.Metric, v float64) { h.Spec.MaxReplicas = count(v) }},
		{"spec_target_metric", func(h *hpa, m model.Metric, v float64) {
			if exporters[m["container"]] {
				delete(m, "container")
			}
			h.Spec.Metrics = append(h.Spec.Metrics, metricOf(m, v))
		}},
	} {
		query := fmt.Sprintf(`last_over_time(kube_horizontalpodautoscaler_%s{horizontalpodautoscaler!=""%s}[%s])`, q.metric, s.matchers(), promDuration(schemas.DefaultStep))
		series, err := s.now(ctx, query, at)
		if err != nil {
			return nil, err
		}
		if len(series) == 0 && q.metric == "info" && len(s.opts.Scope.Namespaces) > 0 {
			return nil, schemas.Errorf(schemas.CodeNotFound, "Prometheus at %s knows no HorizontalPodAutoscaler in %s: the name may be wrong, or the metric kube_horizontalpodautoscaler_info lacks: %s", s.url, strings.Join(s.opts.Scope.Namespaces, ", "), fromState)
		}
		if len(series) == 0 && q.metric != "spec_target_metric" {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus at %s must have the metric kube_horizontalpodautoscaler_%s, but has no series of it: %s", s.url, q.metric, fromState)
		}
		sort.Sort(series)
		for _, x := range series {
			k := keyOf(x.Metric, "horizontalpodautoscaler")
			if found[k] == nil {
				h := &hpa{Spec: autoscalingv2.HorizontalPodAutoscalerSpec{MinReplicas: ptr.To[int32](1)}}
				h.Kind, h.Namespace, h.Name, found[k] = "HorizontalPodAutoscaler", k.namespace, k.name, h
			}
			q.take(found[k], x.Metric, float64(x.Value))
		}
	}
	out := slices.SortedFunc(maps.Values(found), func(a, b *hpa) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return slices.DeleteFunc(out, func(h *hpa) bool { return h.Spec.ScaleTargetRef.Name == "" }), nil
}

// metricOf returns the metric of a series of kube_horizontalpodautoscaler_spec_target_metric.
func metricOf(m model.Metric, v float64) autoscalingv2.MetricSpec {
	name, kind, container := corev1.ResourceName(m["metric_name"]), m["metric_target_type"], string(m["container"])
	target := autoscalingv2.MetricTarget{Type: autoscalingv2.UtilizationMetricType, AverageUtilization: ptr.To(count(math.Round(v)))}
	if kind != "utilization" {
		target = autoscalingv2.MetricTarget{Type: autoscalingv2.AverageValueMetricType, AverageValue: resource.NewMilliQuantity(int64(math.Round(1000*min(v, schemas.MaxCustom))), resource.DecimalSI)}
	}
	if kind == "value" {
		target = autoscalingv2.MetricTarget{Type: autoscalingv2.ValueMetricType, Value: target.AverageValue}
	}
	switch {
	case name != corev1.ResourceCPU && name != corev1.ResourceMemory || kind == "value" || !(v > 0):
		return autoscalingv2.MetricSpec{Type: autoscalingv2.ExternalMetricSourceType, External: &autoscalingv2.ExternalMetricSource{Metric: autoscalingv2.MetricIdentifier{Name: string(name)}, Target: target}}
	case container != "":
		return autoscalingv2.MetricSpec{Type: autoscalingv2.ContainerResourceMetricSourceType, ContainerResource: &autoscalingv2.ContainerResourceMetricSource{Name: name, Container: container, Target: target}}
	}
	return autoscalingv2.MetricSpec{Type: autoscalingv2.ResourceMetricSourceType, Resource: &autoscalingv2.ResourceMetricSource{Name: name, Target: target}}
}

// count returns a number of replicas.
func count(v float64) int32 { return int32(min(max(v, 0), schemas.MaxReplicas)) }

// now runs an instant query.
func (s *Source) now(ctx context.Context, query string, at time.Time) (model.Vector, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	value, _, err := s.api.Query(ctx, query, at)
	if err != nil {
		return nil, s.failed(err)
	}
	vector, ok := value.(model.Vector)
	if !ok {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "query %s: answer must be a vector, but is a %s", s.url, value.Type())
	}
	return vector, nil
}
