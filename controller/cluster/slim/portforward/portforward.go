// Package portforward finds the API of an installation in a cluster, and sends requests
// to it through the API server, as kubectl port-forward does. A user who may forward
// ports in the installation's namespace needs neither an Ingress nor an open port.
//
// The API authenticates its callers with the cluster. A request therefore has a token of
// the cluster: a new one for a service account, which is of no use elsewhere, or the one of
// the kubeconfig if the API accepts it ([Target.Token]). A service proxy does not work,
// because the API server removes the header Authorization.
package portforward

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/schemas"
)

// selector selects the Services of an API, which is a separate program or part of the
// standalone program.
const selector = "app.kubernetes.io/part-of=self-scaling,app.kubernetes.io/component in (api,standalone)"

// audienceAnnotation has the audience of tokens for the API. Services of earlier versions lack
// it, and those of an API that also accepts tokens for the API server.
const audienceAnnotation = "self-scaling.github.io/audience"

// portName is the name of the API's port in its Service.
const portName = "http"

// Target is the API of one installation.
type Target struct {
	Namespace, Service string

	client   slim.API
	selector labels.Selector
	port     corev1.ServicePort
	// installation is the beginning of the names of the installation's objects.
	installation string
	// audience is the audience of tokens, or "" if the API also accepts tokens for the API
	// server.
	audience string
}

// String returns the namespace and the name of the Service.
func (t *Target) String() string { return t.Namespace + "/" + t.Service }

// To returns a port of any Service.
func To(client slim.API, s *corev1.Service, port corev1.ServicePort) *Target {
	return &Target{
		s.Namespace, s.Name, client, labels.SelectorFromSet(s.Spec.Selector), port,
		s.Labels["app.kubernetes.io/instance"], s.Annotations[audienceAnnotation],
	}
}

// URL returns the URL of the API for a [Forwarder], which resolves no host name.
func (t *Target) URL() string {
	if t.port.AppProtocol != nil && *t.port.AppProtocol == "https" {
		return "https://localhost"
	}
	return "http://localhost"
}

// Find returns the only API in a namespace, or in the cluster if namespace is "". It
// returns schemas.CodeNotFound if there is none. It returns schemas.CodeInvalidConfig if
// there are several, or if the user may not list Services.
func Find(ctx context.Context, client slim.API, namespace string) (*Target, error) {
	list, err := client.Services(ctx, namespace, selector)
	switch {
	case apierrors.IsForbidden(err) && namespace == "":
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the installation cannot be looked for in all namespaces; name the one that it is in: %w", err)
	case apierrors.IsForbidden(err):
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "you may not look for the API: %w; an administrator can allow it with "+
			"kubectl -n %s create rolebinding NAME --role=self-scaling-viewer --user=YOU", err, namespace)
	case err != nil:
		return nil, cluster.Error("find the API", err)
	}
	var found []*Target
	for i := range list.Items {
		s := &list.Items[i]
		for _, p := range s.Spec.Ports {
			if p.Name == portName && len(s.Spec.Selector) > 0 {
				found = append(found, To(client, s, p))
			}
		}
	}
	where := "in namespace " + namespace
	if namespace == "" {
		where = "in the cluster"
	}
	switch len(found) {
	case 0:
		return nil, schemas.Errorf(schemas.CodeNotFound, "there is no API of self-scaling %s; the chart brings it unless api.enabled is false", where)
	case 1:
		return found[0], nil
	}
	names := make([]string, len(found))
	for i, t := range found {
		names[i] = t.String()
	}
	slices.Sort(names)
	return nil, schemas.Errorf(schemas.CodeInvalidConfig, "there are %d APIs of self-scaling %s: %s; name the namespace of one", len(found), where, strings.Join(names, ", "))
}

// Pod returns a Ready pod of the Service, and its port. It returns
// schemas.CodeUnavailable if there is none.
func (t *Target) Pod(ctx context.Context) (name string, port int, err error) {
	list, err := t.client.Pods(ctx, t.Namespace, t.selector.String())
	if err != nil {
		return "", 0, cluster.Error("find a pod of "+t.String(), err)
	}
	for i := range list.Items {
		p := &list.Items[i]
		if p.DeletionTimestamp != nil || !ready(p) {
			continue
		}
		if port, err = targetPort(p, t.port); err == nil {
			return p.Name, port, nil
		}
	}
	if err == nil {
		err = fmt.Errorf("none of its %d pods is Ready", len(list.Items))
	}
	return "", 0, schemas.Errorf(schemas.CodeUnavailable, "service %s: %w", t, err)
}

func ready(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// targetPort returns the port of a pod for a Service's port.
func targetPort(p *corev1.Pod, s corev1.ServicePort) (int, error) {
	if n := s.TargetPort.IntValue(); n > 0 {
		return n, nil
	}
	if s.TargetPort.StrVal == "" {
		return int(s.Port), nil
	}
	for _, c := range p.Spec.Containers {
		for _, port := range c.Ports {
			if port.Name == s.TargetPort.StrVal {
				return int(port.ContainerPort), nil
			}
		}
	}
	return 0, fmt.Errorf("pod %s has no port %s", p.Name, strconv.Quote(s.TargetPort.StrVal))
}
