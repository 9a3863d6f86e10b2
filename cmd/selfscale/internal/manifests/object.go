package manifests

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// Object is a workload or an autoscaler that a patch can be made from.
type Object struct {
	// Unstructured has its fields as an API server spells them.
	*unstructured.Unstructured
	// written has them as its manifest does, or is nil.
	written map[string]any
	// Partial means that kube-state-metrics describes it, so that it may have further fields.
	Partial bool
	// Template is that of a workload's pods.
	Template corev1.PodTemplateSpec
}

// NewWorkload returns an object that has a pod template, or nil if it has none.
func NewWorkload(o *unstructured.Unstructured) (*Object, error) {
	template, _ := at(o.Object, "/spec/template")
	containers, _ := at(o.Object, "/spec/template/spec/containers")
	list, ok := containers.([]any)
	if !ok {
		return nil, nil
	}
	out := &Object{Unstructured: o, written: o.DeepCopy().Object}
	data, err := json.Marshal(template)
	if err == nil {
		err = json.Unmarshal(data, &out.Template)
	}
	if err == nil && len(out.Template.Spec.Containers) != len(list) { // the decoder ignores the case of keys
		err = fmt.Errorf("it must have one list of containers")
	}
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s %.253q: %w", cluster.Printable(o.GetKind()), o.GetName(), err)
	}
	// An API server has one spelling for the quantities of its own kinds, and leaves those of custom resources.
	for i, c := range list {
		if fields, ok := c.(map[string]any); ok && slices.Contains([]string{"deployment", "statefulset", "replicaset"}, out.KubectlKind()) {
			fields["resources"], _ = runtime.DefaultUnstructuredConverter.ToUnstructured(&out.Template.Spec.Containers[i].Resources) // it was JSON before
		}
	}
	return out, nil
}

// TemplateOwner returns the workload whose pod template another one uses, as a Rollout does with workloadRef.
func TemplateOwner(o *unstructured.Unstructured) (cluster.Ref, bool) {
	ref, _, _ := unstructured.NestedStringMap(o.Object, "spec", "workloadRef") // it also has scaleDown, a string
	return cluster.Ref{Namespace: o.GetNamespace(), APIVersion: ref["apiVersion"], Kind: ref["kind"], Name: ref["name"]}, ref["name"] != ""
}

// KubectlKind returns the name of its kind for kubectl. That has the API group, unless the kind is a usual one,
// because a custom kind may be called like one of Kubernetes.
func (o *Object) KubectlKind() string {
	kind, group := strings.ToLower(o.GetKind()), o.GroupVersionKind().Group
	if slices.Contains([]string{"", "apps", "autoscaling", "keda.sh"}, group) {
		return kind
	}
	return kind + "." + group
}

// live reports whether the object was read from an API server, also through a file.
func (o *Object) live() bool { return o.GetResourceVersion() != "" }

// Keeper names the operator that would take a patch back, or returns "".
func (o *Object) Keeper() string {
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil {
		return cluster.Printable(owner.Kind + "/" + owner.Name)
	}
	return ""
}

// Container returns the place of a container in the pod template, or -1.
func (o *Object) Container(name string) int {
	return slices.IndexFunc(o.Template.Spec.Containers, func(c corev1.Container) bool { return c.Name == name })
}

// Resources returns the requests and limits that the pods have for a container of the template. A limit
// without a request is the request, too.
func (o *Object) Resources(container int) (requests, limits schemas.Requests) {
	amounts := func(list corev1.ResourceList) schemas.Requests {
		out := schemas.Requests{}
		for _, r := range schemas.PodResources() {
			if q, ok := list[corev1.ResourceName(r)]; ok {
				out[r] = cluster.Quantity(&q, r)
			}
		}
		return out
	}
	given := &o.Template.Spec.Containers[container].Resources
	requests, limits = amounts(given.Limits), amounts(given.Limits)
	maps.Copy(requests, amounts(given.Requests))
	return requests, limits
}
