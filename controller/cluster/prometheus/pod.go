package prometheus

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/schemas"
)

// pod has the series of a pod in a chunk.
type pod struct {
	name string
	only string // the container that counts, or "" for all
	// owned means that kube-state-metrics names its owner, and named that its own name does.
	owned, named bool

	cpu, memory, throttled course
	ready, phase, deleted  course
	states                 []state
	containers             map[string]*container // "" is the pod as a whole
}

// state is that of a pod in a minute.
type state struct {
	alive bool // Pending or Running, and not being deleted
	// readyFor is the number of minutes in which it has been seen Ready, this one included.
	readyFor int32
}

// container has the series of a container.
type container struct {
	// cpu is its total. Processors has series for single ones, by their names.
	cpu        course
	processors map[model.LabelValue]course
	runs       bool // for as long as the pod
	amounts    map[amount][]model.SamplePair
}

// amount is a request or a limit.
type amount struct {
	limit    bool
	resource schemas.Resource
}

var cpuLimit = amount{true, schemas.CPU}

func (p *pod) counts(container string) bool { return p.only == "" || p.only == container }

func (p *pod) container(name string) *container {
	if p.containers[name] == nil {
		p.containers[name] = &container{processors: map[model.LabelValue]course{}, amounts: map[amount][]model.SamplePair{}}
	}
	return p.containers[name]
}

func (c *chunk) takeCPU(p *pod, x *model.SampleStream) {
	switch name, cpu := string(x.Metric["container"]), x.Metric["cpu"]; {
	case !p.counts(name):
	case cpu == "" || cpu == "total":
		c.join(&p.container(name).cpu, x, math.Max)
	default:
		of := p.container(name)
		one := of.processors[cpu]
		c.join(&one, x, math.Max)
		of.processors[cpu] = one
	}
}

// takeSpec takes a series of [selector.specs].
func (c *chunk) takeSpec(p *pod, x *model.SampleStream) {
	name, says := string(x.Metric["container"]), string(x.Metric["says"])
	if strings.HasPrefix(says, "pod ") {
		name = ""
	}
	if !p.counts(name) {
		return
	}
	of := p.container(name)
	if of.runs = of.runs || !strings.Contains(says, " "); says != "runs" {
		of.amounts[amount{strings.HasSuffix(says, "limit"), schemas.Resource(x.Metric["resource"])}] = x.Values
	}
}

// limited reports whether a container of the pod comes near enough to a CPU limit for throttling
// to matter.
func (p *pod) limited() bool {
	for _, of := range p.containers {
		if limits := of.amounts[cpuLimit]; len(limits) > 0 {
			least := slices.MinFunc(limits, func(a, b model.SamplePair) int { return int(1000 * (a.Value - b.Value)) })
			if slices.ContainsFunc(p.cpu, func(v float64) bool { return v >= float64(least.Value)/3 }) {
				return true
			}
		}
	}
	return false
}

// warmMinutes is the value of readyFor above which a pod is warm.
const warmMinutes = int32(schemas.WarmAfter / interval)

// follow computes the CPU and the states of a component's pods.
func (c *chunk) follow(x *component) {
	n := c.minutes()
	described := make([]bool, n) // kube-state-metrics has any of the pods
	for _, p := range x.pods {
		p.addUp(n)
		for _, of := range p.containers {
			x.limits = x.limits || of.amounts[cpuLimit] != nil
		}
		for i := range described {
			described[i] = described[i] || p.phase.has(i) || p.ready.has(i)
		}
	}
	for _, p := range x.pods {
		last := n - 1
		for last >= 0 && !p.phase.has(last) && !p.ready.has(last) {
			last--
		}
		var before state
		for i := range last + 1 {
			s := state{alive: p.phase.at(i) > 0 || p.ready.at(i) > 0 || p.phase == nil && p.ready.has(i) && p.cpu.has(i)}
			ready := p.ready.at(i) > 0
			if !p.phase.has(i) && !p.ready.has(i) && p.cpu.has(i) && p.cpu.at(i) != p.cpu.at(i-1) {
				s.alive, ready = before.alive, before.readyFor > 0 // a scrape is missing, and it works on
			}
			switch {
			case p.deleted.has(i):
				s.alive = false
			case ready && before.readyFor == 0 && (i == 0 || !described[i-1] && p.cpu.has(i-1)):
				s.readyFor = int32(schemas.SettledAfter/interval) + 1 + int32(c.lag()) // since nobody knows when
			case ready:
				s.readyFor = before.readyFor + 1
			}
			p.states[i], before = s, s
		}
	}
}

// addUp sets the CPU of a pod to the sum of its containers.
func (p *pod) addUp(minutes int) {
	p.cpu = slices.Repeat(course{math.NaN()}, minutes)
	for _, name := range slices.Sorted(maps.Keys(p.containers)) {
		of := p.containers[name]
		if len(of.processors) > 0 {
			sum := slices.Repeat(course{math.NaN()}, minutes)
			for _, cpu := range slices.Sorted(maps.Keys(of.processors)) {
				sum.add(of.processors[cpu])
			}
			for i, v := range of.cpu {
				if of.cpu.has(i) {
					sum[i] = v
				}
			}
			of.cpu = sum
		}
		p.cpu.add(of.cpu)
	}
}

// add adds the known values of another course.
func (c course) add(other course) {
	for i, v := range other {
		if !math.IsNaN(v) {
			c[i] = orZero(c[i]) + v
		}
	}
}

// amount returns a request or limit of the pod at a time, which is minute i of the chunk. It is 0
// if a container that runs has none, which lacking then names. An init container that works in a
// warm pod is a sidecar.
func (p *pod) amount(a amount, at model.Time, i int) (v float64, lacking string) {
	var own, all float64
	for name, of := range p.containers {
		value, values := 0., of.amounts[a]
		if len(values) > 0 {
			k, _ := slices.BinarySearchFunc(values, at+1, func(x model.SamplePair, t model.Time) int { return int(x.Timestamp - t) })
			value = math.Round(1000 * float64(values[max(0, k-1)].Value)) // so that the order of a sum plays no part
		}
		if name == "" {
			own = value
			continue
		}
		if all += value; of.runs || p.states[i].readyFor > warmMinutes && of.cpu.has(i) {
			if v += value; len(values) == 0 {
				lacking = max(lacking, name)
			}
		}
	}
	if own > all { // no container accounts for the number of the scheduler
		v, lacking = own, ""
	}
	if lacking != "" || !plausible(v/1000, a.resource) {
		return 0, lacking
	}
	return v / 1000, ""
}
