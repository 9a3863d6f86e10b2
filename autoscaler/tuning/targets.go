package tuning

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// A replay believes that a pod can use any share of its request. One that has a single thread
// cannot, and an autoscaler whose target it never exceeds never adds a pod. So a target is only
// tried below what pods were seen to use.

const (
	// sightings is the number of minutes in a week in which pods must have had a usage. A single
	// reading may be wrong.
	sightings = 3
	// remembered is the time for which that counts. Floors keep pods from showing it again.
	remembered = 28 * day
)

// highestTarget returns the highest target that may replace the user's own.
func highestTarget(own, maxTarget float64, stated bool) float64 {
	most := cmp.Or(maxTarget, schemas.DefaultMaxTarget)
	if !stated {
		most = min(most, schemas.HighestTarget(own))
	}
	return max(own, most)
}

// targets returns the targets above the user's own that are tried, the highest first, if pods have
// reached so many cores. Weeks is the number of those that have passed since the evidence of an SLO.
func (p *Past) targets(own, reached float64, weeks int) []float64 {
	w := &p.Workload
	seen := func(target float64) bool { return reached > tolerated(w, target)*w.Requests[w.Load()] }
	if p.informed() {
		return p.steps(own, weeks, seen)
	}
	capacity := w.Capacity[w.Load()]
	stated := capacity.From == schemas.FromPolicy
	if !stated && w.Load() == schemas.Custom {
		return nil // the capacity is guessed from the target, so that it would rise with each new one
	}
	whole, shares, wanted := schemas.HighestTarget(own), []float64{1, 15. / 16}, 1
	if stated {
		whole, shares, wanted = capacity.Share, []float64{.9, .8, .75, .7, .6}, 3
	}
	var out []float64
	for _, share := range shares {
		target := math.Round(100*whole*share) / 100
		if seen(target) && own < target && target <= highestTarget(own, p.MaxTarget, stated) && len(out) < wanted {
			out = append(out, target)
		}
	}
	return out
}

// tolerated returns the share of their request that pods may use for good under a target.
func tolerated(w *replay.Workload, target float64) float64 {
	config := hpa.DefaultConfig()
	return target * (1 + config.UpTolerance(w.Behavior))
}

// Condition says what a raised target assumes of the pods of a workload, as in "if a pod serves well up to 88 % of
// its request". It is empty if the target is not above the workload's own.
func Condition(w *replay.Workload, target float64) string {
	if target <= w.Target() {
		return ""
	}
	if r := w.Load(); r == schemas.Custom {
		return "if a pod serves well up to a load of " + replicas.Quantity(r, tolerated(w, target)*w.Requests[r])
	}
	return fmt.Sprintf("if a pod serves well up to %.0f %% of its request", 100*tolerated(w, target))
}

// weeksUntil returns the number of whole weeks from the first choice of a review to an end.
func (r *Review) weeksUntil(end time.Time) int { return int(end.Sub(r.start)/(Days*day)) - 1 }

// Withheld returns the highest target that a safety rule keeps from being tried if pods have reached so
// many cores, or 0. Needed is the share of their request that pods must be seen to use first. It is 0 if
// the target needs a stated capacity instead.
func (p *Past) Withheld(reached float64) (target, needed float64) {
	w, own := &p.Workload, p.own()
	if own.target == 0 || w.MemoryBlocks() {
		return 0, 0
	}
	open := p.targets(own.target, math.Inf(1), 0)
	if len(open) > 0 && !slices.ContainsFunc(p.others(own, reached, 0, stabilizations), func(s setting) bool { return s.target == open[0] }) {
		if needed = tolerated(w, open[0]); p.guessed() {
			needed = max(needed, p.capacity(w.Load()))
		}
		return open[0], needed
	}
	if most := cmp.Or(p.MaxTarget, schemas.DefaultMaxTarget); p.guessed() && own.target < most && !slices.Contains(open, most) {
		return most, 0
	}
	return 0, 0
}

// reached returns the highest usage of a pod in the week before an end, or an earlier one that
// still counts. Before is the choice of the day before, or nil.
func (r *Review) reached(end time.Time, before *schemas.Choice) (schemas.Level, error) {
	if r.made.perPod == nil {
		if err := r.measure(); err != nil {
			return schemas.Level{}, err
		}
	}
	var highest [sightings]float64 // ascending
	last := int(end.Sub(r.start) / time.Minute)
	for _, v := range r.made.perPod[last-Days*minutesADay : last] {
		if v > highest[0] {
			highest[0] = v
			slices.Sort(highest[:])
		}
	}
	level := schemas.Level{Cores: highest[0], At: end}
	if before != nil && before.Reached.Cores > level.Cores && end.Sub(before.Reached.At) < remembered {
		level = before.Reached
	}
	if limit := r.past.Workload.CPULimit; limit > 0 && r.past.load() == schemas.CPU {
		level.Cores = min(level.Cores, limit)
	}
	return level, nil
}

// measure finds the load of one pod in each minute. If the real pods are never known, those of the
// replayed autoscaler stand for them.
func (r *Review) measure() error {
	w := &r.past.Workload
	load, idle := w.Demand[w.Load()], w.Requests[w.Load()]-w.Within(w.Load(), 1)
	if !slices.ContainsFunc(w.Serving.Values, func(n float64) bool { return n > 0 }) {
		return r.run(r.past.own(), func(m *replay.Minute) {
			r.made.perPod = append(r.made.perPod, load.At(m.Start)/float64(max(1, m.Ready)))
		})
	}
	r.made.perPod = make([]float64, r.days*minutesADay)
	for m := range r.made.perPod {
		at := r.start.Add(time.Duration(m) * time.Minute)
		if n := w.Serving.At(at); n > 0 {
			r.made.perPod[m] = load.At(at)/n + idle
		}
	}
	return nil
}
