package manifests

import (
	"fmt"
	"testing"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestAPatchFromAManifestReplacesNothingThatWasAddedSince(t *testing.T) {
	scaledObject := func(more string) []byte {
		return fmt.Appendf(nil, `{"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "spec": {"scaleTargetRef": {"name": "web"}%s}}`, more)
	}
	manifest := &Object{Unstructured: &unstructured.Unstructured{}}
	if err := manifest.UnmarshalJSON(scaledObject("")); err != nil {
		t.Fatal(err)
	}
	file := YAML(manifest.PatchAutoscaler(map[string]any{
		"/spec/minReplicaCount": 2,
		"/spec/advanced/horizontalPodAutoscalerConfig/behavior/scaleDown/stabilizationWindowSeconds": 900,
	}).Ops)
	ops, err := yaml.YAMLToJSON([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	patch, err := jsonpatch.DecodePatch(ops)
	if err != nil {
		t.Fatal(err)
	}
	for added, applies := range map[string]bool{
		``:                       true,
		`, "pollingInterval": 5`: true,
		`, "minReplicaCount": 8`: false,
		`, "advanced": {"restoreToOriginalReplicaCount": true}`: false,
	} {
		if _, err := patch.Apply(scaledObject(added)); (err == nil) != applies {
			t.Errorf("with %q added, the patch gives the error %v; it should apply: %t\n%s", added, err, applies, file)
		}
	}
}
