package prometheus

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/schemas"
)

// Query is a query whose result has a number for each pod or container, and time.
type Query struct {
	Text  string
	Every time.Duration // between two values; the last value is at the end of a bucket
	// take adds a series to its pod.
	take func(c *chunk, p *pod, x *model.SampleStream)
}

// Queries returns the queries about pods for buckets of a length, as they are for a server that
// scrapes once a minute.
func (s *Source) Queries(step time.Duration) []Query {
	return s.queries(selector{s.matchers(), usualScrapes}, step, !s.opts.WithoutRequests)
}

// selector writes the parts of queries.
type selector struct {
	in string // matchers, with a comma before each
	scrapes
}

const (
	ofContainers = `container!="",container!="POD"`
	byPod        = "namespace, pod"
	byContainer  = byPod + ", container"
)

// cgroups returns the matchers for the series of cAdvisor that are added up.
func (s selector) cgroups() string {
	if s.wholePods {
		return `container="",pod!=""`
	}
	return ofContainers
}

// kubelet returns a function of a metric of cAdvisor. Of several series about one thing, as from
// two jobs or two servers, the highest counts.
func (s selector) kubelet(function, metric string) string {
	return fmt.Sprintf(`max by (%s) (%s(%s{%s%s}[%s]))`, byContainer, function, metric, s.cgroups(), s.in, promDuration(s.usageWindow()))
}

// state returns the present value of a metric of kube-state-metrics.
func (s selector) state(by, metric, labels string) string {
	return fmt.Sprintf(`max by (%s) (%s)`, by, s.each(metric, labels))
}

// each is [selector.state] of each series. It takes a server half as long.
func (s selector) each(metric, labels string) string {
	return fmt.Sprintf(`last_over_time(%s{%s%s}[%s])`, metric, labels, s.in, promDuration(s.stateWindow()))
}

func (s *Source) queries(of selector, step time.Duration, requests bool) []Query {
	out := []Query{
		// Fewer digits halve the answer.
		{fmt.Sprintf(`round(irate(container_cpu_usage_seconds_total{%s%s}[%s]), 0.00001)`, of.cgroups(), of.in, promDuration(of.usageWindow())), interval, (*chunk).takeCPU},
		{of.each("kube_pod_status_ready", `condition="true",`+ofPods), interval, func(c *chunk, p *pod, x *model.SampleStream) { c.add(&p.ready, x) }},
		{of.each("kube_pod_status_phase", `phase=~"Pending|Running",`+ofPods) + " > 0", interval, func(c *chunk, p *pod, x *model.SampleStream) { c.add(&p.phase, x) }},
		{of.each("kube_pod_deletion_timestamp", ofPods), interval, func(c *chunk, p *pod, x *model.SampleStream) { c.add(&p.deleted, x) }},
		{of.specs(requests), step, (*chunk).takeSpec},
	}
	if !s.opts.WithoutMemory {
		out = append(out, Query{of.kubelet("last_over_time", "container_memory_working_set_bytes"), interval, func(c *chunk, p *pod, x *model.SampleStream) {
			if p.counts(string(x.Metric["container"])) {
				c.add(&p.memory, x)
			}
		}})
	}
	return out
}

// specs returns the query for the limits of containers, and for their requests. The label says
// names the metric.
func (s selector) specs(requests bool) string {
	var parts []string
	add := func(says, metric, labels string) {
		parts = append(parts, fmt.Sprintf(`label_replace(%s, "says", %q, "", "")`, s.state(byContainer+", resource", metric, labels+ofPods), says))
	}
	add("limit", "kube_pod_container_resource_limits", `resource="cpu",`)
	add("init limit", "kube_pod_init_container_resource_limits", `resource="cpu",`)
	add("pod limit", "kube_pod_resource_limit", `resource="cpu",`)
	add("runs", "kube_pod_init_container_info", `restart_policy="Always",`)
	if requests {
		const both = `resource=~"cpu|memory",`
		add("runs", "kube_pod_container_info", "")
		add("request", "kube_pod_container_resource_requests", both)
		add("init request", "kube_pod_init_container_resource_requests", both)
		add("pod request", "kube_pod_resource_request", both)
	}
	return strings.Join(parts, " or ")
}

// throttling returns the query for the share of the periods in which a container was throttled.
func (s selector) throttling() Query {
	return Query{
		s.kubelet("irate", "container_cpu_cfs_throttled_periods_total") + " / " + s.kubelet("irate", "container_cpu_cfs_periods_total") + " > 0.05",
		interval, func(c *chunk, p *pod, x *model.SampleStream) {
			if p.counts(string(x.Metric["container"])) {
				c.join(&p.throttled, x, func(a, b float64) float64 { return max(a, b) })
			}
		},
	}
}

const (
	byOwner = "namespace, owner_kind, owner_name"
	byHPA   = "namespace, horizontalpodautoscaler"
)

func (s selector) hpa(by, metric, labels string) string {
	return s.state(byHPA+by, "kube_horizontalpodautoscaler_"+metric, `horizontalpodautoscaler!=""`+labels)
}

// ofWorkloads gives the series of autoscalers the labels of their workloads.
func (s selector) ofWorkloads(by, series string) string {
	return fmt.Sprintf(`max by (%s%s) ((%s) * on (%s) group_left (owner_kind, owner_name) topk by (%[4]s) (1, `+
		`label_replace(label_replace(%s, "owner_kind", "$1", "scaletargetref_kind", "(.+)"), "owner_name", "$1", "scaletargetref_name", "(.+)")))`,
		byOwner, by, series, byHPA, s.hpa(", scaletargetref_kind, scaletargetref_name", "info", ""))
}

// metrics returns the query for the total of each metric that an autoscaler scales on. A
// metric that the autoscaler cannot read counts as +Inf, so that the largest of several is
// then unknown.
func (s selector) metrics() string {
	metric := func(name string) string { return s.hpa(", metric_name", name, `,metric_target_type="average"`) }
	return s.ofWorkloads(", metric_name", fmt.Sprintf(`%s * on (%s) group_left () %s and on (%[2]s) %[4]s == 1 or %s * Inf`,
		metric("status_target_metric"), byHPA, s.hpa("", "status_current_replicas", ""), s.hpa("", "status_condition", `,condition="ScalingActive",status="true"`), metric("spec_target_metric")))
}

// restingReplicas returns the query for the currentReplicas of the autoscalers that want no other number.
func (s selector) restingReplicas() string {
	return fmt.Sprintf(`label_replace(%s == %s, "says", "resting", "", "")`, s.hpa("", "status_current_replicas", ""), s.hpa("", "status_desired_replicas", ""))
}

// existence returns the query for the times at which workloads exist, also without pods.
func (s selector) existence(names []string) string {
	pattern := anyOf(names)
	if len(names) > maxNamed {
		pattern = ".+"
	}
	return s.state(byOwner, "kube_replicaset_owner", fmt.Sprintf("owner_name=~%q", pattern)) + " or " +
		s.state("namespace, statefulset", "kube_statefulset_replicas", fmt.Sprintf("statefulset=~%q", pattern)) + " == 0"
}

// maxNamed is the largest number of namespaces or workloads that a query names.
const maxNamed = 100

func anyOf(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	return strings.Join(quoted, "|")
}

// matchers returns what selects the series of the scope in the server, with a comma before each
// matcher.
func (s *Source) matchers() string { return s.within(s.opts.Scope.Namespaces) }

func (s *Source) within(namespaces []string) string {
	if len(namespaces) == 0 {
		return s.opts.Labels.matchers()
	}
	return fmt.Sprintf(",namespace=~%q%s", anyOf(namespaces), s.opts.Labels.matchers())
}

// maxShares is the largest number of parts in which the pods are asked for.
const maxShares = 16

// share returns the selector for one of n parts of the pods, by the last character of their names.
func (s selector) share(i, n int) selector { return s.shareOf("pod", i, n) }

func (s selector) shareOf(label string, i, n int) selector {
	const ends = "bcdfghjklmnpqrstvwxz0123456789aeiouy"
	if n > 1 {
		var own []byte
		for ; i < len(ends); i += n {
			own = append(own, ends[i])
		}
		s.in += fmt.Sprintf(`,%s=~".*[%s]"`, label, own)
	}
	return s
}

func promDuration(d time.Duration) string { return model.Duration(d.Round(time.Second)).String() }

// plausible reports whether a number can be usage of a resource.
func plausible(v float64, r schemas.Resource) bool { return v >= 0 && v <= r.Limit() }
