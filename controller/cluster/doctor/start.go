package doctor

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// cannotStart names the image or the StorageClass that a pod of the installation waits for. It reports
// false if there is none, or if that cannot be read.
func (e *examination) cannotStart(ctx context.Context, check string) (Finding, bool) {
	pods, err := e.all.CoreV1().Pods(e.Namespace).List(ctx, metav1.ListOptions{LabelSelector: partOf})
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
					"choose one from kubectl get storageclass, uninstall with --no-hooks, delete the claim, and install with --set standalone.persistence.storageClassName=NAME"}, true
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
	claim, err := e.all.CoreV1().PersistentVolumeClaims(e.Namespace).Get(ctx, source.ClaimName, metav1.GetOptions{})
	if err != nil || claim.Status.Phase != corev1.ClaimPending {
		return ""
	}
	class := claim.Spec.StorageClassName
	if class == nil { // Kubernetes fills in the default
		return "the cluster has no default StorageClass"
	}
	classes, err := e.all.StorageV1().StorageClasses().List(ctx, metav1.ListOptions{})
	if err == nil && *class != "" && !slices.ContainsFunc(classes.Items, func(c storagev1.StorageClass) bool { return c.Name == *class }) {
		return "the cluster has no StorageClass " + *class
	}
	return ""
}
