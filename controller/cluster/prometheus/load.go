package prometheus

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/promql"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file runs the queries that policies name as their load. Their authors need no access to the
// server, so a query reads only what the administrator allows.

// Allowed are the metrics that the queries of policies may read, as patterns such as vllm:*. A
// pattern allows the series of the policy's own namespace. One such as shop/kafka_* allows all
// series of these metrics to the policies of that namespace.
type Allowed []string

// Set adds a pattern.
func (a *Allowed) Set(text string) error {
	if _, err := path.Match(text, ""); err != nil || text == "" || strings.Count(text, "/") > 1 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "must be METRIC or NAMESPACE/METRIC, with * for any text, but is %q", text)
	}
	*a = append(*a, text)
	return nil
}

// String returns the patterns.
func (a *Allowed) String() string { return strings.Join(*a, ",") }

// Type is the kind of the value, for package pflag.
func (a *Allowed) Type() string { return "PATTERN" }

func (a Allowed) has(name string) bool {
	return slices.ContainsFunc(a, func(pattern string) bool { ok, _ := path.Match(pattern, name); return ok })
}

// confined returns the query of a namespace with the labels that limit it. Label is the value that stands for
// the namespace there.
func (s *Source) confined(namespace, label, query string) (string, error) {
	return promql.Confine(query, func(metric string) (map[string]string, error) {
		within := map[string]string{}
		for name, value := range s.opts.Labels {
			if within[name] = value; value == absent {
				within[name] = ""
			}
		}
		switch {
		case cluster.ReadsPods(metric):
			return nil, fmt.Errorf("must not read a floor or a number of pods, but reads %s", metric)
		case s.opts.Allowed.has(namespace + "/" + metric):
		case s.opts.Allowed.has(metric):
			within["namespace"] = label
		default:
			return nil, fmt.Errorf("must read only the metrics in prometheus.loadMetrics of the installation, but reads %s", metric)
		}
		return within, nil
	})
}

// load is the result of a query, with a value or a problem for each minute.
type load struct {
	values   course
	problems []string
}

// The queries for live floors have this part of the time limit of other queries, and those for a chunk
// that one: 3 and 20 seconds.
const livePart, chunkPart = 60, 9

// loads runs queries for the minutes from one time to another, both included. Namespaces do not wait
// for each other, so that slow queries cost only the time of their own one.
func (s *Source) loads(ctx context.Context, queries map[schemas.ComponentID]string, from, to time.Time, patience time.Duration) map[schemas.ComponentID]*load {
	out, byNamespace := map[schemas.ComponentID]*load{}, map[string][]schemas.ComponentID{}
	for id := range queries {
		out[id], byNamespace[id.Namespace] = &load{}, append(byNamespace[id.Namespace], id)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var all sync.WaitGroup
	for namespace, ids := range byNamespace {
		all.Go(func() {
			var some errgroup.Group
			some.SetLimit(2 * AtOnce)
			for _, id := range ids {
				some.Go(func() error {
					answer, err := s.askLoad(ctx, namespace, queries[id], v1.Range{Start: from, End: to, Step: interval}, patience)
					*out[id] = loadOf(answer, missing(queries[id], err), from, int(to.Sub(from)/interval)+1)
					return nil
				})
			}
			_ = some.Wait() // an error is in its load
		})
	}
	all.Wait()
	return out
}

// askLoad runs one query.
func (s *Source) askLoad(ctx context.Context, namespace, query string, r v1.Range, patience time.Duration) (model.Matrix, error) {
	text, err := s.confined(namespace, namespace, query)
	if err != nil {
		return nil, err
	}
	return s.askConfined(ctx, "topk(2, "+text+")", r, patience) // two series show that there are too many
}

// askConfined sends the query of a policy. Its error is for the author, and so does not name the server.
func (s *Source) askConfined(ctx context.Context, text string, r v1.Range, patience time.Duration) (model.Matrix, error) {
	value, _, err := s.api.QueryRange(ctx, text, r, v1.WithTimeout(patience))
	var refusal *v1.Error
	var partial *partialError
	switch matrix, ok := value.(model.Matrix); {
	case err == nil && ok:
		return matrix, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("must be answered within %s, but is not", patience)
	case errors.As(err, &partial):
		return nil, fmt.Errorf("has failed: %w", partial)
	case errors.As(err, &refusal):
		return nil, fmt.Errorf("has failed: %.200q", refusal.Msg)
	}
	return nil, errors.New("has failed: Prometheus does not answer")
}

// missing says why a query has no value in a minute. Err is that of its answer.
func missing(query string, err error) string {
	const twoScrapes = 11 * time.Minute // of the slowest server that is supported
	switch form, _ := promql.FormOf(query); {
	case err != nil:
		return err.Error()
	case form.Shortest > 0 && form.Shortest < twoScrapes: // a 0 in its place would look like a valid load
		return fmt.Sprintf("must give one series, but gives none: check its labels, and that its range [%s] is longer than two scrape intervals", model.Duration(form.Shortest))
	}
	return `must give one series, but gives none: check its labels, or add "or vector(0)" if there is none without work`
}

func loadOf(answer model.Matrix, none string, from time.Time, minutes int) load {
	l := load{slices.Repeat(course{math.NaN()}, minutes), slices.Repeat([]string{none}, minutes)}
	for _, x := range answer {
		for _, p := range x.Values {
			switch i, v := int(p.Timestamp.Time().Sub(from).Round(interval)/interval), float64(p.Value); {
			case i < 0 || i >= minutes:
			case l.problems[i] != none:
				l.values[i], l.problems[i] = math.NaN(), "must give one series, but gives several: put it into sum()"
			case !plausible(v, schemas.Custom):
				l.problems[i] = fmt.Sprintf("must give a number from 0 to %g, but gives %v", schemas.MaxCustom, v)
			default:
				l.values[i], l.problems[i] = v, ""
			}
		}
	}
	return l
}

// problem says why the five minutes up to one have no value, or returns "". A single gap is no problem.
func (l *load) problem(last int) string {
	if slices.Contains(l.problems[max(0, last-4):last+1], "") {
		return ""
	}
	return "the query " + l.problems[last]
}

// askLoads gives the components of a chunk the loads that their policies name.
func (c *chunk) askLoads(ctx context.Context) {
	queries := map[schemas.ComponentID]string{}
	for id, x := range c.components {
		if x.Stated.Load != "" {
			queries[id] = x.Stated.Load
		}
	}
	for id, l := range c.loads(ctx, queries, c.start, c.to, c.timeout/chunkPart) {
		c.components[id].load, c.components[id].custom = l, l.values
	}
}

// RecentLoads returns the results of queries for the hour up to a time, with one reading a minute.
// An unknown reading is NaN.
func (s *Source) RecentLoads(ctx context.Context, queries map[schemas.ComponentID]string, at time.Time) map[schemas.ComponentID][]float64 {
	out := map[schemas.ComponentID][]float64{}
	for id, l := range s.loads(ctx, queries, at.Add(interval-time.Hour), at, s.timeout/livePart) {
		out[id] = l.values
	}
	return out
}
