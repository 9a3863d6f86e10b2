package sim

import (
	"cmp"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

// kept is the number of minutes for which readings are kept.
const kept = schemas.DefaultHistoryDays * 24 * 60

// reading is what can be measured of a workload at the beginning of a minute. After is the number of
// pods at its end. An unknown number is -1.
type reading struct {
	cpu, memory, backlog      float64
	missed                    float64
	pods, ready, floor, after int32
	setup                     *schemas.Setup
}

// read takes the reading of the minute that begins.
func (w *workload) read() reading {
	x, cpu := reading{backlog: w.queue.length, missed: w.misses(), pods: w.present(), ready: w.ready(), floor: w.spec.MinReplicas}, schemas.CPUReading{Limit: w.CPULimit}
	part := func(r schemas.Resource) float64 { return w.load(r, w.time(w.now)) / float64(max(1, x.ready)) }
	cores, bytes, slow := part(schemas.CPU), part(schemas.Memory), int32(0)
	var starting schemas.Setup
	for i := range w.batches {
		b := &w.batches[i]
		if b.scheduled <= w.now {
			x.memory += float64(b.pods) * w.uses(schemas.Memory, b, w.now, bytes)
		}
		if b.scheduled <= w.now && w.now < b.ready {
			starting.NoteStart(w.uses(schemas.CPU, b, w.now, 0))
		}
		if b.ready > w.now {
			continue
		}
		used := w.uses(schemas.CPU, b, w.now, cores)
		for range b.pods {
			cpu.Add(used, w.now-b.ready)
		}
		if b.lead > w.StartUp {
			slow += b.pods
		}
	}
	lead := schemas.Duration(w.StartUp)
	if 10*slow > x.ready { // an installation takes the 0.9 quantile of the present pods
		lead += schemas.Duration(w.Pods.NodeWait)
	}
	w.meter.Add(&cpu, w.time(w.now))
	if start := cmp.Or(starting.StartCPU, w.setup.StartCPU); lead != w.setup.StartUp || start != w.setup.StartCPU || !w.meter.Noted(w.setup) {
		setup := *w.setup
		w.meter.Note(&setup)
		setup.StartUp, setup.StartCPU, w.setup = lead, start, &setup
	}
	demand := w.tracker.Next(cpu.Demand(), cpu.Warm, cpu.Settled, w.time(w.now))
	// The metrics API has whole nanocores and bytes.
	x.cpu, x.memory, x.setup = math.Round(1e9*demand)/1e9, math.Round(x.memory), w.setup
	if w.outage != NoOutage || w.setup.Triggers != nil && w.Demand[schemas.CPU].Values == nil {
		x.cpu, x.memory = math.NaN(), math.NaN()
	}
	return x
}

// at returns the reading of a minute. Of one that was not simulated, or long ago, only the recorded
// load is known.
func (w *workload) at(t time.Time) reading {
	if i := len(w.measured) - int(w.time(w.now).Sub(t)/time.Minute); 0 <= i && i < len(w.measured) {
		return w.measured[i]
	}
	cpu, memory := w.Demand[schemas.CPU], w.Demand[schemas.Memory]
	return reading{cpu: cpu.At(t), memory: memory.At(t), backlog: math.NaN(), missed: math.NaN(), pods: -1, ready: -1, floor: -1}
}

// Measured returns what could be measured of a component in the last minutes, and its setup with
// the usual start of those minutes. That is nil if there is no such component, and must not be changed.
func (c *Cluster) Measured(id schemas.ComponentID, minutes int) (replay.Usage, *schemas.Setup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	u, w := replay.Usage{Start: c.now.Add(-time.Duration(minutes) * time.Minute)}, c.index[id]
	if w == nil {
		return u, nil
	}
	u.CPU, u.Memory = make([]float64, minutes), make([]float64, minutes)
	pods, ready, setups := make([]int32, minutes), make([]int32, minutes), make([]*schemas.Setup, minutes)
	for i := range minutes {
		var x reading
		if k := len(w.measured) - minutes + i; k >= 0 {
			x = w.measured[k]
		} else {
			x = w.at(u.Start.Add(time.Duration(i) * time.Minute))
		}
		u.CPU[i], u.Memory[i], pods[i], ready[i] = x.cpu, x.memory, x.pods, x.ready
		setups[i] = x.setup
		if w.setup.Triggers != nil {
			u.Load, u.Backlog = append(u.Load, w.load(schemas.Custom, u.Start.Add(time.Duration(i)*time.Minute))), append(u.Backlog, x.backlog)
		}
	}
	u.Pods, u.Ready = replay.Counts(pods), replay.Counts(ready)
	setup := *w.setup
	startup.SetUsual(&setup, setups)
	return u, &setup
}
