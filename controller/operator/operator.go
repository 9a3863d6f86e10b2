// Package operator wires the control loop to a Kubernetes cluster: the cache, the sampler, the webhook, Events,
// ScalingEvents and the liveness check. The controller of the chart and selfscale serve both run an [Operator].
package operator

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/cluster/usage"
	"github.com/self-scaling/self-scaling/controller/internal/events"
	"github.com/self-scaling/self-scaling/controller/internal/services"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Options describe an installation. Client names its namespace. Client and Log are required.
type Options struct {
	Client *cluster.Client
	Scope  cluster.Scope
	Prices wire.Prices
	Log    *slog.Logger

	// Pod is the name of the pod to which Events about the installation are attached.
	Pod string
	// Prometheus means that the collector asks Prometheus, so that the sampler serves only real-time floors.
	Prometheus bool
	// Webhook is the name of the chart's MutatingWebhookConfiguration, which is served at WebhookPort. It is optional.
	Webhook     string
	WebhookPort int
	// Elect calls lead for each term in which this replica leads, and Relieved reports whether another one goes
	// on afterwards. Without them, this is the only controller.
	Elect    func(ctx context.Context, lead func(context.Context)) error
	Relieved func(context.Context) bool
}

// Operator is the controller of an installation.
type Operator struct {
	// Sampler reads the usage of pods, in every replica.
	Sampler *usage.Sampler

	options Options
	state   *clusterstate.Cluster
	notices *clusterstate.Events
	checks  *events.Service
	config  controller.Config
	leading atomic.Pointer[controller.Controller] // nil while another replica leads
}

// New returns an operator that needs [Operator.Configure]. It makes no request.
func New(o Options) *Operator {
	return &Operator{
		options: o, state: clusterstate.New(o.Client, clusterstate.Options{Scope: o.Scope, Log: o.Log}),
		Sampler: usage.New(o.Client, usage.Options{Scope: o.Scope, RecentOnly: o.Prometheus, Log: o.Log}),
	}
}

// Configure takes the pipelines, schedules and store of the control loop, adds all that comes from the cluster,
// and registers the metrics.
func (o *Operator) Configure(c controller.Config, metrics prometheus.Registerer) (err error) {
	client, scope := o.options.Client, o.options.Scope
	o.notices, err = clusterstate.NewEvents(o.state, client.Installation, o.options.Pod)
	if err != nil {
		return err
	}
	runner := events.NewRunner(o.options.events(o.state, c.Store))
	c.Cluster, c.Changed = o.state, o.state.Changed()
	c.Usage, c.Measured = o.Sampler, o.Sampler.Measured()
	c.Admission = admission.Check(client, o.options.Webhook, scope.Namespaces...)
	c.Events, c.Notify, c.Metrics = runner, o.Notify, controller.NewMetrics(0)
	metrics.MustRegister(c.Metrics, runner)
	o.checks = events.NewService(o.options.events(o.state, c.Store))
	o.config = c
	_, err = controller.New(c)
	return err
}

// Run works until ctx ends. It then restores what is safe only while a controller runs.
func (o *Operator) Run(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer o.notices.Stop()
	defer all.Wait()
	defer cancel()
	all.Go(func() { o.Sampler.Run(ctx) })
	all.Go(func() {
		admission.RunOn(ctx, o.options.Client, o.options.Webhook, o.options.WebhookPort, o.options.Log)
	})
	if o.options.Elect == nil {
		o.lead(ctx)
	} else if err := o.options.Elect(ctx, o.lead); err != nil {
		return err
	}
	o.state.Leave(ctx, o.options.Relieved)
	return nil
}

// lead works for one term. Each has a controller with an empty memory, because another replica may have led since.
func (o *Operator) lead(ctx context.Context) {
	c, _ := controller.New(o.config) // Configure has checked it
	o.leading.Store(c)
	defer o.leading.Store(nil)
	defer o.config.Metrics.Clear()
	var all sync.WaitGroup
	all.Go(func() { o.state.Run(ctx) })
	c.Run(ctx)
	all.Wait()
}

// Notify reports a change as an Event of Kubernetes.
func (o *Operator) Notify(n controller.Notice) { o.notices.Notify(n) }

// Live returns an error if the control loop is stuck. A replica that does not lead has none.
func (o *Operator) Live() error {
	if c := o.leading.Load(); c != nil {
		return c.Live()
	}
	return nil
}

// CheckEvent returns a ScalingEvent with the status that it would get now. It tries the writes as a dry run.
func (o *Operator) CheckEvent(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	return o.checks.CheckNow(ctx, e)
}

func (o Options) events(state *clusterstate.Cluster, store func(context.Context) (*artifact.Store, error)) events.Options {
	return events.Options{Cluster: state.ScalingEvents(), Store: store, Planner: event.Planner(o.Prices), Clock: clock.RealClock{}, Log: o.Log}
}

// ConfigureAPI gives a REST API the workloads, policies, train values and ScalingEvents of a cluster. The API itself
// may not change autoscalers, so it leaves the checks of events to [Operator.CheckEvent], which check calls. Without
// that, they have no dry run.
func ConfigureAPI(c *api.Config, o Options, store *artifact.Store, check func(context.Context, schemas.ScalingEvent) (schemas.ScalingEvent, error)) {
	known := services.New(o.Client, o.Client.Installation, services.Options{Scope: o.Scope, Log: o.Log})
	state := clusterstate.New(o.Client, clusterstate.Options{Scope: o.Scope, Log: o.Log})
	service := events.NewService(o.events(state, func(context.Context) (*artifact.Store, error) { return store, nil }))
	service.Unprivileged, service.Controller = true, check
	c.Services, c.TrainValues, c.ScalingEvents = known, known, service
}

// Simulate gives the control loop and the REST API of a simulated cluster its ScalingEvents. Cluster, Store, Clock and
// Logger of the loop must be set. It does nothing for a cluster that has no events.
func Simulate(loop *controller.Config, c *api.Config, metrics prometheus.Registerer) {
	simulated, ok := loop.Cluster.(interface{ ScalingEvents() event.Cluster })
	if !ok {
		return
	}
	o := events.Options{Cluster: simulated.ScalingEvents(), Store: loop.Store, Planner: event.Planner(c.Prices), Clock: loop.Clock, Log: loop.Logger}
	runner := events.NewRunner(o)
	metrics.MustRegister(runner)
	loop.Events, c.ScalingEvents = runner, events.NewService(o)
}
