package usage

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// recentMinutes is the number of readings that live floors look at.
const recentMinutes = 60

// recent has the CPU usage of the last hour, with a reading for each minute up to at.
type recent struct {
	at time.Time
	of map[schemas.ComponentID]*hour
}

// hour has the demand of all Ready pods, and that of one as a share of its request.
// Load has the readings of the metric with that name.
type hour struct {
	total, perPod, load []float64
	metric              string
}

// add adds the readings of a minute. It forgets components without a reading in the last hour, and
// everything if the clock has gone back.
func (r *recent) add(at time.Time, found map[schemas.ComponentID]*reading) {
	passed := int(at.Sub(r.at) / interval)
	if r.at = at; passed < 0 || passed >= recentMinutes || r.of == nil {
		r.of = map[schemas.ComponentID]*hour{}
	}
	for id, h := range r.of {
		for _, readings := range [][]float64{h.total, h.perPod, h.load} {
			for i := copy(readings, readings[passed:]); i < recentMinutes; i++ {
				readings[i] = math.NaN()
			}
		}
		if known := func(v float64) bool { return !math.IsNaN(v) }; !slices.ContainsFunc(h.total, known) && !slices.ContainsFunc(h.load, known) {
			delete(r.of, id)
		}
	}
	for id, x := range found {
		if m := x.metric; m != nil && m.Usage != nil {
			h := r.hourOf(id)
			if h.metric != m.Name {
				h.metric, h.load = m.Name, unknownHour()
			}
			h.load[recentMinutes-1] = m.Usage.Mean
		}
		if x.mostlyMeasured() {
			h := r.hourOf(id)
			h.total[recentMinutes-1] = x.demand
			// The demand stays the same while a rollout warms up, which would look like pods at a ceiling.
			h.perPod[recentMinutes-1] = x.cpu.Demand() / float64(x.cpu.Ready) / cmp.Or(x.requests[schemas.CPU], math.NaN())
		}
	}
}

func unknownHour() []float64 { return slices.Repeat([]float64{math.NaN()}, recentMinutes) }

func (r *recent) hourOf(id schemas.ComponentID) *hour {
	if r.of[id] == nil {
		r.of[id] = &hour{total: unknownHour(), perPod: unknownHour(), load: unknownHour()}
	}
	return r.of[id]
}

// RecentMetric is [Sampler.Recent] for the metric of the component's autoscaler, if it has a name.
func (s *Sampler) RecentMetric(id schemas.ComponentID, name string) []float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h := s.recent.of[id]; h != nil && h.metric == name {
		return slices.Clone(h.load)
	}
	return nil
}

// Recent returns the CPU usage of a component in the last hour, with one reading a minute, and the time
// of the last one. An unknown reading is NaN.
//
// The readings are those of [schemas.CPUReading.Demand], so that a start asks for no further pods. A pod that has
// just become Ready has no metrics yet, and the others still report its part of the work. So a reading
// needs the metrics of only half of the Ready pods.
func (s *Sampler) Recent(id schemas.ComponentID) ([]float64, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(cmp.Or(s.recent.of[id], &hour{}).total), s.recent.at
}

// RecentUtilization is [Sampler.Recent] for the share of their request that the Ready pods use.
func (s *Sampler) RecentUtilization(id schemas.ComponentID) []float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(cmp.Or(s.recent.of[id], &hour{}).perPod)
}

// Measured returns a channel that receives a value after each attempt to read.
func (s *Sampler) Measured() <-chan struct{} { return s.measured }
