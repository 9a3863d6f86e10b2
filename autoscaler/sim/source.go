package sim

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

var _ schemas.UsageSource = (*Cluster)(nil)

// Samples makes the cluster a source for the collector: one reading a minute
// of each workload, as the sampler takes it. The time before the cluster's start is
// answered from the recorded load, as if the cluster had run before; only how the
// workloads were scaled is not known then. A bucket that has not ended yet is left
// out.
func (c *Cluster) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	if err := schemas.ValidateStep(step); err != nil {
		return err
	}
	if !from.Equal(from.Truncate(step)) || !to.Equal(to.Truncate(step)) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "from and to must be multiples of %s, but are %s and %s", step, from.Format(time.RFC3339), to.Format(time.RFC3339))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.workloads {
		first, last := w.extent()
		t := from.UTC()
		if t.Before(first) {
			t = first.Truncate(step)
		}
		for ; t.Before(to) && t.Before(last) && !t.Add(step).After(c.now); t = t.Add(step) {
			if err := ctx.Err(); err != nil {
				return schemas.WithCode(schemas.CodeUnavailable, err)
			}
			s := w.sample(t, step)
			if s.Readings() == 0 && s.Replicas == nil {
				continue
			}
			if err := add(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// extent returns the time in which anything can be known of a workload.
func (w *workload) extent() (first, last time.Time) {
	first, last = w.config.Start, w.time(w.now)
	for _, trace := range w.Demand {
		if trace.Start.Before(first) {
			first = trace.Start.UTC()
		}
		if end := trace.Start.Add(time.Duration(len(trace.Values)) * time.Minute); end.After(last) {
			last = end
		}
	}
	return first, last
}

// sample sums up the bucket that starts at t.
func (w *workload) sample(t time.Time, step time.Duration) *schemas.Sample {
	s := &schemas.Sample{Component: w.Component, Start: t, Minutes: map[schemas.Resource]schemas.Readings{}}
	s.CPU = w.usage(s, schemas.CPU, step)
	s.Memory = w.usage(s, schemas.Memory, step)
	if t := w.setup.Triggers; t != nil {
		var p schemas.Policy
		w.State(&p)
		s.Custom = &schemas.Metric{Name: cmp.Or(p.LoadName(), "requests"), Target: cmp.Or(t.Target, p.Serves(0)), Usage: w.usage(s, schemas.Custom, step)}
	}
	if last := w.at(t.Add(step - time.Minute)); last.setup != nil {
		s.Replicas = &last.after
		s.Scaling = w.scaling(t, step)
		w.addMisses(s, step)
	}
	if v, ok := w.Requests[schemas.CPU]; ok {
		s.CPURequest = &v
	}
	if v, ok := w.Requests[schemas.Memory]; ok {
		s.MemoryRequest = &v
	}
	return s
}

// usage sums up the minutes of a bucket whose load is known.
func (w *workload) usage(s *schemas.Sample, r schemas.Resource, step time.Duration) *schemas.Usage {
	t := s.Start
	var u schemas.Usage
	readings := slices.Repeat(schemas.Readings{math.NaN()}, int(step/time.Minute))
	sum := 0.0
	for m := t; m.Before(t.Add(step)); m = m.Add(time.Minute) {
		x := w.at(m)
		v := x.cpu
		switch r {
		case schemas.Memory:
			v = x.memory
		case schemas.Custom:
			v, s.Backlog = w.load(r, m), append(s.Backlog, x.backlog)
		}
		if math.IsNaN(v) {
			continue
		}
		readings[m.Sub(t)/time.Minute] = v
		sum += v
		u.Max = max(u.Max, v)
		u.Count++
	}
	if u.Count == 0 {
		return nil
	}
	u.Mean = sum / float64(u.Count)
	s.Minutes[r] = readings
	return &u
}

// scaling returns how the workload was scaled in each minute of a bucket.
func (w *workload) scaling(t time.Time, step time.Duration) *schemas.Scaling {
	n := int(step / time.Minute)
	s := &schemas.Scaling{Pods: make([]int32, n), Ready: make([]int32, n), Floor: make([]int32, n)}
	for i := range n {
		x := w.at(t.Add(time.Duration(i) * time.Minute))
		if s.Pods[i], s.Ready[i], s.Floor[i] = x.pods, x.ready, x.floor; x.setup != nil {
			s.Setup = *x.setup
		}
	}
	return s
}
