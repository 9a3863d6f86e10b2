package uninstall

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/eventcluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// reasonReleased is the reason of the conditions after an uninstall.
const reasonReleased = "Released"

// released are the conditions after an uninstall. Nobody will write them again, so Ready must let the
// deployments pass that still have the policy.
var released = []metav1.Condition{
	{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, Reason: reasonReleased, Message: "the policy has no effect while self-scaling does not run"},
	{
		Type: v1alpha1.ConditionFloorsReady, Status: metav1.ConditionFalse, Reason: reasonReleased,
		Message: "self-scaling was uninstalled, or selfscale release was run: every floor is released, and your own minReplicas applies",
	},
}

// Forget replaces the status of each policy in the namespaces or, if none is given, in all of
// them. The policies stay, and would otherwise go on to show floors that nobody holds. A
// controller that still runs writes the status again.
func Forget(ctx context.Context, client *cluster.Client, namespaces ...string) error {
	policies, unreadable, err := client.ListPolicies(ctx, namespaces...)
	if schemas.CodeOf(err) == schemas.CodeNotFound { // the definition has gone, too
		return nil
	}
	if err != nil {
		return err
	}
	var errs []error
	for _, failure := range unreadable {
		if schemas.CodeOf(failure) == schemas.CodeUnavailable {
			errs = append(errs, failure)
		}
	}
	for _, p := range policies {
		if len(p.Status.Conditions) == 0 { // no controller has seen it
			continue
		}
		status := v1alpha1.ScalingPolicyStatus{Names: p.Status.Names}
		for _, c := range released {
			if was := meta.FindStatusCondition(p.Status.Conditions, c.Type); was != nil {
				status.Conditions = append(status.Conditions, *was)
			}
			c.ObservedGeneration = p.Generation
			meta.SetStatusCondition(&status.Conditions, c)
		}
		_, err := client.UpdateStatus(ctx, p, status)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// ForgetEvents is [Forget] for the ScalingEvents that have not ended.
func ForgetEvents(ctx context.Context, client *cluster.Client, namespaces ...string) error {
	return eventcluster.Forget(ctx, client, namespaces)
}
