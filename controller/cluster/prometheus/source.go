// Package prometheus reads the past and present usage of a cluster from a Prometheus
// server that scrapes the kubelets (cAdvisor) and kube-state-metrics. An installation
// therefore has weeks of history on the first day.
//
// # Queries
//
// The queries are plain: each gives one metric for each pod or container, and minute. Everything
// else is computed here, by the rules of the sampler ([schemas.CPUReading]), and so does not depend
// on the dialect of a server. docs/reference/inputs.md lists the series, and [Source.Queries] returns the
// queries about pods.
//
// CPU is the rate between the two newest scrapes (irate), as in the metrics API. How far a query
// looks back for them follows from the scrape interval, which is measured for each chunk. A gap in
// the scrapes stays a gap.
//
// The workload of a pod is its owner (kube_pod_owner) or, for a ReplicaSet, the owner of that. A pod
// that kube-state-metrics does not know goes by its name. [cluster.Client.Names] returns the
// component of a workload, so that the metrics API and Prometheus give the same names. A minute
// without the reading of a Ready pod is unknown, because it would look like a drop in usage.
//
// If an autoscaler scales on a metric, that is read from
// kube_horizontalpodautoscaler_status_target_metric, which kube-state-metrics exports
// since version 2.6. The metrics of single containers are ignored.
//
// [Source.Findings] say what the usage lacks. If pods run and Prometheus has no reading of any,
// [Source.Check] returns an error that names the missing metric.
//
// # Costs
//
// [AtOnce] queries run at a time, and about 12 for every chunk of history. The first chunk is
// [FirstChunk]. The length of the next ones results in [MaxReadings] for the series of the previous
// chunk, and is at most [Chunk]. An answer of more than [MaxAnswer] bytes is not read. If the
// server refuses a chunk as too large, or answers with too much, the chunk is halved, down to a
// single bucket. After that, the pods are asked for in parts.
package prometheus

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	neturl "net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// The size of the queries.
const (
	FirstChunk  = time.Hour
	Chunk       = 24 * time.Hour
	MaxReadings = 400_000  // in one answer, which is about 13 MB
	MaxAnswer   = 64 << 20 // bytes, which no answer has unless there are suddenly more workloads
	AtOnce      = 2
)

const (
	// interval is the time between two readings.
	interval = time.Minute
	// timeout is the time limit of a query. It is longer than the default limit of the
	// server.
	timeout = 3 * time.Minute
)

// Options configure a [Source].
type Options struct {
	Scope cluster.Scope
	HTTP  *http.Client // the default has no credentials; see [Login]
	// Labels select the series of the cluster in a server that has those of several.
	Labels Labels
	Clock  clock.PassiveClock // the default is the real one
	Log    *slog.Logger       // the default is slog.Default()
	// Names returns the names of the components. The default asks the API server.
	Names func(context.Context) (*cluster.Names, error)
	// WithoutMemory leaves out the usage of memory, and WithoutRequests the requests. The present
	// ones are those of [Source.Requests].
	WithoutMemory, WithoutRequests bool
	// Estimate lets Ready pods without a reading count with the mean of the others, if those are at
	// least half of them. Otherwise, such a minute is unknown.
	Estimate bool
	// AcceptPartial uses answers of which the server says that they lack data. The caller must then tell
	// its user of [Source.Lacking]. Otherwise, such an answer is an error with [schemas.CodeUnavailable].
	AcceptPartial bool
	// Starts asks for [schemas.Sample.StartCPU].
	Starts bool
	// Allowed are the metrics that the queries of policies may read. The default is none.
	Allowed Allowed
}

// Source is a [schemas.UsageSource] that reads from a Prometheus server, or from another
// server with its API.
type Source struct {
	api     v1.API
	url     string // for messages
	opts    Options
	timeout time.Duration
	patient *patient

	mu       sync.Mutex
	names    *cluster.Names // the names of the last read
	read     time.Time
	findings Findings
	// lacking is the first warning of the server about its answers.
	lacking string
}

var _ schemas.UsageSource = (*Source)(nil)

// New returns a source for the server at a URL, which measures the cluster of a client. It
// makes no request.
func New(url string, client *cluster.Client, opts Options) (*Source, error) {
	if opts.Log == nil {
		opts.Log = slog.Default()
	}
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	if opts.Names == nil {
		opts.Names = func(ctx context.Context) (*cluster.Names, error) { return client.Names(ctx, opts.Scope) }
	}
	web := limited(opts.HTTP)
	repeating := &patient{web.Transport, time.After}
	web.Transport = repeating
	server, err := api.NewClient(api.Config{Address: url, Client: web})
	if err != nil || !strings.Contains(url, "://") {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus must be an http or https URL, but is %q", redacted(url))
	}
	s := &Source{url: redacted(url), opts: opts, timeout: timeout, patient: repeating, findings: Findings{}}
	s.api = v1.NewAPI(wholeAnswers{server, s})
	return s, nil
}

// Open is [New] with the login that [ReadLogin] reads from a file.
func Open(url, loginFile string, client *cluster.Client, opts Options) (*Source, error) {
	login, err := ReadLogin(loginFile)
	if err != nil {
		return nil, err
	}
	if opts.HTTP, err = login.Client(nil); err != nil {
		return nil, err
	}
	return New(url, client, opts)
}

// redacted returns a URL without its password, for messages.
func redacted(text string) string {
	u, err := neturl.Parse(text)
	if err != nil {
		return "Prometheus"
	}
	return u.Redacted()
}

// chunks visits the chunks of a period, with the requests of pods or without.
func (s *Source) chunks(ctx context.Context, names *cluster.Names, from, to time.Time, step time.Duration, requests bool, visit func(*chunk) error) error {
	r := &reader{Source: s, selector: selector{s.matchers(), usualScrapes}, names: names, step: step, requests: requests, shares: 1, owners: map[key]schemas.ComponentID{}}
	namespaces := map[string]bool{}
	for _, w := range names.Workloads {
		namespaces[w.Ref.Namespace] = true
	}
	if n := len(namespaces); n > 0 && n <= maxNamed {
		r.in = s.within(slices.Sorted(maps.Keys(namespaces)))
	}
	length, most := max(FirstChunk.Truncate(step), step), Chunk
	for start := from; start.Before(to); {
		end := start.Add(min(length, to.Sub(start)))
		c, err := r.measure(ctx, start, end)
		switch {
		case err == nil:
		case !tooLarge(err) || ctx.Err() != nil:
			return err
		case end.Sub(start) > step:
			most = max((end.Sub(start) / 2).Truncate(step), step)
			length = most
			continue
		case r.shares < maxShares:
			r.shares, most = 4*r.shares, Chunk
			continue
		default:
			return schemas.Errorf(schemas.CodeOf(err), "%w: it has refused all longer periods than %s, too: it may be overloaded, or its limits too low (--query.max-samples, --query.timeout), or those of VictoriaMetrics (-search.max...)", err, step)
		}
		if err := visit(c); err != nil {
			return err
		}
		around := c.end.Sub(c.start) - end.Sub(start) + interval
		start, length = end, max(min(most, interval*time.Duration(MaxReadings/max(1, c.series))-around).Truncate(step), step)
	}
	return nil
}

// Size is what a pod requests, and its CPU limit in cores, which is 0 if it has none.
type Size struct {
	Requests schemas.Requests
	CPULimit float64
}

// Sizes returns the size of the newest pod that runs at a time, for each component. For one that
// is asleep then, it looks back up to three days.
func (s *Source) Sizes(ctx context.Context, at time.Time) (map[schemas.ComponentID]Size, error) {
	all, err := s.named(ctx)
	if err != nil {
		return nil, err
	}
	const step = schemas.DefaultStep
	out, names := map[schemas.ComponentID]Size{}, *all
	names.Workloads, names.Metrics = maps.Clone(all.Workloads), nil
	for back := time.Duration(0); back <= 72*time.Hour && err == nil && len(names.Workloads) > 0; back += 6 * time.Hour {
		to := at.Add(-back).Truncate(interval)
		err = s.chunks(ctx, &names, to.Add(-step), to, step, true, func(c *chunk) error {
			for id, x := range c.components {
				for i := c.index(to); i >= 0; i-- {
					if slices.ContainsFunc(x.pods, func(p *pod) bool { return p.states[i].alive }) {
						requests, limit := c.size(x, i)
						out[id] = Size{requests, limit}
						delete(names.Workloads, id)
						break
					}
				}
			}
			return nil
		})
	}
	return out, err
}

// Requests returns the requests of [Source.Sizes].
func (s *Source) Requests(ctx context.Context, at time.Time) (map[schemas.ComponentID]schemas.Requests, error) {
	sizes, err := s.Sizes(ctx, at)
	if err != nil {
		return nil, err
	}
	out := map[schemas.ComponentID]schemas.Requests{}
	for id, size := range sizes {
		if len(size.Requests) > 0 {
			out[id] = size.Requests
		}
	}
	return out, nil
}

// Samples implements [schemas.UsageSource].
func (s *Source) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	if err := schemas.ValidateStep(step); err != nil {
		return err
	}
	if step < 2*interval {
		return schemas.Errorf(schemas.CodeInvalidConfig, "step must be at least two readings (%s), but is %s", 2*interval, step)
	}
	names, err := s.named(ctx)
	if err != nil {
		return err
	}
	measured := false
	err = s.chunks(ctx, names, from, to, step, !s.opts.WithoutRequests, func(c *chunk) (err error) {
		measured, err = c.samples(add)
		return err
	})
	if err != nil || measured || s.opts.Clock.Since(to) > recent {
		return err
	}
	// Pods that became Ready only recently have no usage yet.
	pod := names.Running(to.Add(-step))
	if pod == nil {
		return nil
	}
	if err := s.Check(ctx, to); err != nil {
		return err
	}
	return schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus at %s has no usage of any workload, such as pod %s/%s: it must scrape the cluster that the pod runs in", s.url, pod.Namespace, pod.Name)
}

// recent is the largest age of the end of a period for which usage must be known.
const recent = 30 * time.Minute

// named returns the names of the components. It reads them again after a while, because a
// backfill reads many days one after another.
func (s *Source) named(ctx context.Context) (*cluster.Names, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names != nil && s.opts.Clock.Since(s.read) < schemas.DefaultStep/3 {
		return s.names, nil
	}
	now := s.opts.Clock.Now()
	names, err := s.opts.Names(ctx)
	if err == nil {
		s.names, s.read = names, now
	}
	return names, err
}

// needs has the metrics that a measurement requires, and the remedy if one is missing.
var needs = []struct{ metric, labels, remedy string }{
	{"container_cpu_usage_seconds_total", `pod!="",container!="POD"`, fromKubelets},
	{"container_memory_working_set_bytes", `pod!="",container!="POD"`, fromKubelets},
	{"kube_pod_owner", ofPods, fromState},
	{"kube_replicaset_owner", `replicaset!=""`, fromState},
	{"kube_pod_status_ready", ofPods, fromState},
	{"kube_pod_status_phase", ofPods, fromState},
}

const (
	fromKubelets = "let it scrape /metrics/cadvisor of every kubelet, whose series must have the labels namespace, pod and container"
	fromState    = "let it scrape kube-state-metrics, with honor_labels: true"
	ofPods       = `pod!="",exported_pod=""` // otherwise the pod is that of kube-state-metrics
)

// Check returns an error that names the first required metric that the server lacks in the
// quarter of an hour before a time. The error has a remedy.
func (s *Source) Check(ctx context.Context, at time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	for _, n := range needs {
		value, _, err := s.api.Query(ctx, fmt.Sprintf("count(last_over_time(%s{%s%s}[%s]))", n.metric, n.labels, s.opts.Labels.matchers(), promDuration(schemas.DefaultStep)), at)
		if err != nil {
			return s.failed(err)
		}
		if v, ok := value.(model.Vector); ok && len(v) == 0 {
			return schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus at %s must have the metric %s, but has no series of it: %s", s.url, n.metric, n.remedy)
		}
	}
	return nil
}
