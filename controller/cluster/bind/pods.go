package bind

import (
	"cmp"
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// currentPods asks the API server for the replicas that an autoscaler has set, and when, because a cached copy
// has no status. If they are unknown, the result is 0, with which a floor rises the slowest.
func currentPods(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) (pods int32, scaled time.Time) {
	name := a.Object.GetName()
	if a.Resource == cluster.ScaledObjectResource {
		given, _, _ := unstructured.NestedString(a.Object.Object, "spec", "advanced", "horizontalPodAutoscalerConfig", "name")
		name = cmp.Or(given, "keda-hpa-"+name)
	}
	hpa, err := client.Dynamic.Resource(cluster.HPAResource).Namespace(a.Object.GetNamespace()).Get(ctx, name, metav1.GetOptions{})
	if err != nil || loan.ScaleTarget(hpa) != loan.ScaleTarget(a.Object) {
		return 0, scaled
	}
	pods, _ = loan.At(hpa.Object, "status", "desiredReplicas").Number()
	text, _, _ := unstructured.NestedString(hpa.Object, "status", "lastScaleTime")
	scaled, _ = time.Parse(time.RFC3339, text) // an autoscaler that has never scaled has none
	return pods, scaled
}
