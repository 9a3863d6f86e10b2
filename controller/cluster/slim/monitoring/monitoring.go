// Package monitoring finds the Prometheus server of a cluster, or another one with its API, and
// connects to it through the API server, as kubectl port-forward does. A user needs neither a
// URL nor an open port, but the right to list Services and to forward ports.
package monitoring

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/portforward"
	"github.com/self-scaling/self-scaling/schemas"
)

// Connection is a way to a server. Close it after use.
type Connection struct {
	Name string // for people: a URL, or the namespace and the name of a Service
	URL  string
	HTTP *http.Client

	way io.Closer // nil if there is nothing to close
}

// Close ends the connection.
func (c *Connection) Close() error {
	if c.way == nil {
		return nil
	}
	return c.way.Close()
}

// Connect returns a way to a server: a URL, a Service as namespace/name, which the API server of
// the cluster reaches, or "" for the one that [Find] finds.
func Connect(ctx context.Context, client slim.API, config *rest.Config, server string, login prometheus.Login) (*Connection, error) {
	if strings.Contains(server, "://") {
		web, err := login.Client(nil)
		return &Connection{Name: server, URL: server, HTTP: web}, err
	}
	found, err := Find(ctx, client, server)
	if err != nil {
		return nil, err
	}
	way := found.Target.Forward(config)
	web, err := login.Client(way.DialContext)
	if err != nil {
		way.Close()
		return nil, err
	}
	return &Connection{Name: found.String(), URL: found.Target.URL() + found.Path, HTTP: web, way: way}, nil
}

// Server is a server in a cluster.
type Server struct {
	*portforward.Target
	// Path is where its API begins.
	Path string

	rank     int // a lower one is preferred
	operated bool
}

// kind is a kind of server, which is known by the labels of its Service.
type kind struct {
	path  string
	match func(name, component, app string, labels map[string]string) bool
}

// kinds are the servers that are found, the best first. A Prometheus of the cluster comes
// first, because it has the series of no other cluster.
var kinds = []kind{
	{"", func(name, component, app string, labels map[string]string) bool {
		return labels["operated-prometheus"] == "true" || app == "kube-prometheus-stack-prometheus" || app == "rancher-monitoring-prometheus" ||
			(name == "prometheus" || app == "prometheus") && (component == "" || component == "prometheus" || component == "server")
	}},
	{"", func(name, component, _ string, _ map[string]string) bool {
		return name == "vmsingle" || name == "victoria-metrics-single"
	}},
	{"/select/0/prometheus", func(name, component, app string, _ map[string]string) bool {
		return name == "vmselect" || name == "victoria-metrics-cluster" && (component == "vmselect" || app == "vmselect")
	}},
	{"", func(name, component, _ string, _ map[string]string) bool {
		return name == "thanos-query" || (name == "thanos" || name == "thanos-query-frontend") && component == "query"
	}},
	{"/prometheus", func(name, component, _ string, _ map[string]string) bool {
		return name == "mimir" && (component == "query-frontend" || component == "gateway" || component == "nginx")
	}},
}

// Find returns the server with a name such as monitoring/prometheus. If the name is "", it
// returns the only server of the best kind that there is.
func Find(ctx context.Context, client slim.API, name string) (*Server, error) {
	namespace, service, named := strings.Cut(name, "/")
	if name != "" && (!named || namespace == "" || service == "") {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus must be a URL or a Service as namespace/name, but is %q", name)
	}
	if named {
		s, err := client.Service(ctx, namespace, service)
		if err != nil {
			return nil, cluster.Error("find Prometheus", err)
		}
		port, ok := portOf(s)
		if !ok {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "Service %s must have pods and a port, but has none", name)
		}
		found := &Server{Target: portforward.To(client, s, port)}
		if rank, ok := rankOf(s); ok {
			found.Path = kinds[rank].path
		}
		return found, nil
	}
	list, err := client.Services(ctx, "", "")
	switch {
	case apierrors.IsForbidden(err):
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus cannot be looked for in all namespaces: name its URL, or its Service as namespace/name, with --prometheus: %w", err)
	case err != nil:
		return nil, cluster.Error("find Prometheus", err)
	}
	var all []*Server
	for i := range list.Items {
		s := &list.Items[i]
		rank, ok := rankOf(s)
		port, reachable := portOf(s)
		if ok && reachable {
			all = append(all, &Server{portforward.To(client, s, port), kinds[rank].path, rank, s.Labels["operated-prometheus"] == "true"})
		}
	}
	slices.SortFunc(all, func(a, b *Server) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.String(), b.String()))
	})
	var best []*Server
	for _, s := range all {
		// The operator of Prometheus makes a second Service for the same pods.
		second := s.operated && slices.ContainsFunc(all, func(o *Server) bool { return o.rank == s.rank && o.Namespace == s.Namespace && !o.operated })
		if s.rank == all[0].rank && !second {
			best = append(best, s)
		}
	}
	switch len(best) {
	case 0:
		return nil, schemas.Errorf(schemas.CodeNotFound, "there is no Prometheus in the cluster that can be recognized: name its URL, or its Service as namespace/name, with --prometheus")
	case 1:
		return best[0], nil
	}
	names := make([]string, len(best))
	for i, s := range best {
		names[i] = s.String()
	}
	return nil, schemas.Errorf(schemas.CodeInvalidConfig, "there are %d Prometheus servers in the cluster: name one with --prometheus: %s", len(best), strings.Join(names, ", "))
}

func rankOf(s *corev1.Service) (rank int, ok bool) {
	l := s.Labels
	component := cmp.Or(l["app.kubernetes.io/component"], l["component"])
	rank = slices.IndexFunc(kinds, func(k kind) bool { return k.match(l["app.kubernetes.io/name"], component, l["app"], l) })
	return rank, rank >= 0
}

// portOf returns the port with the API.
func portOf(s *corev1.Service) (port corev1.ServicePort, ok bool) {
	if len(s.Spec.Selector) == 0 {
		return port, false
	}
	for _, name := range []string{"http-web", "web", "http", "http-query", "http-metrics"} {
		for _, p := range s.Spec.Ports {
			if p.Name == name {
				return p, true
			}
		}
	}
	if len(s.Spec.Ports) == 0 {
		return port, false
	}
	return s.Spec.Ports[0], true
}
