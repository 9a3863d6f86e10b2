package sim

import (
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/schemas"
)

// queue has the work that waits, the oldest first.
type queue struct {
	waiting []cohort
	length  float64
}

// cohort is the work that has arrived evenly during one sync period.
type cohort struct {
	since         time.Duration
	arrived, left float64
}

// pass adds the arrivals of a period, serves some work, and returns the age of the oldest one left.
func (q *queue) pass(now, period time.Duration, arrived, served float64) time.Duration {
	q.waiting, q.length = append(q.waiting, cohort{now, arrived, arrived}), max(0, q.length+arrived-served)
	for len(q.waiting) > 0 {
		c := &q.waiting[0]
		if c.left > served {
			c.left -= served
			return now - c.since + time.Duration(c.left/c.arrived*float64(period))
		}
		served, q.waiting = served-c.left, q.waiting[1:]
	}
	return 0
}

// work lets items arrive at random for one sync period, and the Ready pods serve them. It reports
// whether one has waited too long, and whether it would have with maxReplicas pods.
func (w *workload) work() (late, hopeless bool) {
	period, arrived := w.config.HPA.SyncPeriod, 0.
	if mean := w.load(schemas.Custom, w.time(w.now)) * period.Seconds(); mean > 0 {
		arrived = max(0, math.Round(mean+math.Sqrt(mean)*rand.New(rand.NewPCG(2, uint64(w.now))).NormFloat64()))
	}
	each := w.serves(schemas.Custom) * period.Seconds()
	late = w.queue.pass(w.now, period, arrived, each*float64(w.ready())) > w.MaxWait
	w.lengths[copy(w.lengths, w.lengths[1:])] = w.queue.length
	return late, w.bestQueue.pass(w.now, period, arrived, each*float64(w.MaxReplicas)) > w.MaxWait
}

// triggered is [workload.sync] for an autoscaler with a metric or a queue, after the readings of its pods.
func (w *workload) triggered() int32 {
	config, load := &w.config.HPA, w.load(schemas.Custom, w.time(w.now-w.config.MetricsDelay))
	if load > 0 || w.lengths[0] > 0 {
		w.active = w.now
	}
	if idle := w.now - w.active; w.spec.MinReplicas == 0 && (idle > w.Cooldown || idle > 0 && w.replicas == 0) {
		return 0
	} else if w.replicas == 0 {
		return max(1, w.spec.MinReplicas)
	}
	asked := []int32{1}
	if len(w.targets) > 0 {
		n, _ := hpa.Most(config, w.now, &w.spec, w.replicas, w.pods, w.readings) // without metrics, it is negative
		asked = append(asked, n)
	}
	if t := w.setup.Triggers; t.Target > 0 {
		asked = append(asked, hpa.Average(config, &w.spec, w.replicas, load, t.Target))
	}
	if w.QueueTarget > 0 {
		asked = append(asked, hpa.Average(config, &w.spec, w.replicas, w.lengths[0], w.QueueTarget))
	}
	return w.state.Limit(config, w.now, &w.spec, w.replicas, hpa.Largest(w.replicas, asked...))
}

// State sets what the owner of a workload with a metric would state in a policy.
func (w *Workload) State(p *schemas.Policy) {
	if w.Load() != schemas.Custom {
		return
	}
	p.LoadPerPod, p.MaxWait = strconv.FormatFloat(w.Serves(schemas.Custom), 'f', -1, 64), schemas.Duration(w.MaxWait)
	if w.Target() == 0 {
		p.Load = "sum(rate(arrived_total[1m]))"
	}
}
