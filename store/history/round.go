package history

import "math"

// This file adds up pods, for all forms of files. A round has one measurement of each pod of a
// workload. Its rows need not have the same time: a script asks for one pod after the other, and
// each node is scraped at its own second.

// part is a series within a workload: a pod, one of its containers, or a processor of one.
type part struct {
	pod       *part // nil for a whole pod
	container bool
	nameless  bool  // the pod has no name, so that it stands for all pods
	second    int64 // of its newest row
	round     int64 // the beginning of the newest round that has it
	at        int32 // its place in that round
}

// entry is what a round has of a part.
type entry struct {
	*part
	own sum
	// containers has, for a whole pod, the sum of its containers.
	containers sum
}

// sum adds quantities. One that is unknown in any of them is unknown.
type sum struct {
	quantities
	n int32
}

func (s *sum) add(q *quantities) {
	if s.n++; s.n == 1 {
		s.quantities = *q
		return
	}
	s.cpu += q.cpu
	s.memory += q.memory
	s.cpuRequest += q.cpuRequest
	s.memoryRequest += q.memoryRequest
	s.cpuLimit += q.cpuLimit
	s.load += q.load
	s.backlog += q.backlog
	s.memoryPeak += q.memoryPeak
	s.oomKills = higher(s.oomKills, q.oomKills)
	s.sloMissed = higher(s.sloMissed, q.sloMissed)
}

// or returns the sum, with the values of another one where it has none.
func (s sum) or(other *sum) sum {
	if s.n == 0 {
		return *other
	}
	if other.n > 0 {
		from := other.fields()
		for i, v := range s.fields() {
			if math.IsNaN(*v) {
				*v = *from[i]
			}
		}
	}
	return s
}

// partOf returns the part that a row is about, or nil if it is about the whole component.
func (g *gatherer) partOf(c *component, r *row) (*part, error) {
	if r.pod == nil && r.container == nil && c.parts == nil {
		return nil, nil
	}
	if c.parts == nil {
		c.parts = map[string]*part{}
	}
	p := c.parts[string(r.pod)]
	if p == nil {
		p = &part{nameless: len(r.pod) == 0}
		c.parts[string(r.pod)] = p
		if g.parts++; !p.nameless {
			c.pods++
		}
	}
	if len(r.container)+len(r.processor) > 0 {
		pod := p
		g.key = joined(g.key[:0], r.pod, r.container, r.processor)
		if p = c.parts[string(g.key)]; p == nil {
			p = &part{pod: pod, container: len(r.container) > 0}
			c.parts[string(g.key)] = p
			g.parts++
			c.contains(string(r.container))
		}
	}
	if g.parts > maxParts || len(c.round) > maxParts/4 {
		return nil, r.errorf("pod", "the file must have at most %d pods and containers, and %d in one workload at a time, but has more", maxParts, maxParts/4)
	}
	return p, nil
}

// several is no name of a container.
const several = "/"

// contains notes that the pods have a container, whose name may be "".
func (c *component) contains(container string) {
	if c.container == "" {
		c.container = container
	} else if container != "" && container != c.container {
		c.container = several
	}
}

// joined appends names to a key of a map.
func joined(key []byte, names ...[]byte) []byte {
	for _, name := range names {
		key = append(append(key, name...), 0)
	}
	return key
}

// pace finds the time from one round to the next.
type pace struct {
	// period is that time in seconds. While it is 0, a round has the rows of one second.
	period int64
	// repeats counts the seconds between two rows of a part.
	repeats [3601]int64
	// closest is the shortest time from a round to the row of a part that it lacks.
	closest int64
}

// continues reports whether a later row of a part belongs to the newest round of a component.
func (p *pace) continues(c *component, of *part, second int64) bool {
	if of == nil || len(c.round) == 0 {
		return false
	}
	if of.second >= c.now.second {
		return 4*(second-of.second) < p.period // it was measured twice
	}
	pause := second - c.newest
	if p.closest == 0 || pause < p.closest {
		p.closest = pause
	}
	return second-c.now.second < p.period && 5*pause < 3*p.period
}

// staggered returns the period if rounds have rows of several seconds, and otherwise 0.
func (p *pace) staggered() int64 {
	var all, seen int64
	for _, n := range p.repeats {
		all += n
	}
	for seconds, n := range p.repeats {
		if seen += n; 2*seen > all {
			if p.closest > 0 && 5*p.closest < 3*int64(seconds) {
				return int64(seconds)
			}
			break
		}
	}
	return 0
}

// enter adds a row to the newest round. Of two rows of a part, the higher values count: two jobs
// may scrape it, and a container that has ended is listed for a while beside its successor.
func (g *gatherer) enter(c *component, p *part, r *row, second int64) {
	if p.second > 0 && second > p.second {
		g.pace.repeats[min(second-p.second, int64(len(g.pace.repeats)-1))]++
	}
	p.second = second
	for _, x := range []*part{p.pod, p} {
		if x != nil && x.round != c.now.second {
			x.round, x.at = c.now.second, int32(len(c.round))
			c.round = append(c.round, entry{part: x})
		}
	}
	if own := &c.round[p.at].own; own.n == 0 {
		own.add(&r.quantities)
	} else if !own.merge(&r.quantities) && (p.container || r.container == nil) {
		c.twice = true
	}
}

// addUp ends a round, and makes it the newest reading. The total of a pod counts only without its
// containers, and that of a workload only without its pods.
func (c *component) addUp() {
	if len(c.round) == 0 {
		return
	}
	for i := range c.round {
		switch e := &c.round[i]; {
		case e.container:
			c.round[e.pod.at].containers.add(&e.own.quantities)
		case e.pod != nil:
			c.round[e.pod.at].own.add(&e.own.quantities)
		}
	}
	var pods, whole sum
	peak := math.NaN()
	for i := range c.round {
		e := &c.round[i]
		if e.pod != nil {
			continue
		}
		c.totals = c.totals || e.own.n > 0 && e.containers.n > 0
		if pod := e.containers.or(&e.own); e.nameless {
			whole = pod
		} else {
			peak = higher(peak, higher(pod.memory, pod.memoryPeak))
			pods.add(&pod.quantities)
		}
	}
	if n := float64(pods.n); n > 0 {
		if math.IsNaN(pods.replicas) {
			pods.replicas = n
		}
		pods.memoryPeak = higher(peak, whole.memoryPeak)
		pods.cpuRequest /= n
		pods.memoryRequest /= n
		pods.cpuLimit /= n
		c.totals = c.totals || whole.n > 0
	}
	c.now.quantities, c.round = pods.or(&whole).quantities, c.round[:0]
}

// higher returns the higher one of the values that are known.
func higher(a, b float64) float64 {
	if b > a || math.IsNaN(a) {
		return b
	}
	return a
}
