package bind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
)

// ReleaseAll releases every floor and deletes every autoscaler that self-scaling
// created, in the namespaces or, if none is given, in all of them. The users'
// autoscalers are then as before the installation, and workloads keep their present
// number of replicas. It continues after an error, and returns the number of released
// floors and all errors.
//
// A client with a [cluster.Client.Installation] leaves the records of other installations alone.
func ReleaseAll(ctx context.Context, client *cluster.Client, namespaces ...string) (int, error) {
	n, err := everywhere(ctx, client, time.Time{}, floor.Remove, namespaces)
	return n, errors.Join(err, forgetCopies(ctx, client, namespaces))
}

// forgetCopies removes the records from the HPAs of ScaledObjects. KEDA copies annotations to them, and
// does not notice when some of them go.
func forgetCopies(ctx context.Context, client *cluster.Client, namespaces []string) error {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return err
	}
	list, wished := slices.DeleteFunc(all.All(), func(a *cluster.Autoscaler) bool { return !loan.CopiedByKEDA(a.Object) || !recorded(a) }), always(wish{Intent: floor.Intent{Action: floor.Forget}})
	_, err = work(ctx, client, pending(list, client.Installation, time.Time{}, wished), time.Time{}, wished)
	return err
}

// ReleaseTuning gives back every target and window, and leaves the floors. They are safe only while a
// controller writes live floors. It returns the number of changed autoscalers and all errors.
func ReleaseTuning(ctx context.Context, client *cluster.Client, now time.Time, namespaces ...string) (int, error) {
	return everywhere(ctx, client, now, floor.Untune, namespaces)
}

func everywhere(ctx context.Context, client *cluster.Client, now time.Time, v floor.Action, namespaces []string) (int, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return 0, err
	}
	list, wished := inScope(all, client.Installation, namespaces), always(wish{Intent: floor.Intent{Action: v}})
	if v == floor.Untune {
		list = slices.DeleteFunc(list, func(a *cluster.Autoscaler) bool { return !a.HasTarget() && !a.HasWindow() })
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
}

// ListBorrowed returns what [ReleaseAll] would do. It changes nothing.
func ListBorrowed(ctx context.Context, client *cluster.Client, namespaces ...string) ([]Borrowed, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return nil, err
	}
	out := []Borrowed{}
	for _, a := range inScope(all, client.Installation, namespaces) {
		q := plan(a, wish{Intent: floor.Intent{Action: floor.Remove, Installation: client.Installation}}, time.Time{})
		var changes []string
		for i, name := range [...]string{a.Field(), "averageUtilization", "stabilizationWindowSeconds"} {
			if f := q.record.Fields[i]; f.Changes() {
				changes = append(changes, fmt.Sprintf("%s %s -> %s", name, f.Live, max(f.Desired, loan.Unset)))
			}
		}
		switch {
		case !q.due():
			continue
		case q.Deleted:
			changes = []string{"delete it: self-scaling has created it"}
		case len(changes) == 0:
			changes = []string{"remove the annotations"}
		}
		out = append(out, Borrowed{a.Object.GetNamespace(), a.String(), changes})
	}
	return out, nil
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
