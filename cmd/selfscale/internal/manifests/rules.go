package manifests

import (
	"math"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// Rules are the objects of a cluster that limit how a workload may change. The zero value has none.
type Rules struct {
	limitRanges []corev1.LimitRange
	budgets     []policyv1.PodDisruptionBudget
}

// Add adds a LimitRange or a PodDisruptionBudget, and ignores other kinds.
func (r *Rules) Add(o *unstructured.Unstructured) (err error) {
	switch o.GetKind() {
	case "LimitRange":
		r.limitRanges, err = appendTyped(r.limitRanges, o)
	case "PodDisruptionBudget":
		r.budgets, err = appendTyped(r.budgets, o)
	}
	return err
}

func appendTyped[T any](list []T, o *unstructured.Unstructured) ([]T, error) {
	var typed T
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &typed); err != nil {
		return list, schemas.Errorf(schemas.CodeInvalidData, "%s %.253q: %w", o.GetKind(), o.GetName(), err)
	}
	return append(list, typed), nil
}

// inNamespace reports whether an object may be in a namespace. Either may be unknown.
func inNamespace(o *metav1.ObjectMeta, namespace string) bool {
	return o.Namespace == namespace || o.Namespace == "" || namespace == ""
}

// FewestPods returns the lowest number of pods at which the PodDisruptionBudgets still let a node be drained, and
// the name of the one that asks for it. Without the workload's object, which may be nil, each of the namespace counts.
func (r *Rules) FewestPods(namespace string, workload *Object) (pods int32, name string) {
	var template []map[string]string
	if workload != nil && !workload.Partial {
		template = append(template, workload.Template.Labels)
	}
	for i := range r.budgets {
		b := &r.budgets[i]
		if n := cluster.Drainable(b, template...); n > pods && inNamespace(&b.ObjectMeta, namespace) {
			pods, name = n, cluster.Printable(b.Name)
		}
	}
	return pods, name
}

// Bound is a limit for the request of a container, with its reason as a clause and a remedy.
type Bound struct {
	Value float64
	Why   string
}

// Bounds returns all lower limits for the request of a resource by a container of a workload, and the highest request. Limit
// is its limit, or 0 if it has none or that changes with the request.
func (r *Rules) Bounds(o *Object, container int, of schemas.Resource, limit float64) (least []Bound, most Bound) {
	requests, _ := o.Resources(container)
	most.Value = math.Inf(1)
	raise := func(value float64, why string) {
		if value > 0 {
			least = append(least, Bound{value, why})
		}
	}
	raise(o.KeptByInit(container, of), "an init container requests so much that the scheduler would reserve more than that. Lower the request of the init container first")
	if flag := heapFlag(&o.Template.Spec.Containers[container]); flag != "" && of == schemas.Memory {
		raise(requests[of], "the container sizes its heap with "+flag+", and may fill that later. Change the request and the heap by hand")
	}
	others := cluster.Reserved(&o.Template.Spec)[of] - requests[of]
	for i := range r.limitRanges {
		x := &r.limitRanges[i]
		why := "the LimitRange " + cluster.Printable(x.Name) + " would forbid such pods. Change the LimitRange, or the limits of the container, first"
		for _, item := range x.Spec.Limits {
			if !inNamespace(&x.ObjectMeta, o.GetNamespace()) || item.Type != corev1.LimitTypeContainer && item.Type != corev1.LimitTypePod {
				continue
			}
			rest := 0.0
			if item.Type == corev1.LimitTypePod {
				rest = others
			}
			lowest, highest := rangeOf(&item, of, limit)
			raise(lowest, why) // for a whole pod, this asks for more than is needed
			if highest-rest < most.Value {
				most = Bound{highest - rest, why}
			}
		}
	}
	return least, most
}

// rangeOf returns the requests that an entry of a LimitRange allows under a limit.
func rangeOf(item *corev1.LimitRangeItem, of schemas.Resource, limit float64) (least, most float64) {
	name := corev1.ResourceName(of)
	most = math.Inf(1)
	if q, ok := item.Min[name]; ok {
		least = cluster.Quantity(&q, of)
	}
	if q, ok := item.Max[name]; ok {
		most = cluster.Quantity(&q, of)
	}
	if q, ok := item.Default[name]; ok && limit == 0 { // which becomes its limit
		limit = cluster.Quantity(&q, of)
		most = min(most, limit)
	}
	if ratio, ok := item.MaxLimitRequestRatio[name]; ok && ratio.AsApproximateFloat64() > 0 {
		least = max(least, limit/ratio.AsApproximateFloat64())
	}
	return least, most
}

// KeptByInit returns the request of a container below which the scheduler reserves no less for the pod, because of
// its init containers.
func (o *Object) KeptByInit(container int, of schemas.Resource) float64 {
	reserved := func(request int64) float64 {
		spec := o.Template.Spec.DeepCopy()
		spec.Containers[container].Resources = corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceName(of): *resource.NewQuantity(request, resource.DecimalSI)}}
		return cluster.Reserved(spec)[of]
	}
	ample := int64(math.Ceil(cluster.Reserved(&o.Template.Spec)[of]))
	others := reserved(ample) - float64(ample)
	return math.Round(1000*(reserved(0)-others)) / 1000
}

// heapSetting matches the options with which the usual runtimes size their heap.
var heapSetting = regexp.MustCompile(`-Xm[xs]\b|-Xm[xs][0-9$]|-XX:(Max|Initial|Min)(HeapSize|RAM)|--max[-_]old[-_]space[-_]size|GOMEMLIMIT|GCHeapHardLimit|HEAP_(SIZE|OPTS)|MAX_HEAP`)

// heapFlag returns what sizes the heap of a container's runtime, or "".
func heapFlag(c *corev1.Container) string {
	texts := slices.Concat(c.Command, c.Args)
	for _, v := range c.Env {
		if from := v.ValueFrom; from != nil && from.ResourceFieldRef != nil && from.ResourceFieldRef.Resource == "requests.memory" {
			return cluster.Printable(v.Name)
		}
		texts = append(texts, v.Name, v.Value)
	}
	return strings.TrimRight(heapSetting.FindString(strings.Join(texts, " ")), "0123456789$")
}
