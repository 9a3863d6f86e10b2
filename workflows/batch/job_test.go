package batch

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/self-scaling/self-scaling/workflows"
)

func TestThePlatformMayChooseTheUser(t *testing.T) {
	c, p := Config{PodSecurityContext: &corev1.PodSecurityContext{}, PodAnnotations: map[string]string{"a": "b"}}, workflows.Infer()
	pod := c.job(&corev1.ConfigMap{}, &p, &p.Steps[0], "run", nil, nil).Spec.Template
	if pod.Spec.SecurityContext.RunAsUser != nil || pod.Annotations["a"] != "b" {
		t.Errorf("the pod has %v and %v", pod.Spec.SecurityContext, pod.Annotations)
	}
}
