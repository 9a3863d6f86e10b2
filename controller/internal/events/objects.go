// Package events connects the arithmetic of package event to a cluster and a store. A [Runner] carries
// the ScalingEvents out as a part of the controller, and a [Service] checks, creates and deletes them for the
// REST API. Both plan with the same code, so a dry run shows what the controller would do.
//
// The store is needed only for forecasts and for the result of an event. Nothing else waits for it.
package events

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Options describe an installation.
type Options struct {
	*workloads.Source
	// Store returns the store, or an error while it is not available. Without it, there are no forecasts.
	Store  func(context.Context) (*artifact.Store, error)
	Prices wire.Prices
}

// installation is what a [Runner] and a [Service] share.
type installation struct{ Options }

// now returns the time in whole seconds, as a status has it.
func (in *installation) now() time.Time { return in.Clock.Now().UTC().Truncate(time.Second) }

// object is a ScalingEvent of the cluster.
type object struct {
	schemas.ScalingEvent
	generation int64
	version    string
	unreadable error
}

func (o *object) String() string { return o.Namespace + "/" + o.Name }

var resource = v1alpha1.GroupVersion.WithResource(v1alpha1.EventResource)

func decode(u *unstructured.Unstructured) *object {
	o := &object{generation: u.GetGeneration(), version: u.GetResourceVersion()}
	o.Namespace, o.Name, o.Created = u.GetNamespace(), u.GetName(), u.GetCreationTimestamp().UTC()
	o.unreadable = convert(u.Object["spec"], &o.Spec)
	if convert(u.Object["status"], &o.Status) != nil {
		o.Status = schemas.EventStatus{}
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

// homes returns the namespaces in which events count. The empty name stands for all.
func (in *installation) homes() []string {
	if len(in.Scope.Namespaces) == 0 {
		return []string{metav1.NamespaceAll}
	}
	all := slices.DeleteFunc(append([]string{in.Client.Installation}, in.Scope.Namespaces...), func(name string) bool { return name == "" })
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// watches reports whether the installation scales the workloads of a namespace.
func (in *installation) watches(namespace string) bool {
	if len(in.Scope.Namespaces) == 0 {
		return !strings.HasPrefix(namespace, "kube-")
	}
	return slices.Contains(in.Scope.Namespaces, namespace)
}

// list returns the events, the oldest first. If it may not list a namespace, it returns those of the others
// together with the error.
func (in *installation) list(ctx context.Context) ([]*object, error) {
	var out []*object
	var refused error
	for _, namespace := range in.homes() {
		list, err := in.Quick.Dynamic.Resource(resource).Namespace(namespace).List(ctx, metav1.ListOptions{})
		if cluster.IsForbidden(err) {
			refused = explain("list ScalingEvents", err)
			continue
		}
		if err != nil {
			return nil, explain("list ScalingEvents", err)
		}
		for i := range list.Items {
			out = append(out, decode(&list.Items[i]))
		}
	}
	slices.SortFunc(out, func(a, b *object) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.String(), b.String()))
	})
	return out, refused
}

// explain is [cluster.Error] for a request that finds nothing only if the cluster lacks the resource.
func explain(doing string, err error) error {
	if apierrors.IsNotFound(err) && !strings.Contains(err.Error(), "namespaces ") {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s: the cluster does not know ScalingEvents; upgrade the chart, or apply charts/self-scaling/files/scalingevents.yaml: %w", doing, err)
	}
	return cluster.Error(doing, err)
}

// selection says which workloads an event selects.
type selection struct {
	selector labels.Selector
	// namespaces is nil for all that the installation watches.
	namespaces []string
}

func (s *selection) includes(namespace string) bool {
	return s.namespaces == nil || slices.Contains(s.namespaces, namespace)
}

// validate returns what an event selects, or why it cannot be carried out.
func (in *installation) validate(e *schemas.ScalingEvent) (*selection, error) {
	err := event.Validate(e)
	if err != nil {
		return nil, err
	}
	var given metav1.LabelSelector
	err = convert(e.Spec.Selector, &given)
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	s := &selection{}
	s.selector, err = metav1.LabelSelectorAsSelector(&given)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the selector is not valid: %.400s", err.Error())
	}
	if len(e.Spec.Namespaces) > 0 {
		s.namespaces = e.Spec.Namespaces
	}
	if e.Namespace != in.Client.Installation {
		if i := slices.IndexFunc(s.namespaces, func(name string) bool { return name != e.Namespace }); i >= 0 {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "an event in namespace %s cannot select workloads in %s; create it there, or in the namespace of the installation (%s)", e.Namespace, s.namespaces[i], in.Client.Installation)
		}
		s.namespaces = []string{e.Namespace}
	}
	for _, name := range s.namespaces {
		if !in.watches(name) {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "this installation does not watch the namespace %s; see the chart's value watchNamespaces", name)
		}
	}
	return s, nil
}

// setStatus writes the status of an event if it has changed. The API server refuses it if the event has.
func (in *installation) setStatus(ctx context.Context, o *object, status schemas.EventStatus) error {
	status.ObservedGeneration = o.generation
	for i := range status.Conditions {
		status.Conditions[i].ObservedGeneration = o.generation
	}
	was, _ := json.Marshal(o.Status) // it was JSON before
	is, err := json.Marshal(status)
	if err != nil || string(was) == string(is) {
		return err
	}
	data, _ := json.Marshal(map[string]any{ // of JSON and strings
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.EventKind, "status": json.RawMessage(is),
		"metadata": map[string]any{"name": o.Name, "namespace": o.Namespace, "resourceVersion": o.version},
	})
	force := true
	_, err = in.Quick.Dynamic.Resource(resource).Namespace(o.Namespace).Patch(ctx, o.Name, types.ApplyPatchType, data, metav1.PatchOptions{FieldManager: cluster.FieldManager + "-status", Force: &force}, "status")
	if err != nil {
		return cluster.Error("write the status of ScalingEvent "+o.String(), err)
	}
	if status.Phase != o.Status.Phase {
		in.Log.InfoContext(ctx, "event changed its phase", "event", o.String(), "phase", string(status.Phase), "message", status.Message)
	}
	o.Status = status
	return nil
}

// Forget says in the status of each event that has not ended that nothing carries it out any more.
func Forget(ctx context.Context, client *cluster.Client, namespaces []string) error {
	source := workloads.NewSource(workloads.Options{Client: client, Scope: cluster.Scope{Namespaces: namespaces}, Clock: clock.RealClock{}, Log: slog.New(slog.DiscardHandler)})
	in := installation{Options{Source: source}}
	all, err := in.list(ctx)
	if apierrors.IsNotFound(err) {
		return nil
	}
	why := schemas.Errorf(schemas.CodeUnavailable, "self-scaling was uninstalled, and has restored every autoscaler")
	for _, o := range all {
		if o.Status.Phase != "" && o.Status.Phase != schemas.EventEnded {
			err = errors.Join(err, in.setStatus(ctx, o, event.Invalid(&o.ScalingEvent, why, in.now())))
		}
	}
	return err
}
