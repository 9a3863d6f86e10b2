package prometheus

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/promql"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file runs the queries that policies name as their SLO, within the same limits as their loads.

// sharers is the most workloads that one query is about.
const sharers = 250

// misses is the answer of an SLO about one workload.
type misses struct {
	promql.Subject
	values course // see [schemas.Sample.Missed]
	// problem says why values may be unknown.
	problem error
}

// batch is the workloads of one query, sorted by namespace.
type batch struct {
	condition *promql.Condition
	workloads []*misses
}

// misses runs the SLOs of components for the minutes from one time to another, both included. Workloads has the
// name of each one's workload.
func (s *Source) misses(ctx context.Context, queries, workloads map[schemas.ComponentID]string, from, to time.Time, patience time.Duration) map[schemas.ComponentID]*misses {
	out := map[schemas.ComponentID]*misses{}
	for id := range queries {
		unknown := slices.Repeat(course{math.NaN()}, int(to.Sub(from)/interval)+1)
		out[id] = &misses{Subject: promql.Subject{Namespace: id.Namespace, Name: workloads[id]}, values: unknown}
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	s.askBatches(ctx, s.batches(queries, out), v1.Range{Start: from, End: to, Step: interval}, patience)
	return out
}

// batches joins the workloads whose queries are the same, and may read the same. One whose query is refused
// gets that problem instead.
func (s *Source) batches(queries map[schemas.ComponentID]string, all map[schemas.ComponentID]*misses) []batch {
	var out []batch
	open := map[string]int{} // the newest batch of each query
	for _, id := range slices.SortedFunc(maps.Keys(queries), schemas.ComponentID.Compare) {
		text, err := s.confined(id.Namespace, promql.Namespace, queries[id])
		if i, ok := open[text]; err == nil && ok && out[i].condition.Shared() && len(out[i].workloads) < sharers {
			out[i].workloads = append(out[i].workloads, all[id])
			continue
		}
		var condition *promql.Condition
		if err == nil {
			condition, err = promql.ParseCondition(text)
		}
		if err != nil {
			all[id].problem = err
			continue
		}
		open[text] = len(out)
		out = append(out, batch{condition, []*misses{all[id]}})
	}
	return out
}

// askBatches runs some queries. Those of different namespaces do not wait for each other.
func (s *Source) askBatches(ctx context.Context, batches []batch, r v1.Range, patience time.Duration) {
	byNamespace := map[string][]batch{}
	for _, b := range batches {
		namespace := b.workloads[0].Namespace
		byNamespace[namespace] = append(byNamespace[namespace], b)
	}
	var all sync.WaitGroup
	for _, batches := range byNamespace {
		all.Go(func() {
			var some errgroup.Group
			some.SetLimit(2 * AtOnce)
			for _, b := range batches {
				some.Go(func() error {
					s.askBatch(ctx, b, r, patience)
					return nil
				})
			}
			_ = some.Wait() // an error is in its misses
		})
	}
	all.Wait()
}

// askBatch runs one query. If that is about several namespaces and fails, each of them is asked about alone,
// because the series of one team may be the cause.
func (s *Source) askBatch(ctx context.Context, b batch, r v1.Range, patience time.Duration) {
	parts := b.byNamespace()
	if len(parts) > 1 {
		patience /= 2
	}
	subjects := make([]promql.Subject, len(b.workloads))
	for i, w := range b.workloads {
		subjects[i] = w.Subject
	}
	first, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	answer, err := s.askConfined(first, b.condition.For(subjects), r, patience)
	if err != nil && len(parts) > 1 {
		s.askBatches(ctx, parts, r, patience)
		return
	}
	b.take(answer, err, r.Start)
}

func (b *batch) byNamespace() []batch {
	var out []batch
	for i, w := range b.workloads {
		if i == 0 || w.Namespace != b.workloads[i-1].Namespace {
			out = append(out, batch{condition: b.condition})
		}
		last := &out[len(out)-1]
		last.workloads = append(last.workloads, w)
	}
	return out
}

// take gives each workload its series of an answer that begins at a time.
func (b *batch) take(answer model.Matrix, err error, from time.Time) {
	series := map[model.Fingerprint][]model.SamplePair{}
	for _, x := range answer {
		series[x.Metric.Fingerprint()] = x.Values
	}
	silent := errors.New("gives no value: unless the workload has had no requests, check its labels, and that its ranges are longer than two scrape intervals")
	if b.condition.Filters() {
		silent = errors.New("gives no value while the objective is met: compare with > bool or < bool")
	}
	for _, w := range b.workloads {
		w.problem = cmp.Or(err, silent)
		for _, p := range series[b.condition.Labels(w.Subject).Fingerprint()] {
			switch i := int(p.Timestamp.Time().Sub(from).Round(interval) / interval); {
			case i < 0 || i >= len(w.values):
			case p.Value > 0:
				w.values[i] = 1
			case p.Value <= 0:
				w.values[i] = 0
			}
		}
	}
}

// addTo puts the minutes of a bucket into its sample, from the given one on.
func (m *misses) addTo(s *schemas.Sample, p *schemas.Policy, first, minutes int) {
	s.SLO = p.SLOName()
	s.Missed = schemas.Readings(m.values[first : first+minutes])
	if s.Scaling != nil && !slices.ContainsFunc(s.Missed, func(v float64) bool { return v >= 0 }) {
		s.Scaling.Setup.SLOProblem = "the query " + m.problem.Error()
	}
}

// askSLOs gives the components of a chunk the answers of their SLOs, from the start of its first bucket on.
func (c *chunk) askSLOs(ctx context.Context) {
	queries, workloads := map[schemas.ComponentID]string{}, map[schemas.ComponentID]string{}
	for id, x := range c.components {
		if x.Stated.SLO != "" {
			queries[id] = x.Stated.SLO
			workloads[id] = x.Ref.Name
		}
	}
	patience := c.timeout / chunkPart
	if c.to.Sub(c.from) > FirstChunk { // no floor waits for a history
		patience = c.timeout
	}
	for id, m := range c.misses(ctx, queries, workloads, c.from, c.to, patience) {
		c.components[id].misses = m
	}
}

// RecentMisses returns [schemas.Sample.Missed] for the minutes up to a time. Each query is about the workload of
// the given name.
func (s *Source) RecentMisses(ctx context.Context, queries, workloads map[schemas.ComponentID]string, at time.Time, minutes int) map[schemas.ComponentID][]float64 {
	out := map[schemas.ComponentID][]float64{}
	for id, m := range s.misses(ctx, queries, workloads, at.Add(-time.Duration(minutes-1)*interval), at, s.timeout/livePart) {
		out[id] = m.values
	}
	return out
}
