package prometheus

import (
	"cmp"
	"maps"
	"math"
	"path"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

// reading is what is known of a component in a minute. NaN and -1 are unknown.
type reading struct {
	cpu, memory float64
	// open is by how much the CPU may be higher, see [chunk.demand].
	open        float64
	pods, ready int32
	// aged says that the ages of the pods are known. Warm and settled count those that have surely
	// shared the work.
	aged          bool
	warm, settled int32
	// startCPU is the most cores of a pod that is not Ready.
	startCPU float64
	// warmUp and rollouts are those of [schemas.Setup], as far as the minutes up to this one show them.
	warmUp   *schemas.WarmUp
	rollouts []time.Time
	// unread is a pod that has long been Ready, and has no usage.
	unread *pod
}

// readings returns the minutes of a component up to the end of the buckets.
func (c *chunk) readings(x *component) []reading {
	out := make([]reading, c.minutes())
	readiness := slices.ContainsFunc(x.pods, func(p *pod) bool { return p.ready != nil })
	var alive []*pod
	var meter startup.Meter
	var started schemas.Setup
	for i := range out {
		r := reading{cpu: math.NaN(), memory: math.NaN(), pods: -1, ready: -1}
		alive = alive[:0]
		described := false
		for _, p := range x.pods {
			if p.states[i].alive {
				alive = append(alive, p)
			}
			described = described || p.phase.has(i-1) || p.phase.has(i) || p.phase.has(i-1-c.lag())
		}
		switch {
		case len(alive) > 0 && readiness:
			r.pods = int32(len(alive))
			c.demand(&r, x, alive, i, &meter)
		case len(alive) > 0:
			r.pods = int32(len(alive))
			r.cpu, r.memory = totals(alive, i)
		case x.exists.has(i) && (described || !slices.ContainsFunc(x.pods, func(p *pod) bool { return p.cpu.has(i) })):
			if r = (reading{}); c.opts.WithoutMemory { // what is asleep uses nothing
				r.memory = math.NaN()
			}
		case !slices.ContainsFunc(x.pods, func(p *pod) bool { return !p.named }): // so that none is overlooked
			r.cpu, r.memory = totals(x.pods, i)
		}
		if !meter.Noted(&started) {
			meter.Note(&started)
		}
		r.warmUp, r.rollouts = started.WarmUp, started.Rollouts
		out[i] = r
	}
	for i := 1; i < len(out); i++ {
		if r := &out[i]; r.open > 0 {
			around := orZero(out[i-1].cpu)
			for _, next := range out[i:min(i+2*c.lag()+1, len(out))] {
				if next.cpu+next.open < around {
					around = next.cpu + next.open
				}
				if next.open == 0 {
					break
				}
			}
			r.cpu = max(r.cpu, around)
		}
	}
	var tracker schemas.DemandTracker
	for i := range out {
		if r := &out[i]; r.aged {
			r.cpu = tracker.Next(r.cpu, r.warm, r.settled, c.time(i).Time())
		}
	}
	return out[:c.index(c.to)+1]
}

// totals returns the usage of those pods that have a reading, or NaN if none has.
func totals(pods []*pod, i int) (cpu, memory float64) {
	cpu, memory = math.NaN(), math.NaN()
	add := func(sum, v float64) float64 {
		if math.IsNaN(sum) {
			return v
		}
		return sum + orZero(v)
	}
	for _, p := range pods {
		cpu, memory = add(cpu, p.cpu.at(i)), add(memory, p.memory.at(i))
	}
	return cpu, memory
}

func orZero(v float64) float64 {
	if math.IsNaN(v) {
		return 0
	}
	return v
}

// demand sets the usage of a minute in which it is known which pods are Ready.
//
// Usage and readiness are scraped at different times. So it is open whether a pod that comes or
// goes has shared the work when the others were measured. The demand is between that without such
// pods and that with them, and [chunk.readings] takes what is nearest to the minutes around it: a
// change in the number of pods makes no peak and no dip.
func (c *chunk) demand(r *reading, x *component, alive []*pod, i int, meter *startup.Meter) {
	var least, most schemas.CPUReading
	var unread, silent, withoutMemory int32 // Ready pods without a reading: for long, and as they come or go
	lag, ahead := c.lag(), min(i+c.lag(), len(alive[0].states)-1)
	seenAhead := slices.ContainsFunc(x.pods, func(p *pod) bool { return p.states[ahead].alive })
	r.ready = 0
	for _, p := range alive {
		readyFor, readyAhead, usage := int(p.states[i].readyFor), p.states[ahead].readyFor > 0, p.cpu[i]
		if readyFor > 0 {
			r.ready++
		} else {
			r.startCPU = max(r.startCPU, orZero(usage))
		}
		goes, young := seenAhead && !readyAhead, readyFor <= 2*lag
		if !young && !goes && !p.memory.has(i) {
			withoutMemory++
		}
		age := time.Duration(readyFor-1) * interval
		switch {
		case readyFor == 0 && (!readyAhead || math.IsNaN(usage)):
		case math.IsNaN(usage) && (young || goes):
			silent++
		case math.IsNaN(usage):
			unread, r.unread = unread+1, p
		case goes || readyFor <= lag && !(p.cpu.at(i-max(1, readyFor)) <= usage/10 && readyFor > 0): // what was idle until Ready does work
			most.Add(usage, age)
		default:
			least.Add(usage, age)
			most.Add(usage, age)
			if age >= schemas.WarmAfter {
				least.Throttled += orZero(p.throttled.at(i))
			}
		}
	}
	if _, memory := totals(alive, i); withoutMemory == 0 || c.opts.Estimate && 2*withoutMemory <= r.ready {
		r.memory = memory * float64(r.pods) / float64(r.pods-withoutMemory)
	}
	if r.ready == 0 || most.Ready == 0 || unread > 0 && !(c.opts.Estimate && unread <= most.Ready) {
		return
	}
	least.Limit, least.Throttled = c.limit(x, alive, i), least.Throttled/float64(max(1, least.Warm))
	most.Limit, most.Throttled = least.Limit, least.Throttled
	meter.Add(&most, c.time(i).Time())
	r.aged, r.warm, r.settled = true, least.Warm, least.Settled
	r.cpu = most.Demand() * (float64(most.Ready+unread+silent) / float64(most.Ready))
	if least.Ready > 0 {
		low := least.Demand() * (float64(least.Ready+unread) / float64(least.Ready))
		r.cpu, r.open = low, max(0, r.cpu-low)
	}
}

func (c *chunk) time(i int) model.Time {
	return model.TimeFromUnix(c.start.Unix()).Add(time.Duration(i) * interval)
}

// limitOfToday reports whether only the API server knows the CPU limit.
func (x *component) limitOfToday() bool { return x.PodLevel || x.CPULimit > 0 && !x.limits }

// limit returns the highest CPU limit of the Ready pods, or 0 if one has none. Pods that have come
// and gone within a bucket are taken to be like the others.
func (c *chunk) limit(x *component, alive []*pod, i int) (highest float64) {
	if x.limitOfToday() {
		if slices.ContainsFunc(alive, func(p *pod) bool { return p.cpu[i] > 1.2*x.CPULimit }) {
			return 0 // it was not there yet
		}
		return x.CPULimit
	}
	minutes, first := int(c.step/interval), c.index(c.from)
	begin := first + max(0, i-first-1)/minutes*minutes
	for _, p := range alive {
		if p.states[i].readyFor == 0 {
			continue
		}
		v, _ := p.amount(cpuLimit, c.time(i), i)
		if v == 0 && (p.states[begin].alive || p.states[min(begin+minutes, len(p.states)-1)].alive) {
			return 0
		}
		highest = max(highest, v)
	}
	return highest
}

// size returns the requests and the CPU limit of the newest pod that runs in a minute. Warm pods
// come first, because their sidecars are known.
func (c *chunk) size(x *component, i int) (requests schemas.Requests, limit float64) {
	if x.PodLevel {
		return x.Requests, x.CPULimit
	}
	var pods []*pod
	for _, least := range []int32{warmMinutes + 1, 0} {
		if len(pods) == 0 {
			pods = slices.DeleteFunc(slices.Clone(x.pods), func(p *pod) bool { return !p.states[i].alive || p.states[i].readyFor < least })
		}
	}
	slices.SortStableFunc(pods, func(a, b *pod) int { return cmp.Compare(a.states[i].readyFor, b.states[i].readyFor) })
	requests = schemas.Requests{}
	for _, p := range pods {
		limit, _ = p.amount(cpuLimit, c.time(i), i)
		if !c.requests {
			break
		}
		for _, r := range schemas.PodResources() {
			if v, lacking := p.amount(amount{resource: r}, c.time(i), i); v > 0 {
				requests[r] = v
			} else if r == schemas.CPU && p == pods[len(pods)-1] && x.Requests[r] == 0 {
				c.note(noRequest, path.Join(x.Ref.Namespace, p.name, lacking))
			}
		}
		if requests[schemas.CPU] > 0 { // otherwise somebody may have added a container to debug it
			break
		}
	}
	for r, v := range x.Requests { // the API server knows what kube-state-metrics does not
		requests[r] = cmp.Or(requests[r], v)
	}
	if x.limitOfToday() {
		limit = x.CPULimit
	}
	return requests, limit
}

// samples calls add for the buckets, in the order of time. It reports whether the last one has any
// usage of pods.
func (c *chunk) samples(add func(*schemas.Sample) error) (measured bool, err error) {
	ids := slices.SortedFunc(maps.Keys(c.components), schemas.ComponentID.Compare)
	all := map[schemas.ComponentID][]reading{}
	for _, id := range ids {
		if x := c.components[id]; x.pods != nil || x.exists != nil || x.custom != nil {
			all[id] = c.readings(x)
			c.examine(x, all[id][c.index(c.from)+1:])
		}
	}
	ids = slices.DeleteFunc(ids, func(id schemas.ComponentID) bool { return all[id] == nil })
	for start := c.from; !start.Add(c.step).After(c.to); start = start.Add(c.step) {
		measured = false
		for _, id := range ids {
			// A value at the end of a bucket belongs to it, and one at its start does not.
			first := c.index(start) + 1
			s := c.sample(c.components[id], first, all[id][first:c.index(start.Add(c.step))+1])
			if s.Start = start.UTC(); s.Readings() == 0 && s.Replicas == nil {
				continue
			}
			last := c.index(start.Add(c.step))
			measured = measured || s.CPU != nil && s.CPU.Max > 0 || slices.ContainsFunc(c.components[id].pods, func(p *pod) bool { return p.cpu.has(last) || p.memory.has(last) })
			if err := add(&s); err != nil {
				return false, err
			}
		}
	}
	return measured, nil
}

// sample returns the bucket of some readings, which begin with minute first of the chunk.
func (c *chunk) sample(x *component, first int, readings []reading) schemas.Sample {
	n := len(readings)
	s := schemas.Sample{Component: x.id}
	cpu, memory, custom := make(schemas.Readings, n), make(schemas.Readings, n), make(schemas.Readings, n)
	scaling := &schemas.Scaling{Pods: make([]int32, n), Ready: make([]int32, n), Floor: slices.Repeat([]int32{-1}, n)}
	newest := first + n - 1
	for i, r := range readings {
		cpu[i], memory[i], custom[i] = r.cpu, r.memory, x.custom.at(first+i)
		scaling.Pods[i], scaling.Ready[i] = min(r.pods, schemas.MaxReplicas), min(r.ready, schemas.MaxReplicas)
		if x.floor.has(first + i) {
			scaling.Floor[i] = count(x.floor[first+i])
		}
		if x.backlog != nil {
			s.Backlog = append(s.Backlog, x.backlog.at(first+i))
		}
		if r.pods == 0 && x.load == nil {
			custom[i] = 0
		}
		if r.pods >= 0 {
			s.Replicas, newest = &scaling.Pods[i], first+i
		}
	}
	s.CPU, s.Memory = usageOf(cpu, schemas.CPU), usageOf(memory, schemas.Memory)
	if x.load != nil {
		s.Custom = &schemas.Metric{Name: x.Stated.LoadName(), Target: cmp.Or(x.Stated.Serves(0), 1), Usage: usageOf(custom, schemas.Custom)}
	} else if m := c.names.Metrics[x.id]; m != nil {
		s.Custom = &schemas.Metric{Name: m.Largest.Name, Target: m.Largest.Target, Usage: usageOf(custom, schemas.Custom)}
	}
	if s.Readings() > 0 {
		s.Minutes = map[schemas.Resource]schemas.Readings{schemas.CPU: cpu, schemas.Memory: memory, schemas.Custom: custom}
		maps.DeleteFunc(s.Minutes, func(r schemas.Resource, _ schemas.Readings) bool { return s.Usage(r) == nil })
	}
	if usageOf(s.Backlog, schemas.Custom) == nil {
		s.Backlog = nil
	}
	if c.opts.Starts {
		s.StartCPU = x.startCPU(first, n)
	}
	requests, limit := c.size(x, newest)
	if v := requests[schemas.CPU]; v > 0 && c.requests {
		s.CPURequest = &v
	}
	if v := requests[schemas.Memory]; v > 0 && c.requests {
		s.MemoryRequest = &v
	}
	if x.Setup != nil {
		scaling.Setup, s.Scaling = *x.Setup, scaling
		for _, r := range readings {
			scaling.Setup.NoteStart(r.startCPU)
		}
		scaling.Setup.WarmUp, scaling.Setup.Rollouts = readings[n-1].warmUp, readings[n-1].rollouts
		if x.load != nil {
			scaling.Setup.LoadProblem = x.load.problem(first + n - 1)
		}
		if c.requests {
			scaling.Setup.Requests, scaling.Setup.CPULimit = requests, limit
		}
	}
	if x.misses != nil {
		x.misses.addTo(&s, &x.Stated, first-c.index(c.from), n)
	}
	return s
}

// usageOf returns the usage of a bucket, or nil. It removes readings that are not plausible.
func usageOf(readings schemas.Readings, r schemas.Resource) *schemas.Usage {
	var u schemas.Usage
	for i, v := range readings {
		if !plausible(v, r) {
			readings[i] = math.NaN()
			continue
		}
		u.Mean, u.Max, u.Count = u.Mean+v, max(u.Max, v), u.Count+1
	}
	if u.Count == 0 {
		return nil
	}
	u.Mean = min(u.Mean/float64(u.Count), u.Max)
	return &u
}
