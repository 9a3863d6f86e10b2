// Collector is the step of the pipelines that measures usage.
package main

import (
	"context"
	"flag"
	"os"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/cmd/internal/clusterflags"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
	"github.com/self-scaling/self-scaling/store/samples"
)

const long = `
Reads the usage of every component since the last run from a source, and appends it
to the table of samples in the store, in buckets of 15 minutes. The files of a day
are merged into one when the day is over. Days older than the retention leave the
table. There are three sources.

-cluster: the controllers of this installation. They read the metrics API once a
minute, and keep their readings for 6 hours. The collector asks every Ready pod with
the labels -controller in -namespace, at its own address and port "metrics". For each
component it takes the answer with the most readings, so that a missing controller
does no harm. It needs permission to list pods in -namespace.

-prometheus URL: a Prometheus server that scrapes the kubelets and
kube-state-metrics, as that is installed by default. It has a history: -backfill 672h
reads four weeks, the newest day first. Each day is stored at once, and the next
backfill goes on where one was interrupted.
The cluster says which components there are and how they are named,
as with -cluster; -watch-namespaces and -labels select them. The collector needs
permission to list pods, workloads and autoscalers. It fails where pods run and
Prometheus knows nothing of any. -prometheus-config has the login for the server:
basic_auth, authorization, oauth2, tls_config, or http_headers such as that of a tenant.

-history FILE: recorded usage, in the usual form CSV or Parquet with the columns

  time,service,component,cpu,memory[,namespace,replicas,cpu_request,memory_request]

cpu is in cores and memory in bytes, both summed over the component's pods. An empty
field is unknown. "selfscale run --help" tells what else is read. -file-timezone is the
time zone of times without one. The collector reads all rows within the retention, up to
the last whole bucket before -now, or those of the last -backfill.

Examples:
  collector -store "$STORE_URL" -run collect-7 -cluster -namespace self-scaling
  collector -store "$STORE_URL" -run collect-7 -prometheus http://prometheus.monitoring:9090 -backfill 672h
  collector -store file:///var/lib/self-scaling -run backfill-1 -history usage.csv -now 2024-03-23T00:00:00Z
`

// controllers are the labels of the controller's pods in any release of the
// chart.
const controllers = "app.kubernetes.io/part-of=self-scaling,app.kubernetes.io/component=controller"

// version is set by the linker.
var version string

func main() {
	memory.Limit()
	os.Exit(program().Main(os.Args[1:], os.Stdout, os.Stderr))
}

// settings are the step's own flags.
type settings struct {
	cluster                         clusterflags.Flags
	controller, prometheus, history string
	login                           string
	labels                          prometheus.Labels
	allowed                         prometheus.Allowed
	file                            history.Options
	options                         collector.Options
}

func program() jobs.Program {
	var s settings
	return jobs.Program{
		Name: "collector", Short: "measure usage and append it to the table of samples", Long: long, Linked: version,
		Drivers: stores.Drivers,
		Flags: func(f *flag.FlagSet) {
			s.cluster.Register(f)
			f.StringVar(&s.controller, "controller", controllers, "`labels` of the controllers that are asked for their readings")
			f.StringVar(&s.prometheus, "prometheus", "", "`URL` of a Prometheus server to read usage from")
			f.StringVar(&s.login, "prometheus-config", "", "`file` with the login for -prometheus, in the form of http_config (default: the text in $"+prometheus.LoginVariable+")")
			f.Var(&s.labels, "prometheus-label", "`label=value` of the series of this cluster, such as cluster=eu-1, if the server has several clusters; may be given several times")
			f.Var(&s.allowed, "load-metric", "`pattern` of the metrics that the load of a policy may read in its own namespace, such as vllm:*, or NAMESPACE/METRIC for all their series; may be given several times")
			f.StringVar(&s.history, "history", "", "`file` of recorded usage to read")
			f.Var((*prometheus.Labels)(&s.file.Labels), "file-label", "`LABEL=VALUE` of the rows to read, if the file has several clusters")
			f.Func("file-timezone", "`zone` of times without a time zone in -history, such as UTC or Europe/Madrid", func(text string) (err error) {
				s.file.Zone, err = history.ParseZone(text)
				return err
			})
			f.DurationVar(&s.options.Backfill, "backfill", 0, "length of the history to read, back from -now (default: the time since the newest sample, or all of a file)")
			f.DurationVar(&s.options.Retention, "retention", samples.DefaultRetention, "how long samples are kept")
		},
		Step: tracing.Step("collector", s.step),
	}
}

func (s *settings) step(ctx context.Context, env jobs.Env) error {
	command.Adopt(env.Log)
	if s.options.Backfill < 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -backfill must not be negative, but is %s", s.options.Backfill)
	}
	opts := s.options
	source, err := s.source(ctx, env, &opts)
	if err != nil {
		return err
	}
	return collector.New(source, opts)(ctx, env)
}

// source returns whom to ask, and completes the options by what it is.
func (s *settings) source(ctx context.Context, env jobs.Env, opts *collector.Options) (schemas.UsageSource, error) {
	scope, err := s.cluster.Scope()
	if err != nil {
		return nil, err
	}
	switch {
	case s.history != "" && (s.cluster.Cluster || s.prometheus != ""):
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "flag -history must not be given together with -cluster or -prometheus: usage has one source")
	case s.history != "":
		return s.recorded(ctx, env, opts)
	case s.prometheus != "":
		opts.ByDay = true
		client, err := s.cluster.Connect()
		if err != nil {
			return nil, err
		}
		return prometheus.Open(s.prometheus, s.login, client, prometheus.Options{Scope: scope, Labels: s.labels, Allowed: s.allowed, Log: env.Log})
	case s.cluster.Cluster:
		client, err := s.cluster.Connect()
		if err != nil {
			return nil, err
		}
		return usage.NewRemote(client, usage.RemoteOptions{Namespace: s.cluster.Namespace, Selector: s.controller, Secret: os.Getenv("AWS_SECRET_ACCESS_KEY"), Log: env.Log})
	}
	return nil, schemas.Errorf(schemas.CodeInvalidConfig, "one of the flags -cluster, -prometheus and -history must say where usage comes from")
}

func (s *settings) recorded(ctx context.Context, env jobs.Env, opts *collector.Options) (schemas.UsageSource, error) {
	f, err := history.Read(ctx, s.history, s.file)
	if err != nil {
		return nil, err
	}
	env.Log.Info(strings.Join(f.Notes, " "))
	for _, w := range f.Warnings {
		env.Log.Warn(w)
	}
	if oldest := env.Now.Add(-opts.Retention); f.To.Before(oldest) {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "flag -now must be within %s (the retention) after the end of %s, %s, but is %s",
			opts.Retention, f.Name, f.To.Format(time.RFC3339), env.Now.Format(time.RFC3339))
	}
	opts.Step = f.Step
	if opts.Backfill == 0 {
		opts.Backfill = opts.Retention
	}
	return f, nil
}
