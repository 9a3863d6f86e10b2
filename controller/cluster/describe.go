package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/schemas"
)

// Description is the user's autoscaler of a workload, for a report or a plan. It is the same
// whether the autoscaler is from the API server, a manifest or kube-state-metrics.
type Description struct {
	schemas.Setup
	// Kind and Name are those of the object that people change: KEDA's ScaledObject, and not the
	// HorizontalPodAutoscaler that it makes.
	Kind, Name string
	// Keeper names an operator that takes changes to the object back, or is "".
	Keeper string
	// Resources are those that it scales on, also if Utilization lacks one for want of a request.
	Resources []schemas.Resource
	// Container is the one container that all targets are for, or "" if they are for whole pods.
	Container string
	// CPUField is the path of the CPU target in the object, or "".
	CPUField string
	// Absolute means that the CPU target is an amount, and Vertical that a VerticalPodAutoscaler sets requests.
	Absolute, Vertical bool
	// Metrics are the loads that it scales on, or nil. Queue names the metric of its queue, or is "".
	Metrics *Metrics
	Queue   string
	// Left says why Setup is not all that decides, or is "".
	Left string
	// Conflict says why an installation would set no floor, or is "". See [Owner].
	Conflict string
	// Object is the one that Kind and Name name. It is nil if only KEDA's HorizontalPodAutoscaler is known.
	Object *unstructured.Unstructured
	// Loads has the targets of Metrics.
	Loads []LoadTarget
}

// LoadTarget is the target for each pod of a metric that is a load.
type LoadTarget struct {
	Name   string
	Target float64
	// Field is its path in the object that people change, or "".
	Field string
}

// Describe returns the autoscaler of a workload, or nil if the user has none. Requests are those of
// a pod or, if the result has a Container, of that.
func (s *Autoscalers) Describe(target Ref, requests schemas.Requests) *Description {
	return s.DescribeAs(target, requests, "")
}

// DescribeAs is [Autoscalers.Describe] with the metricKind of a policy.
func (s *Autoscalers) DescribeAs(target Ref, requests schemas.Requests, metricKind string) *Description {
	scaledBy := s.Owner(target, requests)
	users := scaledBy.Users
	if len(users) == 0 {
		return nil
	}
	user := users[0]
	d := &Description{Kind: user.Object.GetKind(), Name: user.Object.GetName()}
	owner := metav1.GetControllerOfNoCopy(user.Object)
	switch {
	case user.UnderKEDA() && owner != nil:
		d.Kind, d.Name = "ScaledObject", owner.Name
	case user.UnderKEDA():
		d.Kind, d.Name = "ScaledObject", cmp.Or(user.Object.GetLabels()[labelScaledObject], strings.TrimPrefix(d.Name, "keda-hpa-"))
	case owner != nil:
		d.Keeper = owner.Kind + "/" + owner.Name
	}
	if d.Kind == user.Object.GetKind() {
		d.Object, d.Conflict = user.Object, scaledBy.Conflict
	}
	alone := NewAutoscalers()
	alone.Add(user.Resource, d.read(user))
	setup, _ := alone.Setup(target, requests, nil)
	d.Setup = *setup
	others := slices.DeleteFunc(s.triggers(target, metricKind), func(t trigger) bool { return strings.Contains(t.Name, ofContainer) })
	d.Triggers, d.Metrics, d.Queue = others.describe(s.scaledObject(target)), others.metrics(), others.queue()
	for _, t := range others {
		if t.kind == schemas.KindLoad {
			d.Loads = append(d.Loads, LoadTarget{t.Name, t.Target, t.field})
		}
	}
	switch {
	case d.Triggers == nil:
	case d.Object == nil: // KEDA writes 1 for 0, and leaves idleReplicaCount out
		d.Left = "only its ScaledObject says what its triggers measure, and whether it scales to zero: pass that with --hpa"
	case d.Triggers.Unknown != "":
		d.Left = fmt.Sprintf("it scales on %s, and %s", d.Triggers.Unknown, others.unknown(d.Triggers.Unknown))
	}
	d.Vertical = s.vertical(target, nil, schemas.Requests{schemas.CPU: 1, schemas.Memory: 1}) != ""
	if len(users) > 1 {
		d.Left = "it has several autoscalers"
	}
	d.Others = d.Left != "" || d.Triggers != nil
	return d
}

// MetricName names its load or else its queue, for a message.
func (d *Description) MetricName() string {
	if d.Metrics != nil {
		return Printable(d.Metrics.Largest.Name)
	}
	return Printable(d.Queue)
}

// read notes the metrics of an autoscaler. It returns a copy whose targets for the one container
// are those of pods, and whose behavior is where a HorizontalPodAutoscaler has it.
func (d *Description) read(a *Autoscaler) *unstructured.Unstructured {
	keda, list := a.Resource == ScaledObjectResource, "metrics"
	if keda {
		list = "triggers"
	}
	var containers []string
	var plain []any
	for i, m := range a.metrics() { // they are copies
		kind := texts(m)["type"]
		field := strings.ToLower(kind[:min(1, len(kind))]) + kind[min(1, len(kind)):]
		name, container, path := texts(m, field)["name"], texts(m, field)["container"], field+"/target/averageUtilization"
		if keda {
			name, container, path = kind, texts(m, "metadata")["containerName"], "metadata/value"
		}
		plain = append(plain, m)
		r := schemas.Resource(name)
		if !slices.Contains(schemas.PodResources(), r) {
			if !keda && texts(m, field, "metric")["name"] == "" { // otherwise it is among the triggers
				d.Left = cmp.Or(d.Left, "it also scales on "+Printable(cmp.Or(name, kind)))
			}
			continue
		}
		if containers = append(containers, container); !slices.Contains(d.Resources, r) {
			d.Resources = append(d.Resources, r)
		}
		if r == schemas.CPU && !a.UnderKEDA() {
			if cmp.Or(texts(m)["metricType"], texts(m, field, "target")["type"], texts(m, "metadata")["type"]) == "AverageValue" {
				d.Absolute, d.CPUField, path = true, "", strings.Replace(path, "averageUtilization", "averageValue", 1)
			}
			d.CPUField = cmp.Or(d.CPUField, fmt.Sprintf("/spec/%s/%d/%s", list, i, path))
		}
		if unstructured.RemoveNestedField(m, "metadata", "containerName"); !keda {
			m["type"], m["resource"] = "Resource", m[field]
		}
	}
	out := a.Object.DeepCopy()
	spec, _ := out.Object["spec"].(map[string]any)
	if behavior, ok, _ := unstructured.NestedMap(spec, "advanced", "horizontalPodAutoscalerConfig", "behavior"); ok {
		spec["behavior"] = behavior
	}
	switch containers = slices.Compact(containers); {
	case len(containers) > 1:
		d.Left = cmp.Or(d.Left, "it also scales on container "+Printable(slices.Max(containers)))
	case len(containers) == 1 && containers[0] != "":
		d.Container, spec[list] = containers[0], plain
	}
	return out
}

// Printable returns a name from outside for a message. It is in quotes if a terminal would not show
// it as it is.
func Printable(name string) string {
	if quoted := fmt.Sprintf("%.253q", name); quoted[1:len(quoted)-1] != name {
		return quoted
	}
	return name
}

// Targets returns the workloads that have an autoscaler of the user, sorted.
func (s *Autoscalers) Targets() []Ref {
	var out []Ref
	for _, list := range s.byTarget {
		if slices.ContainsFunc(list, func(a *Autoscaler) bool { return !a.Owned() }) {
			out = append(out, list[0].Target())
		}
	}
	slices.SortFunc(out, Ref.compare)
	return out
}
