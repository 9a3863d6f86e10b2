package cluster

import (
	"encoding/json"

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
