package eventcluster

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Remember keeps the periods of events on the policies of their workloads. Runs read them there, also after
// an event is deleted, to leave its pods out of the budget and its hours out of what they learn from.
func (s *snapshot) Remember(ctx context.Context, present map[schemas.ComponentID][]schemas.EventPeriod, stays func(event, namespace string) bool, now time.Time) error {
	names := map[cluster.ServiceKey][]string{}
	for id := range present {
		names[workloads.GroupOf(id)] = append(names[workloads.GroupOf(id)], id.Component)
	}
	var group errgroup.Group
	group.SetLimit(8)
	for key, p := range s.set.Effective {
		known, next := cluster.EventPeriods(p), map[string][]schemas.EventPeriod{}
		for _, name := range slices.AppendSeq(names[key], maps.Keys(known)) {
			id := schemas.ComponentID{Namespace: key.Namespace, Service: key.Service, Component: name}
			next[name] = event.Remember(known[name], present[id], func(event string) bool { return stays(event, key.Namespace) }, now)
		}
		if text := event.SpellPeriods(next); text != p.Annotations[cluster.AnnotationEvents] {
			group.Go(func() error { return s.annotate(ctx, p, text) })
		}
	}
	return group.Wait()
}

func (s *snapshot) annotate(ctx context.Context, p *v1alpha1.ScalingPolicy, text string) error {
	var value any // nil removes the annotation
	if text != "" {
		value = text
	}
	patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{cluster.AnnotationEvents: value}}})
	_, err := s.client.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(p.Namespace).Patch(ctx, p.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: cluster.FieldManager})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return cluster.Error("note the events of "+v1alpha1.Kind+" "+p.Namespace+"/"+p.Name, err)
}
