package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/access/kubernetes"
	"github.com/self-scaling/self-scaling/api/delegate"
	"github.com/self-scaling/self-scaling/api/listen"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/engine"
	"github.com/self-scaling/self-scaling/cmd/internal/pageflags"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/lead"
	"github.com/self-scaling/self-scaling/controller/cluster/uninstall"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/controller/installation"
	"github.com/self-scaling/self-scaling/controller/operator"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// The time that a slot is left to the CronWorkflow which should start its run.
const cronGrace = 2 * time.Minute

// settings are the flags of the controller.
type settings struct {
	common
	loads                                                     loads
	store, config, listen, metricsListen, apiAccount, webhook string
	webhookPort                                               int
	secret                                                    secret
	page                                                      pageflags.Flags // only its prices
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	s := settings{secret: secret{dir: secretPath}}
	flags := flag.NewFlagSet("controller", flag.ContinueOnError)
	s.register(flags)
	s.loads.register(flags)
	s.page.RegisterPrices(flags)
	flags.StringVar(&s.store, "store", "", "`URL` of the store")
	flags.StringVar(&s.config, "config", installation.Path, "`file` with the description of the installation")
	flags.StringVar(&s.secret.name, "store-secret", "", "`name` of the Secret with the store's URL and credentials, which may be made later. Its files are in "+secretPath)
	flags.StringVar(&s.listen, "listen", ":8080", "`address` of /livez and /readyz, and of the changes that the API asks for")
	flags.StringVar(&s.apiAccount, "api-account", "", "`name` of the API's service account in -namespace, which may ask for runs, train values, rollbacks and deletions (default: nobody may)")
	flags.StringVar(&s.metricsListen, "metrics-listen", ":9090", "`address` of /metrics and "+usage.Path)
	flags.StringVar(&s.webhook, "webhook", "", "`name` of the chart's MutatingWebhookConfiguration, which is then served (default: none)")
	flags.IntVar(&s.webhookPort, "webhook-port", admission.DefaultPort, "`port` of that webhook")
	if err := command.Parse(flags, help, args, stdout); err != nil {
		return err
	}
	if s.version {
		_, err := fmt.Fprintln(stdout, "controller", programVersion())
		return err
	}
	log, err := s.log.Open(stderr)
	if err != nil {
		return err
	}
	if s.store == "" || s.scope.Namespace == "" {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flags -store and -namespace must be given")
	}
	if err := s.page.Validate(true); err != nil {
		return err
	}
	tracer, err := tracing.Start(ctx, "self-scaling-controller", programVersion(), log)
	if err != nil {
		return err
	}
	defer func() {
		if err := tracer.Close(); err != nil {
			log.Warn("traces are lost", "error", err)
		}
	}()
	p, err := s.newProgram(tracer.Runs(), log)
	if err != nil {
		return err
	}
	defer p.close()
	return p.run(ctx)
}

// program is all that runs.
type program struct {
	settings
	client   *cluster.Client
	operator *operator.Operator
	elector  *lead.Elector
	source   bool // the collector asks the sampler, and not Prometheus
	engine   *engine.Engine
	metrics  *prometheus.Registry
	changes  *changes
	log      *slog.Logger
	lease    string // its name

	mu    sync.Mutex
	store *artifact.Store
}

func (s settings) newProgram(runs *tracing.Runs, log *slog.Logger) (*program, error) {
	install, err := installation.Read(s.config)
	if err != nil {
		return nil, err
	}
	scope, err := s.scope.Scope()
	if err != nil {
		return nil, err
	}
	config, err := cluster.LoadConfig()
	if err != nil {
		return nil, err
	}
	p := &program{settings: s, log: log, metrics: prometheus.NewRegistry(), lease: uninstall.Lease(install.Name)}
	if p.client, err = cluster.NewClient(config); err != nil {
		return nil, err
	}
	s.scope.Introduce(p.client)
	identity := cmp.Or(os.Getenv("POD_NAME"), hostname())
	if p.elector, err = lead.New(config, lead.Options{Namespace: s.scope.Namespace, Name: p.lease, Identity: identity, Log: log}); err != nil {
		return nil, err
	}
	if p.engine, err = engine.New(engine.Options{Client: p.client, Namespace: s.scope.Namespace, Installation: install, StoreURL: s.store, Store: p.openStore, Version: programVersion(), Log: log}); err != nil {
		return nil, err
	}
	p.source = install.Prometheus == ""
	p.operator = operator.New(operator.Options{
		Client: p.client, Scope: scope, Prices: s.page.Prices, Log: log, Pod: identity, Prometheus: !p.source,
		Webhook: s.webhook, WebhookPort: s.webhookPort, Elect: p.elect, Relieved: p.elector.Relieved,
	})
	plans, err := plans(install)
	if err != nil {
		return nil, err
	}
	keep, sweeps, enabled, err := install.Sweep()
	if err != nil {
		return nil, err
	}
	p.changes = &changes{Submitter: p.engine.Submitter, EventChecker: p.operator, cluster: p.client, namespace: s.scope.Namespace, store: p.openStore, keep: keep}
	loop := controller.Config{
		Runs: runs.Submitter(p.engine.Submitter), Pipelines: p.engine.Pipelines, Store: p.openStore,
		Loads: s.loads.open(install.Prometheus, log), Plans: plans, Suspended: p.engine.Suspended,
		Backfill: time.Duration(install.Backfill),
		Training: controller.Training{
			Disabled: install.Training.OnDemand != nil && !*install.Training.OnDemand, Interval: time.Duration(install.Training.Interval),
		},
		Version: programVersion(), Logger: log,
	}
	if enabled {
		loop.Retention = &controller.Retention{SweepOptions: keep, Schedule: sweeps}
	}
	if err := p.operator.Configure(loop, p.metrics); err != nil {
		return nil, err
	}
	leading := prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "selfscaling_controller_leader", Help: "1 where this replica leads."}, func() float64 {
		if p.elector.Leading() {
			return 1
		}
		return 0
	})
	p.metrics.MustRegister(leading, command.BuildInfo("controller", programVersion()), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return p, nil
}

func hostname() string {
	name, err := os.Hostname()
	if err != nil {
		return "controller"
	}
	return name
}

// plans returns the schedules. Where CronWorkflows start the runs, a slot is left to
// them for a while.
func plans(i *installation.Installation) ([]controller.Plan, error) {
	all, err := i.Plans()
	if err != nil {
		return nil, err
	}
	var out []controller.Plan
	for _, name := range []string{"cycle", "collect", "infer", "train"} {
		plan, ok := all[name]
		if !ok {
			continue
		}
		p := controller.Plan{Pipeline: name, Schedule: plan.Schedule, Deadline: plan.Deadline, Suspend: plan.Suspend}
		if i.Engine == installation.Argo {
			p.Grace = min(cronGrace, p.Deadline/2)
		}
		out = append(out, p)
	}
	return out, nil
}

// openStore returns the store, and opens it where that has not succeeded yet.
func (p *program) openStore(ctx context.Context) (*artifact.Store, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.store != nil {
		return p.store, nil
	}
	url, err := p.secret.location(p.settings.store)
	if err != nil {
		return nil, err
	}
	store, err := artifact.Open(ctx, url, stores.Drivers, artifact.Options{
		OnInvalidHead: func(h artifact.InvalidHead) {
			p.log.Warn("head passed over", "pipeline", string(h.Pipeline), "number", h.Number, "error", h.Err)
		},
	})
	if err != nil {
		return nil, err
	}
	p.store = store
	return store, nil
}

func (p *program) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.store != nil {
		p.store.Close()
	}
}

// run works until ctx ends. Every replica reads usage, unless Prometheus is asked for it;
// one of them leads.
func (p *program) run(ctx context.Context) error {
	health, err := net.Listen("tcp", p.listen)
	if err != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "flag -listen: %w", err)
	}
	metrics, err := net.Listen("tcp", p.metricsListen)
	if err != nil {
		health.Close()
		return schemas.Errorf(schemas.CodeUnavailable, "flag -metrics-listen: %w", err)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return listen.Serve(ctx, p.health(), listen.On{Listener: health, Log: p.log}) })
	group.Go(func() error { return listen.Serve(ctx, p.measured(), listen.On{Listener: metrics, Log: p.log}) })
	group.Go(func() error { return p.operator.Run(ctx) })
	return group.Wait()
}

// elect calls lead for each term of this replica, and runs the engine beside it.
func (p *program) elect(ctx context.Context, lead func(context.Context)) error {
	return p.elector.Run(ctx, func(ctx context.Context) {
		var all sync.WaitGroup
		all.Go(func() { p.engine.Run(ctx) })
		lead(ctx)
		all.Wait()
	})
}

var leases = schema.GroupVersionResource{Group: "coordination.k8s.io", Version: "v1", Resource: "leases"}

// health answers whether the process works, and whether it can: it needs the API server, and the Secret
// of the store. It is of use while the store does not answer.
func (p *program) health() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { answer(w, p.operator.Live()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), 3*time.Second)
		defer cancel()
		_, err := p.client.Dynamic.Resource(leases).Namespace(p.scope.Namespace).Get(ctx, p.lease, metav1.GetOptions{})
		if apierrors.IsNotFound(err) { // nobody has led yet
			err = nil
		}
		if err == nil {
			_, err = p.secret.location(p.settings.store)
		}
		answer(w, err)
	})
	if p.apiAccount != "" {
		tokens := access.NewCache(kubernetes.New(p.client.Dynamic, p.client.TokenKeys, delegate.Audience), clock.RealClock{})
		mux.Handle(delegate.Path, delegate.Handler(p.changes, tokens, "system:serviceaccount:"+p.scope.Namespace+":"+p.apiAccount, p.log))
	}
	return mux
}

func answer(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

func (p *program) measured() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(p.metrics, promhttp.HandlerOpts{}))
	if p.source {
		mux.Handle("GET "+usage.Path, usage.Guard(usage.Handler(p.operator.Sampler), p.secret.key))
	}
	return mux
}
