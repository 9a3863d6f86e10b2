// Package serve implements selfscale serve: pipelines, controller, API and web page
// in one process, over a store in a folder. The steps, the control loop and the
// server are those of an installation with Argo. Only the submitter differs: it runs
// the pipelines in this process.
package serve

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sync/errgroup"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/externalscaler"
	"github.com/self-scaling/self-scaling/api/listen"
	"github.com/self-scaling/self-scaling/api/rollback"
	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/web"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/embedded"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/schedule"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/record"
)

// world is the environment of the process: a real cluster, or the simulated one of the
// demonstration.
type world struct {
	// control returns the control loop over this cluster, and connect gives the cluster to the API.
	control    func(controller.Config, *api.Config, registerer) (loop, error)
	connect    func(*api.Config, *artifact.Store)
	loads      controller.Loads
	clock      clock.Clock
	simulation api.Simulation // nil for a real cluster
	collector  func(backfill time.Duration) jobs.Func
	// calendars are the calendars and time zones of services; nil means none.
	calendars func() (*calendar.Calendars, error)
	trainer   trainer.Config
	inference jobs.Func
	// begin is the first run. If it is nil, backfill is the length of the history
	// that the first run reads.
	begin    *workflows.Request
	backfill time.Duration
	// access is nil if everybody may do everything.
	access *access.Cache
	login  api.Login
	// retention configures what the store keeps.
	retention artifact.SweepOptions
	sweeps    *controller.Retention   // nil if nothing is deleted unasked
	notify    func(controller.Notice) // optional
	// run runs the environment until ctx ends. It is optional.
	run func(ctx context.Context) error
}

type registerer = prometheus.Registerer

// loop is a control loop that runs until ctx ends, and says whether it is stuck.
type loop interface {
	Run(ctx context.Context) error
	Live() error
}

// Run implements selfscale serve. It returns when ctx ends, or after a fatal error.
func Run(ctx context.Context, o cli.ServeOptions, c cli.Console, version string) error {
	// In a demonstration, minutes pass in fractions of a second, so the log has only
	// warnings and errors.
	least := slog.LevelInfo
	if o.Demo {
		least = slog.LevelWarn
	}
	log := slog.New(slog.NewTextHandler(c.Log, &slog.HandlerOptions{Level: least}))
	if o.LogFormat == cli.JSONOutput {
		log = slog.New(slog.NewJSONHandler(c.Log, nil))
	}
	command.Adopt(log)
	w, err := newWorld(o, log)
	if err != nil {
		return err
	}
	store, err := openStore(ctx, o, w.clock, log)
	if err != nil {
		return err
	}
	defer store.Close()
	tracer, err := tracing.Start(ctx, "selfscale", version, log)
	if err != nil {
		return err
	}
	defer func() {
		if err := tracer.Close(); err != nil {
			log.Warn("traces are lost", "error", err)
		}
	}()
	s, err := newServer(o, w, store, tracer.Runs(), version, log)
	if err != nil {
		return err
	}
	defer s.close()
	return s.run(ctx, c, tracer)
}

func newWorld(o cli.ServeOptions, log *slog.Logger) (*world, error) {
	if o.Demo {
		return demoWorld(o)
	}
	config, namespace, err := cluster.Config(o.Kubeconfig, o.Context)
	if err != nil {
		return nil, err
	}
	client, err := cluster.NewClient(config)
	if err != nil {
		return nil, err
	}
	return clusterWorld(o, client, namespace, log)
}

// openStore opens the store in a folder or at a URL. Without either, the store of a
// demonstration is in memory.
func openStore(ctx context.Context, o cli.ServeOptions, c clock.Clock, log *slog.Logger) (*artifact.Store, error) {
	options := artifact.Options{
		Clock: c,
		OnInvalidHead: func(h artifact.InvalidHead) {
			log.Warn("head passed over", "pipeline", string(h.Pipeline), "number", h.Number, "error", h.Err)
		},
	}
	if o.Data == "" {
		return artifact.New(membucket.New(c), options), nil
	}
	location, err := stores.URL(o.Data)
	if err != nil {
		return nil, err
	}
	return openEvenIfFull(ctx, location, options)
}

// server has all parts of the process.
type server struct {
	options    cli.ServeOptions
	world      *world
	store      *artifact.Store
	pipelines  *embedded.Pipelines
	controller loop
	view       *view.View
	api        *api.Server
	metrics    *prometheus.Registry
	version    string
	log        *slog.Logger
}

func newServer(o cli.ServeOptions, w *world, store *artifact.Store, runs *tracing.Runs, version string, log *slog.Logger) (_ *server, err error) {
	s := &server{options: o, world: w, store: store, metrics: prometheus.NewRegistry(), version: version, log: log}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	served := api.Config{Prices: o.Page.Prices}
	w.connect(&served, store)
	historyDays := func(ctx context.Context) (int, error) {
		v, err := served.TrainValues.TrainValues(ctx)
		return v.History, err
	}
	s.pipelines, err = embedded.New(embedded.Config{
		Store: store, Collector: w.collector, Backfill: w.backfill, HistoryDays: historyDays, Calendars: w.calendars, Trainer: w.trainer, Inference: w.inference,
		Step: runs.Step, Version: version, KeepRuns: 500, Clock: w.clock, Log: log,
	})
	if err != nil {
		return s, err
	}
	plans, err := plans(w.simulation != nil)
	if err != nil {
		return s, err
	}
	if err := w.retain(o.Retention); err != nil {
		return s, err
	}
	s.controller, err = w.control(controller.Config{
		Loads: w.loads, Runs: s.pipelines.Submitter(), Pipelines: workflows.All(), Plans: plans, Retention: w.sweeps,
		Store:    func(context.Context) (*artifact.Store, error) { return store, nil },
		Backfill: w.backfill, Notify: w.notify, Version: version, Clock: w.clock, Logger: log,
	}, &served, s.metrics)
	if err != nil {
		return s, err
	}
	// With a fast clock, the views are updated more often, and go on while it stands still.
	looks := view.Options{Every: 5 * time.Second, Clock: w.clock, Log: log}
	refresh := 15 * time.Second
	if w.simulation != nil {
		looks.Every, looks.Clock, refresh = 300*time.Millisecond, told{now: w.clock}, 300*time.Millisecond
	}
	if s.view, err = view.New(store, looks); err != nil {
		return s, err
	}
	s.api, err = api.New(api.Config{
		View: s.view, Services: served.Services, TrainValues: served.TrainValues, Submitter: runs.Submitter(s.pipelines.Submitter()), Pipelines: workflows.All(),
		Records: records{record.NewReader(store)}, Sweep: s.sweep, Rollback: s.rollBack, Access: w.access, Page: web.Handler(""), Hosts: s.hosts(),
		Login: w.login, ScalingEvents: served.ScalingEvents, Live: s.controller.Live, Measuring: served.Measuring, Prices: o.Page.Prices, Version: version, Refresh: refresh, Simulation: w.simulation, Clock: w.clock, Metrics: s.metrics, Log: log,
	})
	if err != nil {
		return s, err
	}
	s.metrics.MustRegister(command.BuildInfo("selfscale", version), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return s, nil
}

// hosts returns the host names that a server without access control accepts. A
// foreign web page in this machine's browser can therefore not reach it.
func (s *server) hosts() []string {
	if len(s.options.AllowedHosts) > 0 {
		return s.options.AllowedHosts
	}
	host, _, err := net.SplitHostPort(s.options.Listen)
	if s.world.access != nil || err != nil || host == "" {
		return nil
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return nil
	}
	return []string{"localhost", "127.0.0.1", "::1", host}
}

// told is a clock that tells the time of another one, and waits in real time.
type told struct {
	clock.RealClock
	now clock.PassiveClock
}

// Now implements [clock.PassiveClock].
func (t told) Now() time.Time { return t.now.Now() }

// Since implements [clock.PassiveClock].
func (t told) Since(at time.Time) time.Duration { return t.now.Since(at) }

// plans returns the default schedules: measuring and deciding every quarter of an
// hour, training every night. With a simulated clock, a late run may start later.
func plans(simulated bool) ([]controller.Plan, error) {
	deadline := 10 * time.Minute
	if simulated {
		deadline = time.Hour
	}
	var out []controller.Plan
	for _, p := range []struct{ pipeline, cron string }{{"cycle", "*/15 * * * *"}, {"train", "5 0 * * *"}} {
		s, err := schedule.Parse([]string{p.cron}, "")
		if err != nil {
			return nil, err
		}
		out = append(out, controller.Plan{Pipeline: p.pipeline, Schedule: s, Deadline: deadline})
	}
	return out, nil
}

func (s *server) sweep(ctx context.Context) (int, error) {
	report, err := s.store.Sweep(ctx, s.world.retention)
	return len(report.Deleted), err
}

func (s *server) rollBack(ctx context.Context, from uint64, r wire.Rollback) (wire.RolledBack, error) {
	return rollback.Roll(ctx, s.store, s.version, s.world.clock.Now(), from, r)
}

// run serves until ctx ends. It prints the address after it has begun to listen.
func (s *server) run(ctx context.Context, c cli.Console, tracer *tracing.Tracer) error {
	var listeners [3]net.Listener
	for i, x := range []struct{ flag, address string }{
		{"--listen", s.options.Listen}, {"--metrics-listen", s.options.MetricsListen}, {"--keda-listen", s.options.KEDAListen},
	} {
		if i > 0 && x.address == "" {
			continue
		}
		listener, err := net.Listen("tcp", x.address)
		if err != nil {
			return schemas.Errorf(schemas.CodeUnavailable, "%s: %w", x.flag, err)
		}
		defer listener.Close() // it may already be closed
		listeners[i] = listener
	}
	if err := s.begin(ctx); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		return listen.Serve(ctx, tracer.Handler(s.api), listen.On{Listener: listeners[0], Log: s.log})
	})
	if metrics := listeners[1]; metrics != nil {
		mux := http.NewServeMux()
		mux.Handle("GET /metrics", promhttp.HandlerFor(s.metrics, promhttp.HandlerOpts{ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelError)}))
		group.Go(func() error { return listen.Serve(ctx, mux, listen.On{Listener: metrics, Log: s.log}) })
	}
	if keda := listeners[2]; keda != nil {
		group.Go(func() error {
			return externalscaler.Serve(ctx, &externalscaler.Scaler{Floor: s.api.Floor}, keda, nil)
		})
	}
	group.Go(func() error { return s.controller.Run(ctx) })
	group.Go(func() error { s.api.Run(ctx); return nil })
	group.Go(func() error { s.watchVolume(ctx); return nil })
	if s.world.run != nil {
		group.Go(func() error { return s.world.run(ctx) })
	}
	if err := s.api.Refresh(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("the store cannot be read yet", "error", err)
	}
	fmt.Fprintf(c.Out, "self-scaling is at http://%s/ (Ctrl-C ends it)\n", listeners[0].Addr())
	return group.Wait()
}

// begin starts the first run.
func (s *server) begin(ctx context.Context) error {
	if s.world.begin == nil {
		return nil
	}
	run, err := s.pipelines.Submitter().Submit(ctx, *s.world.begin)
	if err == nil {
		run, err = s.pipelines.Submitter().Wait(ctx, run.ID)
	}
	if err == nil && run.Phase != workflows.Succeeded {
		err = schemas.Errorf(schemas.CodeUnavailable, "run %s is %s: %s", run.ID, run.Phase, run.Message)
	}
	return err
}

func (s *server) close() {
	if s.view != nil {
		s.view.Close()
	}
	if s.pipelines != nil {
		s.pipelines.Close()
	}
}
