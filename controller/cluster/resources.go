package cluster

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/self-scaling/self-scaling/schemas"
)

// PodRequests returns the requests of a pod: its own, or else the sum of its containers',
// including those of native sidecars. If one of the containers does not request a resource, that
// resource is absent. The autoscaler of Kubernetes cannot compute its utilization either.
func PodRequests(spec *corev1.PodSpec) schemas.Requests {
	return podTotal(spec, func(r *corev1.ResourceRequirements) corev1.ResourceList { return r.Requests })
}

// PodLimits is [PodRequests] for limits.
func PodLimits(spec *corev1.PodSpec) schemas.Requests {
	return podTotal(spec, func(r *corev1.ResourceRequirements) corev1.ResourceList { return r.Limits })
}

func podTotal(spec *corev1.PodSpec, of func(*corev1.ResourceRequirements) corev1.ResourceList) schemas.Requests {
	var running []corev1.ResourceList
	for i := range spec.Containers {
		running = append(running, of(&spec.Containers[i].Resources))
	}
	for i := range spec.InitContainers {
		if c := &spec.InitContainers[i]; c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways {
			running = append(running, of(&c.Resources))
		}
	}
	out := schemas.Requests{}
	for _, r := range schemas.PodResources() {
		name, lists := corev1.ResourceName(r), running
		lacks := func(l corev1.ResourceList) bool { _, ok := l[name]; return !ok }
		if spec.Resources != nil && !lacks(of(spec.Resources)) {
			lists = []corev1.ResourceList{of(spec.Resources)}
		}
		var sum float64
		for _, l := range lists {
			q := l[name]
			sum += quantity(&q, r)
		}
		if sum > 0 && sum <= r.Limit() && !slices.ContainsFunc(lists, lacks) {
			out[r] = sum
		}
	}
	return out
}
