// Package eventcluster implements [event.Cluster] for Kubernetes. It takes the workloads from the controller's one
// source, and writes floors through package bind.
package eventcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Cluster has the ScalingEvents of an installation.
type Cluster struct {
	source *workloads.Source
	client *cluster.Client // an incident must not wait for other requests
	keeper *bind.Keeper
}

var _ event.Cluster = (*Cluster)(nil)

// New makes no request.
func New(source *workloads.Source) *Cluster {
	return &Cluster{source, source.Quick, bind.NewKeeper(source.Quick, source.Scope.Namespaces...)}
}

// Home implements [event.Cluster].
func (c *Cluster) Home() string { return c.client.Installation }

// Watches implements [event.Cluster].
func (c *Cluster) Watches(namespace string) bool {
	if watched := c.source.Scope.Namespaces; len(watched) > 0 {
		return slices.Contains(watched, namespace)
	}
	return !strings.HasPrefix(namespace, "kube-")
}

// homes returns the namespaces in which events count. The empty name stands for all.
func (c *Cluster) homes() []string {
	watched := c.source.Scope.Namespaces
	if len(watched) == 0 {
		return []string{metav1.NamespaceAll}
	}
	all := slices.DeleteFunc(append([]string{c.Home()}, watched...), func(name string) bool { return name == "" })
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

func (c *Cluster) objects(namespace string) dynamic.ResourceInterface {
	return c.client.Dynamic.Resource(v1alpha1.GroupVersion.WithResource(v1alpha1.EventResource)).Namespace(namespace)
}

// List implements [event.Cluster].
func (c *Cluster) List(ctx context.Context) (events []*event.Object, unread map[string]error) {
	unread = map[string]error{}
	for _, namespace := range c.homes() {
		list, err := c.objects(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			unread[namespace] = explain("list ScalingEvents", err)
			continue
		}
		for i := range list.Items {
			events = append(events, Decode(&list.Items[i]))
		}
	}
	return events, unread
}

// Decode reads a ScalingEvent. A status that it cannot read is none.
func Decode(u *unstructured.Unstructured) *event.Object {
	o := &event.Object{
		ScalingEvent: schemas.ScalingEvent{Namespace: u.GetNamespace(), Name: u.GetName(), Created: u.GetCreationTimestamp().UTC()},
		Generation:   u.GetGeneration(), Version: u.GetResourceVersion(),
	}
	o.Unreadable = convert(u.Object["spec"], &o.Spec)
	if convert(u.Object["status"], &o.Status) != nil {
		o.Status = schemas.EventStatus{}
	}
	// Helm and Flux would wait for status.observedGeneration after each edit, so only the conditions store it. A
	// status of an earlier release has it, and so counts as outdated.
	if o.Status.ObservedGeneration != 0 {
		o.Status.ObservedGeneration = 0
	} else if len(o.Status.Conditions) > 0 {
		o.Status.ObservedGeneration = o.Status.Conditions[0].ObservedGeneration
	}
	return o
}

func convert(from, to any) error {
	data, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, to)
}

// explain is [cluster.Error] for a request that finds nothing only if the cluster lacks the resource.
func explain(doing string, err error) error {
	if apierrors.IsNotFound(err) && !strings.Contains(err.Error(), "namespaces ") {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s: the cluster does not know ScalingEvents; upgrade the chart, or apply charts/self-scaling/files/scalingevents.yaml: %w", doing, err)
	}
	return cluster.Error(doing, err)
}

// Create implements [event.Cluster].
func (c *Cluster) Create(ctx context.Context, e *schemas.ScalingEvent) (time.Time, error) {
	var spec map[string]any
	err := convert(e.Spec, &spec)
	if err != nil {
		return time.Time{}, schemas.WithCode(schemas.CodeInternal, err)
	}
	u := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.EventKind, "metadata": map[string]any{"name": e.Name, "namespace": e.Namespace}, "spec": spec,
	}}
	// Without strict validation, an old CRD would drop a new field in silence.
	u, err = c.objects(e.Namespace).Create(ctx, u, metav1.CreateOptions{FieldManager: cluster.FieldManager, FieldValidation: metav1.FieldValidationStrict})
	if err != nil {
		return time.Time{}, explain("create ScalingEvent "+event.Key(e), err)
	}
	return u.GetCreationTimestamp().UTC(), nil
}

// Delete implements [event.Cluster].
func (c *Cluster) Delete(ctx context.Context, namespace, name string) error {
	return cluster.Error(fmt.Sprintf("delete ScalingEvent %s/%s", namespace, name), c.objects(namespace).Delete(ctx, name, metav1.DeleteOptions{}))
}

// SetStatus implements [event.Cluster]. Unlike an apply, its merge patch also passes a CRD that lacks a new field.
func (c *Cluster) SetStatus(ctx context.Context, o *event.Object, status *schemas.EventStatus) error {
	before, after := o.Status, *status
	before.ObservedGeneration = 1 // so that the patch removes it, see Decode
	after.ObservedGeneration = 0
	was, _ := json.Marshal(before) // it was JSON before
	is, err := json.Marshal(after)
	if err != nil {
		return err
	}
	change, _ := jsonpatch.CreateMergePatch(was, is) // of two objects
	patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": o.Version}, "status": json.RawMessage(change)})
	u, err := c.objects(o.Namespace).Patch(ctx, o.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: cluster.FieldManager + "-status"}, "status")
	if err != nil {
		return cluster.Error("write the status of ScalingEvent "+event.Key(&o.ScalingEvent), err)
	}
	o.Version = u.GetResourceVersion()
	return nil
}

// watchAgain is the time between the end of a watch and the next one. Meanwhile, the regular turns find changes.
const watchAgain = 5 * time.Second

// Watch implements [event.Cluster].
func (c *Cluster) Watch(ctx context.Context, changed func()) {
	var all sync.WaitGroup
	for _, namespace := range c.homes() {
		all.Go(func() {
			wait.UntilWithContext(ctx, func(ctx context.Context) { c.watch(ctx, namespace, changed) }, watchAgain)
		})
	}
	all.Wait()
}

func (c *Cluster) watch(ctx context.Context, namespace string, changed func()) {
	seconds := int64(300)
	w, err := c.objects(namespace).Watch(ctx, metav1.ListOptions{TimeoutSeconds: &seconds})
	if err != nil {
		return
	}
	defer w.Stop()
	changed() // for what was deleted while nobody watched
	generations := map[types.UID]int64{}
	for change := range w.ResultChan() {
		o, ok := change.Object.(metav1.Object)
		if !ok {
			return
		}
		if known, seen := generations[o.GetUID()]; change.Type != watch.Modified || !seen || known != o.GetGeneration() {
			changed()
		}
		generations[o.GetUID()] = o.GetGeneration()
	}
}

// Forget says in the status of each event that has not ended that nothing carries it out any more.
func Forget(ctx context.Context, client *cluster.Client, namespaces []string) (err error) {
	c := New(&workloads.Source{Options: workloads.Options{Quick: client, Scope: cluster.Scope{Namespaces: namespaces}}})
	all, unread := c.List(ctx)
	why := schemas.Errorf(schemas.CodeUnavailable, "self-scaling was uninstalled, and has restored every autoscaler")
	for _, o := range all {
		if o.Status.Phase != "" && o.Status.Phase != schemas.EventEnded {
			status := event.Invalid(&o.ScalingEvent, why, time.Now().UTC().Truncate(time.Second))
			err = errors.Join(err, c.SetStatus(ctx, o, &status))
		}
	}
	for _, refusal := range unread {
		if !apierrors.IsNotFound(refusal) { // the definition has gone, too
			err = errors.Join(err, refusal)
		}
	}
	return err
}
