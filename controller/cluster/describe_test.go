package cluster_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// A manifest has only the ScaledObject, a cluster also the HPA that KEDA makes of it, and kube-state-metrics
// only that HPA. The first two give the same answer, and the last one gives none.
func TestAScaledObjectIsReadAlikeFromEachSource(t *testing.T) {
	for _, tt := range []struct{ spec, metric, target string }{
		{"triggers: [{type: azure-eventhub, metadata: {}}]", "s0-azure-eventhub-orders", "64"},
		{"minReplicaCount: 3, cooldownPeriod: 30, triggers: [{type: gcp-stackdriver, metadata: {filter: request_count}}]", "s0-gcp-stackdriver-shop", "5"},
		{"minReplicaCount: 3, idleReplicaCount: 0, triggers: [{type: ibmmq, metadata: {queueDepth: '7'}}]", "s0-ibmmq-orders", "7"},
		{"advanced: {scalingModifiers: {formula: a, target: '2'}}, triggers: [{type: kafka, name: a, metadata: {}}]", "composite-metric", "2"},
	} {
		object := "apiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {name: web, namespace: default}\nspec: {scaleTargetRef: {name: web}, maxReplicaCount: 9, " + tt.spec + "}\n---\n"
		made := scales("keda-hpa-web", ", namespace: default, ownerReferences: [{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, name: web, uid: u, controller: true}]",
			fmt.Sprintf("{type: External, external: {metric: {name: %s}, target: {type: AverageValue, averageValue: %s}}}", tt.metric, tt.target), "")
		web := cluster.Ref{Namespace: "default", APIVersion: "apps/v1", Kind: "Deployment", Name: "web"}
		read := func(text string) *cluster.Description {
			all, skipped, err := cluster.ReadManifests(strings.NewReader(text))
			if err != nil || skipped != nil {
				t.Fatal(err, skipped)
			}
			return all.Describe(web, nil)
		}
		_, client := start(t, object+made)
		live, err := client.Autoscalers(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		file := read(object)
		installed, _ := live.Setup(web, nil, nil)
		want := fmt.Sprint(file.MinReplicas, file.MaxReplicas, *file.Triggers, live.Owner(web, nil).Conflict, file.Left)
		if got := fmt.Sprint(installed.MinReplicas, installed.MaxReplicas, *installed.Triggers, file.Conflict, live.Describe(web, nil).Left); got != want {
			t.Errorf("%s: a cluster has %s, and a manifest %s", tt.spec, got, want)
		}
		if d := read(made); d.Object != nil || !strings.Contains(d.Left, "ScaledObject") {
			t.Errorf("%s: its HPA alone is %+v, want no answer", tt.spec, d)
		}
	}
}
