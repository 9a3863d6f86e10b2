package prometheus

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// reader reads a period, one chunk after the other.
type reader struct {
	*Source
	selector
	names    *cluster.Names
	step     time.Duration
	requests bool // are asked for
	shares   int  // in which the pods are asked for
	probed   bool // the scrapes are measured
	// owners has the component of each pod, or the zero value for a pod of none.
	owners map[key]schemas.ComponentID
}

// chunk has the answers for some buckets, and for a few minutes around them.
type chunk struct {
	*reader
	from, to   time.Time // of the buckets
	start, end time.Time // of the first and the last value of a course
	components map[schemas.ComponentID]*component
	pods       map[key]*pod // nil for those of no component
	strays     []key        // pods of which no owner is known
	series     int          // in the longest answer
}

// component has the series of a component.
type component struct {
	cluster.Named
	id                    schemas.ComponentID
	pods                  []*pod
	floor, exists, custom course
	// resting is the autoscaler's currentReplicas, in the minutes in which it has left them as they were.
	resting course
	backlog course
	load    *load   // of its policy, or nil
	misses  *misses // of its SLO, or nil
	limits  bool    // any of its containers has a series of a CPU limit
}

// course has a value for each minute of a chunk. It is nil, or NaN, where nothing is known.
type course []float64

func (c course) at(i int) float64 {
	if i < 0 || i >= len(c) {
		return math.NaN()
	}
	return c[i]
}

func (c course) has(i int) bool { return !math.IsNaN(c.at(i)) }

// index returns the place of a time in a course.
func (c *chunk) index(t time.Time) int { return int(t.Sub(c.start).Round(interval) / interval) }

func (c *chunk) minutes() int { return c.index(c.end) + 1 }

// join adds a series to a course. Both combines two values of one minute.
func (c *chunk) join(to *course, x *model.SampleStream, both func(a, b float64) float64) {
	if *to == nil {
		*to = slices.Repeat(course{math.NaN()}, c.minutes())
	}
	start := model.TimeFromUnix(c.start.Unix())
	for _, p := range x.Values {
		i, v := int(p.Timestamp.Sub(start).Round(interval)/interval), float64(p.Value)
		if i < 0 || i >= len(*to) || !(v >= 0) {
			continue
		}
		if to.has(i) {
			v = both((*to)[i], v)
		}
		(*to)[i] = v
	}
}

func (c *chunk) add(to *course, x *model.SampleStream) {
	c.join(to, x, func(a, b float64) float64 { return a + b })
}

// measure runs all queries for the buckets between two times.
func (r *reader) measure(ctx context.Context, from, to time.Time) (*chunk, error) {
	if err := r.probe(ctx, from, to); err != nil {
		return nil, err
	}
	if several, err := r.clusters(ctx, r.in, r.share(0, r.shares).in, to); several != nil || err != nil {
		return nil, cmp.Or(several, err)
	}
	// The minutes around the buckets show which pods are warm, and which are about to go.
	lag := time.Duration(r.lag()) * interval
	c := &chunk{
		reader: r, from: from, to: to, start: from.Add(-schemas.SettledAfter - 2*lag), end: to.Add(min(3*lag, max(0, r.opts.Clock.Since(to).Truncate(interval)))),
		components: map[schemas.ComponentID]*component{}, pods: map[key]*pod{},
	}
	for id, w := range r.names.Workloads {
		c.components[id] = &component{Named: w, id: id}
	}
	if err := c.askPods(ctx, func(s selector) []Query { return r.queries(s, r.step, r.requests) }); err != nil {
		return nil, err
	}
	limited := false
	for _, x := range c.components {
		slices.SortFunc(x.pods, func(a, b *pod) int { return strings.Compare(a.name, b.name) })
		c.follow(x)
		limited = limited || slices.ContainsFunc(x.pods, (*pod).limited) || x.limitOfToday()
	}
	if limited {
		if err := c.askPods(ctx, func(s selector) []Query { return []Query{s.throttling()} }); err != nil {
			return nil, err
		}
	}
	if err := c.askWorkloads(ctx); err != nil {
		return nil, err
	}
	c.askLoads(ctx)
	c.askSLOs(ctx)
	return c, ctx.Err()
}

// askPods runs queries about pods, and gives each pod its series.
func (c *chunk) askPods(ctx context.Context, of func(selector) []Query) error {
	var queries []Query
	var questions []question
	for i := range c.shares {
		for _, q := range of(c.share(i, c.shares)) {
			next := question{q.Text, c.start, c.end, q.Every}
			if q.Every != interval {
				next.from, next.to = c.from, c.to
			}
			queries, questions = append(queries, q), append(questions, next)
		}
	}
	answers, err := c.askAll(ctx, questions)
	if err == nil && len(c.pods) == 0 {
		err = c.learn(ctx, answers, c.start, c.end)
	}
	if err != nil {
		return err
	}
	for i, answer := range answers {
		if queries[i].Every == interval {
			c.series = max(c.series, len(answer))
		}
		for _, x := range answer {
			if p := c.pod(keyOf(x.Metric, "pod")); p != nil {
				queries[i].take(c, p, x)
			}
		}
	}
	return nil
}

// pod returns a pod, or nil if it is of no component.
func (c *chunk) pod(k key) *pod {
	p, seen := c.pods[k]
	if seen {
		return p
	}
	named := c.byName(k)
	id, owned := c.owners[k]
	if !owned {
		id = named
	}
	if x := c.components[id]; x != nil {
		p = &pod{name: k.name, only: x.Container, owned: owned, named: id == named, containers: map[string]*container{}, states: make([]state, c.minutes())}
		x.pods = append(x.pods, p)
	} else if !owned {
		c.strays = append(c.strays, k)
	}
	c.pods[k] = p
	return p
}

// askWorkloads asks for the floors and metrics of autoscalers, and whether workloads without pods
// exist.
func (c *chunk) askWorkloads(ctx context.Context) error {
	autoscalers, empty := map[key]*component{}, map[string]bool{}
	queues := false
	for _, x := range c.components {
		queues = queues || x.Queue != "" && x.Stated.Load != ""
		if x.HPA != "" {
			autoscalers[key{x.Ref.Namespace, x.HPA}] = x
		}
		if c.maySleep(x) {
			empty[x.Ref.Name] = true
		}
	}
	var questions []question
	ask := func(needed bool, text string) {
		if needed {
			questions = append(questions, question{text, c.from.Add(interval), c.to, interval})
		}
	}
	withMetrics := len(c.names.Metrics) > 0 || queues
	replicas := c.hpa("", "spec_min_replicas", "")
	if withMetrics { // they come later, and need these
		replicas += " or " + c.restingReplicas()
	}
	ask(len(autoscalers) > 0, replicas)
	ask(len(empty) > 0, c.existence(slices.Sorted(maps.Keys(empty))))
	ask(withMetrics, c.metrics())
	answers, err := c.askAll(ctx, questions)
	for _, s := range slices.Concat(answers...) {
		if x := autoscalers[keyOf(s.Metric, "horizontalpodautoscaler")]; x != nil && s.Metric["says"] == "resting" {
			c.add(&x.resting, s)
		} else if x != nil {
			c.add(&x.floor, s)
		}
		x, metric := c.components[c.ownerOf(s.Metric)], string(s.Metric["metric_name"])
		if x == nil {
			continue
		}
		if metric == "" && c.maySleep(x) {
			c.add(&x.exists, s)
		} else if metric != "" && metric == x.Queue {
			for i, v := range s.Values {
				s.Values[i].Value = model.SampleValue(x.served(cluster.Average{}, float64(v.Value), c.index(v.Timestamp.Time())))
			}
			c.add(&x.backlog, s)
		} else if share := c.names.Metrics[x.id].Share(metric); share > 0 {
			average := c.names.Metrics[x.id].Average(metric)
			for i, v := range s.Values {
				s.Values[i].Value = model.SampleValue(x.served(average, share*float64(v.Value), c.index(v.Timestamp.Time())))
			}
			c.join(&x.custom, s, math.Max)
		}
	}
	return err
}

// served returns the load behind a metric in a minute. An unknown one is +Inf, as in the query.
func (x *component) served(a cluster.Average, product float64, i int) float64 {
	pods, ready, youngest := int32(0), int32(0), int32(math.MaxInt32)
	for _, p := range x.pods {
		if i < 0 || i >= len(p.states) || !p.states[i].alive || p.ready == nil {
			continue
		}
		if pods++; p.states[i].readyFor > 0 {
			ready, youngest = ready+1, min(youngest, p.states[i].readyFor-1)
		}
	}
	if pods == 0 { // nothing is known of them
		return product
	}
	if x.resting.has(i) {
		product = cluster.OfExistingPods(product, count(x.resting[i]), pods)
	}
	if v := a.Load(product, pods, ready, time.Duration(min(youngest, warmMinutes))*interval); !math.IsNaN(v) {
		return v
	}
	return math.Inf(1)
}

// maySleep reports whether a component has minutes without pods, and no pod of an unknown owner
// may be its own.
func (c *chunk) maySleep(x *component) bool {
	const kept = 58 // characters of a workload's name in those of its pods
	for i, last := c.index(c.from)+1, c.index(c.to); i <= last; i++ {
		if !slices.ContainsFunc(x.pods, func(p *pod) bool { return p.states[i].alive }) {
			return !slices.ContainsFunc(c.strays, func(k key) bool {
				return k.namespace == x.Ref.Namespace && strings.HasPrefix(k.name, x.Ref.Name[:min(kept, len(x.Ref.Name))])
			})
		}
	}
	return false
}
