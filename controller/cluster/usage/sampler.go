// Package usage measures the usage of components through the metrics API
// (metrics.k8s.io). Once a minute, a [Sampler] adds up the usage of the pods of each
// component, and of CPU their demand: see [schemas.CPUReading].
// For each bucket it keeps the mean, the maximum and the number of readings.
// The metrics API has no history, so a Sampler knows only the time in which it ran. A
// long-running program samples and serves its readings ([Handler]), and a short one asks
// for them ([Remote]).
//
// A component whose workload is scaled to 0 has a reading of 0. A component whose pods
// have no metrics has no reading. A Sampler also reads the metric that an autoscaler
// scales on. It is unknown if the autoscaler does not report it.
//
// Once a minute, the API server has to list the objects of [cluster.Client.Pods], and
// the metrics of all pods, which the metrics API always returns in one piece.
package usage

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metricsv1beta1 "k8s.io/metrics/pkg/apis/metrics/v1beta1"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/namespaces"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	interval = time.Minute     // between two readings
	keep     = 6 * time.Hour   // age at which a bucket is dropped
	stale    = 5 * time.Minute // age at which a pod's metrics no longer count as a reading
)

// Options configure a [Sampler].
type Options struct {
	Scope cluster.Scope
	// RecentOnly means that the samples come from another source. The sampler then keeps only what
	// [Sampler.Recent] returns, and warns of a failure only when it begins.
	RecentOnly bool
	Clock      clock.Clock  // the default is the real one
	Log        *slog.Logger // the default is slog.Default()
}

// Sampler is a [schemas.UsageSource] that measures while Run runs.
type Sampler struct {
	client   *cluster.Client
	opts     Options
	measured chan struct{}

	mu       sync.Mutex
	buckets  map[time.Time]*bucket
	recent   recent
	trackers map[schemas.ComponentID]*tracker
	failure  error // of the last reading
}

var _ schemas.UsageSource = (*Sampler)(nil)

// bucket has the readings between its start and the start of the next one.
type bucket struct {
	components map[schemas.ComponentID]*total
	readings   int   // that succeeded
	err        error // of the last one that did not
}

// New returns a sampler that has measured nothing yet.
func New(client *cluster.Client, opts Options) *Sampler {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	if opts.Log == nil {
		opts.Log = slog.Default()
	}
	return &Sampler{client: client, opts: opts, measured: make(chan struct{}, 1), buckets: map[time.Time]*bucket{}}
}

// Run measures at every full interval until ctx ends. It logs a reading that fails, and
// continues with the next one.
func (s *Sampler) Run(ctx context.Context) {
	failed := false
	for {
		now := s.opts.Clock.Now()
		next := now.Truncate(interval).Add(interval)
		timer := s.opts.Clock.NewTimer(next.Sub(now))
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-timer.C():
		}
		// A server that hangs must not delay the next reading.
		one, cancel := context.WithTimeout(ctx, interval)
		missing, err := s.Read(one)
		cancel()
		switch {
		case ctx.Err() != nil:
			return
		case s.opts.RecentOnly && (err == nil || failed):
		case err != nil:
			s.opts.Log.Warn("usage was not read", "error", err)
		case len(missing) > 0:
			s.opts.Log.Info("pods without metrics; their components have no reading", "components", len(missing), "first", missing[0])
		}
		failed = err != nil
	}
}

// Read takes one reading now. It returns the components without a reading, sorted. They
// have a Ready pod whose metrics are missing or outdated. A total without that pod would
// look like a drop in usage. Of a pod that is not Ready, only the memory counts.
func (s *Sampler) Read(ctx context.Context) (missing []schemas.ComponentID, err error) {
	now := s.opts.Clock.Now().UTC()
	found, missing, err := s.read(ctx, now)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = err
	if err == nil {
		s.trackers = trackDemand(s.trackers, found, now)
	}
	s.recent.add(now.Truncate(interval), found)
	select {
	case s.measured <- struct{}{}:
	default: // the receiver has yet to take the last one
	}
	if s.opts.RecentOnly {
		return missing, err
	}
	start := now.Truncate(schemas.DefaultStep)
	maps.DeleteFunc(s.buckets, func(t time.Time, _ *bucket) bool { return t.Before(start.Add(-keep)) })
	b := s.buckets[start]
	if b == nil {
		b = &bucket{components: map[schemas.ComponentID]*total{}}
		s.buckets[start] = b
	}
	if err != nil {
		b.err = err
		return nil, err
	}
	b.readings++
	earlier := cmp.Or(s.buckets[start.Add(-schemas.DefaultStep)], b)
	for id, r := range found {
		if b.components[id] == nil {
			b.components[id] = &total{}
		}
		b.components[id].add(int(now.Sub(start)/interval), r, earlier.components[id])
	}
	return missing, nil
}

// Failure returns the error of the last reading. It is nil if the samples come from another source.
func (s *Sampler) Failure() error {
	if s.opts.RecentOnly {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure
}

// reading is the reading of one component.
type reading struct {
	replicas int32              // all pods
	ready    int32              // those that are Ready
	cpu      schemas.CPUReading // of those of them that have metrics
	demand   float64            // cores, see [trackDemand]
	startCPU float64            // the most cores of a pod that is not Ready
	floor    int32              // minReplicas of the autoscaler
	setup    *schemas.Setup
	requests schemas.Requests
	usage    map[schemas.Resource]float64 // nil if that of a pod is missing
	metric   *schemas.Metric              // the metric of the autoscaler, or nil
}

// tracker is what the earlier readings of a component tell about the next one.
type tracker struct {
	demand schemas.DemandTracker
	starts startup.Meter
}

// trackDemand sets the CPU demand and the warm-up of each reading, and returns the trackers for the next minute.
func trackDemand(before map[schemas.ComponentID]*tracker, found map[schemas.ComponentID]*reading, now time.Time) map[schemas.ComponentID]*tracker {
	after := make(map[schemas.ComponentID]*tracker, len(found))
	for id, r := range found {
		t := before[id]
		if t == nil {
			t = &tracker{}
		}
		if r.mostlyMeasured() {
			t.starts.Add(&r.cpu, now)
			r.demand = t.demand.Next(r.cpu.Demand(), r.cpu.Warm, r.cpu.Settled, now)
			if r.usage != nil {
				r.usage[schemas.CPU] = r.demand
			}
		}
		if r.setup != nil && !t.starts.Noted(r.setup) {
			setup := *r.setup
			t.starts.Note(&setup)
			r.setup = &setup
		}
		after[id] = t
	}
	return after
}

// mostlyMeasured reports whether at least half of the Ready pods have metrics.
func (r *reading) mostlyMeasured() bool { return r.cpu.Ready > 0 && 2*r.cpu.Ready >= r.ready }

type podKey struct{ namespace, name string }

func (s *Sampler) read(ctx context.Context, now time.Time) (map[schemas.ComponentID]*reading, []schemas.ComponentID, error) {
	found := map[schemas.ComponentID]*reading{}
	type pod struct {
		of    *reading
		ready bool
		since time.Time
	}
	pods := map[podKey]pod{}
	all, components, err := s.client.Pods(ctx, s.opts.Scope)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range all {
		r := found[p.Component]
		if r == nil {
			r = &reading{requests: components[p.Component].Requests, usage: map[schemas.Resource]float64{}}
			found[p.Component] = r
		}
		r.replicas++
		if p.Ready {
			r.ready++
			// During a rollout the limits may differ. The highest counts, and none is the highest.
			if limit := p.Limits[schemas.CPU]; r.ready == 1 || limit == 0 || r.cpu.Limit > 0 && limit > r.cpu.Limit {
				r.cpu.Limit = limit
			}
		}
		pods[podKey{p.Namespace, p.Name}] = pod{r, p.Ready, p.ReadySince}
	}
	if err := s.metrics(ctx, func(m *metricsv1beta1.PodMetrics) {
		key := podKey{m.Namespace, m.Name}
		p, ok := pods[key]
		if !ok || now.Sub(m.Timestamp.Time) > stale || len(m.Containers) == 0 {
			return
		}
		cpu, ok := containers(m, schemas.CPU)
		memory, both := containers(m, schemas.Memory)
		if !ok || !both {
			return
		}
		if p.ready {
			p.of.cpu.Add(cpu, now.Sub(p.since))
		} else {
			p.of.startCPU = max(p.of.startCPU, cpu)
		}
		p.of.usage[schemas.Memory] += memory
		delete(pods, key) // a page may contain a pod twice after a change
	}); err != nil {
		return nil, nil, err
	}
	for _, p := range pods {
		if p.ready {
			p.of.usage = nil
		}
	}
	for id, c := range components {
		if c.Asleep {
			found[id] = &reading{requests: c.Requests, usage: map[schemas.Resource]float64{schemas.CPU: 0, schemas.Memory: 0}}
			if c.Metric != nil {
				c.Metric.Usage = &schemas.Usage{Count: 1}
			}
		}
		if r := found[id]; r != nil {
			r.metric, r.setup, r.floor = c.Metric, c.Setup, c.Floor
		}
	}
	var missing []schemas.ComponentID
	for id, r := range found {
		if r.usage == nil {
			missing = append(missing, id)
		}
	}
	slices.SortFunc(missing, schemas.ComponentID.Compare)
	return found, missing, nil
}

// containers returns the total usage of a pod's containers. It returns false if the
// value of a container is missing or not plausible.
func containers(m *metricsv1beta1.PodMetrics, r schemas.Resource) (float64, bool) {
	var v float64
	for i := range m.Containers {
		q, ok := m.Containers[i].Usage[corev1.ResourceName(r)]
		if !ok {
			return 0, false
		}
		v += cluster.Quantity(&q, r)
	}
	return v, schemas.CheckQuantity(string(r), v, r.Limit()) == nil
}

// metrics lists the metrics of all pods in scope, page by page if the server supports
// pages. The usage of a namespace that refuses is missing.
func (s *Sampler) metrics(ctx context.Context, visit func(*metricsv1beta1.PodMetrics)) error {
	return namespaces.Unread{}.Each(s.opts.Scope.Namespaces, func(ns string) error {
		return cluster.Each(ctx, s.client, cluster.PodMetrics, ns, "metrics of pods", visit)
	})
}

// Samples implements [schemas.UsageSource] for the buckets that the sampler still has,
// with the sampler's own step. A missing reading stays missing, so a time without
// readings has no samples and is no error. But if every reading up to the newest
// complete bucket failed, Samples returns an error with [schemas.CodeUnavailable].
func (s *Sampler) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	if step != schemas.DefaultStep {
		return schemas.Errorf(schemas.CodeInvalidConfig, "step must be %s, the sampler's, but is %s", schemas.DefaultStep, step)
	}
	if err := s.failing(from, to); err != nil {
		return err
	}
	for start := from.UTC(); start.Before(to); start = start.Add(step) {
		if err := ctx.Err(); err != nil {
			return err
		}
		samples := s.bucket(start)
		for i := range samples {
			if err := add(&samples[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// failing returns an error if all readings up to now have failed.
func (s *Sampler) failing(from, to time.Time) error {
	if to.Before(s.opts.Clock.Now().Truncate(schemas.DefaultStep)) {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	for start, b := range s.buckets {
		switch {
		case start.Before(from) || !start.Before(to):
		case b.readings > 0:
			return nil
		case b.err != nil:
			err = b.err
		}
	}
	if err != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "usage from %s to %s was never read: %w", from.Format(time.RFC3339), to.Format(time.RFC3339), err)
	}
	return nil
}

// bucket returns the samples of the bucket with the given start, by component.
func (s *Sampler) bucket(start time.Time) []schemas.Sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.buckets[start]
	if b == nil {
		return nil
	}
	out := make([]schemas.Sample, 0, len(b.components))
	for _, id := range slices.SortedFunc(maps.Keys(b.components), schemas.ComponentID.Compare) {
		out = append(out, b.components[id].sample(id, start))
	}
	return out
}
