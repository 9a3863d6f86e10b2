package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

func manifestOf(version, metadata, spec string) string {
	return fmt.Sprintf("apiVersion: autoscaling/%s\nkind: HorizontalPodAutoscaler\nmetadata: {%s}\nspec: {scaleTargetRef: {kind: Deployment, name: api}, maxReplicas: 9, %s}\n", version, metadata, spec)
}

func inUTF16(text string) string {
	out, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	return out
}

const ofApp = "{type: ContainerResource, containerResource: {name: cpu, container: app, target: {type: Utilization, averageUtilization: 55}}}"

// Pods request 4 cores.
var manifestCases = []struct{ name, text, want string }{
	{"v1", manifestOf("v1", "name: a", "minReplicas: 3, targetCPUUtilizationPercentage: 55"), "HorizontalPodAutoscaler/a 3-9 map[cpu:0.55]"},
	{"v1 with annotations", manifestOf("v1", `name: a, annotations: {autoscaling.alpha.kubernetes.io/metrics: '[{"type":"Pods","pods":{"metricName":"hits","targetAverageValue":"5"}}]', `+
		`autoscaling.alpha.kubernetes.io/behavior: '{"ScaleDown":{"StabilizationWindowSeconds":30}}'}`, ""), `map[] hits{"scaleDown":{"stabilizationWindowSeconds":30}}`},
	{"v2beta1", manifestOf("v2beta1", "name: a", "metrics: [{type: Resource, resource: {name: memory, targetAverageUtilization: 55}}]"), "map[memory:0.55]"},
	{"the default metric", manifestOf("v2", "name: a", ""), "1-9 map[cpu:0.8]"},
	{"an amount", manifestOf("v2", "name: a", "metrics: [{type: Resource, resource: {name: cpu, target: {type: AverageValue, averageValue: 1}}}]"), "map[cpu:0.25]"},
	{"a container", manifestOf("v2", "name: a", "metrics: ["+ofApp+"]"), "map[cpu:0.55] app"},
	{"two containers", manifestOf("v2", "name: a", "metrics: ["+ofApp+","+strings.Replace(ofApp, "app", "mesh", 1)+"]"), "map[] it also scales on container mesh"},
	{"of KEDA", manifestOf("v2", "name: keda-hpa-a", ""), "ScaledObject/a"},
	{"of an operator", manifestOf("v2", "name: a, ownerReferences: [{kind: Gateway, name: g, controller: true}]", ""), "Gateway/g"},
	{"a ScaledObject", "kind: ScaledObject\nmetadata: {name: a}\nspec: {scaleTargetRef: {name: api}, triggers: [{type: cpu, metricType: Utilization, metadata: {value: '55'}}]}", "ScaledObject/a 0-100 map[cpu:0.55]"},
	{"UTF-16", inUTF16("# none\n---\n" + manifestOf("v2", "name: a", "")), "map[cpu:0.8] []"},
	{"a list", `{"kind":"HorizontalPodAutoscalerList","items":[{"metadata":{"name":"a"},"spec":{"scaleTargetRef":{"name":"api"},"maxReplicas":4}}]}`, "/a 1-4"},
	{"beside a broken document", "a: [\n---\n" + manifestOf("v2", "name: a", ""), "map[cpu:0.8] [must have Kubernetes objects in YAML or JSON: document 1"},
	{"two of one workload", manifestOf("v2", "name: a", "") + "---\n" + manifestOf("v2", "name: b", ""), "it has several autoscalers"},
	{"a path for a name", manifestOf("v2", "name: a, namespace: ../b", ""), `a name must be letters, digits, '-' and '.', but is "../b"`},
	{"bounds in quotes", "kind: ScaledObject\nmetadata: {name: a}\nspec: {scaleTargetRef: {name: api}, maxReplicaCount: '12'}", "maxReplicaCount must be a number without quotes"},
	{"crossed bounds", manifestOf("v2", "name: a", "minReplicas: 12"), "must be at least 12, but are 9"},
}

func TestManifestsAreReadAsAServerWould(t *testing.T) {
	for _, tt := range manifestCases {
		all, skipped, err := cluster.ReadManifests(strings.NewReader(tt.text))
		if err != nil {
			t.Fatal(tt.name, err)
		}
		got := ""
		for _, target := range all.Targets() {
			d := all.Describe(target, schemas.Requests{schemas.CPU: 4})
			got += fmt.Sprintf("%s/%s %d-%d %v %s%s", d.Kind, d.Name, d.MinReplicas, d.MaxReplicas, d.Utilization, d.Container+d.Keeper+d.Left+d.MetricName(), string(d.Behavior))
		}
		if got += fmt.Sprint(skipped); !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
	if _, _, err := cluster.ReadManifests(strings.NewReader(strings.Repeat(" ", cluster.MaxManifests+1))); !strings.Contains(fmt.Sprint(err), "at most 64 MiB") {
		t.Errorf("error %v, want the limit", err)
	}
}

func FuzzReadManifests(f *testing.F) {
	for _, tt := range manifestCases {
		f.Add(tt.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, _, err := cluster.ReadManifests(strings.NewReader(text))
		if err != nil {
			return
		}
		for _, target := range all.Targets() {
			d := all.Describe(target, schemas.Requests{schemas.CPU: 1})
			if d.MaxReplicas < max(1, d.MinReplicas) || strings.ContainsAny(d.Name+target.Name+target.Namespace, " /;'\"$=<\n") {
				t.Errorf("%+v of %+v is admitted", d, target)
			}
		}
	})
}

// scaledObject describes a ScaledObject with more fields in its metadata and its spec.
func scaledObject(t *testing.T, metadata, spec, metricKind string) *cluster.Description {
	t.Helper()
	all, skipped, err := cluster.ReadManifests(strings.NewReader(fmt.Sprintf("kind: ScaledObject\nmetadata: {name: a, %s}\nspec: {scaleTargetRef: {name: api}, %s}", metadata, spec)))
	if err != nil || skipped != nil {
		t.Fatal(err, skipped)
	}
	return all.DescribeAs(all.Targets()[0], nil, metricKind)
}

func TestEachScalerHasItsOwnKeyAndDefault(t *testing.T) {
	for trigger, want := range map[string]float64{
		"type: pulsar, metadata: {msgBacklogThreshold: '35'}":                                    35,
		"type: activemq, metadata: {targetQueueSize: '7'}":                                       7,
		"type: azure-eventhub, metadata: {}":                                                     64,
		"type: apache-kafka, metadata: {topic: t}":                                               10,
		"type: selenium-grid, metadata: {nodeMaxSessions: '4'}":                                  1,
		"type: redis-streams, metadata: {consumerGroup: g, lagCount: '9', streamLength: '50'}":   9,
		"type: redis-streams, metadata: {pendingEntriesCount: '9', streamLength: '50'}":          50,
		"type: aws-sqs-queue, metadata: {queueLengthFromEnv: LENGTH}":                            0,
		"type: aws-sqs-queue, metadata: {queueLength: 30}":                                       0,
		"type: rabbitmq, metricType: Value, metadata: {mode: QueueLength, value: '30'}":          0,
		"type: rabbitmq, metadata: {mode: ExpectedQueueConsumptionTime, value: '30', host: mq1}": 0,
	} {
		if d := scaledObject(t, "", "triggers: [{"+trigger+"}]", ""); d.Triggers.Queue != want || (d.Left == "") != (want > 0) {
			t.Errorf("%s: the target is %v (%s), want %v", trigger, d.Triggers.Queue, d.Left, want)
		}
	}
}

func TestMetricKindDecidesOnlyWhatIsNotCertain(t *testing.T) {
	query := func(text string) string {
		return fmt.Sprintf("triggers: [{type: prometheus, metadata: {threshold: '8', query: %q}}]", text)
	}
	for spec, want := range map[string]float64{
		query("sum(frobnication)"): 8,
		query("a") + ", advanced: {scalingModifiers: {formula: a, target: '3'}}": 3,
		query("histogram_quantile(0.9, rate(x_bucket[2m]))"):                     0,
		query("max(checkout_latency)"):                                           0,
		query("sum(wanted_replicas)"):                                            0,
	} {
		if d := scaledObject(t, "", spec, schemas.KindLoad); d.Triggers.Target != want {
			t.Errorf("%s: the load has the target %v, want %v", spec, d.Triggers.Target, want)
		}
	}
}

func TestAManifestHasTheConflictsOfACluster(t *testing.T) {
	const trigger = "triggers: [{type: kafka, metadata: {}}]"
	if d := scaledObject(t, "annotations: {autoscaling.keda.sh/paused: 'true'}", trigger, ""); !strings.Contains(d.Conflict, "paused") {
		t.Errorf("a pause gives the conflict %q", d.Conflict)
	}
	if d := scaledObject(t, "", trigger+", minReplicaCount: 2, idleReplicaCount: 0", ""); !strings.Contains(d.Conflict, "idleReplicaCount") {
		t.Errorf("an idleReplicaCount gives the conflict %q", d.Conflict)
	}
}
