package orders

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// Manifest is an autoscaler as its user writes it. A Min or a Window of 0 is left out.
type Manifest struct {
	Namespace, Name          string
	KEDA                     bool
	Min, Max, Target, Window int32
}

// Resource returns the resource of the autoscaler.
func (m Manifest) Resource() schema.GroupVersionResource {
	if m.KEDA {
		return cluster.ScaledObjectResource
	}
	return cluster.HPAResource
}

// Object returns the autoscaler.
func (m Manifest) Object() *unstructured.Unstructured {
	spec := map[string]any{"scaleTargetRef": map[string]any{"apiVersion": "apps/v1", "kind": "Deployment", "name": m.Name}}
	kind, suffix := "ScaledObject", "ReplicaCount"
	if !m.KEDA {
		kind, suffix = "HorizontalPodAutoscaler", "Replicas"
		metric := func(name string, percent int32) any {
			return map[string]any{"type": "Resource", "resource": map[string]any{"name": name, "target": map[string]any{"type": "Utilization", "averageUtilization": int64(percent)}}}
		}
		spec["metrics"] = []any{metric("memory", 95), metric("cpu", m.Target)}
		if m.Window > 0 {
			spec["behavior"] = cluster.Window(m.Window)
		}
	}
	if spec["max"+suffix] = int64(m.Max); m.Min > 0 {
		spec["min"+suffix] = int64(m.Min)
	}
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": m.Resource().GroupVersion().String(), "kind": kind, "metadata": map[string]any{"namespace": m.Namespace, "name": m.Name}, "spec": spec,
	}}
}

// Component returns the component that the autoscaler scales.
func (m Manifest) Component() schemas.ComponentID {
	return schemas.ComponentID{Namespace: m.Namespace, Service: m.Name, Component: m.Name}
}

// Decision returns a decision for a floor of half an hour.
func (m Manifest) Decision(floor int32, now time.Time) *schemas.Decision {
	return &schemas.Decision{Component: m.Component(), Time: now, MinReplicas: floor, Reason: schemas.FloorRaised, Expires: now.Add(30 * time.Minute)}
}

// Decide writes a decision, as a run does. That the binder rejects it is no error.
func Decide(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, d *schemas.Decision) error {
	c := &cluster.Component{ID: d.Component, Replicas: 1, Target: &framework.Target{Scalable: true}, Owner: cluster.Owner{User: a}}
	binder := bind.Floor
	if a.Resource == cluster.ScaledObjectResource {
		binder = bind.ScaledObject
	}
	status := binder(bind.NewWriter(client, []*cluster.Component{c})).Bind(ctx, nil, &framework.Candidate{Component: c.ID, Now: d.Time}, d)
	if status.Code() == framework.Rejected {
		return nil
	}
	return status.Err()
}

// Keep is the [bind.GiveBack] of components in mode Auto.
func Keep(schemas.ComponentID, bool) string { return "" }
