package usage

import (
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
	of map[schemas.ComponentID][]float64
}

// add adds the readings of a minute. It forgets components without a reading in the last hour, and
// everything if the clock has gone back.
func (r *recent) add(at time.Time, found map[schemas.ComponentID]*reading) {
	passed := int(at.Sub(r.at) / interval)
	if r.at = at; passed < 0 || passed >= recentMinutes || r.of == nil {
		r.of = map[schemas.ComponentID][]float64{}
	}
	for id, readings := range r.of {
		for i := copy(readings, readings[passed:]); i < recentMinutes; i++ {
			readings[i] = math.NaN()
		}
		if !slices.ContainsFunc(readings, func(v float64) bool { return !math.IsNaN(v) }) {
			delete(r.of, id)
		}
	}
	for id, x := range found {
		if x.measured == 0 || 2*x.measured < x.ready {
			continue
		}
		if r.of[id] == nil {
			r.of[id] = slices.Repeat([]float64{math.NaN()}, recentMinutes)
		}
		r.of[id][recentMinutes-1] = x.serving
	}
}

// Recent returns the CPU usage of a component in the last hour, with one reading a minute, and the time
// of the last one. An unknown reading is NaN.
//
// Only Ready pods count. What a pod uses to start would otherwise ask for further pods. A pod that has
// just become Ready has no metrics yet, and the others still report its part of the work. So a reading
// needs the metrics of only half of the Ready pods.
func (s *Sampler) Recent(id schemas.ComponentID) ([]float64, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.recent.of[id]), s.recent.at
}

// Measured returns a channel that receives a value after each attempt to read.
func (s *Sampler) Measured() <-chan struct{} { return s.measured }
