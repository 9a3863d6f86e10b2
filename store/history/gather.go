package history

import (
	"math"
	"path"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// gatherer adds rows to buckets while it reads them.
type gatherer struct {
	name       string
	bucket     int64 // length of a bucket, in minutes
	components map[string]*component
	order      []*component
	last       *component // of the previous row
	key        []byte
	rows       int64
	first, end int64 // oldest and newest time, in seconds since 1970
	// highest is the highest value of a column that does not say if it is CPU or memory.
	// Named means that other columns do.
	highest float64
	named   bool

	account  *account
	pace     pace
	parts    int   // of all components
	distance int64 // between two readings, in minutes
}

// component has the data of one component.
type component struct {
	id schemas.ComponentID
	// namespace, service and name are compared with the bytes of rows.
	namespace, service, name string
	// follower is the component whose row came after the last one of this
	// component. In files sorted by time, it usually comes after the next one
	// too.
	follower *component

	naming naming
	// skipped means that its rows are no usage of a workload.
	skipped bool

	parts map[string]*part
	pods  int     // among the parts
	round []entry // the newest
	// totals means that totals stand beside their parts, and twice that a part has two rows at
	// one time.
	totals, twice  bool
	oldest, newest int64 // times of its rows

	buckets     timeline
	now         reading // the newest, which may lack pods
	before      reading
	cpu, memory usage
	distances   distances
	// close means that some readings are a minute apart.
	close bool

	replicas, cpuRequest, memoryRequest, cpuLimit levels

	load, backlog        usage
	sloMissed            usage
	loadTarget           levels
	memoryPeak, oomKills float64           // the highest ones
	dailyPeaks           map[int64]float64 // of memory, by the days since 1970
	memoryEach           float64           // the highest mean of the pods
	watched              int64             // the newest time with a peak and a number of kills
	loaded               bool              // a row has a load
	// container is the one that all rows name, or several.
	container string
}

// reading has what was measured of a component at one time.
type reading struct {
	second int64
	quantities
	// pause is the time since the reading before, in seconds.
	pause int64
	// within is the number of readings in the same minute, up to this one.
	within int
}

// levels are the values of a column that seldom changes, the oldest first.
type levels []level

// level is the value of all buckets from first to last, both included.
type level struct {
	value       float64
	first, last int32 // bucket numbers since 1970
}

// usage has the data of one resource. While rows are read, mean has sums. Max
// is nil as long as no bucket has two readings, because a single reading is
// its own maximum.
type usage struct {
	mean, max []float64
	count     []uint16
	minutes   minutes
}

func newGatherer(f *file, bucket, period int64) *gatherer {
	return &gatherer{name: f.name, account: &f.account, bucket: bucket, pace: pace{period: period}, components: map[string]*component{}}
}

// add adds a row.
func (g *gatherer) add(r *row) error {
	c, err := g.find(r)
	if err != nil || c.skipped || string(r.container) == "POD" { // which only holds the network of a pod
		return err
	}
	p, err := g.partOf(c, r)
	if err != nil {
		return err
	}
	g.rows++
	if !math.IsNaN(r.value) {
		g.highest = max(g.highest, r.value)
		r.cpu = r.value
	} else {
		g.named = g.named || !math.IsNaN(r.cpu) || !math.IsNaN(r.memory)
	}
	second := max(r.second, 1) // 0 means none
	// In the hour that clocks repeat, a time that has passed is the second one.
	if r.again > 0 && r.again >= c.newest && (second < c.newest || second == c.newest && (p == nil || p.second == second)) {
		second = r.again
	}
	switch {
	case second < c.newest && r.again > 0:
		return nil // the order of the rows does not show which of the two hours it is
	case second < c.newest:
		return errUnordered
	case second > c.newest && !g.pace.continues(c, p, second):
		if err := g.begin(c, r, second); err != nil {
			return err
		}
	case p == nil && r.again == 0 && !c.now.merge(&r.quantities):
		return r.errorf("time", "rows of %s must not repeat a time with other values, but %s comes twice: if they are of pods, add a column pod", c.id, r.time())
	}
	if c.newest = second; p != nil {
		g.enter(c, p, r, second)
	}
	return nil
}

// begin starts the next reading of a component with a row.
func (g *gatherer) begin(c *component, r *row, second int64) error {
	if g.rows == 1 {
		g.first, g.end = second, second
	}
	g.first, g.end = min(g.first, second), max(g.end, second)
	if g.end-g.first > int64(maxSpan/time.Second) {
		return r.errorf("time", "the file must cover at most %d days, but %s is further than that from another row", maxSpan/(24*time.Hour), r.time())
	}
	if minutes := (g.end - g.first) / 60; minutes*int64(len(g.order)) > maxMinutes {
		return r.errorf("time", "components times minutes must be at most %d, but the file has %d components and %d minutes up to here", maxMinutes, len(g.order), minutes)
	}
	pause := int64(0)
	if c.oldest == 0 {
		c.oldest = second
	} else {
		pause = second - c.now.second
		c.distances.add(pause)
		c.keep(g.bucket)
	}
	c.before, c.now = c.now, reading{second: second, quantities: r.quantities, pause: pause}
	return nil
}

// keep adds the newest reading to its buckets.
func (c *component) keep(length int64) {
	c.addUp()
	now := &c.now
	c.memoryPeak, c.oomKills = higher(c.memoryPeak, now.memoryPeak), higher(c.oomKills, now.oomKills)
	if now.memoryPeak > 0 {
		if c.dailyPeaks == nil {
			c.dailyPeaks = map[int64]float64{}
		}
		c.dailyPeaks[now.second/secondsADay] = max(c.dailyPeaks[now.second/secondsADay], now.memoryPeak)
	}
	if !math.IsNaN(now.memoryPeak + now.oomKills) {
		c.watched = now.second
	}
	c.loaded = c.loaded || !math.IsNaN(now.load)
	if now.replicas == 0 { // what is asleep uses nothing, and work would wake it
		now.cpu, now.memory, now.load = orZero(now.cpu), orZero(now.memory), orZero(now.load)
	} else {
		c.memoryEach = higher(c.memoryEach, now.memory/now.replicas)
	}
	for bucket, last := c.covered(length); bucket <= last; bucket++ {
		i := c.buckets.place(bucket)
		c.cpu.add(i, now.cpu)
		c.memory.add(i, now.memory)
		c.load.add(i, now.load)
		c.backlog.add(i, now.backlog)
		c.sloMissed.add(i, now.sloMissed)
		c.loadTarget.set(now.loadTarget, bucket)
		c.replicas.set(now.replicas, bucket)
		c.cpuRequest.set(now.cpuRequest, bucket)
		c.memoryRequest.set(now.memoryRequest, bucket)
		c.cpuLimit.set(now.cpuLimit, bucket)
	}
	if length == 1 { // the buckets are the minutes
		return
	}
	now.within = 1
	if now.second/60 == c.before.second/60 {
		now.within = c.before.within + 1
	}
	if !c.close && now.pause > 0 && now.pause < 90 {
		c.close = true
		c.cpu.minutes.set(c.before.second/60, 1, c.before.cpu)
		c.memory.minutes.set(c.before.second/60, 1, c.before.memory)
		c.load.minutes.set(c.before.second/60, 1, c.before.load)
	}
	for minute, last := c.covered(1); c.close && minute <= last; minute++ {
		c.cpu.minutes.set(minute, now.within, now.cpu)
		c.memory.minutes.set(minute, now.within, now.memory)
		c.load.minutes.set(minute, now.within, now.load)
	}
}

// covered returns the buckets that the newest reading is for. A loop that sleeps for a minute
// takes a little longer, and now and then steps over a minute. That is no gap.
func (c *component) covered(length int64) (first, last int64) {
	seconds := 60 * length
	last = c.now.second / seconds
	if pause := c.now.pause; pause > seconds && 4*pause < 7*seconds && 4*c.before.pause > 3*seconds {
		return c.before.second/seconds + 1, last
	}
	return last, last
}

func orZero(v float64) float64 {
	if math.IsNaN(v) {
		return 0
	}
	return v
}

// set sets the value of a row whose bucket is not before the newest one. The
// newest row of a bucket counts.
func (l *levels) set(v float64, bucket int64) {
	if v != v {
		return
	}
	b := int32(bucket)
	if n := len(*l); n > 0 {
		newest := &(*l)[n-1]
		switch {
		case newest.value == v && b <= newest.last+1:
			newest.last = b
			return
		case newest.last == b && newest.first == b:
			newest.value = v
			return
		case newest.last == b:
			newest.last--
		}
	}
	*l = append(*l, level{v, b, b})
}

// newest returns the last known value, or NaN.
func (l levels) newest() float64 {
	if len(l) == 0 {
		return math.NaN()
	}
	return l[len(l)-1].value
}

// changed returns the first bucket after the last one with another value than the newest, or 0.
func (l levels) changed() int64 {
	for _, x := range slices.Backward(l) {
		if math.Abs(x.value-l.newest()) > l.newest()/100 { // a mean over pods is not exact
			return int64(x.last) + 1
		}
	}
	return 0
}

const secondsADay = 24 * 60 * 60

// peakBefore is [component.peak] for the days before that of an instant.
func (c *component) peakBefore(end time.Time) (peak float64) {
	for day, v := range c.dailyPeaks {
		if day < end.Unix()/secondsADay {
			peak = max(peak, v)
		}
	}
	if peak == 0 {
		return 0
	}
	return min(c.peak(), peak*c.peak()/c.memoryPeak) // the mean of the pods may have raised the peak
}

// peak returns the highest memory of a single pod, or 0 if it is unknown or has a wrong unit.
func (c *component) peak() float64 {
	if c.memoryPeak < max(leastMemory, c.memoryEach/4) {
		return 0
	}
	return max(c.memoryPeak, c.memoryEach)
}

// at returns the value of a bucket, or nil. It removes the levels before the
// bucket, so that one pass over ascending buckets visits each level once.
func (l *levels) at(bucket int64) *float64 {
	for len(*l) > 0 && int64((*l)[0].last) < bucket {
		*l = (*l)[1:]
	}
	if len(*l) == 0 || int64((*l)[0].first) > bucket {
		return nil
	}
	return &(*l)[0].value
}

// find returns the row's component.
func (g *gatherer) find(r *row) (*component, error) {
	if last := g.last; last != nil {
		if last.is(r) {
			return last, nil
		}
		if next := last.follower; next != nil && next.is(r) {
			g.last = next
			return next, nil
		}
	}
	if len(r.service)+len(r.component) > 2*maxNames { // too long to be kept
		return g.admit(r), nil
	}
	g.key = joined(g.key[:0], r.namespace, r.service, r.component)
	if r.naming == byJob { // a Deployment may have the same name
		g.key = append(g.key, 0)
	}
	c := g.components[string(g.key)]
	if c == nil {
		if len(g.components) == maxComponents {
			return nil, r.errorf("component", "the file must have at most %d components, but %s is one more", maxComponents, shown(r.id().String()))
		}
		c = g.admit(r)
		g.components[string(g.key)] = c
	}
	if g.last != nil {
		g.last.follower = c
	}
	g.last = c
	return c, nil
}

// admit returns a new component for a row.
func (g *gatherer) admit(r *row) *component {
	id := r.id()
	c := &component{id: id, namespace: id.Namespace, service: id.Service, name: id.Component, naming: r.naming, skipped: true, oomKills: math.NaN()}
	switch err := id.Validate(); {
	case err != nil:
		name := id.String()
		if id.Service == id.Component {
			name = path.Join(id.Namespace, id.Component)
		}
		g.account.refuse(noName, name, schemas.Errorf(schemas.CodeInvalidData, "%s: %s %d: %w", r.file, r.where, r.at, err))
	case r.naming == byJob:
		g.account.refuse("pods of a CronJob", id.String(), r.errorf("pod", "must be of a workload that can be scaled, but %s is of a CronJob", quote(r.pod)))
	default:
		c.skipped, g.order = false, append(g.order, c)
	}
	return c
}

// is reports whether a row is of this component.
func (c *component) is(r *row) bool {
	return string(r.component) == c.name && string(r.service) == c.service && string(r.namespace) == c.namespace && (r.naming == byJob) == (c.naming == byJob)
}

// add adds a reading to bucket i, which is not before the newest one.
func (u *usage) add(i int, v float64) {
	if v != v {
		return
	}
	for len(u.count) <= i {
		u.mean = append(u.mean, 0)
		u.count = append(u.count, 0)
		if u.max != nil {
			u.max = append(u.max, math.NaN())
		}
	}
	if u.count[i] > 0 && u.max == nil {
		u.max = slices.Clone(u.mean)
	}
	u.mean[i] += v
	if u.max != nil && (u.count[i] == 0 || v > u.max[i]) {
		u.max[i] = v
	}
	u.count[i]++
}

// average converts sums to means.
func (u *usage) average() {
	for i, count := range u.count {
		switch {
		case count == 0:
			u.mean[i] = math.NaN()
		case u.max != nil:
			// Rounding must not make the mean larger than the maximum.
			u.mean[i] = min(u.mean[i]/float64(count), u.max[i])
		}
	}
}

// highest returns the highest reading of bucket i, which must have one.
func (u *usage) highest(i int) float64 {
	if u.max == nil {
		return u.mean[i]
	}
	return u.max[i]
}

// distances counts the distances between two readings of a component.
type distances struct {
	minutes [61]uint32 // by their length, rounded to a minute
	longer  uint32     // than an hour
	next    int64      // the shortest of those, in seconds
	longest int64
}

func (d *distances) add(seconds int64) {
	minutes := max(1, (seconds+30)/60)
	if minutes < int64(len(d.minutes)) {
		d.minutes[minutes]++
		return
	}
	if d.longer == 0 || seconds < d.next {
		d.next = seconds
	}
	d.longer++
	d.longest = max(d.longest, seconds)
}

// usual returns the median distance in minutes, or 0 if there is none, and how many there
// are.
func (d *distances) usual() (minutes int64, n uint32) {
	n = d.longer
	for _, k := range d.minutes {
		n += k
	}
	if n == 0 {
		return 0, 0
	}
	seen := uint32(0)
	for i, k := range d.minutes {
		if seen += k; seen > (n-1)/2 {
			return int64(i), n
		}
	}
	return (d.next + 30) / 60, n
}

// A component may lack half of its rows. But if its rows are at least mixedFactor times as far
// apart as the file's, and there are more than mixedRows, then it has another step.
const (
	mixedRows   = 8
	mixedFactor = 3
)

// step returns the length of the buckets that the rows need, in minutes: that of the gatherer,
// or the distance of the rows if it is longer.
func (g *gatherer) step() (int64, error) {
	if g.rows == 0 && g.account.refusal != nil {
		return 0, g.account.refusal
	}
	if g.rows == 0 {
		return 0, schemas.Errorf(schemas.CodeInvalidData, "%s: must have rows, but has a header only", g.name)
	}
	shortest := int64(0)
	var finest *component
	for _, rows := range []uint32{mixedRows, 1} { // a few rows decide only if nothing has more
		for _, c := range g.order {
			if d, n := c.distances.usual(); n >= rows && (shortest == 0 || d < shortest) {
				shortest, finest = d, c
			}
		}
		if finest != nil && shortest <= 60 {
			break
		}
	}
	if shortest > 60 {
		return 0, schemas.Errorf(schemas.CodeInvalidData, "%s: rows of a component must be at most an hour apart, but those of %s are %s apart", g.name, finest.id, time.Duration(shortest)*time.Minute)
	}
	step := max(g.bucket, shortest)
	for schemas.ValidateStep(time.Duration(step)*time.Minute) != nil {
		step++
	}
	g.distance = shortest
	return step, nil
}

// weed removes the components that are no workloads beside the others.
func (g *gatherer) weed() {
	const hour = 3600
	lasting := slices.ContainsFunc(g.order, func(c *component) bool {
		d, _ := c.distances.usual()
		return d == g.distance && c.newest-c.oldest > 24*hour
	})
	g.order = slices.DeleteFunc(g.order, func(c *component) bool {
		switch d, n := c.distances.usual(); {
		case c.oldest == 0:
			g.account.skip(noUsage, c.id.String())
		case n >= mixedRows && d >= mixedFactor*g.distance && d > g.bucket:
			g.account.skip("rows much further apart than the others", c.id.String())
		case lasting && c.naming == byPod && c.newest-c.oldest < hour:
			g.account.skip("pods that ran for less than an hour", c.id.String())
		default:
			return false
		}
		return true
	})
}

// valuesAreMemory reports whether the values without a name are bytes.
func (g *gatherer) valuesAreMemory() bool { return !g.named && g.highest >= leastMemory }

// leastMemory is less than any component uses, in bytes, and more than any uses in cores.
const leastMemory = 1e5

// file returns the result.
func (g *gatherer) file(requests schemas.Requests) *File {
	g.weed()
	slices.SortFunc(g.order, func(a, b *component) int { return a.id.Compare(b.id) })
	f := &File{
		Name: g.name, Rows: g.rows, Step: time.Duration(g.bucket) * time.Minute,
		From: minuteTime(g.first / 60 / g.bucket * g.bucket), To: minuteTime((g.end/60/g.bucket + 1) * g.bucket),
		components: g.order, requests: requests,
	}
	for _, c := range g.order {
		c.keep(g.bucket)
		c.parts, c.round = nil, nil
		if !c.loaded {
			c.load = usage{}
		}
		c.cpu.average()
		c.memory.average()
		c.load.average()
		c.backlog.average()
		c.sloMissed.average()
		if d, _ := c.distances.usual(); d > 1 {
			c.cpu.minutes, c.memory.minutes, c.load.minutes = minutes{}, minutes{}, minutes{}
		}
		if g.valuesAreMemory() {
			c.cpu, c.memory = c.memory, c.cpu
		}
	}
	f.Notes, f.Warnings = g.notes(), g.warnings(requests)
	return f
}

func minuteTime(m int64) time.Time { return time.Unix(m*60, 0).UTC() }

// history returns the component's series, which end with the bucket before end.
func (c *component) history(step, end int64, requests schemas.Requests) schemas.History {
	h := schemas.History{Component: c.id, Series: map[schemas.Resource]*schemas.Series{}, Requests: c.requests(requests)}
	for _, r := range schemas.Resources() {
		u := c.usage(r)
		if len(u.count) == 0 || r == schemas.Custom && h.Requests[r] == 0 {
			continue
		}
		first := int64(c.buckets[0].first)
		s := &schemas.Series{
			Component: c.id, Resource: r, Start: minuteTime(first * step), Step: time.Duration(step) * time.Minute,
			Mean: make([]float64, end-first), Max: make([]float64, end-first),
		}
		for i := range s.Mean {
			s.Mean[i], s.Max[i] = math.NaN(), math.NaN()
		}
		for bucket, i := range c.buckets.between(first, end) {
			if i < len(u.count) && u.count[i] > 0 {
				s.Mean[bucket-first], s.Max[bucket-first] = u.mean[i], u.highest(i)
			}
		}
		if h.Series[r] = s; r == schemas.Custom {
			s.Metric = columnNames[loadColumn]
		}
	}
	if v := c.replicas.newest(); v == v {
		n := int32(v)
		h.Replicas = &n
	}
	return h
}

// requests returns the newest requests of a pod or, without any, the given ones.
func (c *component) requests(requests schemas.Requests) schemas.Requests {
	out := schemas.Requests{}
	// A request of 0 counts as none, because no usage can be a share of it.
	for r, levels := range map[schemas.Resource]levels{schemas.CPU: c.cpuRequest, schemas.Memory: c.memoryRequest, schemas.Custom: c.loadTarget} {
		v := levels.newest()
		if math.IsNaN(v) {
			v = requests[r]
		}
		if v > 0 {
			out[r] = v
		}
	}
	return out
}

func (c *component) usage(r schemas.Resource) *usage {
	switch r {
	case schemas.Memory:
		return &c.memory
	case schemas.Custom:
		return &c.load
	}
	return &c.cpu
}
