package services

import (
	"context"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// looks is the number of single autoscalers that are read in a second, however many callers there are.
const looks = 5

var _ api.AutoscalerReader = (*Services)(nil)

// ReadAutoscaler implements [api.AutoscalerReader].
func (s *Services) ReadAutoscaler(ctx context.Context, c *wire.Component) error {
	kind, name, ok := strings.Cut(c.Autoscaler, "/")
	if !ok || !s.looks.Allow() {
		return nil
	}
	resource := cluster.HPAResource
	if kind == "ScaledObject" {
		resource = cluster.ScaledObjectResource
	}
	object, err := s.client.Dynamic.Resource(resource).Namespace(c.ID.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return cluster.Error("get "+c.Autoscaler, err)
	}
	describeFloor(c, &cluster.Autoscaler{Resource: resource, Object: object})
	c.AutoscalerAt = s.options.Clock.Now()
	return nil
}

// describeFloor gives a component the numbers of its autoscaler.
func describeFloor(c *wire.Component, a *cluster.Autoscaler) {
	least, ok := a.Live()
	if !ok {
		least = a.Bounds().Min // the default
	}
	c.ScalingEvent = a.Event()
	event := floor.ParseEvent(a.Object.GetAnnotations()[cluster.AnnotationEventFloor])
	c.Recorded = &wire.RecordedFloors{Own: a.Bounds().Min, Decided: a.Decided(), Event: event.Replicas, EventName: event.Name, EventUntil: event.Until}
	if c.AutoscalerMin = &least; c.Policy.Mode != schemas.Shadow {
		c.LiveFloor = (*wire.LiveFloor)(a.LiveFloor())
	}
}
