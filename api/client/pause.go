package client

import (
	"cmp"
	"context"
	"net/http"

	"github.com/self-scaling/self-scaling/api/wire"
)

// Pause begins or ends the pause of a service or, if service is "", that of the installation.
func (c *Client) Pause(ctx context.Context, namespace, service string, paused bool) (*wire.Pause, error) {
	method, path := http.MethodDelete, "v1/pause"
	if paused {
		method = http.MethodPut
	}
	if service != "" {
		path += "/" + segments(cmp.Or(namespace, wire.NoNamespace), service)
	}
	return send[wire.Pause](ctx, c, method, path, nil, nil)
}

// Overrides returns the autoscalers that do not have their original settings now.
func (c *Client) Overrides(ctx context.Context) (*wire.Overrides, error) {
	return get[wire.Overrides](ctx, c, "v1/overrides", nil)
}
