package cli

import (
	"github.com/spf13/pflag"

	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
)

// PrometheusOptions select a server with usage.
type PrometheusOptions struct {
	// Server is a URL or a Service of the cluster as namespace/name, see package monitoring.
	Server string
	// Login is a file, see [prometheus.ReadLogin].
	Login  string
	Labels prometheus.Labels
}

// registerPrometheus adds the flags for a server. Without says what counts if none is named.
func registerPrometheus(flags *pflag.FlagSet, o *PrometheusOptions, without string) {
	flags.StringVar(&o.Server, "prometheus", "", "`URL` of a Prometheus-compatible server, or its Service as namespace/name (default: "+without+")")
	flags.StringVar(&o.Login, "prometheus-config", "", "`file` with the authentication settings for Prometheus, in the format of its http_config: basic_auth, authorization, oauth2, tls_config, http_headers, or sigv4 for Amazon's managed service")
	flags.Var(&o.Labels, "prometheus-label", "read only the series with this `LABEL=VALUE`, such as cluster=eu-1, if Prometheus covers several clusters; can be repeated")
}
