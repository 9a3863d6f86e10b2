package admission

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/controller/internal/namespaces"
)

var (
	// ErrBypassed means that a request has passed the API server without the work of admission.
	ErrBypassed = errors.New("admission does not keep floors")
	// ErrNoAutoscaler means that there is no autoscaler to try admission with.
	ErrNoAutoscaler = errors.New("there is no autoscaler yet to try it with")
)

const (
	// webhookTimeout is that of the chart's webhook.
	webhookTimeout = 2 * time.Second
	// probes is the number of dry runs, because a busy webhook may miss one, and an autoscaler may be frozen.
	probes = 3
)

// Probe proves by a dry run that the webhook or policy of the client's installation works. It uses an
// autoscaler in the namespaces or, if none is given, in any but those of Kubernetes itself. Nothing is stored.
// The error wraps [ErrBypassed] if admission does not work. With any other error, that is unknown.
func Probe(ctx context.Context, client *cluster.Client, namespaces ...string) error {
	candidates, err := probeCandidates(ctx, client, namespaces)
	if len(candidates) == 0 {
		if err == nil {
			return ErrNoAutoscaler
		}
		return err
	}
	for i := range probes {
		failure := dryRun(ctx, client, candidates[i%len(candidates)])
		if failure == nil {
			return nil
		}
		if !errors.Is(err, ErrBypassed) {
			err = failure
		}
	}
	return err
}

// probeCandidates returns some autoscalers whose updates the installation's admission sees.
func probeCandidates(ctx context.Context, client *cluster.Client, names []string) (out []*cluster.Autoscaler, err error) {
	unread := namespaces.Unread{}
	for _, resource := range []schema.GroupVersionResource{cluster.HPAResource, cluster.ScaledObjectResource} {
		err := unread.Each(names, func(namespace string) error {
			if len(out) > 0 {
				return nil
			}
			list, err := client.Objects(ctx, resource, namespace, metav1.ListOptions{Limit: 50})
			if apierrors.IsNotFound(err) { // there is no KEDA
				return nil
			}
			if err != nil {
				return cluster.Error("list "+resource.Resource, err)
			}
			for i := range list.Items {
				a := &cluster.Autoscaler{Resource: resource, Object: &list.Items[i]}
				system := namespace == metav1.NamespaceAll && strings.HasPrefix(a.Object.GetNamespace(), "kube-")
				if !system && !a.Owned() && !loan.CopiedByKEDA(a.Object) && len(a.Object.GetManagedFields()) > 0 {
					out = append(out, a)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// dryRun changes the maximum of an autoscaler as self-scaling. The API server then records self-scaling as
// the manager of that field, and admission removes that claim.
func dryRun(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) error {
	field := "maxReplicas"
	if a.Resource == cluster.ScaledObjectResource {
		field = "maxReplicaCount"
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"annotations": map[string]string{cluster.AnnotationComponent: "dry-run", cluster.AnnotationInstallation: client.Installation}},
		"spec":     map[string]any{field: int64(loan.Most(a.Object)) + 1},
	})
	if err != nil {
		return err
	}
	name, begun := a.String()+" in "+a.Object.GetNamespace(), time.Now()
	result, err := client.Dynamic.Resource(a.Resource).Namespace(a.Object.GetNamespace()).
		Patch(ctx, a.Object.GetName(), types.MergePatchType, patch, metav1.PatchOptions{FieldManager: cluster.FieldManager, DryRun: []string{metav1.DryRunAll}})
	switch took := time.Since(begun); {
	case err != nil:
		return cluster.Error("dry run with "+name, err)
	case !loan.Claimed(result):
		return nil
	case took >= webhookTimeout:
		return fmt.Errorf("%w: a dry run with %s has waited for the webhook in vain, as when a firewall drops the packets from the API server to its port", ErrBypassed, name)
	}
	return fmt.Errorf("%w: a dry run with %s has passed it unchanged, as when the webhook's pod is down or refuses the API server", ErrBypassed, name)
}

// Check returns a check for the control loop that fails while the webhook of a configuration does not work.
// It is nil if the configuration is "". A new pod gets a minute to publish its certificate.
func Check(client *cluster.Client, configuration string, namespaces ...string) func(context.Context) error {
	if configuration == "" {
		return nil
	}
	begun := time.Now()
	return func(ctx context.Context) error {
		if time.Since(begun) < time.Minute {
			return nil
		}
		if err := Probe(ctx, client, namespaces...); errors.Is(err, ErrBypassed) {
			return err
		}
		return nil
	}
}
