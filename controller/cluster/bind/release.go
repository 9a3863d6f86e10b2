package bind

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// ReleaseAll releases every floor and deletes every autoscaler that self-scaling
// created, in the namespaces or, if none is given, in all of them. The users'
// autoscalers are then as before the installation, and workloads keep their present
// number of replicas. It continues after an error, and returns the number of released
// floors and all errors.
//
// If the only trouble is that namespaces refuse to be read, the error is an [UnreadError].
//
// A client with a [cluster.Client.Installation] leaves the records of other installations alone.
func ReleaseAll(ctx context.Context, client *cluster.Client, namespaces ...string) (int, error) {
	all, unread, err := listReadable(ctx, client, namespaces)
	if err != nil {
		return 0, err
	}
	n, err := everywhere(ctx, client, all, time.Time{}, floor.Remove, namespaces)
	return n, cmp.Or(errors.Join(err, forgetCopies(ctx, client, namespaces)), unread)
}

// UnreadError names the namespaces that are gone or forbidden. All others have been handled.
type UnreadError struct{ Namespaces []string }

// Error names the namespaces.
func (e *UnreadError) Error() string {
	return "the autoscalers in " + strings.Join(e.Namespaces, ", ") + " were not checked, because the namespace is deleted or may not be read"
}

// listReadable returns the autoscalers of the namespaces that can be read, and why others cannot. That is an
// [UnreadError] only if no further attempt would help.
func listReadable(ctx context.Context, client *cluster.Client, namespaces []string) (all *cluster.Autoscalers, unread, err error) {
	all, err = client.Autoscalers(ctx, namespaces...)
	if len(namespaces) > 0 && apierrors.IsForbidden(err) { // by each of them
		return cluster.NewAutoscalers(), schemas.WithCode(schemas.CodeInvalidConfig, &UnreadError{namespaces}), nil
	}
	if err != nil || len(all.Unread()) == 0 {
		return all, nil, err
	}
	names := slices.Sorted(maps.Keys(all.Unread()))
	for _, name := range names {
		if failure := all.Unread()[name]; !apierrors.IsForbidden(failure) {
			return all, fmt.Errorf("namespace %s: %w", name, failure), nil
		}
	}
	return all, schemas.WithCode(schemas.CodeInvalidConfig, &UnreadError{names}), nil
}

// forgetCopies removes the records from the HPAs of ScaledObjects. KEDA copies annotations to them, and
// does not notice when some of them go.
func forgetCopies(ctx context.Context, client *cluster.Client, namespaces []string) error {
	all, _, err := listReadable(ctx, client, namespaces)
	if err != nil {
		return err
	}
	list, wished := slices.DeleteFunc(all.All(), func(a *cluster.Autoscaler) bool { return !loan.CopiedByKEDA(a.Object) || !recorded(a) }), always(wish{Intent: floor.Intent{Action: floor.Forget}})
	_, err = work(ctx, client, pending(list, client.Installation, time.Time{}, wished), time.Time{}, wished)
	return err
}

// ReleaseTuning gives back every target, window and lowered minimum, and leaves the floors. They are safe only
// while a controller watches the usage. It returns the number of changed autoscalers and all errors.
func ReleaseTuning(ctx context.Context, client *cluster.Client, now time.Time, namespaces ...string) (int, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return 0, err
	}
	return everywhere(ctx, client, all, now, floor.Untune, namespaces)
}

func everywhere(ctx context.Context, client *cluster.Client, all *cluster.Autoscalers, now time.Time, v floor.Action, namespaces []string) (int, error) {
	list, wished := inScope(all, client.Installation, namespaces), always(wish{Intent: floor.Intent{Action: v}})
	if v == floor.Untune {
		list = slices.DeleteFunc(list, func(a *cluster.Autoscaler) bool { return !a.HasTarget() && !a.HasWindow() && !a.HasOffPeak() })
	}
	done, err := work(ctx, client, pending(list, client.Installation, now, wished), now, wished)
	return len(done), err
}

// Borrowed is an autoscaler that [ReleaseAll] would change.
type Borrowed struct {
	Namespace  string `json:"namespace"`
	Autoscaler string `json:"autoscaler"`
	// Changes are clauses such as "minReplicas 6 -> 2".
	Changes []string `json:"changes"`
	// Component is the workload that its record names, as in shop/store/web.
	Component string `json:"component,omitempty"`
}

// ListBorrowed returns what [ReleaseAll] would do. It changes nothing. With an [UnreadError], it returns
// the autoscalers of the other namespaces.
func ListBorrowed(ctx context.Context, client *cluster.Client, namespaces ...string) ([]Borrowed, error) {
	return listChanges(ctx, client, floor.Remove, namespaces)
}

// ListUnrestored is [ListBorrowed] for a pause, which keeps the autoscalers that self-scaling has created. Only
// their settings count, and not their annotations.
func ListUnrestored(ctx context.Context, client *cluster.Client, namespaces ...string) ([]Borrowed, error) {
	return listChanges(ctx, client, floor.Withdraw, namespaces)
}

func listChanges(ctx context.Context, client *cluster.Client, action floor.Action, namespaces []string) ([]Borrowed, error) {
	all, unread, err := listReadable(ctx, client, namespaces)
	if err != nil {
		return nil, err
	}
	out := []Borrowed{}
	for _, a := range inScope(all, client.Installation, namespaces) {
		q := plan(a, wish{Intent: floor.Intent{Action: action, Installation: client.Installation}}, time.Time{})
		var changes []string
		for i, name := range [...]string{a.Field(), "averageUtilization", "stabilizationWindowSeconds"} {
			if f := q.record.Fields[i]; f.Changes() {
				changes = append(changes, fmt.Sprintf("%s %s -> %s", name, f.Live, max(f.Desired, loan.Unset)))
			}
		}
		switch {
		case !q.due(), action == floor.Withdraw && len(changes) == 0:
			continue
		case q.Deleted:
			changes = []string{"delete it: self-scaling has created it"}
		case len(changes) == 0:
			changes = []string{"remove the annotations"}
		}
		out = append(out, Borrowed{a.Object.GetNamespace(), a.String(), changes, a.Object.GetAnnotations()[cluster.AnnotationComponent]})
	}
	return out, unread
}

// Release restores the user's number and target in one autoscaler and removes the annotations.
// It ignores an autoscaler that has no annotation or no longer exists. It updates a.
func Release(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) error {
	_, err := new(sender).write(ctx, client, a, time.Time{}, always(wish{Intent: floor.Intent{Action: floor.Release}}))
	return err
}

// releaseAll releases all floors of a component.
func (w *Writer) releaseAll(ctx context.Context, c *cluster.Component) error {
	var errs []error
	if c.Owner.Ours != nil {
		errs = append(errs, w.releaseOurs(ctx, c))
	}
	for _, a := range c.Owner.Users {
		_, err := w.sender.write(ctx, w.client, a, time.Time{}, always(wish{Intent: floor.Intent{Action: floor.Withdraw}}))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (w *Writer) releaseOurs(ctx context.Context, c *cluster.Component) error {
	_, err := w.sender.write(ctx, w.client, c.Owner.Ours, time.Time{}, always(wish{Intent: floor.Intent{Action: floor.Remove}}))
	if err == nil {
		c.Owner.Ours = nil
	}
	return err
}
