package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/promql"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file says what a metric of an autoscaler measures, which the API does not tell. A load does
// not depend on the number of pods, and is forecast. A queue gets shorter with more pods. The first
// of these decides:
//
//  1. A metric that reads a floor or a number of pods is neither: it would forecast itself.
//  2. The policy's metricKind.
//  3. The type of a trigger of KEDA.
//  4. The form of a Prometheus query: the rate of a counter is a load.
//  5. Whole words in the names of metrics. The values of labels play no part.

// meaning is [schemas.KindLoad], [schemas.KindQueue] or, for neither, "". Why says why it is no load.
type meaning struct{ kind, why string }

var (
	isLoad = meaning{kind: schemas.KindLoad}

	// ownOutput matches the metrics and the addresses of self-scaling, and the numbers of replicas that
	// kube-state-metrics has.
	ownOutput = regexp.MustCompile(`\bselfscaling[_.:]|//[a-z0-9-]*self-scaling-(?:api|controller|standalone)\b|\bkube_[a-z_]+_replicas`)
	// ofEachPod matches the names of series that each pod has. Joined to a load, they only add labels.
	ofEachPod = regexp.MustCompile(`^((up|kube_pod_\w+)( |$))+$`)
	// labelValues matches what selects series in the queries of other monitoring systems.
	labelValues = regexp.MustCompile(`\{[^}]*\}|"[^"]*"|'[^']*'|[a-z]+://[^/ ]*`)
	word        = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

	ofRates  = strings.Fields("rate irate rps qps second")
	ofQueues = strings.Fields("queue queued queues backlog pending waiting unacked undelivered messages sqs lag offset depth length")
	ofDelays = strings.Fields("latency duration delay age")
	ofMemory = strings.Fields("memory heap")

	// monitoring has the types of KEDA's triggers that read a monitoring system, and unrelated those
	// that read no work at all. The others read a queue.
	monitoring = strings.Fields("prometheus datadog new-relic dynatrace splunk graphite influxdb loki metrics-api aws-cloudwatch azure-monitor azure-log-analytics gcp-stackdriver")
	unrelated  = strings.Fields("cron kubernetes-workload predictkube external external-push unknown")
)

// ReadsPods reports whether a metric is a floor or a number of pods, which is never a load.
func ReadsPods(metric string) bool { return ownOutput.MatchString(metric) }

// overruled returns the meaning of a metric with a text, if the policy states a kind, which may be "".
func (m meaning) overruled(text, stated string) meaning {
	switch {
	case ReadsPods(text), ofEachPod.MatchString(text):
		return meaning{"", "it reads the floor of self-scaling or a number of pods, which is no load"}
	case stated != "":
		return meaning{stated, "metricKind is " + stated}
	}
	return m
}

// meaningOfNames returns the meaning of metrics of which only the names are known.
func meaningOfNames(names string) meaning {
	words := strings.Fields(strings.ToLower(strings.Join(word.FindAllString(names, -1), " ")))
	first := func(among []string) string {
		if i := slices.IndexFunc(words, func(w string) bool { return slices.Contains(among, w) }); i >= 0 {
			return words[i]
		}
		return ""
	}
	const waits = "it measures what waits (%s), which depends on the number of pods"
	switch {
	case first(ofMemory) != "":
		return meaning{"", "it measures memory, which grows with the number of pods"}
	case first(ofDelays) != "" && (!slices.Contains(words, "count") || slices.Contains(words, "sum")): // a histogram also counts requests
		return meaning{"", fmt.Sprintf(waits, first(ofDelays))}
	case first(ofQueues) != "" && first(ofRates) == "":
		return meaning{schemas.KindQueue, fmt.Sprintf(waits, first(ofQueues))}
	}
	return isLoad
}

// meaningOfTrigger returns the meaning of a ScaledObject's trigger, which may be nil.
func meaningOfTrigger(trigger map[string]any, stated string) meaning {
	kind, said := cmp.Or(texts(trigger)["type"], "unknown"), texts(trigger, "metadata")
	delete(said, "serverAddress")
	text, m := strings.Join(slices.Sorted(maps.Values(said)), " "), isLoad
	switch {
	case slices.Contains(unrelated, kind):
		m = meaning{"", fmt.Sprintf("its trigger is of type %s and reads no known work", kind)}
		if kind != "unknown" && !strings.HasPrefix(kind, "external") || said["component"] != "" { // which asks self-scaling for its floor
			return m
		}
	case kind == "rabbitmq" && said["mode"] == "MessageRate":
	case !slices.Contains(monitoring, kind):
		m = meaning{schemas.KindQueue, fmt.Sprintf("its trigger is of type %s and reads a queue, whose length depends on the number of pods", kind)}
	default:
		m = meaningOfNames(labelValues.ReplaceAllString(text, " "))
		if metrics, counts, ok := promql.Shape(said["query"]); ok && kind == "prometheus" {
			if text, m = strings.Join(metrics, " "), isLoad; !counts {
				m = meaningOfNames(text)
			}
		}
	}
	return m.overruled(text, stated)
}
