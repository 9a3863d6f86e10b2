package cluster

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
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
	// field is the path of its target in the object that people change, or "".
	field string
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
				meaning: meaningOfNames(names, false), of: a, average: averageOf(m), replicas: h.Status.CurrentReplicas,
				resting: h.Status.CurrentReplicas == h.Status.DesiredReplicas,
			}
			switch {
			case m.External != nil && (underKEDA(a.Object) || triggerNumber.MatchString(name)):
				t.meaning, t.field = scaled.explain(name, stated)
			case m.ContainerResource == nil:
				t.meaning = t.overruled(name, stated)
				t.field = fmt.Sprintf("/spec/metrics/%d/%s/target/averageValue", i, strings.ToLower(string(m.Type)))
			}
			out = append(out, t)
		}
	}
	if out == nil && scaled != nil {
		out = scaled.ownTriggers(stated)
	}
	for i := range out {
		if t := &out[i]; t.kind == schemas.KindLoad && !t.forEachPod() {
			t.meaning = meaning{why: "its target is not a value for each pod (AverageValue)"}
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

// composite is the name of the one metric that KEDA makes of all triggers if there is a formula.
const composite = "composite-metric"

// explain returns the meaning of a metric that KEDA has made of a ScaledObject, which may be nil, and the
// path of its target in that object.
func (a *Autoscaler) explain(metric, stated string) (m meaning, field string) {
	if a == nil {
		return meaningOfTrigger(nil, stated), ""
	}
	triggers := a.metrics()
	if metric == composite {
		return unknown("it is the result of the formula in scalingModifiers").overruled(fmt.Sprint(triggers), stated), "/spec/advanced/scalingModifiers/target"
	}
	if number := triggerNumber.FindStringSubmatch(metric); number != nil {
		if i, err := strconv.Atoi(number[1]); err == nil && i < len(triggers) {
			if _, key := targetOf(triggers[i]); key != "" {
				field = fmt.Sprintf("/spec/triggers/%d/metadata/%s", i, key)
			}
			return meaningOfTrigger(triggers[i], stated), field
		}
	}
	return meaningOfTrigger(nil, stated), ""
}

// ownTriggers returns the metrics that KEDA would make of a ScaledObject.
func (a *Autoscaler) ownTriggers(stated string) (out triggers) {
	add := func(name string, target float64, metricType string) {
		t := trigger{Metric: schemas.Metric{Name: metricName(name)}, of: a}
		if metricType != "Value" {
			t.Target = target
		}
		t.meaning, t.field = a.explain(name, stated)
		out = append(out, t)
	}
	if modifiers := texts(a.Object.Object, "spec", "advanced", "scalingModifiers"); modifiers["formula"] != "" {
		target, _ := strconv.ParseFloat(modifiers["target"], 64) // 0 is unknown
		add(composite, target, modifiers["metricType"])
		return out
	}
	for i, m := range a.metrics() {
		if kind := texts(m)["type"]; !slices.Contains(schemas.PodResources(), schemas.Resource(kind)) {
			target, _ := targetOf(m)
			add(fmt.Sprintf("s%d-%s", i, kind), target, texts(m)["metricType"])
		}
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

// unknown says why the metric that no replay can follow is neither a load nor the one queue.
func (all triggers) unknown(name string) string {
	t := all[slices.IndexFunc(all, func(t trigger) bool { return Printable(t.Name) == name })]
	switch {
	case t.kind != schemas.KindQueue:
		return t.why
	case !t.forEachPod():
		return "its target is not a known value for each pod (AverageValue)"
	}
	return "only one queue can be simulated"
}
