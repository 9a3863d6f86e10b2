package bind

import (
	"cmp"
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// currentPods asks the API server for the replicas that an autoscaler has set, because a cached copy has no
// status. If they are unknown, the result is 0, with which a floor rises the slowest.
func currentPods(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) int32 {
	name := a.Object.GetName()
	if a.Resource == cluster.ScaledObjectResource {
		given, _, _ := unstructured.NestedString(a.Object.Object, "spec", "advanced", "horizontalPodAutoscalerConfig", "name")
		name = cmp.Or(given, "keda-hpa-"+name)
	}
	hpa, err := client.Dynamic.Resource(cluster.HPAResource).Namespace(a.Object.GetNamespace()).Get(ctx, name, metav1.GetOptions{})
	if err != nil || loan.ScaleTarget(hpa) != loan.ScaleTarget(a.Object) {
		return 0
	}
	pods, _ := loan.At(hpa.Object, "status", "desiredReplicas").Number()
	return pods
}
