package cluster

import (
	"encoding/json"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// AnnotationEvents has the periods of the ScalingEvents of the last weeks, on the ScalingPolicy of the
// workloads that they have selected. It outlasts the events. The value is JSON, by the name of the component.
const AnnotationEvents = "self-scaling.github.io/events"

// EventPeriods returns the periods in [AnnotationEvents]. There are none if it cannot be read.
func EventPeriods(p *v1alpha1.ScalingPolicy) map[string][]schemas.EventPeriod {
	var out map[string][]schemas.EventPeriod
	if text := p.Annotations[AnnotationEvents]; text == "" || json.Unmarshal([]byte(text), &out) != nil {
		return nil
	}
	return out
}

// Event returns the namespace and the name of the ScalingEvent whose floor is in the field, or "".
func (a *Autoscaler) Event() string {
	e := floor.ParseEvent(a.Object.GetAnnotations()[AnnotationEventFloor])
	if n, _, ok := a.Floor(); ok && e.Replicas >= n {
		return e.Name
	}
	return ""
}

// QuotaNeeded returns the limits that a quota needs so that all that is used of it, or promised to floors, is
// within the share that floors may take. It has only those that are too low.
func QuotaNeeded(q *corev1.ResourceQuota) corev1.ResourceList {
	out := corev1.ResourceList{}
	for name, hard := range q.Status.Hard {
		used := q.Status.Used[name]
		needed := used.AsApproximateFloat64() / (1 - spare)
		if needed <= hard.AsApproximateFloat64() {
			continue
		}
		unit := 1.0
		if needed > 1<<20 { // bytes
			unit = 1 << 20
		}
		out[name] = *resource.NewQuantity(int64((math.Floor(needed/unit)+1)*unit), hard.Format)
	}
	return out
}
