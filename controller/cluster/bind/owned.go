package bind

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/manifest"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// ownedHPA rejects the floor of a workload that has no autoscaler, unless the
// policy asks for an autoscaler.
type ownedHPA struct{ binder }

var _ framework.PermitPlugin = (*ownedHPA)(nil)

// Permit implements [framework.PermitPlugin].
func (o *ownedHPA) Permit(_ context.Context, _ *framework.CycleState, c *framework.Candidate, _ *schemas.Decision) *framework.Status {
	if component := o.components[c.Component]; component != nil {
		if why := component.Unscaled(&c.Policy); why != "" {
			return framework.NewStatus(framework.Rejected, schemas.NoAutoscaler, why)
		}
	}
	return nil
}

// bindOwned creates or updates an autoscaler of self-scaling. Without a floor, the
// autoscaler stays and scales the workload by its usage, from the operator's own
// minimum on.
func (w *Writer) bindOwned(ctx context.Context, c *cluster.Component, k *framework.Candidate, d *schemas.Decision) *framework.Status {
	if c.Owner.User != nil {
		return framework.NewStatus(framework.Skip, "", c.Owner.User.String()+" is there")
	}
	if !k.Policy.CreateHPA {
		if err := w.releaseAll(ctx, c); err != nil {
			return framework.AsStatus(err)
		}
		return framework.NewStatus(framework.Skip, "", "the policy asks for no HorizontalPodAutoscaler")
	}
	candidate := *k
	candidate.Target, candidate.Requests = c.Target, c.Requests
	present := floor.PlanOf(d, c.Owner.Ours.LiveFloor(), k.Now)
	now := *d
	now.MinReplicas, now.Policy.TunedTarget = present.Replicas(d.MaxReplicas), float64(present.Target)/100
	hpa, err := manifest.HPA(&candidate, &now)
	if schemas.CodeOf(err) == schemas.CodeInvalidData {
		if err := w.releaseAll(ctx, c); err != nil {
			return framework.AsStatus(err)
		}
		return framework.NewStatus(framework.Rejected, schemas.NoRequests, err.Error())
	} else if err != nil {
		return framework.AsStatus(err)
	}
	wanted, err := runtime.DefaultUnstructuredConverter.ToUnstructured(hpa)
	if err != nil {
		return framework.AsStatus(schemas.WithCode(schemas.CodeInternal, err))
	}
	whole := &unstructured.Unstructured{Object: map[string]any{"apiVersion": hpa.APIVersion, "kind": hpa.Kind, "spec": wanted["spec"]}}
	whole.SetName(hpa.Name)
	whole.SetNamespace(hpa.Namespace)
	whole.SetLabels(hpa.Labels)
	if c.TargetUID != "" {
		whole.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: c.Target.APIVersion, Kind: c.Target.Kind, Name: c.Target.Name, UID: types.UID(c.TargetUID)}})
	}
	a := c.Owner.Ours
	if a == nil {
		a = &cluster.Autoscaler{Resource: cluster.HPAResource, Object: whole}
	}
	target := loan.Target.Live(whole)
	status := w.carryOut(ctx, a, k.Now, wish{Intent: floor.Intent{Action: floor.Decide, Decision: d, OwnedTarget: &target}, whole: whole})
	if apierrors.IsAlreadyExists(status.Err()) || status.IsSuccess() && !a.Owned() {
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, a.String()+" already exists, and self-scaling did not create it for this workload")
	}
	if status.IsSuccess() {
		c.Owner.Ours = a
	}
	return status
}
