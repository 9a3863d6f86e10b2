package sim

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Objective is a service level objective for the latency of a workload. The latency grows with the load on each pod,
// varies a little by chance, and reaches the objective at [Pods.Capacity]. A source of usage tells only in which
// minutes the objective is missed.
type Objective struct {
	// Query is the one that a policy must have to get these answers.
	Query string
	// Seed selects the chance. Two clusters have the same luck.
	Seed uint64
	// Fails reports whether a minute misses the objective with any number of pods, as behind a slow database. Load is
	// the true CPU demand. It may be nil.
	Fails func(at time.Time, load float64) bool
}

const (
	// busy is the share of the time for which a pod works at its capacity. Requests wait as in an M/M/1 queue.
	busy = .8
	// jitter is the standard deviation of the logarithm of the latency.
	jitter = .08
)

// misses returns [schemas.Sample.Missed] for the minute that begins.
func (w *workload) misses() float64 {
	at := w.time(w.now)
	load := w.load(schemas.CPU, at)
	if w.Objective == nil || math.IsNaN(load) {
		return math.NaN()
	}
	chance := rand.New(rand.NewPCG(w.Objective.Seed, uint64(at.Unix()))).NormFloat64()
	spare := max(0, 1-busy*load/(float64(w.ready())*w.serves(schemas.CPU)))
	latency := math.Exp(jitter*chance) / spare
	if latency > 1/(1-busy) || w.Objective.Fails != nil && w.Objective.Fails(at, load) {
		return 1
	}
	return 0
}

// addMisses puts the answers of the objective into a sample.
func (w *workload) addMisses(s *schemas.Sample, step time.Duration) {
	if w.Objective == nil {
		return
	}
	s.SLO = (&schemas.Policy{SLO: w.Objective.Query}).SLOName()
	for at := s.Start; at.Before(s.Start.Add(step)); at = at.Add(time.Minute) {
		s.Missed = append(s.Missed, w.at(at).missed)
	}
}

// RecentMisses returns [schemas.Sample.Missed] for the last minutes of a component, or nil if its objective has
// another query.
func (c *Cluster) RecentMisses(id schemas.ComponentID, query string, minutes int) []float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.index[id]
	if w == nil || w.Objective == nil || w.Objective.Query != query {
		return nil
	}
	out := make([]float64, minutes)
	for i := range out {
		out[i] = w.at(c.now.Add(time.Duration(i-minutes) * time.Minute)).missed
	}
	return out
}
