package client

import (
	"cmp"
	"context"
	"net/http"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// ScalingEvents returns the events, the oldest first, without their workloads.
func (c *Client) ScalingEvents(ctx context.Context) (*wire.ScalingEventList, error) {
	return get[wire.ScalingEventList](ctx, c, "v1/scalingevents", nil)
}

// ScalingEventsIn is [Client.ScalingEvents] as far as they concern a namespace. An empty one means all.
func (c *Client) ScalingEventsIn(ctx context.Context, namespace string) (*wire.ScalingEventList, error) {
	return get[wire.ScalingEventList](ctx, c, "v1/scalingevents", Query{Namespace: namespace}.values())
}

// ScalingEventsWithWorkloads is [Client.ScalingEventsIn] with the workloads in each status.
func (c *Client) ScalingEventsWithWorkloads(ctx context.Context, namespace string) (*wire.ScalingEventList, error) {
	query := Query{Namespace: namespace}.values()
	query.Set("workloads", "true")
	return get[wire.ScalingEventList](ctx, c, "v1/scalingevents", query)
}

// eventsOf returns the path of the events in a namespace. The empty one is that of the installation.
func eventsOf(namespace string) string {
	return "v1/scalingevents/" + segments(cmp.Or(namespace, wire.NoNamespace))
}

// ScalingEvent returns one event. Here and below, the empty namespace is that of the installation.
func (c *Client) ScalingEvent(ctx context.Context, namespace, name string) (*schemas.ScalingEvent, error) {
	return get[schemas.ScalingEvent](ctx, c, eventsOf(namespace)+"/"+segments(name), nil)
}

// CheckScalingEvent returns an event with the status that it would get. It creates nothing.
func (c *Client) CheckScalingEvent(ctx context.Context, namespace string, e wire.NewScalingEvent) (*schemas.ScalingEvent, error) {
	return send[schemas.ScalingEvent](ctx, c, http.MethodPost, eventsOf(namespace)+"/check", nil, e)
}

// CreateScalingEvent creates an event, and returns it with its check.
func (c *Client) CreateScalingEvent(ctx context.Context, namespace string, e wire.NewScalingEvent) (*schemas.ScalingEvent, error) {
	return send[schemas.ScalingEvent](ctx, c, http.MethodPost, eventsOf(namespace), nil, e)
}

// DeleteScalingEvent deletes an event, which ends its floors.
func (c *Client) DeleteScalingEvent(ctx context.Context, namespace, name string) error {
	answer, err := c.do(ctx, http.MethodDelete, eventsOf(namespace)+"/"+segments(name), nil, nil, nil)
	if err != nil {
		return err
	}
	return answer.Body.Close()
}
