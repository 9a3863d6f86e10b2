// Package portforward reaches the API of an installation, for programs that have a clientset.
// Package slim/portforward does the work.
package portforward

import (
	"context"
	"net"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster/clientset"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/portforward"
)

// Audience is [portforward.Audience].
const Audience = portforward.Audience

// Target is [portforward.Target].
type Target portforward.Target

// Forwarder is [portforward.Forwarder].
type Forwarder portforward.Forwarder

// To is [portforward.To].
func To(client kubernetes.Interface, s *corev1.Service, port corev1.ServicePort) *Target {
	return (*Target)(portforward.To(clientset.Slim(client), s, port))
}

// Find is [portforward.Find].
func Find(ctx context.Context, client kubernetes.Interface, namespace string) (*Target, error) {
	out, err := portforward.Find(ctx, clientset.Slim(client), namespace)
	return (*Target)(out), err
}

// Bearer is [portforward.Bearer].
func Bearer(ctx context.Context, config *rest.Config) (string, error) {
	return portforward.Bearer(ctx, config)
}

// String is [portforward.Target.String].
func (t *Target) String() string { return (*portforward.Target)(t).String() }

// URL is [portforward.Target.URL].
func (t *Target) URL() string { return (*portforward.Target)(t).URL() }

// Pod is [portforward.Target.Pod].
func (t *Target) Pod(ctx context.Context) (name string, port int, err error) {
	return (*portforward.Target)(t).Pod(ctx)
}

// Forward is [portforward.Target.Forward].
func (t *Target) Forward(config *rest.Config) *Forwarder {
	return (*Forwarder)((*portforward.Target)(t).Forward(config))
}

// Accounts is [portforward.Target.Accounts].
func (t *Target) Accounts() []string { return (*portforward.Target)(t).Accounts() }

// Token is [portforward.Target.Token].
func (t *Target) Token(ctx context.Context, config *rest.Config) (string, error) {
	return (*portforward.Target)(t).Token(ctx, config)
}

// AccountToken is [portforward.Target.AccountToken].
func (t *Target) AccountToken(ctx context.Context, namespace, name string) (string, error) {
	return (*portforward.Target)(t).AccountToken(ctx, namespace, name)
}

// Close is [portforward.Forwarder.Close].
func (f *Forwarder) Close() error { return (*portforward.Forwarder)(f).Close() }

// DialContext is [portforward.Forwarder.DialContext].
func (f *Forwarder) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return (*portforward.Forwarder)(f).DialContext(ctx, network, address)
}
