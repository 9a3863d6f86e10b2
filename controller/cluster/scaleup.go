package cluster

import (
	"encoding/json"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

// ScaleUpLimit returns the pace at which the floor of the autoscaler may rise, or nil for any.
func (a *Autoscaler) ScaleUpLimit() *schemas.ScaleUpLimit {
	path := []string{"spec", BehaviorField, "scaleUp"}
	if a.Resource == ScaledObjectResource {
		path = []string{"spec", "advanced", "horizontalPodAutoscalerConfig", BehaviorField, "scaleUp"}
	}
	rules, found, _ := unstructured.NestedFieldNoCopy(a.Object.Object, path...)
	if !found {
		return nil
	}
	data, _ := json.Marshal(map[string]any{"scaleUp": rules}) // it was JSON before
	behavior, err := replay.ParseBehavior(data, hpa.DefaultConfig())
	if err != nil { // a limit is meant, and which one is unknown
		behavior = &hpa.Behavior{ScaleUp: hpa.Rules{Select: hpa.Disabled}}
	}
	return replay.ScaleUpLimit(behavior)
}
