package savings

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/schemas"
)

// Pod is what is known of the size of a workload's pods. Only one container changes: sidecars keep theirs.
type Pod struct {
	// Requests and Limits are those of that container.
	Requests, Limits schemas.Requests
	// StartCPU is the most cores that a start has used, and MemoryPeak the most bytes of the
	// container in one pod. 0 is unknown.
	StartCPU, MemoryPeak float64
	// NeverKilled says that no OOM kill has happened, and Killed that one has. Neither means unknown.
	NeverKilled, Killed bool
	// KeepsCPU says that the CPU request must stay.
	KeepsCPU bool
	// Least and Most limit the requests that the container may be given. They may lack a resource.
	Least, Most schemas.Requests
	// Rest is the price of all that a pod requests besides CPU, in cores.
	Rest float64
}

// Guaranteed reports whether the limits must change with the requests, so that the QoS class stays.
func (p *Pod) Guaranteed() bool {
	return !slices.ContainsFunc(schemas.PodResources(), func(r schemas.Resource) bool { return p.Limits[r] == 0 || p.Limits[r] != p.Requests[r] })
}

// Size is advice on the size of pods. It counts on no floor, so that it is safe in the user's manifest.
type Size struct {
	// Requests has those of the container that should change.
	Requests schemas.Requests
	// Target, MinReplicas and MaxReplicas are the settings of the autoscaler that go with them.
	Target                   float64
	MinReplicas, MaxReplicas int32
	// Today and Resized are the judged days.
	Today, Resized replay.Totals

	workload *Workload // with that size
	share    float64   // of today's cost, with its CPU request
}

// resizing is the share of the cost that another request must save: it restarts all pods.
const resizing = .1

// SizeOf returns another size for the pods, or nil. The CPU request is chosen from the week before two
// UTC midnights, and advised only if it also pays on the days between them, with no more bad minutes.
func SizeOf(w *Workload, p *Pod, from, to time.Time) (*Size, error) {
	others, memory := p.smaller(w, from), p.memory(w)
	if len(others) == 0 && memory == 0 || w.Known(from.Add(-tuning.Days*day), from) < known || w.Known(from, to) < known {
		return nil, nil
	}
	today, err := p.try(w, from, to)
	if err != nil {
		return nil, err
	}
	best := today
	for _, other := range others {
		x, err := p.try(other, from, to)
		if err != nil {
			return nil, err
		}
		if x.beats(today, chosenOn) && x.cost(chosenOn) < best.cost(chosenOn) {
			best = x
		}
	}
	requests := schemas.Requests{}
	if best.beats(today, judgedOn) {
		requests[schemas.CPU] = math.Round(1000*(p.Requests[schemas.CPU]+best.Requests[schemas.CPU]-w.Requests[schemas.CPU])) / 1000
	} else {
		best = today
	}
	if memory > 0 {
		requests[schemas.Memory] = memory
	}
	if len(requests) == 0 {
		return nil, nil
	}
	return &Size{requests, best.Target(), best.MinReplicas, best.MaxReplicas, today.days[judgedOn], best.days[judgedOn], best.Workload, best.cost(judgedOn) / today.cost(judgedOn)}, nil
}

// Unproven returns what [SizeOf] would make of one request if all evidence were there, or nil. It shows
// what a safety rule costs, and is no advice.
func Unproven(w *Workload, p Pod, r schemas.Resource, from, to time.Time) (*Size, error) {
	assumed := *w
	p.Least = nil
	if r == schemas.CPU {
		p.MemoryPeak, p.StartCPU = 0, max(p.StartCPU, math.SmallestNonzeroFloat64)
	} else {
		p.KeepsCPU, p.NeverKilled, p.Killed = true, true, false
		if p.Guaranteed() {
			p.Limits = nil
		}
		if len(w.Utilization) > 1 {
			assumed.Utilization = maps.Clone(w.Utilization)
			delete(assumed.Utilization, schemas.Memory)
		}
	}
	return SizeOf(&assumed, &p, from, to)
}

// The two periods of a trial.
const chosenOn, judgedOn = 0, 1

// trial is a workload with a size, under its autoscaler alone.
type trial struct {
	*Workload
	price float64 // of a pod, in cores
	days  [2]replay.Totals
}

func (p *Pod) try(w *Workload, from, to time.Time) (*trial, error) {
	days, err := daily(w, from, to)
	t := &trial{Workload: w, price: w.Requests[schemas.CPU] + p.Rest}
	for i, d := range days {
		t.days[min(judgedOn, i/tuning.Days)].Add(d)
	}
	return t, err
}

func (t *trial) cost(period int) float64 { return t.price * t.days[period].ReplicaHours() }

func (t *trial) beats(today *trial, period int) bool {
	a, b := &t.days[period], &today.days[period]
	return a.UnderProvisionedMinutes <= b.UnderProvisionedMinutes && a.UnservableMinutes <= b.UnservableMinutes && a.HotMinutes <= b.HotMinutes &&
		t.cost(period) < (1-resizing)*today.cost(period)
}

// smaller returns the workload with smaller CPU requests and settings that may go with them. A smaller
// pod is taken to serve less in proportion, and maxReplicas grows to make up for that.
func (p *Pod) smaller(w *Workload, before time.Time) (out []*Workload) {
	own, whole := p.Requests[schemas.CPU], w.Requests[schemas.CPU]
	if p.KeepsCPU || w.Load() != schemas.CPU || w.Target() == 0 || !(0 < own && own <= whole) || p.Guaranteed() && p.StartCPU == 0 { // a lower limit may slow the start
		return nil
	}
	idle := quietest(w, before)
	for _, request := range slices.Compact([]float64{p.cpuRequest(.75), p.cpuRequest(.5)}) {
		x, pod := *w, whole-own+request
		if request >= own || request < p.StartCPU {
			continue
		}
		x.Requests = maps.Clone(w.Requests)
		x.Requests[schemas.CPU] = pod
		if !w.pinned() {
			x.MaxReplicas = replicas.Ceil(float64(w.MaxReplicas)*own, request)
		}
		capacity := w.Capacity[schemas.CPU]
		if capacity.Share = cmp.Or(capacity.Share, 1); p.Guaranteed() { // it cannot use what its sidecars leave
			x.CPULimit, capacity.Share = request, min(capacity.Share, schemas.AtLimit*request/pod)
		}
		x.Capacity = map[schemas.Resource]schemas.Capacity{schemas.CPU: capacity, schemas.Memory: w.Capacity[schemas.Memory]}
		for _, target := range []float64{w.Target(), math.Round(85*w.Target()) / 100} {
			// Pods near the target without any work would never be scaled down, and those that cannot exceed it never up.
			if !(idle <= target*pod/2) || 1.1*target >= capacity.Share {
				continue
			}
			for _, least := range []int32{w.MinReplicas, w.MinReplicas + max(1, w.MinReplicas/3)} {
				other := x
				other.SetTarget(target)
				other.MinReplicas, out = min(least, x.MaxReplicas), append(out, &other)
			}
		}
	}
	return out
}

// cpuRequest returns a share of the CPU request, or the least one that is allowed, in steps of 5m.
func (p *Pod) cpuRequest(share float64) float64 {
	const rounding = 1e-9
	return math.Ceil(max(200*p.Requests[schemas.CPU]*share, 200*p.Least[schemas.CPU]-rounding)) / 200
}

// quietest returns the cores of one pod in the quietest minutes of the week before an instant, or NaN.
// They may be all its own.
func quietest(w *Workload, before time.Time) float64 {
	var all []float64
	for cpu, at := w.Demand[schemas.CPU], before.Add(-tuning.Days*day); at.Before(before); at = at.Add(7 * time.Minute) {
		pods := w.Serving.At(at)
		if !(pods > 0) {
			pods = float64(w.MinReplicas)
		}
		if v := cpu.At(at); v > 0 {
			all = append(all, v/pods+w.IdleCPU)
		}
	}
	if slices.Sort(all); all == nil {
		return math.NaN()
	}
	return all[len(all)/10]
}

// memory returns another memory request in whole MiB, or 0. It is a quarter above the peak, or half
// where it is the limit, too. A limit never falls, because that could kill a pod.
func (p *Pod) memory(w *Workload) float64 {
	const mib = 1 << 20
	own, wanted := p.Requests[schemas.Memory], 1.25*p.MemoryPeak
	if limit := p.Limits[schemas.Memory]; p.Guaranteed() {
		wanted = max(own, 1.5*p.MemoryPeak)
	} else if limit > 0 {
		wanted = min(wanted, limit-2*mib) // at the limit, the QoS class might change
	}
	wanted = mib * math.Ceil(max(wanted, own/2, min(own, p.Least[schemas.Memory]))/mib) // a bound is no reason to rise
	if most, limited := p.Most[schemas.Memory]; limited {
		wanted = min(wanted, mib*math.Floor(most/mib))
	}
	switch {
	case wanted <= p.MemoryPeak: // the limit leaves no room
	case own == 0 || p.MemoryPeak == 0 || w.Utilization[schemas.Memory] > 0: // the request would move that target
	case wanted >= own+mib && (p.Killed || p.MemoryPeak > own), wanted < (1-resizing)*own && p.NeverKilled:
		return wanted
	}
	return 0
}
