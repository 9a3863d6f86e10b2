// Package events carries ScalingEvents out. A [Runner] is the task events of the control loop, and a [Service] checks,
// creates and deletes them for the REST API. Both plan with the same code, and write or try to write with the same
// code, so a check shows what the controller would do. Package event has the arithmetic, and the interface of the
// cluster.
//
// The store is needed only for forecasts and for the result of an event. Nothing else waits for it.
package events

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Options describe an installation. Cluster, Clock and Log are required.
type Options struct {
	Cluster event.Cluster
	// Store returns the store, or an error while it is not available. Without it, there are no forecasts.
	Store   func(context.Context) (*artifact.Store, error)
	Planner event.Planner
	Clock   clock.PassiveClock
	Log     *slog.Logger
}

// installation is what a [Runner] and a [Service] share.
type installation struct{ Options }

// now returns the time in whole seconds, as a status has it.
func (in *installation) now() time.Time { return in.Clock.Now().UTC().Truncate(time.Second) }

// oldestFirst is the order in which events get room in a quota.
func oldestFirst(a, b *event.Object) int {
	return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(event.Key(&a.ScalingEvent), event.Key(&b.ScalingEvent)))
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
	given := metav1.LabelSelector{MatchLabels: e.Spec.Selector.MatchLabels}
	for _, x := range e.Spec.Selector.MatchExpressions {
		given.MatchExpressions = append(given.MatchExpressions, metav1.LabelSelectorRequirement{Key: x.Key, Operator: metav1.LabelSelectorOperator(x.Operator), Values: x.Values})
	}
	s := &selection{}
	s.selector, err = metav1.LabelSelectorAsSelector(&given)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "the selector is not valid: %.400s", err.Error())
	}
	if len(e.Spec.Namespaces) > 0 {
		s.namespaces = e.Spec.Namespaces
	}
	if home := in.Cluster.Home(); e.Namespace != home {
		if i := slices.IndexFunc(s.namespaces, func(name string) bool { return name != e.Namespace }); i >= 0 {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "an event in namespace %s cannot select workloads in %s; create it there, or in the namespace of the installation (%s)", e.Namespace, s.namespaces[i], home)
		}
		s.namespaces = []string{e.Namespace}
	}
	for _, name := range s.namespaces {
		if !in.Cluster.Watches(name) {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "this installation does not watch the namespace %s; see the chart's value watchNamespaces", name)
		}
	}
	return s, nil
}

// accepted is an event with the spec that is carried out.
type accepted struct {
	schemas.ScalingEvent
	*selection
	object *event.Object
	// ignored says why the spec of the object is not the one that is carried out. It is otherwise nil.
	ignored error
	// misses says why the selector and the namespaces of the object are not those that count. It is otherwise nil.
	misses error
}

// accept returns an event with its spec or, if that is not valid and the event has begun, with its last valid one.
func (in *installation) accept(o *event.Object) (*accepted, error) {
	a := &accepted{ScalingEvent: o.ScalingEvent, object: o}
	by, err := in.validate(&a.ScalingEvent)
	a.selection, a.ignored = by, cmp.Or(o.Unreadable, err)
	if a.ignored == nil {
		return a, nil
	}
	endedWithIt := o.Status.Phase == schemas.EventEnded && planned(o) && o.Status.Accepted != nil
	if !running(&o.Status) && !endedWithIt || o.Unreadable != nil && o.Status.Accepted == nil {
		return nil, a.ignored
	}
	// Release 0.3.0 kept no accepted spec, and allowed a start whose offset contradicts the time zone.
	a.Spec.Start, a.Spec.TimeZone = o.Status.Start.UTC().Format(time.RFC3339), ""
	a.Spec = *cmp.Or(o.Status.Accepted, &a.Spec)
	a.Spec.Namespaces = in.stillWatched(a.Spec.Namespaces)
	if a.selection, err = in.validate(&a.ScalingEvent); err != nil {
		return nil, a.ignored
	}
	return a, nil
}

// stillWatched leaves out the namespaces that the installation no longer watches, unless none would be left.
func (in *installation) stillWatched(names []string) []string {
	left := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !in.Cluster.Watches(name) })
	if len(left) == 0 {
		return names
	}
	return left
}

// warnings says if the spec of the object is ignored.
func (a *accepted) warnings() []string {
	switch {
	case a.ignored != nil:
		return []string{fmt.Sprintf("The event keeps its last valid plan, because its spec is not valid: %.400s.", a.ignored.Error())}
	case a.misses != nil:
		return []string{fmt.Sprintf("The event keeps its last selector and namespaces, because %.400s.", a.misses.Error())}
	}
	return nil
}

// keepSelection gives an event that has begun its last selector and namespaces if a check would refuse the new ones.
// That is usually a typo, which must not drop the floors. The rest of the edit counts.
func (in *installation) keepSelection(f *fleet, a *accepted) {
	last := a.Status.Accepted
	if last == nil || a.ignored != nil || len(event.Planned(&a.ScalingEvent)) == 0 {
		return
	}
	e := a.ScalingEvent
	e.Spec.Selector = last.Selector
	e.Spec.Namespaces = in.stillWatched(last.Namespaces)
	was, err := in.validate(&e)
	if err != nil {
		return
	}
	a.misses = f.checkChange(was, a.selection)
	if a.misses != nil {
		a.Spec = e.Spec
		a.selection = was
	}
}

func running(s *schemas.EventStatus) bool {
	return s.Phase == schemas.EventRampingUp || s.Phase == schemas.EventActive || s.Phase == schemas.EventRampingDown
}
