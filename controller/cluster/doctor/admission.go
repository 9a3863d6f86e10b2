package doctor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
)

// floors checks whether floors are written, and whether admission keeps them through a deployment.
func (e *examination) floors(ctx context.Context) Finding {
	const check = "Floors"
	const cost = "each helm upgrade or apply resets minReplicas for a moment, and the HPA may delete the pods that a floor has started (from Kubernetes 1.37 on, it always does)"
	own := *e.client
	own.Installation = e.Namespace
	if e.readOnly {
		return e.leftOver(ctx, check, &own)
	}
	if paused, _ := own.AllPaused(ctx); paused { // who may not read that still gets the rest
		return Finding{check, Warning, "all groups are paused", "selfscale resume --all"}
	}
	policies := schema.GroupResource{Group: admission.Configurations.Group, Resource: "mutatingadmissionpolicies"}
	for _, resource := range []schema.GroupVersionResource{policies.WithVersion("v1"), policies.WithVersion("v1beta1"), admission.Configurations} {
		list, err := e.client.Dynamic.Resource(resource).List(ctx, metav1.ListOptions{LabelSelector: partOf + "," + cluster.AnnotationInstallation + "=" + e.Namespace})
		if apierrors.IsNotFound(err) || err == nil && len(list.Items) == 0 {
			continue
		}
		if err != nil {
			return unasked(check, err)
		}
		name := strings.TrimSuffix(list.GetKind(), "List") + " " + list.Items[0].GetName()
		webhooks, _ := list.Items[0].Object["webhooks"].([]any)
		for _, w := range webhooks {
			webhook, _ := w.(map[string]any)
			if bundle, _, _ := unstructured.NestedString(webhook, "clientConfig", "caBundle"); bundle == "" {
				return Finding{check, Warning, name + " has no certificate: " + cost, "check that the controller runs, and read its log"}
			}
		}
		switch err := admission.Probe(ctx, &own, e.watched...); {
		case errors.Is(err, admission.ErrBypassed) && len(webhooks) > 0:
			return Finding{check, Failure, err.Error(), "check that the controller runs, and that the API server may reach its port admissionPolicy.webhookPort; on a private GKE cluster: --set admissionPolicy.webhookPort=10250"}
		case errors.Is(err, admission.ErrBypassed):
			return Finding{check, Failure, name + " has no effect on a dry run", "check that its MutatingAdmissionPolicyBinding exists, or --set admissionPolicy.keepFloors=webhook"}
		case errors.Is(err, admission.ErrNoAutoscaler):
			return Finding{check, OK, name + " is installed, and " + err.Error(), ""}
		case err != nil:
			return Finding{check, Unknown, name + " is installed, but cannot be tried: " + err.Error(), "run doctor as a user who may patch autoscalers, or run helm test"}
		}
		return Finding{check, OK, name + " keeps the floors through a helm upgrade or apply, as a dry run shows", ""}
	}
	return Finding{check, Warning, "no admission webhook or policy protects the floors: " + cost, "--set admissionPolicy.keepFloors=webhook, or policy where the cluster serves MutatingAdmissionPolicies"}
}

// leftOver checks that a read-only installation has no floors from before, which it could never release.
func (e *examination) leftOver(ctx context.Context, check string, own *cluster.Client) Finding {
	floors, err := bind.ListBorrowed(ctx, own, e.watched...)
	switch {
	case err != nil:
		return unasked(check, err)
	case len(floors) > 0:
		return Finding{check, Failure, fmt.Sprintf("the installation is read-only, and cannot release the %d autoscalers that it has changed before, such as %s in %s", len(floors), floors[0].Autoscaler, floors[0].Namespace),
			"selfscale release --all --installation " + e.Namespace}
	}
	return Finding{check, OK, "no floors are written, because the installation is read-only", "to write them: --set readOnly=false"}
}
