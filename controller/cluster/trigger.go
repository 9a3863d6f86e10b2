package cluster

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/schemas"
)

// trigger is a metric of an autoscaler other than the CPU and the memory of whole pods.
type trigger struct {
	schemas.Metric
	meaning
	of       *Autoscaler
	average  Average
	replicas int32 // by which the usage was multiplied
	// resting means that the autoscaler left that number as it was, see [OfExistingPods].
	resting bool
}

// triggers are those of a workload.
type triggers []trigger

// triggerNumber matches the start of the name that KEDA gives the metric of a trigger, as
// in s0-prometheus.
var triggerNumber = regexp.MustCompile(`^s([0-9]+)-`)

// triggers returns the metrics of a workload's HorizontalPodAutoscaler or, while KEDA has made none,
// those of its ScaledObject. Stated is the policy's metricKind.
func (s *Autoscalers) triggers(target Ref, stated string) (out triggers) {
	scaled := s.scaledObject(target)
	for _, a := range s.byTarget[target.key()] {
		var h metricScaler
		if a.Resource != HPAResource || a.Owned() || !slices.ContainsFunc(a.metrics(), func(m map[string]any) bool { return m["type"] != "Resource" }) ||
			runtime.DefaultUnstructuredConverter.FromUnstructured(a.Object.Object, &h) != nil { // an API server admits no such object
			continue
		}
		for i := range h.Spec.Metrics {
			m := &h.Spec.Metrics[i]
			name, names, target := describeMetric(m)
			if target == nil {
				continue
			}
			t := trigger{
				Metric:  schemas.Metric{Name: metricName(name), Target: perPod(target.AverageUtilization, target.AverageValue), Usage: h.total(i, name)},
				meaning: meaningOfNames(names), of: a, average: averageOf(m), replicas: h.Status.CurrentReplicas,
				resting: h.Status.CurrentReplicas == h.Status.DesiredReplicas,
			}
			if m.External != nil && (underKEDA(a.Object) || triggerNumber.MatchString(name)) {
				t.meaning = meaningOfTrigger(scaled.trigger(name), stated)
			} else if m.ContainerResource == nil {
				t.meaning = t.overruled(name, stated)
			}
			out = append(out, t)
		}
	}
	if out == nil && scaled != nil {
		out = scaled.ownTriggers(stated)
	}
	for i := range out {
		if t := &out[i]; t.kind == schemas.KindLoad && !t.forEachPod() {
			t.meaning = meaning{"", "its target is not a value for each pod (AverageValue)"}
		}
	}
	return out
}

func (t *trigger) forEachPod() bool {
	return t.Target >= schemas.MinTarget && t.Target <= schemas.MaxCustom
}

func (s *Autoscalers) scaledObject(target Ref) *Autoscaler {
	for _, a := range s.byTarget[target.key()] {
		if a.Resource == ScaledObjectResource {
			return a
		}
	}
	return nil
}

// trigger returns the trigger of a ScaledObject that a metric is named after. Both may be nil.
func (a *Autoscaler) trigger(metric string) map[string]any {
	if m := triggerNumber.FindStringSubmatch(metric); m != nil && a != nil {
		if i, err := strconv.Atoi(m[1]); err == nil && i < len(a.metrics()) {
			return a.metrics()[i]
		}
	}
	return nil
}

// ownTriggers reads the targets of a ScaledObject, which each type of trigger has under another key.
func (a *Autoscaler) ownTriggers(stated string) (out triggers) {
	for i, m := range a.metrics() {
		kind, said := texts(m)["type"], texts(m, "metadata")
		if slices.Contains(schemas.PodResources(), schemas.Resource(kind)) {
			continue
		}
		t := trigger{Metric: schemas.Metric{Name: metricName(fmt.Sprintf("s%d-%s", i, kind))}, meaning: meaningOfTrigger(m, stated), of: a}
		_, formula, _ := unstructured.NestedFieldNoCopy(a.Object.Object, "spec", "advanced", "scalingModifiers", "formula")
		for _, key := range []string{"threshold", "value", "targetValue", "targetMetricValue", "targetQueryValue", "queryValue", "queueLength", "listLength", "lagThreshold", "messageCount"} {
			if v, err := strconv.ParseFloat(said[key], 64); err == nil && texts(m)["metricType"] != "Value" && !formula {
				t.Target = cmp.Or(t.Target, v)
			}
		}
		out = append(out, t)
	}
	return out
}

// of returns the metrics of a kind.
func (all triggers) of(kind string) (out []schemas.Metric) {
	for _, t := range all {
		if t.kind == kind {
			out = append(out, t.Metric)
		}
	}
	return out
}

// metrics returns the loads, or nil.
func (all triggers) metrics() *Metrics {
	loads := all.of(schemas.KindLoad)
	if loads == nil {
		return nil
	}
	out := &Metrics{all: loads, averages: map[string]Average{}, Largest: largest(loads)}
	for _, t := range all {
		out.averages[t.Name] = t.average
	}
	return out
}

// queue returns the name of the first queue, or "".
func (all triggers) queue() string {
	if queues := all.of(schemas.KindQueue); queues != nil {
		return queues[0].Name
	}
	return ""
}

// left explains why metrics are not forecast.
func (all triggers) left() (out []string) {
	for _, t := range all {
		if t.kind != schemas.KindLoad {
			out = append(out, fmt.Sprintf("%s of %s is not forecast, because %s", t.Name, t.of, t.why))
		}
	}
	return out
}

// describe returns what a replay needs, nil without triggers. The ScaledObject may be nil.
func (all triggers) describe(scaled *Autoscaler) *schemas.Triggers {
	if len(all) == 0 {
		return nil
	}
	out := &schemas.Triggers{Cooldown: schemas.Duration(5 * time.Minute)}
	if scaled != nil {
		if seconds, ok, _ := unstructured.NestedInt64(scaled.Object.Object, "spec", "cooldownPeriod"); ok {
			out.Cooldown = schemas.Duration(time.Duration(seconds) * time.Second)
		}
	}
	if m := all.metrics(); m != nil {
		out.Target = m.Largest.Target
	}
	for _, t := range all {
		switch {
		case t.kind == schemas.KindLoad:
		case t.kind == schemas.KindQueue && t.forEachPod() && out.Queue == 0:
			out.Queue = t.Target
		default:
			out.Unknown = cmp.Or(out.Unknown, Printable(t.Name))
		}
	}
	return out
}

// stated returns what the policy of a component says about its load. One that is not valid says nothing.
func (p Policies) stated(id schemas.ComponentID) (out schemas.Policy) {
	if policy := p[ServiceKey{id.Namespace, id.Service}]; policy != nil {
		base := schemas.DefaultPolicy()
		base.MaxReplicas = schemas.MaxReplicas
		out, _ = policy.Policy(id.Component, base)
	}
	return out
}
