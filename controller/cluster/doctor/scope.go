package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// This file checks what an installation was told to work on: its namespaces, and the entries of its defaults.

// namespaces names the watched namespaces that are gone, or that the installation may not read.
func (e *examination) namespaces(ctx context.Context) Finding {
	const check = "watched namespaces"
	if len(e.watched) == 0 {
		return Finding{}
	}
	var problems []string
	var unknown error
	for _, name := range e.watched {
		problem, err := e.lost(ctx, name)
		if err != nil {
			unknown = fmt.Errorf("namespace %s was not checked: %w", name, err)
		} else if problem != "" {
			problems = append(problems, "namespace "+name+" "+problem)
		}
	}
	switch {
	case len(problems) > 0:
		return Finding{check, Failure, strings.Join(problems, "; "),
			"other namespaces are not affected; remove it from watchNamespaces, or create it and run helm upgrade, which restores its Roles"}
	case unknown != nil:
		return unasked(check, unknown)
	}
	return Finding{check, OK, "the installation may read " + some(e.watched, ", "), ""}
}

// lost says why the installation cannot work in a namespace, or returns "".
func (e *examination) lost(ctx context.Context, name string) (string, error) {
	namespace, err := slim.Get[corev1.Namespace](ctx, e.client, slim.Path("v1", "", "namespaces", name))
	switch {
	case apierrors.IsNotFound(err):
		return "does not exist", nil
	case err != nil:
		return "", err
	case namespace.DeletionTimestamp != nil:
		return "is being deleted", nil
	}
	for _, account := range e.accounts {
		for _, resource := range listed {
			allowed, err := e.mayList(ctx, account, name, resource)
			if err != nil {
				return "", err
			}
			if !allowed {
				return "does not let the ServiceAccount " + account + " list its " + resource.Resource, nil
			}
		}
	}
	return "", nil
}

// listed are the resources without any one of which the installation leaves a namespace out.
var listed = []schema.GroupVersionResource{
	cluster.HPAResource, cluster.ScaledObjectResource, cluster.VPAResource, v1alpha1.GroupVersionResource,
	cluster.Deployments, cluster.StatefulSets, cluster.Deployments.GroupVersion().WithResource("replicasets"), cluster.Pods,
}

func (e *examination) mayList(ctx context.Context, account, namespace string, resource schema.GroupVersionResource) (bool, error) {
	review := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": authorizationv1.SchemeGroupVersion.String(), "kind": "SubjectAccessReview",
		"spec": map[string]any{
			"user":               "system:serviceaccount:" + e.Namespace + ":" + account,
			"groups":             []any{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + e.Namespace},
			"resourceAttributes": map[string]any{"namespace": namespace, "verb": "list", "group": resource.Group, "resource": resource.Resource},
		},
	}}
	answer, err := e.client.Dynamic.Resource(authorizationv1.SchemeGroupVersion.WithResource("subjectaccessreviews")).Create(ctx, review, metav1.CreateOptions{})
	if err != nil {
		return false, err
	}
	allowed, _, err := unstructured.NestedBool(answer.Object, "status", "allowed")
	return allowed, err
}

// stranded finds the floors of the installation in namespaces that it no longer watches. Nothing would release them.
func (e *examination) stranded(ctx context.Context) Finding {
	const check = "other namespaces"
	if len(e.watched) == 0 {
		return Finding{}
	}
	own := *e.client
	own.Installation = e.Namespace
	changed, err := bind.ListBorrowed(ctx, &own)
	if err != nil {
		return unasked(check, err)
	}
	var names []string
	for _, b := range changed {
		if !slices.Contains(e.watched, b.Namespace) {
			names = append(names, b.Namespace)
		}
	}
	if len(names) == 0 {
		return Finding{check, OK, "no floor is left outside the watched namespaces", ""}
	}
	count := len(names)
	slices.Sort(names)
	list := strings.Join(slices.Compact(names), ",")
	return Finding{check, Failure, fmt.Sprintf("%d autoscalers in %s still have settings of this installation, which no longer watches them", count, list),
		"selfscale release --all --installation " + e.Namespace + " --namespace " + list}
}

// defaults checks that each entry of the defaults is valid, and selects a workload.
func (e *examination) defaults(ctx context.Context) Finding {
	const check, remedy = "defaults", "correct the chart's value defaults, and run helm upgrade"
	entries, err := defaults.Parse(e.entries)
	if err != nil {
		return Finding{check, Failure, err.Error(), remedy}
	}
	if len(entries) == 0 {
		return Finding{}
	}
	scope := cluster.Scope{Namespaces: e.watched, Presets: e.Scope.Presets, Defaults: entries}
	autoscalers, err := e.client.Autoscalers(ctx, scope.Namespaces...)
	if err != nil {
		return unasked(check, err)
	}
	components, err := e.client.ComponentsUnder(ctx, scope, autoscalers)
	if err != nil {
		return unasked(check, err)
	}
	warnings := strings.Join(scope.DefaultsWarnings(components, autoscalers.Unread()), "; ")
	switch {
	case slices.ContainsFunc(entries, func(e *defaults.Entry) bool { return e.Err() != nil }):
		return Finding{check, Failure, warnings, remedy}
	case warnings != "":
		return Finding{check, Warning, warnings, remedy}
	}
	return Finding{check, OK, "each entry selects a workload", ""}
}
