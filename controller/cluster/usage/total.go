package usage

import (
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// minutes is the number of readings in a bucket.
const minutes = int(schemas.DefaultStep / interval)

// total adds up the readings of one component in one bucket. A sampler keeps many, so it has no maps of its own.
type total struct {
	sums     []*sum
	replicas int32
	requests schemas.Requests
	metric   *schemas.Metric // nil if there is none

	setup              *schemas.Setup // nil if the component has had no autoscaler
	pods, ready, floor [minutes]int32
	startCPU           float64
}

type sum struct {
	resource   schemas.Resource
	total, max float64
	count      int32
	minutes    [minutes]float64
}

// add adds the reading of a minute. It shares what has not changed with an earlier total, which may be nil.
func (t *total) add(minute int, r *reading, earlier *total) {
	t.replicas, t.requests = r.replicas, r.requests
	t.startCPU = max(t.startCPU, r.startCPU)
	if r.setup != nil {
		for i := 0; t.setup == nil && i < minutes; i++ {
			t.pods[i], t.ready[i], t.floor[i] = -1, -1, -1
		}
		t.pods[minute], t.ready[minute], t.floor[minute], t.setup = r.replicas, r.ready, r.floor, r.setup
	}
	if earlier != nil && maps.Equal(t.requests, earlier.requests) {
		t.requests = earlier.requests
	}
	if earlier != nil && reflect.DeepEqual(t.setup, earlier.setup) {
		t.setup = earlier.setup
	}
	if r.metric == nil || t.metric == nil || r.metric.Name != t.metric.Name { // the readings are those of another metric
		t.sums = slices.DeleteFunc(t.sums, func(s *sum) bool { return s.resource == schemas.Custom })
	}
	if t.metric = r.metric; r.metric != nil && r.metric.Usage != nil {
		t.record(schemas.Custom, minute, r.metric.Usage.Mean)
	}
	for resource, v := range r.usage {
		t.record(resource, minute, v)
	}
}

// sum returns nil if the resource has no readings.
func (t *total) sum(resource schemas.Resource) *sum {
	for _, s := range t.sums {
		if s.resource == resource {
			return s
		}
	}
	return nil
}

func (t *total) record(resource schemas.Resource, minute int, v float64) {
	s := t.sum(resource)
	if s == nil {
		s = &sum{resource: resource}
		for i := range s.minutes {
			s.minutes[i] = math.NaN()
		}
		t.sums = append(t.sums, s)
	}
	s.minutes[minute], s.total, s.max, s.count = v, s.total+v, max(s.max, v), s.count+1
}

// sample returns copies of the numbers, because the bucket may still change.
func (t *total) sample(id schemas.ComponentID, start time.Time) schemas.Sample {
	replicas := t.replicas
	x := schemas.Sample{Component: id, Start: start, Replicas: &replicas, CPU: t.sum(schemas.CPU).usage(), Memory: t.sum(schemas.Memory).usage()}
	for _, r := range schemas.Resources() {
		if s := t.sum(r); s != nil {
			if x.Minutes == nil {
				x.Minutes = map[schemas.Resource]schemas.Readings{}
			}
			x.Minutes[r] = slices.Clone(s.minutes[:])
		}
	}
	if v, ok := t.requests[schemas.CPU]; ok {
		x.CPURequest = &v
	}
	if v, ok := t.requests[schemas.Memory]; ok {
		x.MemoryRequest = &v
	}
	if t.metric != nil {
		x.Custom = &schemas.Metric{Name: t.metric.Name, Target: t.metric.Target, Usage: t.sum(schemas.Custom).usage()}
	}
	if t.setup != nil {
		x.Scaling = &schemas.Scaling{Pods: slices.Clone(t.pods[:]), Ready: slices.Clone(t.ready[:]), Floor: slices.Clone(t.floor[:]), Setup: *t.setup}
		x.Scaling.Setup.NoteStart(t.startCPU)
	}
	return x
}

func (s *sum) usage() *schemas.Usage {
	if s == nil {
		return nil
	}
	return &schemas.Usage{Mean: s.total / float64(s.count), Max: s.max, Count: s.count}
}
