package doctor

import (
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"github.com/self-scaling/self-scaling/controller/cluster/slim"
)

// outdatedPod finds a standalone pod of an earlier revision that is not Ready. A StatefulSet with the policy
// OrderedReady never replaces it, so its problem may already be corrected.
func (e *examination) outdatedPod(ctx context.Context, check string, sets []appsv1.StatefulSet) (Finding, bool) {
	for i := range sets {
		s := &sets[i]
		if s.Status.ReadyReplicas > 0 || s.Status.UpdateRevision == "" {
			continue
		}
		pod, err := slim.Get[corev1.Pod](ctx, e.client, slim.Path("v1", s.Namespace, "pods", s.Name+"-0"))
		if err == nil && pod.DeletionTimestamp == nil && pod.Labels[appsv1.StatefulSetRevisionLabel] != s.Status.UpdateRevision {
			return Finding{check, Failure, fmt.Sprintf("pod %s/%s is not Ready, and still has the settings from before the last upgrade or rollback", pod.Namespace, pod.Name),
				fmt.Sprintf("replace it, which keeps its volume: kubectl --namespace=%s delete pod %s", pod.Namespace, pod.Name)}, true
		}
	}
	return Finding{}, false
}

// cannotStart names the image or the StorageClass that a pod of the installation waits for. It reports
// false if there is none, or if that cannot be read.
func (e *examination) cannotStart(ctx context.Context, check string) (Finding, bool) {
	pods, err := slim.List[corev1.PodList](ctx, e.client, slim.Path("v1", e.Namespace, "pods"), partOf)
	if err != nil {
		return Finding{}, false
	}
	for _, pod := range pods.Items {
		if pod.Status.Phase != corev1.PodPending {
			continue
		}
		for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if w := c.State.Waiting; w != nil && slices.Contains([]string{"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"}, w.Reason) {
				return Finding{check, Failure, fmt.Sprintf("pod %s/%s cannot get the image %s (%s)", pod.Namespace, pod.Name, c.Image, w.Reason),
					"build it: go -C charts/images run . -load kind (or -load minikube, or -push REGISTRY with the value image.registry); then delete the pod"}, true
			}
		}
		for _, v := range pod.Spec.Volumes {
			if lack := e.lacksClass(ctx, v.PersistentVolumeClaim); lack != "" {
				return Finding{check, Failure, fmt.Sprintf("pod %s/%s waits for the volume %s: %s", pod.Namespace, pod.Name, v.PersistentVolumeClaim.ClaimName, lack),
					"choose one from kubectl get storageclass, uninstall with --no-hooks, delete the PVC, and install with --set standalone.persistence.storageClassName=NAME"}, true
			}
		}
	}
	return Finding{}, false
}

// lacksClass says which StorageClass a claim lacks, or returns "".
func (e *examination) lacksClass(ctx context.Context, source *corev1.PersistentVolumeClaimVolumeSource) string {
	if source == nil {
		return ""
	}
	claim, err := slim.Get[corev1.PersistentVolumeClaim](ctx, e.client, slim.Path("v1", e.Namespace, "persistentvolumeclaims", source.ClaimName))
	if err != nil || claim.Status.Phase != corev1.ClaimPending {
		return ""
	}
	class := claim.Spec.StorageClassName
	if class == nil { // Kubernetes fills in the default
		return "the cluster has no default StorageClass"
	}
	classes, err := slim.List[storagev1.StorageClassList](ctx, e.client, slim.Path("storage.k8s.io/v1", "", "storageclasses"), "")
	if err == nil && *class != "" && !slices.ContainsFunc(classes.Items, func(c storagev1.StorageClass) bool { return c.Name == *class }) {
		return "the cluster has no StorageClass " + *class
	}
	return ""
}
