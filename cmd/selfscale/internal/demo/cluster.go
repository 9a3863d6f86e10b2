package demo

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Repeats is the number of weeks for which the usage continues after the recording. Each
// of them repeats the last recorded week.
const Repeats = 52

// Cluster runs the workloads of the demonstration. Its clock moves only in
// [Cluster.Run].
type Cluster struct {
	sim   *sim.Cluster
	clock *clocktesting.FakeClock
	speed atomic.Uint64 // the bits of a float64
	// decided is the time of the newest run that has decided, in Unix seconds.
	decided atomic.Int64

	mu       sync.Mutex
	policies map[string]*v1alpha1.ScalingPolicy // by service
	paused   []string                           // services, and "" for all
	records  map[schemas.ComponentID]floor.Record
	shadows  map[schemas.ComponentID]*schemas.LiveFloor // the live floors of mode Shadow

	events        []storedEvent
	eventWrites   int
	eventsChanged chan struct{}
	periods       map[string][]schemas.EventPeriod // by the name of the workload

	trainValues api.TrainValues

	file string // the file with this state, or ""
}

// NewCluster returns the cluster at the beginning of the replay. All of its services are
// in mode Auto. If a file is given, the cluster reads its state from there and writes
// changes to it.
func NewCluster(file string) (*Cluster, error) {
	workloads, err := Workloads()
	if err != nil {
		return nil, err
	}
	for i := range workloads {
		repeat(&workloads[i], Repeats)
		realPods(&workloads[i])
	}
	return NewClusterOf(workloads, file)
}

// NewClusterOf is [NewCluster] for other workloads.
func NewClusterOf(workloads []sim.Workload, file string) (*Cluster, error) {
	simulation, err := sim.New(sim.Config{Start: ReplayStart}, workloads)
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		sim: simulation, clock: clocktesting.NewFakeClock(ReplayStart),
		policies: map[string]*v1alpha1.ScalingPolicy{}, records: map[schemas.ComponentID]floor.Record{},
		trainValues: api.DefaultTrainValues(), file: file, eventsChanged: make(chan struct{}, 1),
	}
	for _, id := range simulation.Components() {
		if c.policies[id.Service] == nil {
			mode := schemas.Auto
			p := &v1alpha1.ScalingPolicy{Spec: v1alpha1.ScalingPolicySpec{Service: id.Service, Settings: schemas.Settings{Mode: &mode}}}
			p.Name, p.ResourceVersion = id.Service, "1"
			c.policies[id.Service] = p
		}
	}
	c.SetSpeed(1)
	err = c.restore()
	c.Decided(c.clock.Now())
	return c, err
}

// repeat extends a workload's load by some weeks.
func repeat(w *sim.Workload, weeks int) {
	const week = 7 * 24 * 60
	for r, trace := range w.Demand {
		last := trace.Values[max(0, len(trace.Values)-week):]
		values := slices.Grow(slices.Clone(trace.Values), weeks*len(last))
		for range weeks {
			values = append(values, last...)
		}
		trace.Values = values
		w.Demand[r] = trace
	}
}

// Clock returns the clock of the cluster.
func (c *Cluster) Clock() clock.Clock { return c.clock }

// Source returns the source of usage.
func (c *Cluster) Source() *sim.Cluster { return c.sim }

// Speed returns the speed of the clock in [Cluster.Run]. It is 0 while the clock stands still.
func (c *Cluster) Speed() float64 { return math.Float64frombits(c.speed.Load()) }

// SetSpeed changes the speed of the clock.
func (c *Cluster) SetSpeed(speed float64) { c.speed.Store(math.Float64bits(speed)) }

// Decided tells the cluster that a run has decided about the present.
func (c *Cluster) Decided(now time.Time) { c.decided.Store(now.Unix()) }

const (
	// late is the time after a decision from which the clock waits for the next one, so that
	// what people see is as fresh as on a real cluster.
	late = 20 * time.Minute
	// patience is the longest time that it waits, for a run that fails.
	patience = 15 * time.Second
	// idle is the time between two looks at a clock that stands still.
	idle = 50 * time.Millisecond
)

// Run advances the clock in steps of a minute until ctx ends. The clock waits for runs that
// are late.
func (c *Cluster) Run(ctx context.Context) error {
	ticker := time.NewTimer(0)
	defer ticker.Stop()
	kept := time.NewTicker(keepEvery)
	defer kept.Stop()
	moved := time.Now()
	for {
		select {
		case <-ctx.Done():
			return c.keepTime()
		case <-kept.C:
			if err := c.keepTime(); err != nil {
				return err
			}
			continue
		case <-ticker.C:
		}
		speed := c.Speed()
		waits := c.sim.Now().Unix()-c.decided.Load() > int64(late/time.Second) && time.Since(moved) < patience
		if speed <= 0 || waits {
			ticker.Reset(idle)
			continue
		}
		moved = time.Now()
		ticker.Reset(time.Duration(float64(time.Minute) / speed))
		if err := c.Step(); err != nil {
			return err
		}
	}
}

// Step advances the clock by a minute.
func (c *Cluster) Step() error {
	err := c.sim.Step(c.sim.Now().Add(time.Minute))
	c.clock.SetTime(c.sim.Now())
	return err
}

// base returns the policy without any settings.
func (c *Cluster) base(id schemas.ComponentID) schemas.Policy {
	p := Catalog{Cluster: c.sim}.Policy(id)
	if p.Mode != schemas.Off {
		p.Mode = schemas.Shadow
	}
	return p
}

// Policy implements the inference step's catalog.
func (c *Cluster) Policy(id schemas.ComponentID) schemas.Policy {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.policy(id)
}

func (c *Cluster) policy(id schemas.ComponentID) schemas.Policy {
	base := c.base(id)
	p := c.policies[id.Service]
	if p == nil || c.sim.Workload(id) == nil {
		return base
	}
	policy, err := p.Policy(id.Component, base)
	if err != nil { // only valid policies are stored
		return base
	}
	policy.Events = c.periods[id.String()]
	floor.Confine(&policy, base.MinReplicas, base.MaxReplicas)
	if c.isPaused(id.Service) {
		policy.Mode = schemas.Off
	}
	return policy
}

// Moves implements the inference step's catalog: the controller is part of the program.
func (c *Cluster) Moves(_, _ time.Time) bool { return true }

// Target implements the inference step's catalog.
func (c *Cluster) Target(id schemas.ComponentID) *framework.Target {
	t := c.sim.Target(id)
	if t != nil {
		t.MaxReplicas = c.sim.Workload(id).MaxReplicas
	}
	return t
}

// Discover implements [controller.Cluster].
func (c *Cluster) Discover(context.Context) ([]controller.Component, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []controller.Component
	for _, id := range c.sim.Components() {
		target := c.sim.Target(id)
		x := controller.Component{ID: id, Mode: c.policy(id).Mode, Target: target.Kind + "/" + target.Name, Replicas: target.CurrentReplicas}
		w := c.sim.Workload(id)
		x.Least, x.Most = w.MinReplicas, w.MaxReplicas
		if least, _, err := c.sim.Bounds(id); err == nil {
			x.MinReplicas = &least
		}
		r := c.read(id)
		x.Held, x.Live, x.Paused = r.Recorded, r.Live, c.isPaused(id.Service)
		x.Event = eventOf(&r)
		if f := r.Fields[floor.MinReplicas]; f.Desired > f.Own {
			x.Floor, x.Expires = x.MinReplicas, r.Expires
		}
		out = append(out, x)
	}
	return out, nil
}

// Publish implements [controller.Cluster]. It keeps only the live floors of mode Shadow.
func (c *Cluster) Publish(_ context.Context, states []controller.State) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shadows = map[schemas.ComponentID]*schemas.LiveFloor{}
	for i := range states {
		if s := &states[i]; s.Mode == schemas.Shadow {
			c.shadows[s.ID] = s.Live
		}
	}
	return 0, nil
}

// Recent implements [controller.Usage]. Like the autoscalers, it knows the usage of the minute before.
func (c *Cluster) Recent(id schemas.ComponentID) ([]float64, time.Time) {
	u, _ := c.sim.Measured(id, 60)
	return u.CPU, u.Start.Add(59 * time.Minute)
}

// RecentUtilization implements [controller.Utilization].
func (c *Cluster) RecentUtilization(id schemas.ComponentID) []float64 {
	u, setup := c.sim.Measured(id, 60)
	for i := range u.CPU {
		u.CPU[i] /= u.Ready[i] * setup.Requests[schemas.CPU]
	}
	return u.CPU
}
