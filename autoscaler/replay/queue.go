package replay

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/schemas"
)

// queue is the work that has arrived and is not yet served. The oldest work is served first. Its
// instants are times since the start of the trace.
type queue struct {
	arrivals []float64 // a second, in each minute
	serves   float64   // a second, by a pod
	maxWait  time.Duration
	backlog  float64
}

// newQueue returns nil if the work of a workload does not wait.
func newQueue(w *Workload) *queue {
	if w.MaxWait == 0 {
		return nil
	}
	return &queue{arrivals: w.Demand[schemas.Custom].Values, serves: w.Serves(schemas.Custom), maxWait: w.MaxWait}
}

func (q *queue) rate(at time.Duration) float64 {
	if i := int(at / time.Minute); at >= 0 && i < len(q.arrivals) {
		return q.arrivals[i]
	}
	return math.NaN()
}

// serve lets pods work for a time within one minute. It returns the work that has then waited too
// long, in minutes of one pod. After unknown arrivals, the queue begins anew.
func (q *queue) serve(from, long time.Duration, pods int32) float64 {
	if q.backlog += (q.rate(from) - q.serves*float64(pods)) * long.Seconds(); !(q.backlog > 0) {
		q.backlog = 0
	}
	late, oldest := q.backlog, from+long-q.maxWait
	for end := from + long; late > 0 && end > oldest; {
		start := max(oldest, (end - 1).Truncate(time.Minute))
		late, end = late-q.rate(end-1)*(end-start).Seconds(), start
	}
	if late /= 60 * q.serves; late > 1e-9 {
		return late
	}
	return 0
}

// Needs is [Workload.Need] for the minutes from a start on, in which some pods were Ready. A minute
// is bad if it needs more than it has. Work that may wait needs no more pods until it waits too long.
// A minute that is bad with maxReplicas, too, needs 0, and one with an unknown number of pods NaN.
func (w *Workload) Needs(start time.Time, ready []int32) []float64 {
	out, actual, best := make([]float64, len(ready)), newQueue(w), newQueue(w)
	for i, pods := range ready {
		at := start.Add(time.Duration(i) * time.Minute)
		if pods < 0 {
			out[i] = math.NaN()
			continue
		}
		out[i] = w.Need(at)
		unservable := out[i] > float64(w.MaxReplicas)
		if since := at.Sub(w.Demand[schemas.Custom].Start); actual != nil && !math.IsNaN(out[i]) {
			unservable, out[i] = best.serve(since, time.Minute, w.MaxReplicas) > 0, min(out[i], float64(pods))
			if late := actual.serve(since, time.Minute, pods); late > 0 {
				out[i] = float64(pods) + late
			}
		}
		if unservable {
			out[i] = 0
		}
	}
	return out
}

// Pace lets the autoscaler add and remove only one pod in each of two periods. That keeps one on a
// queue from swinging between its bounds.
func (w *Workload) Pace(up, down time.Duration) {
	w.Behavior = &hpa.Behavior{
		ScaleUp:   hpa.Rules{Policies: []hpa.Policy{{Value: 1, Period: up}}},
		ScaleDown: hpa.Rules{Stabilization: down, Policies: []hpa.Policy{{Value: 1, Period: down}}},
	}
}

// fewestBusy is the number of minutes with a backlog from which a capacity is suggested.
const fewestBusy = 10

// SuggestPerPod returns the load that one pod has served while work was waiting, or 0 if that was
// too seldom. A backlog counts if it is ten seconds of work: a shorter one leaves pods idle.
func (u *Usage) SuggestPerPod() float64 {
	ready, steady := u.Ready, 2
	if ready == nil { // pods that have been there for so long are taken to be Ready
		ready, steady = u.Pods, 7
	}
	var served []float64
	for i := steady; i < min(len(u.Load), len(u.Backlog), len(ready)); i++ {
		rate := (u.Load[i-1]+u.Load[i])/2 - (u.Backlog[i]-u.Backlog[i-1])/60
		if pods := ready[i+1-steady : i+1]; rate > 0 && min(u.Backlog[i-1], u.Backlog[i]) > 10*rate && ready[i] > 0 && slices.Min(pods) == slices.Max(pods) {
			served = append(served, rate/ready[i])
		}
	}
	if len(served) < fewestBusy {
		return 0
	}
	slices.Sort(served)
	return served[len(served)/2]
}
