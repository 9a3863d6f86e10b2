// Package portforward reaches the API of an installation, for programs that have a clientset.
// Package slim/portforward does the work.
package portforward

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster/clientset"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/portforward"
)

// Audience is [portforward.Audience].
const Audience = portforward.Audience

// Target is [portforward.Target].
type Target = portforward.Target

// Forwarder is [portforward.Forwarder].
type Forwarder = portforward.Forwarder

// To is [portforward.To].
func To(client kubernetes.Interface, s *corev1.Service, port corev1.ServicePort) *Target {
	return portforward.To(clientset.Slim(client), s, port)
}

// Find is [portforward.Find].
func Find(ctx context.Context, client kubernetes.Interface, namespace string) (*Target, error) {
	return portforward.Find(ctx, clientset.Slim(client), namespace)
}

// Bearer is [portforward.Bearer].
func Bearer(ctx context.Context, config *rest.Config) (string, error) {
	return portforward.Bearer(ctx, config)
}
