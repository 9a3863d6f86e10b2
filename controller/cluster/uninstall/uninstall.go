// Package uninstall removes the objects that the programs of an installation have created
// in its namespace: runs, the Lease and the pods of its tests. Helm does not know these
// objects. An uninstall removes them last, when no program is left that could create them
// again. The policies stay, and [Forget] clears their status.
package uninstall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	pipelines "github.com/self-scaling/self-scaling/workflows"
)

// Lease returns the name of the Lease by which the controllers of an installation
// elect one of them.
func Lease(installation string) string { return installation + "-controller" }

var leases = schema.GroupVersionResource{Group: "coordination.k8s.io", Version: "v1", Resource: "leases"}

var workflows = schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "workflows"}

// A run is a Workflow or a ConfigMap, according to the engine. Kubernetes deletes its
// Jobs and pods with it.
var runs = []schema.GroupVersionResource{workflows, {Version: "v1", Resource: "configmaps"}}

// Values of the label that distinguishes the parts of an installation.
const (
	componentLabel = "app.kubernetes.io/component"
	ofRuns         = "workflows"
	ofTests        = "test"
	ofHooks        = "restore"
)

// pause is the time between two looks.
const pause = time.Second

// Remove deletes the objects that the programs of an installation have created. It
// returns when they and the pods of all programs are gone, with the number of deleted
// objects. If ctx ends before, it returns an error with schemas.CodeUnavailable that
// names the remaining objects.
//
// It keeps the objects of the user: policies, and the train values.
func Remove(ctx context.Context, client *cluster.Client, namespace, installation string) (int, error) {
	r := remover{client: client, namespace: namespace, installation: installation, deleted: map[string]bool{}}
	var last error // of the last look that ctx did not interrupt
	for {
		there, err := r.look(ctx)
		switch code := schemas.CodeOf(err); {
		case ctx.Err() != nil:
			return len(r.deleted), cmp.Or(last, err, schemas.WithCode(schemas.CodeUnavailable, ctx.Err()))
		case err == nil && len(there) == 0:
			return len(r.deleted), nil
		case err == nil:
			last = schemas.Errorf(schemas.CodeUnavailable, "still there in namespace %s: %s", namespace, strings.Join(there, ", "))
		case code == schemas.CodeUnavailable, code == schemas.CodeConflict:
			last = err
		default:
			return len(r.deleted), err
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

type remover struct {
	client                  *cluster.Client
	namespace, installation string
	deleted                 map[string]bool // by kind and name
}

// look deletes the objects, and returns the names of all that it found. The removal is
// complete when a look finds none.
func (r *remover) look(ctx context.Context) (there []string, err error) {
	var errs []error
	see := func(what string, remove bool, gvr schema.GroupVersionResource, name string) {
		if remove {
			err := r.remove(ctx, what, gvr, name)
			if schemas.CodeOf(err) == schemas.CodeNotFound {
				return
			}
			errs = append(errs, err)
		}
		there = append(there, what+" "+name)
	}
	for _, gvr := range runs {
		errs = append(errs, r.list(ctx, gvr, r.selector(labels.Set{componentLabel: ofRuns}), func(o *metav1.PartialObjectMetadata) {
			see(strings.TrimSuffix(gvr.Resource, "s"), true, gvr, o.Name)
		}))
	}
	errs = append(errs, r.list(ctx, workflows, pipelines.PostponedSelector(r.installation, pipelines.All()), func(o *metav1.PartialObjectMetadata) {
		see("workflow", true, workflows, o.Name)
	}))
	see("lease", true, leases, Lease(r.installation))
	errs = append(errs, r.list(ctx, cluster.Pods, r.selector(nil), func(o *metav1.PartialObjectMetadata) {
		component := o.Labels[componentLabel]
		if component == ofHooks { // the pod of this program
			return
		}
		see("pod", component == ofTests, cluster.Pods, o.Name)
		// A Workflow that was written by hand may have no label at all. Its pods always have ours.
		for _, owner := range o.OwnerReferences {
			if component == ofRuns && owner.Kind == "Workflow" && owner.APIVersion == workflows.GroupVersion().String() &&
				!slices.Contains(there, "workflow "+owner.Name) {
				see("workflow", true, workflows, owner.Name)
			}
		}
	}))
	return there, errors.Join(errs...)
}

// selector selects the objects of the installation that have the given labels, too.
func (r *remover) selector(set labels.Set) string {
	return labels.Merge(set, labels.Set{"app.kubernetes.io/part-of": cluster.FieldManager, "app.kubernetes.io/instance": r.installation}).String()
}

// list calls each for every object that the label selector selects.
func (r *remover) list(ctx context.Context, gvr schema.GroupVersionResource, selector string, each func(*metav1.PartialObjectMetadata)) error {
	for o := (metav1.ListOptions{LabelSelector: selector, Limit: cluster.PageSize}); ; {
		page, err := r.client.Metadata.Resource(gvr).Namespace(r.namespace).List(ctx, o)
		if apierrors.IsNotFound(err) { // the cluster has no Argo Workflows
			return nil
		}
		if err != nil {
			return cluster.Error(fmt.Sprintf("list %s in namespace %s", gvr.Resource, r.namespace), err)
		}
		for i := range page.Items {
			each(&page.Items[i])
		}
		if o.Continue = page.Continue; o.Continue == "" {
			return nil
		}
	}
}

// remove deletes an object. Kubernetes then deletes the objects that it owns.
func (r *remover) remove(ctx context.Context, what string, gvr schema.GroupVersionResource, name string) error {
	background := metav1.DeletePropagationBackground
	err := r.client.Metadata.Resource(gvr).Namespace(r.namespace).Delete(ctx, name, metav1.DeleteOptions{PropagationPolicy: &background})
	if err == nil {
		r.deleted[what+" "+name] = true
	}
	return cluster.Error(fmt.Sprintf("delete %s %s in namespace %s", what, name, r.namespace), err)
}
