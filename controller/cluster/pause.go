package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"maps"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// A pause outranks every mode. It is in no spec, so a tool that applies manifests does not undo it. Only
// Flux does, if its field manager is that of kubectl.
const (
	// AnnotationPaused pauses the service of a ScalingPolicy, or one autoscaler. Any value but "false"
	// counts.
	AnnotationPaused = "self-scaling.github.io/paused"
	// PauseName is the name of the ConfigMap that pauses all services, as long as it exists in the
	// namespace of the installation.
	PauseName = "self-scaling-pause"
	// Paused is the reason for the release of a floor during a pause.
	Paused = floor.Paused
)

// IsPaused reports whether an object has [AnnotationPaused].
func IsPaused(o metav1.Object) bool {
	value, ok := o.GetAnnotations()[AnnotationPaused]
	return ok && value != "false"
}

// Paused reports whether the service of a component is paused.
func (p Policies) Paused(id schemas.ComponentID) bool {
	policy := p[ServiceKey{id.Namespace, id.Service}]
	return policy != nil && IsPaused(policy)
}

// Pause makes all services count as paused. It writes nothing to the cluster.
func (p Policies) Pause() {
	for key, policy := range p {
		p[key] = paused(policy)
	}
}

func paused(p *v1alpha1.ScalingPolicy) *v1alpha1.ScalingPolicy {
	out := *p
	out.Annotations = map[string]string{}
	maps.Copy(out.Annotations, p.Annotations)
	out.Annotations[AnnotationPaused] = "true"
	return &out
}

// AllPaused reports whether the client's installation is paused.
func (c *Client) AllPaused(ctx context.Context) (bool, error) {
	if c.Installation == "" {
		return false, nil
	}
	_, err := c.Dynamic.Resource(configMaps).Namespace(c.Installation).Get(ctx, PauseName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil, Error("get ConfigMap "+c.Installation+"/"+PauseName, err)
}

// PauseAll begins or ends the pause of the client's installation. The pauses of single services stay.
func (c *Client) PauseAll(ctx context.Context, pause bool) error {
	objects, name := c.Dynamic.Resource(configMaps).Namespace(c.Installation), "ConfigMap "+c.Installation+"/"+PauseName
	if !pause {
		if err := objects.Delete(ctx, PauseName, metav1.DeleteOptions{}); !apierrors.IsNotFound(err) {
			return Error("delete "+name, err)
		}
		return nil
	}
	// Unlike a creation, an apply can be allowed for one name.
	o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": PauseName}}}
	_, err := objects.Apply(ctx, PauseName, o, metav1.ApplyOptions{FieldManager: FieldManager})
	return Error("create "+name, err)
}

// PauseService begins or ends the pause of a service, in all of its policies. It returns
// [schemas.CodeNotFound] if there is none.
func (c *Client) PauseService(ctx context.Context, key ServiceKey, pause bool) error {
	all, _, err := c.ListPolicies(ctx, key.Namespace)
	if err != nil {
		return err
	}
	var value any
	if pause {
		value = "true"
	}
	var errs []error
	for _, p := range all {
		if p.Spec.Service == key.Service {
			errs = append(errs, c.patchMetadata(ctx, p, map[string]any{"annotations": map[string]any{AnnotationPaused: value}}))
		}
	}
	if len(errs) == 0 {
		return schemas.Errorf(schemas.CodeNotFound, "group %q: it has no %s in namespace %q", key.Service, v1alpha1.Kind, key.Namespace)
	}
	return errors.Join(errs...)
}

func (c *Client) patchMetadata(ctx context.Context, p *v1alpha1.ScalingPolicy, metadata map[string]any) error {
	data, err := json.Marshal(map[string]any{"metadata": metadata})
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	_, err = c.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(p.Namespace).Patch(ctx, p.Name, types.MergePatchType, data, metav1.PatchOptions{FieldManager: FieldManager})
	return Error("change "+v1alpha1.Kind+" "+p.Namespace+"/"+p.Name, err)
}
