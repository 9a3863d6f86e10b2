package serve

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	accesskubernetes "github.com/self-scaling/self-scaling/api/access/kubernetes"
	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/calendarview"
	pagelogin "github.com/self-scaling/self-scaling/cmd/internal/login"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterinference"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/monitoring"
	"github.com/self-scaling/self-scaling/controller/operator"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// reviewQPS limits the reviews of tokens and permissions a second.
const reviewQPS = 200

// clusterWorld returns the environment for a Kubernetes cluster. The namespace is that of its kubeconfig.
func clusterWorld(o cli.ServeOptions, client *cluster.Client, namespace string, log *slog.Logger) (*world, error) {
	entries, err := defaults.Parse(o.Defaults)
	if err != nil {
		return nil, err
	}
	scope := cluster.Scope{Namespaces: o.WatchNamespaces, Defaults: entries}
	if o.Labels != "" {
		if scope.Presets, err = cluster.ParsePresets(o.Labels); err != nil {
			return nil, err
		}
	}
	calendars := func() (*calendar.Calendars, error) { return calendar.Load(o.Calendars, o.Zones) }
	if _, err := calendars(); err != nil { // an error is better now than in the first night
		return nil, err
	}
	namespace = cmp.Or(o.Namespace, namespace)
	client.Installation, client.PolicySuffix, client.ReadOnly = namespace, o.PolicySuffix, o.ReadOnly
	options := operator.Options{
		Client: client, Scope: scope, Prices: o.Page.Prices, Log: log, Pod: os.Getenv("POD_NAME"), Prometheus: o.Prometheus.Server != "",
		Webhook: o.Webhook, WebhookPort: o.WebhookPort,
	}
	control := operator.New(options)
	w := &world{
		clock:     clock.RealClock{},
		trainer:   trainer.Config{Options: learning()},
		inference: deciding(client, scope, namespace, calendars),
		calendars: calendars,
		backfill:  o.Backfill,
		notify:    control.Notify,
		control: func(c controller.Config, _ *api.Config, metrics registerer) (loop, error) {
			return control, control.Configure(c, metrics)
		},
		connect: func(c *api.Config, store *artifact.Store) {
			operator.ConfigureAPI(c, options, store, control.CheckEvent)
			c.Measuring = control.Sampler.Failure
		},
	}
	if o.Auth == cli.AuthKubernetes {
		// The reviews of callers must not use up the requests that write floors.
		reviewing, err := client.WithLimit(reviewQPS)
		if err != nil {
			return nil, err
		}
		w.access = access.NewCache(accesskubernetes.New(reviewing.Dynamic, client.TokenKeys, o.Audience), clock.RealClock{})
		if w.login, err = pagelogin.New(o.Page.Login, accesskubernetes.New(reviewing.Dynamic, nil, ""), log); err != nil {
			return nil, err
		}
	}
	var source schemas.UsageSource = control.Sampler
	if o.Prometheus.Server != "" {
		login, err := prometheus.ReadLogin(o.Prometheus.Login)
		if err != nil {
			return nil, err
		}
		config, _ := client.Config()
		server, err := monitoring.Connect(context.Background(), slim.For(client), config, o.Prometheus.Server, login)
		if err != nil {
			return nil, err
		}
		asked, err := prometheus.New(server.URL, client, prometheus.Options{Scope: scope, HTTP: server.HTTP, Labels: o.Prometheus.Labels, Allowed: o.LoadMetrics, Log: log})
		if err != nil {
			return nil, err
		}
		source, w.loads = asked, asked
	}
	w.collector = func(backfill time.Duration) jobs.Func {
		return collector.New(source, collector.Options{Backfill: backfill, ByDay: o.Prometheus.Server != ""})
	}
	return w, nil
}

// learning returns the options of a training that shares the process with everything
// else. It uses fewer examples. For a hundred components, it needs half of the memory and
// of the time, and the network's loss on the newest day grows by 0.3 % (a sixth of what
// the network gains).
func learning() train.Options {
	o := train.DefaultOptions()
	o.TotalWindows /= 2
	o.Examples /= 8
	o.Validation /= 4
	return o
}

// deciding returns the step that decides for a cluster. It reads the train values and the
// calendars in each run.
func deciding(client *cluster.Client, scope cluster.Scope, namespace string, calendars func() (*calendar.Calendars, error)) jobs.Func {
	return func(ctx context.Context, env jobs.Env) error {
		values, err := client.TrainValues(ctx, namespace)
		if err != nil {
			return err
		}
		marked, err := calendars()
		if err != nil {
			return err
		}
		marked.Log(env.Log)
		named := func(name string) (runtime.Profile, error) {
			p, err := autoscaler.Profile(name)
			p.Horizon = framework.Duration(time.Duration(values.FutureDays) * 24 * time.Hour)
			return p, err
		}
		profile, err := named(plugins.DefaultProfile)
		if err != nil {
			return err
		}
		return clusterinference.New(clusterinference.Options{
			Client: client, Scope: scope, Profile: profile, Named: named,
			Inference: inference.Config{HistoryDays: values.HistoryDays},
			Own:       []framework.Plugin{calendarview.New(marked)},
		})(ctx, env)
	}
}
