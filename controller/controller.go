// Package controller has the control loop of an installation. The loop discovers components, publishes
// their state, starts the pipelines when they are due, and releases floors that are no longer justified.
//
// The loop works on interfaces: a [Cluster], a [workflows.Submitter], the store and a clock. A program
// chooses the implementations: Kubernetes with Argo Workflows or with Jobs, or a simulated cluster in
// one process.
//
// # Tasks
//
// The tasks run in parallel. Each has a time limit, so a task that hangs or fails does not delay the
// others:
//
//	guard        every minute,  releases floors that have expired, and floors of components
//	             and soon after that are gone or no longer in mode Auto; restores floors that
//	             a change       somebody has removed; writes the next floor of a decision when
//	                            its time has come. It needs only the cluster, and works while
//	                            Argo and the store do not.
//	pending      after a run,   writes the floors that the run could not write, with a backoff for
//	             until done     each one, see [PendingWriter]
//	live         after each     computes and writes the floors that the usage of the last minutes
//	             reading        asks for, and looks for pods at a ceiling, see package live
//	components   every minute,  creates a policy for each new service; updates the status of
//	             and soon after policies; finds components that were switched on
//	             a change
//	store        every minute   reads the decisions and the accuracy of the forecasts
//	balance      after new      writes what self-scaling has changed on the running day, see
//	             samples        package balance
//	accuracy     every hour     decides whether a training is needed, see package accuracy
//	runs         every 30 s,    logs runs that have ended; starts runs that are due: see
//	             and when a run [Plan], the first run of an installation, trainings without a
//	             is due         schedule, see [Training], and an inference soon after a
//	                            component was switched on or changed, and the review of a day
//	admission    every minute   proves the webhook by a dry run
//	promotion    every minute   judges the results of mode Shadow, and switches to Auto where
//	                            the defaults ask for that, see package promotion
//	events       every minute,  plans the ScalingEvents, writes their floors and reports what it
//	             and in a ramp  observes. It needs the store only for forecasts.
//	sweep        by schedule    deletes old data from the store, see [Retention]
//
// # Restarts
//
// The controller keeps no state that it cannot read again. The run-id depends on the purpose of the run.
// A controller that restarts, or replaces another one, therefore asks for the same run and not for a
// second one. One controller at a time should run. Two of them do no harm, but count some events twice.
package controller

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/controller/accuracy"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/workflows"
)

// Config configures a [Controller]. Cluster, Runs and Store are required.
type Config struct {
	Cluster Cluster
	Runs    workflows.Submitter
	// Pipelines are the pipelines of Runs.
	Pipelines []workflows.Pipeline
	// Store returns the store, or an error while the store is not available. Each turn that needs
	// the store calls it.
	Store func(context.Context) (*artifact.Store, error)

	// Plans are the schedules of the pipelines.
	Plans []Plan
	// Suspended returns the names of further pipelines that are suspended. It is optional.
	Suspended func(context.Context) (map[string]bool, error)
	// Backfill is the length of the usage history that the first run of an installation reads. The
	// source of usage must have a history. With 0 there is no such run.
	Backfill time.Duration
	Training Training
	// Retention configures what the store keeps. If it is nil, the controller deletes nothing.
	Retention *Retention

	// Changed receives a value when an autoscaler or a policy has changed. The tasks guard and
	// components then run soon. It is optional.
	Changed <-chan struct{}

	// Usage has the readings for live floors, and Measured receives a value when it has new ones.
	// Both are optional.
	Usage    Usage
	Measured <-chan struct{}
	// Loads has the readings of the loads that policies name. It is nil without Prometheus.
	Loads Loads

	// Events carries out the ScalingEvents. It is optional.
	Events Events

	// Admission returns an error while the webhook that keeps floors does not work. It is optional.
	Admission func(context.Context) error

	// Notify receives the changes of state that matter to an operator. It is optional, and must
	// not block.
	Notify  func(Notice)
	Metrics *Metrics // optional
	// Version is the program's version, for the records of runs.
	Version string

	Clock  clock.Clock  // the default is the real one
	Logger *slog.Logger // the default discards everything
}

// Events is the task that carries out ScalingEvents.
type Events interface {
	// Turn does the work once, and returns when the next turn is due.
	Turn(ctx context.Context, now time.Time) (next time.Time, err error)
	// Watch calls kick whenever there is news for a turn, until ctx ends.
	Watch(ctx context.Context, kick func())
}

// Notice is an event for operators.
type Notice struct {
	// Namespace and Service name the service. Both are empty if the event concerns the whole
	// installation.
	Namespace, Service string
	Warning            bool
	Reason             string // one word, such as FloorExpired
	Message            string // one sentence
}

// Controller runs the control loop.
type Controller struct {
	config  Config
	metrics *Metrics
	tasks   []*task
	drift   accuracy.Drift // of the last turn of the task accuracy; no other task uses it
	// ledger and balanced belong to the task balance. Balanced is the end of the data of its
	// last table.
	ledger     balance.Ledger
	missing    missing                                   // belongs to the task components
	shortSince map[schemas.ComponentID]time.Time         // the same, see [State.noteShortfall]
	decided    map[schemas.ComponentID]*schemas.Decision // the same: the decisions that its last turn knew
	balanced   time.Time
	// followers and doubts belong to the task live.
	followers map[schemas.ComponentID]*follower
	doubts    map[schemas.ComponentID]doubt
	plateaus  atomic.Pointer[map[schemas.ComponentID]*plateau] // from its last turn

	mu    sync.Mutex
	facts facts // from the last turn of the task store
	// found are the components of the cluster at foundAt. It has first found them at firstLook.
	found              []Component
	foundAt, firstLook time.Time
	states             map[schemas.ComponentID]State // as last published
	demand             *demand                       // a training without a schedule that is due
	// shadows are the live floors that mode Auto would write, from the last turn of the task live.
	shadows map[schemas.ComponentID]schemas.LiveFloor
	// recheck asks the task store for another turn of the task components.
	recheck bool
	// switched are the components that a run should soon decide about.
	switched switched
}

// New returns a controller that does nothing before [Controller.Run]. It returns
// schemas.CodeInvalidConfig if the configuration is not valid.
func New(c Config) (*Controller, error) {
	if c.Cluster == nil || c.Runs == nil || c.Store == nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "controller: a cluster, a submitter and a store must be given")
	}
	if c.Training.Interval == 0 {
		c.Training.Interval = 6 * time.Hour
	}
	if c.Notify == nil {
		c.Notify = func(Notice) {}
	}
	if c.Metrics == nil {
		c.Metrics = NewMetrics(0)
	}
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	known := map[string]bool{}
	for _, p := range c.Pipelines {
		known[p.Name] = true
	}
	for i := range c.Plans {
		if err := c.Plans[i].validate(known); err != nil {
			return nil, err
		}
	}
	x := &Controller{config: c, metrics: c.Metrics, states: map[schemas.ComponentID]State{}}
	runs := newRuns(x)
	x.tasks = []*task{
		{name: "guard", every: time.Minute, timeout: 2 * time.Minute, turn: x.guard},
		{name: "components", every: time.Minute, rest: componentsRest, timeout: time.Minute, turn: x.components},
		x.task("store", x.readStore),
		{name: "balance", every: reviewInterval, timeout: balanceTimeout, turn: x.today},
		{name: "accuracy", every: reviewInterval, timeout: reviewTimeout, turn: x.review},
		{name: "runs", every: runsInterval, timeout: time.Minute, turn: runs.turn},
	}
	if _, ok := c.Cluster.(PendingWriter); ok {
		x.tasks = append(x.tasks, &task{name: "pending", every: time.Minute, timeout: 2 * time.Minute, turn: x.writePending})
	}
	if c.Events != nil {
		x.tasks = append(x.tasks, &task{name: "events", every: time.Minute, rest: time.Second, timeout: 2 * time.Minute, turn: c.Events.Turn})
	}
	if c.Admission != nil {
		x.tasks = append(x.tasks, x.task("admission", func(ctx context.Context, _ time.Time) error { return c.Admission(ctx) }))
	}
	if c.Usage != nil {
		x.tasks = append(x.tasks, x.task("live", x.live))
	}
	if cluster, ok := c.Cluster.(promoter); ok {
		p := &promotions{Controller: x, cluster: cluster}
		x.tasks = append(x.tasks, &task{name: "promotion", every: time.Minute, timeout: promotionTimeout, turn: p.turn})
	}
	if c.Retention != nil {
		if err := c.Retention.Validate(); err != nil {
			return nil, fmt.Errorf("retention: %w", err)
		}
		s := &sweeps{Controller: x}
		x.tasks = append(x.tasks, &task{name: "sweep", every: sweepInterval, timeout: sweepTimeout, turn: s.turn})
	}
	for _, t := range x.tasks {
		t.kicked = make(chan struct{}, 1)
	}
	return x, nil
}

func (c *Controller) task(name string, turn func(context.Context, time.Time) error) *task {
	return &task{name: name, every: time.Minute, timeout: time.Minute, turn: func(ctx context.Context, now time.Time) (time.Time, error) {
		return time.Time{}, turn(ctx, now)
	}}
}

// Run runs the tasks until ctx ends. A turn that is cut short is safe: the next controller repeats it.
func (c *Controller) Run(ctx context.Context) {
	var all sync.WaitGroup
	for _, t := range c.tasks {
		all.Go(func() { c.loop(ctx, t) })
	}
	all.Go(func() { c.follow(ctx) })
	if c.config.Events != nil {
		all.Go(func() { c.config.Events.Watch(ctx, func() { c.kick("events") }) })
	}
	all.Wait()
}

// pause is the time for which changes are gathered. A client often makes a change in two steps.
const pause = time.Second

// componentsRest is the shortest time between two turns of the task components, which lists all pods. A
// run that writes many floors makes many changes.
const componentsRest = 5 * time.Second

// follow runs the tasks guard and components soon after each change in the cluster, and the task live
// after each reading.
func (c *Controller) follow(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.config.Measured:
			c.kick("live")
			continue
		case <-c.config.Changed:
		}
		timer := c.config.Clock.NewTimer(pause)
		select {
		case <-ctx.Done():
		case <-timer.C():
			c.kick("guard")
			c.kick("components")
		}
		timer.Stop()
	}
}

// kick starts the next turn of a task at once.
func (c *Controller) kick(name string) {
	for _, t := range c.tasks {
		if t.name == name {
			select {
			case t.kicked <- struct{}{}:
			default: // a turn is already requested
			}
		}
	}
}
