// Package monitoring finds the Prometheus of a cluster, for programs that have a clientset.
// Package slim/monitoring does the work.
package monitoring

import (
	"context"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster/clientset"
	"github.com/self-scaling/self-scaling/controller/cluster/portforward"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/monitoring"
)

// Connection is [monitoring.Connection].
type Connection monitoring.Connection

// Server is [monitoring.Server].
type Server struct {
	*portforward.Target
	Path string
}

// Connect is [monitoring.Connect].
func Connect(ctx context.Context, client kubernetes.Interface, config *rest.Config, server string, login prometheus.Login) (*Connection, error) {
	out, err := monitoring.Connect(ctx, clientset.Slim(client), config, server, login)
	return (*Connection)(out), err
}

// Find is [monitoring.Find].
func Find(ctx context.Context, client kubernetes.Interface, name string) (*Server, error) {
	out, err := monitoring.Find(ctx, clientset.Slim(client), name)
	if err != nil {
		return nil, err
	}
	return &Server{(*portforward.Target)(out.Target), out.Path}, nil
}

// Close is [monitoring.Connection.Close].
func (c *Connection) Close() error { return (*monitoring.Connection)(c).Close() }
