package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// scales is a HorizontalPodAutoscaler of web with metrics and a status, in YAML.
func scales(name, metadata, metrics, status string) string {
	return fmt.Sprintf("apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: %s%s}\nspec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9, metrics: [%s]}\nstatus: {%s}\n---\n",
		name, metadata, metrics, status)
}

func TestTheMetricThatAnAutoscalerScalesOn(t *testing.T) {
	const (
		average  = "target: {type: AverageValue, averageValue: 100}"
		pods     = "{type: Pods, pods: {metric: {name: http_requests}, " + average + "}}"
		measured = "{type: Pods, pods: {metric: {name: http_requests}, current: {averageValue: 105500m}}}"
		cpu      = "{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}"
		used     = "{type: Resource, resource: {name: cpu, current: {averageUtilization: 42, averageValue: 210m}}}"
		queue    = "{type: External, external: {metric: {name: jobs, selector: {matchLabels: {queue: mail}}}, " + average + "}}"
	)
	requests := func(total float64) *schemas.Metric {
		m := &schemas.Metric{Name: "http_requests", Target: 100}
		if total >= 0 {
			m.Usage = &schemas.Usage{Mean: total, Max: total, Count: 1}
		}
		return m
	}
	for _, tt := range []struct {
		name, metrics, status string
		want                  *schemas.Metric
		left                  string // why another one is not forecast
	}{
		{"of pods", pods, "currentReplicas: 8, currentMetrics: [" + measured + "]", requests(844), ""},
		{"after a resource of the pods", cpu + ", " + pods, "currentReplicas: 8, currentMetrics: [" + used + ", " + measured + "]", requests(844), ""},
		{"of an object", "{type: Object, object: {metric: {name: rps}, describedObject: {kind: Ingress, name: web}, " + average + "}}",
			"currentReplicas: 2, currentMetrics: [{type: Object, object: {metric: {name: rps}, describedObject: {kind: Ingress, name: web}, current: {averageValue: 7}}}]",
			&schemas.Metric{Name: "rps", Target: 100, Usage: &schemas.Usage{Mean: 14, Max: 14, Count: 1}}, ""},
		{"from outside", "{type: External, external: {metric: {name: sessions}, " + average + "}}",
			"currentReplicas: 2, currentMetrics: [{type: External, external: {metric: {name: sessions}, current: {averageValue: 1500m}}}]",
			&schemas.Metric{Name: "sessions", Target: 100, Usage: &schemas.Usage{Mean: 3, Max: 3, Count: 1}}, ""},
		{"the utilization of one container", "{type: ContainerResource, containerResource: {name: cpu, container: app, target: {type: Utilization, averageUtilization: 60}}}",
			"currentReplicas: 3, currentMetrics: [{type: ContainerResource, containerResource: {name: cpu, container: app, current: {averageUtilization: 40, averageValue: 200m}}}]",
			&schemas.Metric{Name: "cpu of container app in %", Target: 60, Usage: &schemas.Usage{Mean: 120, Max: 120, Count: 1}}, ""},
		{"the memory of one container", "{type: ContainerResource, containerResource: {name: memory, container: app, target: {type: AverageValue, averageValue: 1Gi}}}",
			"currentReplicas: 3, currentMetrics: [{type: ContainerResource, containerResource: {name: memory, container: app, current: {averageUtilization: 40, averageValue: 1Mi}}}]",
			nil, "memory of container app of HorizontalPodAutoscaler/web is not forecast, because it measures memory"},
		{"the floor, through an adapter", "{type: External, external: {metric: {name: selfscaling_floor_replicas}, " + average + "}}", "", nil, "selfscaling_floor_replicas of HorizontalPodAutoscaler/web is not forecast, because it reads the floor"},
		{"none but resources of the pods", cpu, "currentReplicas: 8, currentMetrics: [" + used + "]", nil, ""},
		{"a status that is not there yet", pods, "", requests(-1), ""},
		{"one that could not be read", cpu + ", " + pods, "currentReplicas: 8, currentMetrics: [" + used + ", {type: ''}]", requests(-1), ""},
		{"a status of before, because nothing can be read", pods, "currentReplicas: 8, currentMetrics: [" + measured + "], conditions: [{type: ScalingActive, status: 'False', reason: FailedGetPodsMetric}]", requests(-1), ""},
		{"a status of before the spec", strings.Replace(pods, "http_requests", "rps", 1), "currentReplicas: 8, currentMetrics: [" + measured + "]", &schemas.Metric{Name: "rps", Target: 100}, ""},
		{"an average over no pods", pods, "currentReplicas: 0, currentMetrics: [" + measured + "]", requests(-1), ""},
		{"a value below 0", pods, "currentReplicas: 8, currentMetrics: [" + strings.Replace(measured, "105500m", "'-1'", 1) + "]", requests(-1), ""},
		{"a target for all pods together", strings.Replace(pods, average, "target: {type: Value, value: 100}", 1), "", nil, "http_requests of HorizontalPodAutoscaler/web is not forecast, because its target is not a value for each pod"},
		{"a queue by its labels", queue, "", nil, "jobs of HorizontalPodAutoscaler/web is not forecast, because it measures what waits (queue)"},
		{"the largest of several", pods + ", " + strings.Replace(pods, "http_requests", "sessions", 1), "currentReplicas: 4, currentMetrics: [" + measured + ", " + strings.Replace(measured, "http_requests", "sessions", 1) + "]",
			&schemas.Metric{Name: "the largest of http_requests, sessions (in pods)", Target: 1, Usage: &schemas.Usage{Mean: 4.22, Max: 4.22, Count: 1}}, ""},
		{"several of which one could not be read", pods + ", " + strings.Replace(pods, "http_requests", "sessions", 1), "currentReplicas: 4, currentMetrics: [" + measured + ", {type: ''}]",
			&schemas.Metric{Name: "the largest of http_requests, sessions (in pods)", Target: 1}, ""},
		{"what is not a queue beside one", queue + ", " + pods, "currentReplicas: 8, currentMetrics: [{type: ''}, " + measured + "]", requests(844), "jobs of"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, client := start(t, scales("web", "", tt.metrics, tt.status))
			wantMetric(t, client, tt.want, tt.left)
		})
	}
}

func wantMetric(t *testing.T, client *cluster.Client, want *schemas.Metric, left string) {
	t.Helper()
	scalers, err := client.Autoscalers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	got, others := scalers.Metric(cluster.Ref{Namespace: "default", APIVersion: "apps/v1", Kind: "Deployment", Name: "web"})
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("metric (-want +got):\n%s", diff)
	}
	if said := strings.Join(others, "; "); (said == "") != (left == "") || !strings.HasPrefix(said, left) {
		t.Errorf("not forecast: %q, want %q", said, left)
	}
}

func TestMetricsOfKEDA(t *testing.T) {
	for _, tt := range []struct {
		name, trigger, metric string
		why                   string // it is not forecast
	}{
		{"a rate in Prometheus", "{type: prometheus, metadata: {query: 'sum(rate(http_requests_total[2m]))', threshold: '100'}}", "s0-prometheus", ""},
		{"the counter of a histogram", "{type: prometheus, metadata: {query: 'sum(rate(http_request_duration_seconds_count[2m]))'}}", "s0-prometheus", ""},
		{"a rate in Datadog", "{type: datadog, metadata: {query: 'sum:trace.http.hits{service:web}.as_rate()', age: '120'}}", "s0-datadog-sum-trace-http-hits", ""},
		{"requests to a queue's server", "{type: prometheus, metadata: {serverAddress: 'http://rabbitmq-prometheus:9090', query: 'sum(rate(http_requests_total[2m]))'}}", "s0-prometheus", ""},
		{"a word in a label", `{type: prometheus, metadata: {query: 'sum(rate(http_requests_total{service="spending"}[2m]))'}}`, "s0-prometheus", ""},
		{"a word in a label of a gauge", `{type: prometheus, metadata: {query: 'sum(sessions{service="queue"})'}}`, "s0-prometheus", ""},
		{"a part of a word", "{type: prometheus, metadata: {query: 'sum(spending_sessions)'}}", "s0-prometheus", ""},
		{"a word in a label of Datadog", "{type: datadog, metadata: {query: 'sum:sessions{service:queue}'}}", "s0-datadog", ""},
		{"what arrives in Kafka", "{type: prometheus, metadata: {query: 'sum(rate(kafka_topic_partition_current_offset[2m]))'}}", "s0-prometheus", ""},
		{"what arrives in RabbitMQ", "{type: prometheus, metadata: {query: 'sum(rate(rabbitmq_global_messages_received_total[2m]))'}}", "s0-prometheus", ""},
		{"the same from the broker", "{type: rabbitmq, metadata: {mode: MessageRate}}", "s0-rabbitmq", ""},
		{"the lag from offsets", "{type: prometheus, metadata: {query: 'sum(kafka_topic_partition_current_offset) - sum(kafka_consumergroup_current_offset)'}}", "s0-prometheus", "it measures what waits ("},
		{"a mean delay", "{type: prometheus, metadata: {query: 'rate(duration_seconds_sum[2m]) / rate(duration_seconds_count[2m])'}}", "s0-prometheus", "it measures what waits ("},
		{"vLLM", "{type: prometheus, metadata: {query: 'sum(vllm:num_requests_waiting)'}}", "s0-prometheus", "it measures what waits ("},
		{"a queue in Prometheus", "{type: prometheus, metadata: {query: 'sum(rabbitmq_queue_messages_ready)'}}", "s0-prometheus", "it measures what waits ("},
		{"a delay in Prometheus", "{type: prometheus, metadata: {query: 'histogram_quantile(0.9, sum by (le) (rate(http_request_duration_seconds_bucket[2m])))'}}", "s0-prometheus", "it measures what waits ("},
		{"a lag in Prometheus", "{type: prometheus, metadata: {query: 'sum(consumer_lag)'}}", "s0-prometheus", "it measures what waits ("},
		{"the floor in Prometheus", "{type: prometheus, metadata: {query: 'max(selfscaling_floor_replicas)'}}", "s0-prometheus", "it reads the floor"},
		{"the floor by a pattern", `{type: prometheus, metadata: {query: 'max({__name__=~"selfscaling_floor.*"})'}}`, "s0-prometheus", "it reads the floor"},
		{"the pods that are up", `{type: prometheus, metadata: {query: 'count(up{job="web"})'}}`, "s0-prometheus", "it reads the floor"},
		{"the pods that are Ready", "{type: prometheus, metadata: {query: 'sum(kube_pod_status_ready)'}}", "s0-prometheus", "it reads the floor"},
		{"requests with the labels of pods", "{type: prometheus, metadata: {query: 'sum(rate(hits_total[2m]) * on (pod) group_left kube_pod_info)'}}", "s0-prometheus", ""},
		{"the floor at the controller", "{type: metrics-api, metadata: {url: 'http://scaler:9090/metrics', valueLocation: selfscaling_floor_replicas}}", "s0-metric-api", "it reads the floor"},
		{"the floor by REST", "{type: metrics-api, metadata: {url: 'http://self-scaling-api.tools/v1/decisions', valueLocation: items.0.minReplicas}}", "s0-metric-api", "it reads the floor"},
		{"Kafka", "{type: kafka, metadata: {topic: orders}}", "s0-kafka-orders", "its trigger is of type kafka and"},
		{"SQS", "{type: aws-sqs-queue, metadata: {queueURL: orders}}", "s0-aws-sqs-queue-orders", "its trigger is of type aws-sqs-queue and"},
		{"the floor that self-scaling offers itself", "{type: external, metadata: {component: shop/web}}", "s0-floor", "its trigger is of type external and"},
		{"a quantile without a telling word", "{type: prometheus, metadata: {query: 'histogram_quantile(0.95, sum by (le) (rate(envoy_upstream_rq_bucket[2m])))'}}", "s0-prometheus", "its query gives a quantile"},
		{"a quantile of a summary", `{type: prometheus, metadata: {query: 'max(http_requests{quantile="0.99"})'}}`, "s0-prometheus", "its query gives a quantile"},
		{"the time in a queue", "{type: prometheus, metadata: {query: 'sum(rate(request_queue_time_seconds_sum[2m]))'}}", "s0-prometheus", "it measures what waits (time)"},
		{"a ratio", "{type: prometheus, metadata: {query: 'sum(rate(hits_total[2m])) / sum(rate(lookups_total[2m]))'}}", "s0-prometheus", "its query gives a ratio"},
		{"a rate in another unit", "{type: prometheus, metadata: {query: 'sum(increase(orders_total[2m])) / 120'}}", "s0-prometheus", ""},
		{"a condition", "{type: prometheus, metadata: {query: 'sum(rate(hits_total[2m])) > bool 0'}}", "s0-prometheus", "its query gives a condition"},
		{"a mean over pods", "{type: prometheus, metadata: {query: 'avg(rate(hits_total[2m]))'}}", "s0-prometheus", "its query gives a mean"},
		{"the replicas of another program", "{type: prometheus, metadata: {query: 'planner_target_replicas'}}", "s0-prometheus", "it is a number of pods"},
		{"a gauge of unknown meaning", "{type: prometheus, metadata: {query: 'sum(frobnication)'}}", "s0-prometheus", "its name does not say what it measures; set metricKind"},
		{"a constant", "{type: prometheus, metadata: {query: 'vector(3)'}}", "s0-prometheus", "its name does not say"},
		{"a response time in CloudWatch", "{type: aws-cloudwatch, metadata: {metricName: TargetResponseTime}}", "s0-aws-cloudwatch", "it measures what waits (time)"},
		{"requests in Sumo Logic", "{type: sumologic, metadata: {query: 'metric=requests | sum'}}", "s0-sumologic", ""},
		{"the age of a message", "{type: gcp-pubsub, metadata: {mode: OldestUnackedMessageAge}}", "s0-gcp-ps", "its trigger is of type gcp-pubsub and reads something else"},
		{"a formula", "{type: prometheus, metadata: {query: 'sum(rate(hits_total[2m]))'}}", "composite-metric", "it is the result of the formula in scalingModifiers"},
		{"a table of a database", "{type: postgresql, metadata: {query: 'SELECT count(*) FROM tasks'}}", "s0-postgresql", "its trigger is of type postgresql and"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			metric := "{type: External, external: {metric: {name: " + tt.metric + ", selector: {matchLabels: {scaledobject.keda.sh/name: web}}}, "
			_, client := start(t, "apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: web}\nspec: {scaleTargetRef: {name: web}, triggers: ["+tt.trigger+"]}\n---\n"+
				scales("keda-hpa-web", ", labels: {scaledobject.keda.sh/name: web}", metric+"target: {type: AverageValue, averageValue: 100}}}",
					"currentReplicas: 2, currentMetrics: ["+metric+"current: {averageValue: 50}}}]"))
			if tt.why == "" {
				wantMetric(t, client, &schemas.Metric{Name: tt.metric, Target: 100, Usage: &schemas.Usage{Mean: 100, Max: 100, Count: 1}}, "")
			} else {
				wantMetric(t, client, nil, tt.metric+" of HorizontalPodAutoscaler/keda-hpa-web is not forecast, because "+tt.why)
			}
		})
	}
}
