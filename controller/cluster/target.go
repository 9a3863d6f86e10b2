package cluster

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// This file handles the target CPU utilization of a HorizontalPodAutoscaler, which
// self-scaling may set like a floor. The target is in a list that a server-side apply can
// only own as a whole.

// MetricsField is the field that holds the target, in the spec.
const MetricsField = "metrics"

// cpuMetric returns the place of the metric with the target CPU utilization, or -1 if there
// is none, or more than one.
func (a *Autoscaler) cpuMetric() int {
	place, _ := loan.CPUMetric(a.Object)
	return place
}

// LiveTarget returns the target CPU utilization in the autoscaler, in percent. It returns
// false if there is none.
func (a *Autoscaler) LiveTarget() (int32, bool) {
	percent, _ := loan.Target.Live(a.Object).Number()
	return percent, percent > 0
}

// HasTarget reports whether the target in the autoscaler is the one that self-scaling has
// set.
func (a *Autoscaler) HasTarget() bool { return loan.Target.Read(a.Object).Borrowed() }

// UserTarget returns the user's own target CPU utilization, in percent. It is the recorded one
// as long as the autoscaler has that of self-scaling.
func (a *Autoscaler) UserTarget() (int32, bool) {
	percent, _ := loan.Target.Read(a.Object).Own.Number()
	return percent, percent > 0
}

// TargetRecord returns the value of [AnnotationUserTarget]: the user's own target and the
// managers that have applied it.
func (a *Autoscaler) TargetRecord() string { return a.ownRecord(loan.Target) }

func (a *Autoscaler) ownRecord(f loan.Field) string {
	s, marks := f.Read(a.Object), map[string]string{}
	f.Spell(marks, s.Live, s.Own, s.By)
	return marks[f.OwnMark()]
}

// WithTarget returns the metrics of the autoscaler with another target CPU utilization.
func (a *Autoscaler) WithTarget(percent int32) []any {
	metrics, _, _ := unstructured.NestedSlice(a.Object.Object, "spec", MetricsField)
	metrics = runtime.DeepCopyJSONValue(metrics).([]any)
	if m, ok := metrics[a.cpuMetric()].(map[string]any); ok {
		_ = unstructured.SetNestedField(m, int64(percent), "resource", "target", "averageUtilization") // it was there before
	}
	return metrics
}

// managersOf returns the managers of a field in the spec, without self-scaling.
func (a *Autoscaler) managersOf(field string) []string {
	var out []string
	for _, e := range a.Object.GetManagedFields() {
		if e.Manager != FieldManager && managesField(&e, field) {
			out = append(out, e.Manager)
		}
	}
	return out
}

func managesField(e *metav1.ManagedFieldsEntry, field string) bool {
	return e.FieldsV1 != nil && strings.Contains(string(e.FieldsV1.Raw), `"f:`+field+`"`)
}

// ours reports whether self-scaling manages one of the fields.
func (a *Autoscaler) ours(fields ...string) bool {
	return slices.ContainsFunc(a.Object.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager == FieldManager && slices.ContainsFunc(fields, func(f string) bool { return managesField(&e, f) })
	})
}
