package events

import (
	"cmp"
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
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// find returns a workload, or nil.
func (s *snapshot) find(id schemas.ComponentID) *member {
	i, ok := slices.BinarySearchFunc(s.members, id, func(m *member, id schemas.ComponentID) int { return m.Workload.ID.Compare(id) })
	if !ok {
		return nil
	}
	return s.members[i]
}

// begun calls visit for each workload of some events whose ramp has begun.
func begun(events []*schemas.ScalingEvent, visit func(*schemas.ScalingEvent, *schemas.EventWorkload)) {
	for _, e := range events {
		for i := range e.Status.Workloads {
			if w := &e.Status.Workloads[i]; !w.Since.IsZero() && e.Status.Phase != schemas.EventInvalid {
				visit(e, w)
			}
		}
	}
}

// floors returns the floor of each workload at an instant. Of overlapping events, the highest counts.
func (s *snapshot) floors(events []*schemas.ScalingEvent, now time.Time) []bind.EventFloor {
	highest := map[schemas.ComponentID]bind.EventFloor{}
	begun(events, func(e *schemas.ScalingEvent, w *schemas.EventWorkload) {
		id := w.ID()
		m := s.find(id)
		// A status may be older than a pause, and whoever can edit it must not reach another namespace.
		if m == nil || m.autoscaler == nil || m.Barred != nil && !m.Uncertain || id.Namespace != e.Namespace && e.Namespace != s.home {
			return
		}
		f := bind.EventFloor{
			Component: id, Autoscaler: m.autoscaler, Replicas: min(event.Floor(e, w, &m.Policy, now), m.Policy.MaxReplicas),
			Event: e.Namespace + "/" + e.Name, Until: event.Released(e), Before: cmp.Or(w.Base, w.Before),
		}
		if other := highest[id]; f.Replicas > 0 && cmp.Or(cmp.Compare(f.Replicas, other.Replicas), f.Until.Compare(other.Until)) > 0 {
			highest[id] = f
		}
	})
	return slices.Collect(maps.Values(highest))
}

// remember keeps the periods of events on the policies of their workloads. Runs read them there, also after
// an event is deleted, to leave its pods out of the budget and its hours out of what they learn from.
func (in *installation) remember(ctx context.Context, s *snapshot, events []*schemas.ScalingEvent, now time.Time) error {
	present := map[schemas.ComponentID][]schemas.EventPeriod{}
	names := map[cluster.ServiceKey][]string{}
	begun(events, func(e *schemas.ScalingEvent, w *schemas.EventWorkload) {
		id := w.ID()
		present[id], names[workloads.GroupOf(id)] = append(present[id], event.PeriodOf(e, w)), append(names[workloads.GroupOf(id)], id.Component)
	})
	var group errgroup.Group
	group.SetLimit(8)
	for key, p := range s.Effective {
		known, next := cluster.EventPeriods(p), map[string][]schemas.EventPeriod{}
		for _, name := range slices.AppendSeq(names[key], maps.Keys(known)) {
			id := schemas.ComponentID{Namespace: key.Namespace, Service: key.Service, Component: name}
			if periods := event.Remember(known[name], present[id], now); len(periods) > 0 {
				next[name] = periods
			}
		}
		var value any // nil removes the annotation
		text := ""
		if len(next) > 0 {
			data, _ := json.Marshal(next) // of times, names and numbers
			text, value = string(data), string(data)
		}
		if text == p.Annotations[cluster.AnnotationEvents] {
			continue
		}
		group.Go(func() error {
			patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{cluster.AnnotationEvents: value}}})
			_, err := in.Quick.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(p.Namespace).Patch(ctx, p.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: cluster.FieldManager})
			if apierrors.IsNotFound(err) {
				return nil
			}
			return cluster.Error("note the events of "+v1alpha1.Kind+" "+p.Namespace+"/"+p.Name, err)
		})
	}
	return group.Wait()
}
