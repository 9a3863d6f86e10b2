package sim

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

// workload is a Workload that runs. It shares the arithmetic of the autoscaler with package replay,
// and nothing else, because it is the truth that replays are judged by.
type workload struct {
	Workload
	config  *Config
	now     time.Duration // since epoch before the start
	spec    hpa.Spec
	delayed *bounds // not yet in spec
	state   hpa.State
	targets []schemas.Resource // those of spec
	// setup is what a source of usage reads of the workload. A change replaces it.
	setup  *schemas.Setup
	outage Outage

	batches  []batch // in the order in which they are Ready
	replicas int32   // the desired number
	spread   []int32 // the Ready pods at the last syncs, from the one whose usage the autoscaler sees
	pods     []hpa.Pod
	readings [][]hpa.Reading

	queue, bestQueue queue         // with its pods, and with maxReplicas
	lengths          []float64     // of the queue at the last syncs, from the one that the autoscaler sees
	active           time.Duration // the last time with work

	totals   replay.Totals
	minutes  []Minute  // not yet told to the observers
	measured []reading // of the last minutes
	tracker  schemas.DemandTracker
	meter    startup.Meter
}

// epoch is the time for which the first pods have run: their age plays no part.
const epoch = 24 * time.Hour

func newWorkload(config *Config, described *Workload) (*workload, error) {
	first, err := replay.New(config.Config, &described.Workload, config.Start)
	if err = cmp.Or(err, described.Pods.validate()); err != nil {
		return nil, err
	}
	w := &workload{Workload: *described, config: config, now: epoch, replicas: first.Replicas()}
	w.spec = hpa.Spec{MinReplicas: w.MinReplicas, MaxReplicas: w.MaxReplicas}
	w.batches = []batch{{pods: w.replicas, scheduled: 1, ready: 1, lead: w.StartUp}}
	w.spread = slices.Repeat([]int32{w.replicas}, int((config.MetricsDelay+config.HPA.SyncPeriod-1)/config.HPA.SyncPeriod)+1)
	w.targets = slices.DeleteFunc(schemas.PodResources(), func(r schemas.Resource) bool { return w.Utilization[r] == 0 || w.Requests[r] == 0 })
	w.readings = make([][]hpa.Reading, len(w.targets))
	w.setup = &schemas.Setup{
		MinReplicas: w.MinReplicas, MaxReplicas: w.MaxReplicas, Requests: w.Requests, CPULimit: w.CPULimit, Utilization: w.Utilization,
		Behavior: replay.SpellBehavior(w.Behavior), StartUp: schemas.Duration(w.StartUp),
	}
	if w.Load() == schemas.Custom {
		w.lengths = make([]float64, 1+w.Pods.QueueLag/config.HPA.SyncPeriod)
		s := w.setup
		s.Requests, s.Utilization = maps.Clone(s.Requests), maps.Clone(s.Utilization)
		delete(s.Requests, schemas.Custom)
		delete(s.Utilization, schemas.Custom)
		s.Triggers = &schemas.Triggers{Target: w.Within(schemas.Custom, w.Target()), Queue: w.QueueTarget, Cooldown: schemas.Duration(w.Cooldown)}
	}
	w.tune(0, 0)
	return w, nil
}

// bounds are bounds of the autoscaler, and the instant from which it sees them.
type bounds struct {
	minReplicas, maxReplicas int32
	from                     time.Duration
}

// seeBounds lets delayed bounds take effect if their time has come.
func (w *workload) seeBounds() {
	if b := w.delayed; b != nil && b.from <= w.now {
		w.spec.MinReplicas, w.spec.MaxReplicas, w.delayed = b.minReplicas, b.maxReplicas, nil
	}
}

// tune gives the autoscaler another target and window, or for 0 its own.
func (w *workload) tune(target float64, window int32) {
	setup, tuned := *w.setup, w.Workload.Workload
	setup.Target, setup.Window, w.setup = target, window, &setup
	if window > 0 {
		tuned.StabilizeDown(time.Duration(window) * time.Second)
	}
	w.spec.Behavior, w.spec.Targets = tuned.Behavior, nil
	for _, r := range w.targets {
		share := w.Utilization[r]
		if r == schemas.CPU {
			share = cmp.Or(target, share)
		}
		w.spec.Targets = append(w.spec.Targets, hpa.Target{CPU: r == schemas.CPU, Utilization: int32(math.Round(100 * share))})
	}
}

func (w *workload) time(at time.Duration) time.Time { return w.config.Start.Add(at - epoch) }

func (w *workload) ready() (n int32) {
	for _, b := range w.batches {
		if b.ready <= w.now {
			n += b.pods
		}
	}
	return n
}

// run simulates up to an instant, minute by minute.
func (w *workload) run(to time.Time, observed bool) {
	period := w.config.HPA.SyncPeriod
	for w.time(w.now).Before(to) {
		minute, read, podTime := w.judge(), w.read(), time.Duration(0)
		for end := w.now + time.Minute; w.now < end; w.now += period {
			w.seeBounds()
			if n := w.sync(); n != w.replicas {
				minute.Changes++
				w.replicas = n
			}
			minute.Starts += w.reconcile()
			if w.MaxWait > 0 {
				late, hopeless := w.work()
				minute.Unservable = minute.Unservable || hopeless
				minute.UnderProvisioned = (minute.UnderProvisioned || late) && !minute.Unservable
			}
			podTime += time.Duration(w.present()) * period
		}
		minute.Replicas, read.after = podTime.Minutes(), w.replicas
		w.totals.Count(&minute)
		w.measured = append(w.measured[max(0, len(w.measured)-kept):], read)
		if observed {
			w.minutes = append(w.minutes, Minute{w.Component, minute, read.missed > 0})
		}
	}
}

// judge compares the true demand of the minute that begins with what its pods really serve.
func (w *workload) judge() replay.Minute {
	at := w.time(w.now)
	m := replay.Minute{Start: at, CPU: w.load(schemas.CPU, at), Memory: w.load(schemas.Memory, at), Ready: w.ready(), MinReplicas: w.spec.MinReplicas}
	for _, r := range schemas.Resources() {
		if need := w.load(r, at) / w.serves(r); w.serves(r) > 0 && !math.IsNaN(need) && (r != schemas.Custom || w.MaxWait == 0) {
			m.Unservable = m.Unservable || need > float64(w.MaxReplicas)
			m.Hot = m.Hot || w.Utilization[r] > 0 && need > .9*float64(m.Ready)
			m.Deficit = max(m.Deficit, need-float64(m.Ready))
		}
	}
	if m.Unservable {
		m.Deficit = 0
	}
	m.UnderProvisioned = m.Deficit > 0
	return m
}

// sync returns the number of pods that the autoscaler sets now.
func (w *workload) sync() int32 {
	w.spread[copy(w.spread, w.spread[1:])] = w.ready()
	w.pods = w.pods[:0]
	for _, b := range w.batches {
		pod := hpa.Pod{Ready: hpa.NotReady, Started: b.scheduled, Transition: b.scheduled, Alike: b.pods - 1}
		if b.ready <= w.now {
			pod.Ready, pod.Transition = hpa.Ready, b.ready
		} else if b.scheduled > w.now {
			pod = hpa.Pod{Phase: hpa.Pending, Alike: b.pods - 1}
		}
		w.pods = append(w.pods, pod)
	}
	seen := w.now - w.config.MetricsDelay
	thousandths := func(v float64) int64 { return int64(math.Ceil(v*1000 - 1e-9)) }
	for i, r := range w.targets {
		part, request := w.load(r, w.time(seen))/float64(max(1, w.spread[0])), thousandths(w.Requests[r])
		w.readings[i] = w.readings[i][:0]
		for k := range w.batches {
			x := hpa.Reading{Request: request}
			if b := &w.batches[k]; b.scheduled <= seen && !math.IsNaN(part) && w.outage != MetricsOutage {
				x.Known, x.Timestamp, x.Window, x.Value = true, seen, w.config.MetricsWindow, thousandths(w.uses(r, b, seen, part))
			}
			w.readings[i] = append(w.readings[i], x)
		}
	}
	if w.setup.Triggers != nil {
		return w.triggered()
	}
	n, _ := w.state.Sync(&w.config.HPA, w.now, &w.spec, w.replicas, w.pods, w.readings) // without metrics, the number stays
	return n
}

// create adds pods.
func (w *workload) create(n int32) {
	// Whether nodes are full depends on the time alone, so that two ways to scale have the same luck.
	wait := time.Duration(0)
	if rand.New(rand.NewPCG(1, uint64(w.now/time.Minute))).Float64() < w.Pods.NodeShare {
		wait = w.Pods.NodeWait
	}
	w.batches = append(w.batches, batch{pods: n, scheduled: w.now + wait, ready: w.now + wait + w.StartUp, lead: wait + w.StartUp})
	slices.SortStableFunc(w.batches, func(a, b batch) int { return cmp.Compare(a.ready, b.ready) })
}
