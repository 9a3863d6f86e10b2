package cluster

import (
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
//  2. A latency, a quantile, a ratio or a condition is never a load.
//  3. The policy's metricKind.
//  4. The type of a trigger of KEDA.
//  5. The form of a Prometheus query: the rate of a counter is a load.
//  6. Whole words in the names of metrics. The values of labels play no part.
//
// If none of them decides, the meaning is unknown, and the metric is not forecast.

// meaning is [schemas.KindLoad], [schemas.KindQueue] or, for neither, "". Why says why it is no load,
// and certain that no policy can make it one.
type meaning struct {
	kind, why string
	certain   bool
}

var (
	isLoad = meaning{kind: schemas.KindLoad}

	// ownOutput matches the metrics and the addresses of self-scaling, and the numbers of replicas that
	// kube-state-metrics has.
	ownOutput = regexp.MustCompile(`\bselfscaling[_.:]|//[a-z0-9-]*self-scaling-(?:api|controller|standalone)\b|\bkube_[a-z_]+_replicas`)
	// ofEachPod matches the names of series that each pod has. Joined to a load, they only add labels.
	ofEachPod = regexp.MustCompile(`^((up|kube_pod_\w+)( |$))+$`)
	// labelValues matches what selects series in the queries of other monitoring systems.
	labelValues = regexp.MustCompile(`\{[^}]*\}|"[^"]*"|'[^']*'|[a-z]+://[^/ ]*|_over_time`)
	word        = regexp.MustCompile(`[pP](?:50|75|9\d+)|[A-Z]?[a-z]+|[A-Z]+`)

	// These match the words of a name, in lower case and with spaces between them.
	ofRates     = anyOf("rate|irate|rps|qps|tps|pps|rpm|per sec|per second|per minute")
	ofQueues    = anyOf("queue|queued|queues|backlog|pending|waiting|unacked|undelivered|messages|sqs|lag|offset|depth|length")
	ofWork      = anyOf("requests?|reqs?|hits|calls|queries|transactions|invocations|arrivals|throughput|traffic|sessions|connections|clients|users|players|cpu")
	ofDelays    = anyOf("latency|latencies|duration|delay|ttft")
	ofTimes     = anyOf("age|time|seconds|milliseconds|ms")
	ofShares    = anyOf(`ratio|quantile|percentile|p\d+`)
	ofPods      = anyOf("replicas|pods|replica count|pod count|desired|bool")
	ofEffects   = anyOf("utilization|saturation|percent|percentage|perc|errors?|failed|failures|throttled|restarts|per (?:pod|replica|target|instance)")
	ofMemory    = anyOf("memory|heap")
	ofHistogram = anyOf("count")
	ofSums      = anyOf("sum|bucket")
)

func anyOf(words string) *regexp.Regexp { return regexp.MustCompile(`\b(?:` + words + `)\b`) }

// ReadsPods reports whether a metric is a floor or a number of pods, which is never a load.
func ReadsPods(metric string) bool { return ownOutput.MatchString(metric) }

// unknown returns the meaning of a metric that only its owner knows.
func unknown(why string) meaning {
	return meaning{why: why + "; set metricKind if it is a load or a queue"}
}

// overruled returns the meaning of a metric with a text, if the policy states a kind, which may be "".
func (m meaning) overruled(text, stated string) meaning {
	switch {
	case ReadsPods(text), ofEachPod.MatchString(text):
		return meaning{why: "it reads the floor of self-scaling or a number of pods, which is no load"}
	case stated == "", stated == schemas.KindLoad && m.certain:
		return m
	}
	return meaning{kind: stated, why: "metricKind is " + stated}
}

// meaningOfNames returns the meaning of metrics of which only the names are known. Counters says that
// they are rates of counters.
func meaningOfNames(names string, counters bool) meaning {
	words := strings.ToLower(strings.Join(word.FindAllString(names, -1), " "))
	const waits = "it measures what waits (%s), which depends on the number of pods"
	// A histogram of times also counts requests, and a counter of seconds may be that of a CPU.
	events := (counters || ofHistogram.MatchString(words)) && !ofSums.MatchString(words)
	switch {
	case ofDelays.MatchString(words) && !events:
		return meaning{why: fmt.Sprintf(waits, ofDelays.FindString(words)), certain: true}
	case ofShares.MatchString(words) && !counters:
		return meaning{why: "it is a ratio or a quantile, which is no amount of work", certain: true}
	case ofPods.MatchString(words) && !counters:
		return meaning{why: "it is a number of pods or a condition, which is no amount of work", certain: true}
	case ofMemory.MatchString(words) && !counters:
		return meaning{why: "it measures memory, which grows with the number of pods"}
	case ofTimes.MatchString(words) && !events:
		return meaning{why: fmt.Sprintf(waits, ofTimes.FindString(words))}
	case ofEffects.MatchString(words):
		return unknown(fmt.Sprintf("its name (%s) suggests that it depends on the number of pods", ofEffects.FindString(words)))
	case counters, ofRates.MatchString(words):
		return isLoad
	case ofQueues.MatchString(words):
		return meaning{kind: schemas.KindQueue, why: fmt.Sprintf(waits, ofQueues.FindString(words))}
	case ofWork.MatchString(words):
		return isLoad
	}
	return unknown("its name does not say what it measures")
}

// meaningOfQuery returns the meaning of a query of Prometheus.
func meaningOfQuery(form promql.Form) meaning {
	m := meaningOfNames(strings.Join(form.Metrics, " "), form.Counters)
	switch {
	case form.Derived != "" && !m.certain:
		return meaning{why: "its query gives " + form.Derived + ", which is no amount of work", certain: true}
	case form.Partial && m.kind == schemas.KindLoad:
		return unknown("its query gives a mean or a capped value, and not the total of all pods")
	}
	return m
}

// meaningOfTrigger returns the meaning of a ScaledObject's trigger, which may be nil.
func meaningOfTrigger(trigger map[string]any, stated string) meaning {
	kind, said := texts(trigger)["type"], texts(trigger, "metadata")
	delete(said, "serverAddress")
	text := strings.Join(slices.Sorted(maps.Values(said)), " ")
	m := unknown(fmt.Sprintf("its trigger is of type %s and reads no known work", kind))
	switch reads := scalers[kind].reads; {
	case trigger == nil:
		m = unknown("only its ScaledObject says what it measures")
	case reads == noWork, strings.HasPrefix(kind, "external") && said["component"] != "": // which asks self-scaling for its floor
		return meaning{why: fmt.Sprintf("its trigger is of type %s and reads no work", kind)}
	case reads == monitoring:
		m = meaningOfNames(labelValues.ReplaceAllString(text, " "), false)
		if form, ok := promql.FormOf(said["query"]); ok && kind == "prometheus" {
			text, m = strings.Join(form.Metrics, " "), meaningOfQuery(form)
		}
	case reads != queue:
	case said["mode"] == "MessageRate":
		m = isLoad
	case !slices.Contains(queueModes, said["mode"]), strings.Trim(said["messageReceiveRateTarget"]+said["messageSpoolUsageTarget"], "0") != "":
		m = unknown(fmt.Sprintf("its trigger is of type %s and reads something else than the length of a queue", kind))
		m.certain = strings.HasSuffix(said["mode"], "Ratio") || strings.HasSuffix(said["mode"], "Time") || strings.HasSuffix(said["mode"], "Age")
	default:
		m = meaning{kind: schemas.KindQueue, why: fmt.Sprintf("its trigger is of type %s and reads a queue, whose length depends on the number of pods", kind)}
	}
	return m.overruled(text, stated)
}

// queueModes are the modes of the triggers for RabbitMQ and Pub/Sub that read the length of a queue.
var queueModes = []string{"", "QueueLength", "SubscriptionSize", "NumUndeliveredMessages"}
