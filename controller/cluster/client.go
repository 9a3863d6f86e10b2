// Package cluster reads a Kubernetes cluster: its components ([Client.Components]), the
// autoscalers that scale them ([Client.Autoscalers]), and the settings of their operators
// ([Policies], [TrainValues]). Package bind writes floors, and packages usage and
// prometheus measure usage.
//
// A [Client] has no cache and no watch. Every call reads the API server in pages of
// [PageSize] objects, and holds one object of a page at a time. A short step of a
// workflow and a long-running controller can therefore both use it. Package watch has a
// cache for programs that read the same objects repeatedly. All requests together are
// limited to [QPS] a second, with bursts of [Burst].
package cluster

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/flowcontrol"

	"github.com/self-scaling/self-scaling/schemas"
)

// The limits of a client's requests to an API server.
const (
	QPS      = 50
	Burst    = 100
	PageSize = 500
)

// FieldManager is the field manager of everything that self-scaling writes.
const FieldManager = "self-scaling"

// Client is a client for one cluster. Its parts share one connection pool and one limit.
// It has Go types only for the most frequent objects, see [Client.List]. Other objects
// are unstructured, because the types of package clientset make a program several times
// larger.
type Client struct {
	Metadata metadata.Interface
	Dynamic  dynamic.Interface
	// Installation is the namespace of the installation that the client works for. The client then obeys
	// its pause, and leaves the floors of other installations alone. It is optional.
	Installation string
	// PolicySuffix ends the name of each policy that the client creates. It is optional.
	PolicySuffix string
	// ReadOnly keeps the client from writing to autoscalers. Its components then have mode Shadow in place of Auto.
	ReadOnly bool

	config *rest.Config
	web    *http.Client
	typed  rest.Interface

	firstLeads *firstLeads
	listing    chan struct{} // see [Client.takeTurn]
}

// Config returns the configuration and the HTTP client, for clients of other kinds.
func (c *Client) Config() (*rest.Config, *http.Client) { return rest.CopyConfig(c.config), c.web }

// LoadConfig returns the configuration of the cluster in $KUBECONFIG or ~/.kube/config.
// Without such a file, it returns that of the cluster in which this process runs. It
// makes no request.
func LoadConfig() (*rest.Config, error) {
	config, _, err := Config("", "")
	return config, err
}

// Config returns the configuration of a cluster as kubectl finds it, and its namespace.
// The arguments select a kubeconfig file and one of its contexts. If they are empty, the
// rule of [LoadConfig] holds. It makes no request.
func Config(kubeconfig, context string) (config *rest.Config, namespace string, err error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	loader := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: context})
	config, err = loader.ClientConfig()
	switch {
	case clientcmd.IsEmptyConfig(err):
		return nil, "", schemas.Errorf(schemas.CodeInvalidConfig, "no Kubernetes cluster is configured: set KUBECONFIG, or create ~/.kube/config")
	case err != nil:
		return nil, "", schemas.Errorf(schemas.CodeInvalidConfig, "no cluster: %w", err)
	}
	namespace, _, err = loader.Namespace()
	if err != nil {
		return nil, "", schemas.Errorf(schemas.CodeInvalidConfig, "no cluster: %w", err)
	}
	return config, namespace, nil
}

// Contexts returns the names of the contexts of a kubeconfig file, or of the usual ones if the
// name is "".
func Contexts(kubeconfig string) ([]string, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	config, err := rules.Load()
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "no cluster: %w", err)
	}
	return slices.Sorted(maps.Keys(config.Contexts)), nil
}

// NewClient returns a client for the cluster of a configuration, with its QPS and Burst
// if they are set. It makes no request.
func NewClient(config *rest.Config) (*Client, error) {
	config = rest.CopyConfig(config)
	if config.RateLimiter == nil {
		if config.QPS == 0 {
			config.QPS, config.Burst = QPS, Burst
		}
		if config.QPS > 0 {
			config.RateLimiter = flowcontrol.NewTokenBucketRateLimiter(config.QPS, max(1, config.Burst))
		}
	}
	if config.UserAgent == "" {
		config.UserAgent = FieldManager
	}
	web, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "cluster %s: %w", config.Host, err)
	}
	return newClient(config, web)
}

func newClient(config *rest.Config, web *http.Client) (c *Client, err error) {
	c = &Client{config: config, web: web, firstLeads: &firstLeads{}, listing: make(chan struct{}, 1)}
	if c.typed, err = newTyped(config, web); err == nil {
		if c.Metadata, err = metadata.NewForConfigAndClient(config, web); err == nil {
			c.Dynamic, err = dynamic.NewForConfigAndClient(config, web)
		}
	}
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "cluster %s: %w", config.Host, err)
	}
	return c, nil
}

// WithLimit returns a client for the same cluster that makes up to qps requests a second.
func (c *Client) WithLimit(qps float32) (*Client, error) {
	config := rest.CopyConfig(c.config)
	config.RateLimiter = flowcontrol.NewTokenBucketRateLimiter(qps, int(qps))
	out, err := newClient(config, c.web)
	if err == nil {
		out.Installation, out.PolicySuffix, out.ReadOnly = c.Installation, c.PolicySuffix, c.ReadOnly
	}
	return out, err
}

// Ahead returns the time by which this machine's clock is ahead of that of the API
// server, or 0.
func (c *Client) Ahead(ctx context.Context) (time.Duration, error) {
	const doing = "ask for the time"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.typed.Get().AbsPath("/version").URL().String(), http.NoBody)
	if err != nil {
		return 0, Error(doing, err)
	}
	asked := time.Now()
	answer, err := c.web.Do(request)
	if err != nil {
		return 0, Error(doing, err)
	}
	defer answer.Body.Close()
	date, err := http.ParseTime(answer.Header.Get("Date")) // an error response has a date too
	if err != nil {
		return 0, Error(doing, err)
	}
	// The response is newer than the request, and its date has no fraction of a
	// second.
	return max(0, asked.Sub(date.Add(time.Second))), nil
}

// Error returns an API server's error with a code and the failed action.
func Error(doing string, err error) error {
	code := schemas.CodeUnavailable
	switch {
	case err == nil:
		return nil
	case apierrors.IsNotFound(err):
		code = schemas.CodeNotFound
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		code = schemas.CodeConflict
	case apierrors.IsForbidden(err), apierrors.IsUnauthorized(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err):
		code = schemas.CodeInvalidConfig
	}
	if text := err.Error(); strings.Contains(text, "strict decoding error: unknown field") || strings.Contains(text, "field not declared in schema") {
		return schemas.Errorf(code, "%s: the cluster's CRD is older than this program, and selfscale doctor says how to update it: %w", doing, err)
	}
	return schemas.Errorf(code, "%s: %w", doing, err)
}

// IsForbidden reports whether an API server denied a request, because a permission is
// missing or a rule of the cluster forbids it.
func IsForbidden(err error) bool { return apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) }

// pages calls list for each page, in order, until the continue token is empty. If the
// token expires, it calls restart and reads the list once more from the start.
func pages(ctx context.Context, what string, restart func(), list func(context.Context, metav1.ListOptions) (string, error)) error {
	// With ResourceVersion 0, some servers ignore the limit and return the
	// whole list. Paged lists are consistent reads, which servers from 1.34 on
	// serve from the watch cache too.
	opts := metav1.ListOptions{Limit: PageSize}
	for expired := false; ; {
		token, err := list(ctx, opts)
		switch {
		case apierrors.IsResourceExpired(err) && !expired && opts.Continue != "":
			expired, opts.Continue = true, ""
			restart()
			continue
		case err != nil:
			return Error("list "+what, err)
		case token == "":
			return nil
		}
		opts.Continue = token
	}
}
