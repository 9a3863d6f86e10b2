package cluster

import (
	"sync/atomic"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// AnnotationEvents has the periods of the ScalingEvents of the last weeks, on the ScalingPolicy of the
// workloads that they have selected. It outlasts the events. The value is JSON.
const AnnotationEvents = "self-scaling.github.io/events"

// EventPeriods returns the periods in [AnnotationEvents]. There are none if it cannot be read. The result must not
// be changed.
func EventPeriods(p *v1alpha1.ScalingPolicy) map[string][]schemas.EventPeriod {
	text := p.Annotations[AnnotationEvents]
	if last := lastPeriods.Load(); last != nil && last.text == text {
		return last.periods
	}
	read := &readPeriods{text, event.ParsePeriods(text)}
	lastPeriods.Store(read)
	return read.periods
}

// lastPeriods is the annotation that was read last. Each workload of a group asks for it, one after the other.
var lastPeriods atomic.Pointer[readPeriods]

type readPeriods struct {
	text    string
	periods map[string][]schemas.EventPeriod
}

// Event returns the namespace and the name of the ScalingEvent whose floor is in the field, or "".
func (a *Autoscaler) Event() string {
	e := floor.ParseEvent(a.Object.GetAnnotations()[AnnotationEventFloor])
	if n, _, ok := a.Floor(); ok && e.Replicas >= n {
		return e.Name
	}
	return ""
}
