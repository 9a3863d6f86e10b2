package cli

import (
	"flag"
	"net"
	"time"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/cmd/internal/pageflags"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
)

// ServeOptions are the flags of selfscale serve.
type ServeOptions struct {
	// Data is a folder or the URL of a store. In a demonstration, "" means a
	// store in memory.
	Data string
	// Retention is YAML with the keys of the chart's value of that name.
	Retention string
	// The addresses to listen at. MetricsListen and KEDAListen may be "".
	Listen, MetricsListen, KEDAListen string
	// AllowedHosts are the host names that the API answers to. If it is empty, they follow from Listen.
	AllowedHosts []string
	// Demo simulates the cluster. Speed is the speed of its clock.
	Demo  bool
	Speed float64

	ClusterOptions
	// WatchNamespaces are the namespaces of the components; empty means all.
	WatchNamespaces []string
	Labels          string             // presets of labels that name a component
	Prometheus      PrometheusOptions  // no server for the metrics API
	LoadMetrics     prometheus.Allowed // what the load of a policy may read
	Backfill        time.Duration      // length of the history that the first run reads
	// Calendars and Zones are those of [RunOptions].
	Calendars, Zones []string
	// Webhook names the MutatingWebhookConfiguration to serve. PolicySuffix ends the names of new policies.
	Webhook, PolicySuffix string
	WebhookPort           int
	// ReadOnly forbids all writes to autoscalers.
	ReadOnly bool
	// Defaults is the chart value of that name, as JSON or YAML.
	Defaults string
	// Auth is AuthNone or AuthKubernetes.
	Auth string
	// Audience is the audience of tokens, or "" for the API server or self-scaling.
	Audience  string
	Page      pageflags.Flags
	LogFormat string // TextOutput or JSONOutput
}

// ClusterOptions select a cluster. Empty fields have the values of the pod of the program
// or, outside of a cluster, of the user's kubeconfig.
type ClusterOptions struct{ Kubeconfig, Context, Namespace string }

// register adds the flags, as kubectl spells them.
func (o *ClusterOptions) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&o.Kubeconfig, "kubeconfig", "", "kubeconfig `file` of the cluster")
	flags.StringVar(&o.Context, "context", "", "kubeconfig context to use")
	flags.StringVarP(&o.Namespace, "installed-in", "n", "", "namespace that self-scaling is installed in")
}

// The kinds of access control of selfscale serve.
const (
	AuthNone       = "none"       // no control
	AuthKubernetes = "kubernetes" // by tokens and permissions of the cluster
)

// TextOutput is the log format for people.
const TextOutput = "text"

// The limits of --speed: a real clock, and an hour in half a second.
const minSpeed, maxSpeed = 1, 7200

func newServe(run Func[ServeOptions], console Console) *cobra.Command {
	var o ServeOptions
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run everything in one process, with the REST API and web UI",
		Long: `serve runs the pipelines, the controller, the REST API and the web UI in one process, and keeps
its data in a folder. It needs neither Argo Workflows nor S3.

With --demo, it simulates a cluster of sixteen workloads with real usage, on a fast clock.
Otherwise it manages the cluster that it runs in or, outside a cluster, that of your kubeconfig.
It measures usage every minute, computes floors (minReplicas) every 15 minutes, and trains every
night. By default, a new workload is in mode Shadow, so its autoscaler does not change until you
switch it to Auto.

If OTEL_EXPORTER_OTLP_ENDPOINT is set, OpenTelemetry traces API requests and the runs that they
start.`,
		Example: `  # open the web UI of a simulated cluster at http://127.0.0.1:8080/
  selfscale serve --demo

  # manage the cluster of your kubeconfig
  selfscale serve --data /var/lib/self-scaling`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.check(cmd); err != nil {
				return err
			}
			return run(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.BoolVar(&o.Demo, "demo", false, "simulate a cluster instead of using a real one")
	flags.Float64Var(&o.Speed, "speed", 300, "how many times faster than real time --demo runs; 300 is 5 minutes a second")
	flags.StringVar(&o.Data, "data", "", "folder for all data, or URL of a store; --demo takes a folder only, and keeps no data without one")
	flags.StringVar(&o.Retention, "retention", "", "how long data is kept: `YAML` with the keys of the Helm value retention, such as '{decisions: 2160h}'")
	flags.StringVar(&o.Listen, "listen", "127.0.0.1:8080", "`address` on which to serve the REST API and the web UI")
	flags.StringSliceVar(&o.AllowedHosts, "allowed-hosts", nil, "host `names` that the REST API and the web UI answer to, which keeps other web sites out of a server without access control (default: localhost for such a server on a loopback address, otherwise all)")
	flags.StringVar(&o.MetricsListen, "metrics-listen", "", "`address` on which to serve Prometheus metrics (default: none)")
	flags.StringVar(&o.KEDAListen, "keda-listen", "", "`address` on which to serve KEDA's external triggers, without authentication (default: none)")
	flags.StringVar(&o.Auth, "auth", "", "access control: none, or kubernetes, which requires a token and checks its RBAC permissions (default: none on a loopback address, kubernetes on others)")
	flags.StringVar(&o.Audience, "audience", "", "`audience` that tokens must have (default: the API server, or self-scaling)")
	var page flag.FlagSet
	o.Page.Register(&page)
	flags.AddGoFlagSet(&page)
	o.register(cmd)
	flags.StringSliceVar(&o.WatchNamespaces, "watch-namespaces", nil, "namespaces in which to look for workloads (default: all)")
	flags.StringVar(&o.Labels, "labels", "", "`presets` of the labels that name and group workloads: aeros, assist-iot, aeros-orchestrator, recommended, or pairs service-key=component-key (default: all presets)")
	flags.StringVar(&o.Defaults, "defaults", "", "default settings for groups of workloads, as `JSON` or YAML in the format of the Helm value defaults")
	flags.StringVar(&o.PolicySuffix, "policy-suffix", "", "`text` to append to the name of each ScalingPolicy that self-scaling creates, such as -found")
	flags.BoolVar(&o.ReadOnly, "read-only", false, "never change an autoscaler; mode Auto works like Shadow")
	flags.StringVar(&o.Webhook, "webhook", "", "serve the admission webhook of the chart's MutatingWebhookConfiguration with this `name` (default: none)")
	flags.IntVar(&o.WebhookPort, "webhook-port", admission.DefaultPort, "`port` of the admission webhook")
	registerPrometheus(flags, &o.Prometheus, "the metrics API")
	flags.Var(&o.LoadMetrics, "load-metric", "`PATTERN` of the metrics that a policy's load query may read in its own namespace, such as vllm:*, or NAMESPACE/METRIC to let that namespace read all series of a metric; can be repeated")
	flags.DurationVar(&o.Backfill, "backfill", 0, "how much history the first run reads from Prometheus, such as 336h for 14 days")
	registerCalendars(flags, &o.Calendars, &o.Zones)
	flags.StringVar(&o.LogFormat, "log-format", TextOutput, "format of the log on standard error: text or json")
	return cmd
}

func (o *ServeOptions) check(cmd *cobra.Command) error {
	switch {
	case o.Data == "" && !o.Demo:
		return usagef(cmd, "--data must name a folder or a store, but is empty (or try --demo)")
	case o.Demo && stores.IsURL(o.Data):
		return usagef(cmd, "--data must be a folder with --demo, whose clock and policies lie beside the store, but is %q", o.Data)
	case !(o.Speed >= minSpeed && o.Speed <= maxSpeed):
		return usagef(cmd, "--speed must be from %d to %d, but is %g", minSpeed, maxSpeed, o.Speed)
	case cmd.Flags().Changed("speed") && !o.Demo:
		return usagef(cmd, "--speed goes with --demo: a real clock cannot be made to run faster")
	case o.Backfill < 0 || o.Backfill > 0 && o.Prometheus.Server == "":
		return usagef(cmd, "--backfill must be positive and goes with --prometheus, but is %s", o.Backfill)
	case o.Demo && len(o.Calendars)+len(o.Zones) > 0:
		return usagef(cmd, "--calendar and --time-zone must not be given with --demo, whose workloads live by the clock of UTC")
	case o.ReadOnly && (o.Demo || o.Webhook != ""):
		return usagef(cmd, "--read-only goes with neither --demo, which changes no cluster anyway, nor --webhook, which changes autoscalers")
	case o.Demo && o.Defaults != "":
		return usagef(cmd, "--defaults must not be given with --demo, whose workloads have no labels")
	case o.LogFormat != TextOutput && o.LogFormat != JSONOutput:
		return usagef(cmd, "--log-format must be text or json, but is %q", o.LogFormat)
	}
	host, _, err := net.SplitHostPort(o.Listen)
	if err != nil {
		return usagef(cmd, "--listen must be an address such as 127.0.0.1:8080, but is %q", o.Listen)
	}
	for flag, address := range map[string]string{"metrics-listen": o.MetricsListen, "keda-listen": o.KEDAListen} {
		if _, _, err := net.SplitHostPort(address); err != nil && address != "" {
			return usagef(cmd, "--%s must be an address such as :9090, but is %q", flag, address)
		}
	}
	ip := net.ParseIP(host)
	loopback := host == "localhost" || ip != nil && ip.IsLoopback()
	switch {
	case o.Auth == "" && (loopback || o.Demo):
		o.Auth = AuthNone
	case o.Auth == "":
		o.Auth = AuthKubernetes
	case o.Auth != AuthNone && o.Auth != AuthKubernetes:
		return usagef(cmd, "--auth must be none or kubernetes, but is %q", o.Auth)
	case o.Auth == AuthKubernetes && o.Demo:
		return usagef(cmd, "--auth must be none with --demo: there is no cluster to ask, but is kubernetes")
	}
	if err := o.Page.Validate(o.Auth == AuthKubernetes); err != nil {
		return usagef(cmd, "%v", err)
	}
	return nil
}
