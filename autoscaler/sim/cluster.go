// Package sim is a simulated cluster in memory. Its clock moves only when the caller
// advances it. Each workload has a recorded load, a HorizontalPodAutoscaler and [Pods] whose
// usage depends on their number and age. A [Binder] closes the loop. The cluster tells a
// collector only what could be measured, and judges each minute by the true load.
package sim

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// Config describes a cluster. The zero value of every field but Start has a
// meaning.
type Config struct {
	// Start is where the clock stands at first, a whole minute, UTC.
	Start time.Time
	replay.Config
	// Workers is how many workloads are simulated at the same time: as many as
	// there are processors where it is 0. The result does not depend on it.
	Workers int
}

// Workload describes one component as the cluster runs it.
type Workload struct {
	Component schemas.ComponentID
	replay.Workload
	Pods Pods
	// Objective is nil if its latency is not measured.
	Objective *Objective
	// Kind and Name identify the workload; empty means a Deployment named
	// "service-component".
	Kind, Name string
}

// Minute is what happened to one component in one minute.
type Minute struct {
	Component schemas.ComponentID
	replay.Minute
	// Missed says that the workload has an [Objective], and has missed it.
	Missed bool
}

// Cluster is a simulated cluster. Its methods may be called from several
// goroutines, but not from an observer.
type Cluster struct {
	mu        sync.Mutex
	config    Config
	now       time.Time
	workloads []*workload // in the order of Component
	index     map[schemas.ComponentID]*workload
	observers []func(*Minute)
}

// New returns a cluster with its workloads running and the clock at
// config.Start.
func New(config Config, workloads []Workload) (*Cluster, error) {
	if config.Workers <= 0 {
		config.Workers = runtime.GOMAXPROCS(0)
	}
	config.Start = config.Start.UTC()
	if err := config.Complete(config.Start); err != nil {
		return nil, err
	}
	c := &Cluster{config: config, now: config.Start, index: make(map[schemas.ComponentID]*workload)}
	for i := range workloads {
		w := &workloads[i]
		if err := w.Component.Validate(); err != nil {
			return nil, err
		}
		if c.index[w.Component] != nil {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "workload %s must be given once", w.Component)
		}
		running, err := newWorkload(&c.config, w)
		if err != nil {
			return nil, fmt.Errorf("workload %s: %w", w.Component, err)
		}
		c.index[w.Component] = running
		c.workloads = append(c.workloads, running)
	}
	slices.SortFunc(c.workloads, func(a, b *workload) int { return a.Component.Compare(b.Component) })
	return c, nil
}

// Now returns where the clock stands. With [Cluster.Since] it makes the
// cluster a clock.PassiveClock.
func (c *Cluster) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

// Since returns the time from t to where the clock stands.
func (c *Cluster) Since(t time.Time) time.Duration { return c.Now().Sub(t) }

// Observe has f called for every minute that Step completes: for each component
// in their order, one component's minutes in theirs. The Minute is f's only
// during the call.
func (c *Cluster) Observe(f func(*Minute)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observers = append(c.observers, f)
}

// stretch is how much is simulated before the observers are told, so that what
// waits for them stays small.
const stretch = 6 * time.Hour

// Step moves the clock to a whole minute that is not in the past.
func (c *Cluster) Step(to time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if to.Before(c.now) || !to.Equal(to.Truncate(time.Minute)) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "the clock must move to a whole minute after %s, but was told to move to %s", c.now.Format(time.RFC3339), to.Format(time.RFC3339Nano))
	}
	for c.now.Before(to) {
		next := c.now.Add(stretch)
		if next.After(to) {
			next = to.UTC()
		}
		var group errgroup.Group
		group.SetLimit(c.config.Workers)
		for _, w := range c.workloads {
			group.Go(func() error {
				w.run(next, len(c.observers) > 0)
				return nil
			})
		}
		_ = group.Wait() // a simulation has no way to fail
		c.now = next
		for _, w := range c.workloads {
			for i := range w.minutes {
				for _, f := range c.observers {
					f(&w.minutes[i])
				}
			}
			w.minutes = w.minutes[:0]
		}
	}
	return nil
}

// Components lists the components in their order.
func (c *Cluster) Components() []schemas.ComponentID {
	ids := make([]schemas.ComponentID, len(c.workloads))
	for i, w := range c.workloads {
		ids[i] = w.Component
	}
	return ids
}

// Workload returns the description of a component, nil where there is none of
// that name. It must not be changed.
func (c *Cluster) Workload(id schemas.ComponentID) *Workload {
	if w := c.index[id]; w != nil {
		return &w.Workload
	}
	return nil
}

// Target returns the workload behind a component as an autoscaler finds it, nil
// where there is none.
func (c *Cluster) Target(id schemas.ComponentID) *framework.Target {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.index[id]
	if w == nil {
		return nil
	}
	t := &framework.Target{APIVersion: "apps/v1", Kind: w.Kind, Name: w.Name, Scalable: true, CurrentReplicas: w.replicas}
	if t.Kind == "" {
		t.Kind = "Deployment"
	}
	if t.Name == "" {
		t.Name = id.Service + "-" + id.Component
	}
	return t
}

// Bounds returns the bounds that a component's autoscaler has now.
func (c *Cluster) Bounds(id schemas.ComponentID) (minReplicas, maxReplicas int32, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.index[id]
	if w == nil {
		return 0, 0, schemas.Errorf(schemas.CodeNotFound, "no workload %s in the cluster", id)
	}
	if b := w.delayed; b != nil {
		return b.minReplicas, b.maxReplicas, nil
	}
	return w.spec.MinReplicas, w.spec.MaxReplicas, nil
}

// SetBounds writes the bounds of a component's autoscaler, as a change of the
// object's spec would. They take effect at the next sync.
func (c *Cluster) SetBounds(id schemas.ComponentID, minReplicas, maxReplicas int32) error {
	return c.SetBoundsAfter(id, minReplicas, maxReplicas, 0)
}

// SetBoundsAfter is [Cluster.SetBounds] for bounds that the autoscaler sees only after a delay. They
// replace earlier ones that it has not seen yet.
func (c *Cluster) SetBoundsAfter(id schemas.ComponentID, minReplicas, maxReplicas int32, delay time.Duration) error {
	return c.change(id, func(w *workload) error {
		if minReplicas < min(1, w.MinReplicas) || maxReplicas < minReplicas || maxReplicas > schemas.MaxReplicas {
			return schemas.Errorf(schemas.CodeInvalidConfig, "minReplicas and maxReplicas must be from 1 to %d and in order, but are %d and %d", schemas.MaxReplicas, minReplicas, maxReplicas)
		}
		w.delayed = &bounds{minReplicas, maxReplicas, w.now + delay}
		w.seeBounds()
		return nil
	})
}

// Tune gives a component's autoscaler another target CPU utilization, and another stabilization
// window in seconds. 0 gives its own back.
func (c *Cluster) Tune(id schemas.ComponentID, target float64, window int32) error {
	return c.change(id, func(w *workload) error {
		w.tune(target, window)
		return nil
	})
}

// SetPods changes how the pods of a component behave, as a new version of its program may.
func (c *Cluster) SetPods(id schemas.ComponentID, p Pods) error {
	return c.change(id, func(w *workload) error {
		err := p.validate()
		if err == nil {
			w.Pods = p
		}
		return err
	})
}

func (c *Cluster) change(id schemas.ComponentID, change func(*workload) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.index[id]
	if w == nil {
		return schemas.Errorf(schemas.CodeNotFound, "no workload %s in the cluster", id)
	}
	if err := change(w); err != nil {
		return fmt.Errorf("workload %s: %w", id, err)
	}
	return nil
}

// Totals returns what has happened to a component since the start.
func (c *Cluster) Totals(id schemas.ComponentID) (replay.Totals, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.index[id]
	if w == nil {
		return replay.Totals{}, schemas.Errorf(schemas.CodeNotFound, "no workload %s in the cluster", id)
	}
	return w.totals, nil
}
