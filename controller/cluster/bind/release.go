package bind

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// marks are the annotations of a floor.
var marks = []string{
	cluster.AnnotationComponent, cluster.AnnotationFloor, cluster.AnnotationUserMinReplicas, cluster.AnnotationExpires,
	cluster.AnnotationResets, cluster.AnnotationContested, cluster.AnnotationTarget, cluster.AnnotationUserTarget,
	cluster.AnnotationWindow, cluster.AnnotationUserWindow, cluster.AnnotationDecided, cluster.AnnotationLiveFloor,
}

func held(a *cluster.Autoscaler) bool {
	return slices.ContainsFunc(marks, func(m string) bool { _, ok := a.Object.GetAnnotations()[m]; return ok })
}

// ReleaseAll releases every floor and deletes every autoscaler that self-scaling
// created, in the namespaces or, if none is given, in all of them. The users'
// autoscalers are then as before the installation, and workloads keep their present
// number of replicas. It continues after an error, and returns the number of released
// floors and all errors.
func ReleaseAll(ctx context.Context, client *cluster.Client, namespaces ...string) (int, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return 0, err
	}
	list := marked(all)
	errs := make([]error, len(list))
	var writes errgroup.Group
	writes.SetLimit(parallelReleases)
	for i, a := range list {
		writes.Go(func() error {
			if a.Owned() {
				errs[i] = removeOwned(ctx, client, a)
			} else {
				errs[i] = Release(ctx, client, a)
			}
			return nil
		})
	}
	_ = writes.Wait() // the errors are in errs
	released := 0
	for _, err := range errs {
		if err == nil {
			released++
		}
	}
	return released, errors.Join(errs...)
}

// parallelReleases is the number of floors that [ReleaseAll] releases at a time.
const parallelReleases = 8

// marked returns the autoscalers with an annotation of self-scaling. It ignores the
// HPA of a ScaledObject, to which KEDA copies the annotations.
func marked(all *cluster.Autoscalers) []*cluster.Autoscaler {
	return slices.DeleteFunc(all.All(), func(a *cluster.Autoscaler) bool { return a.UnderKEDA() || !held(a) && !a.Owned() })
}

// componentOf returns the component that a floor was decided for. Anybody who may
// write an autoscaler may write its annotations, so a component of another namespace
// is an error.
func componentOf(a *cluster.Autoscaler) (schemas.ComponentID, error) {
	id, err := schemas.ParseComponentID(a.Object.GetAnnotations()[cluster.AnnotationComponent])
	if err == nil && id.Namespace != a.Object.GetNamespace() {
		err = schemas.Errorf(schemas.CodeInvalidData, "%s in namespace %s names the component %s of another namespace", a, a.Object.GetNamespace(), id)
	}
	if err != nil {
		return schemas.ComponentID{}, err
	}
	return id, nil
}

// raised reports whether an autoscaler that self-scaling created is above the
// operator's number.
func raised(a *cluster.Autoscaler) bool {
	live, ok := a.Live()
	user, known := a.UserMin()
	return ok && known && live != user
}

// oneTooMany reports whether self-scaling created the autoscaler, and the user has
// created one for the same workload.
func oneTooMany(all *cluster.Autoscalers, a *cluster.Autoscaler) bool {
	return a.Owned() && len(all.Owner(a.Target(), nil).Users) > 0
}

// GivenBack is a floor that a [Sweep] released.
type GivenBack struct {
	Change
	// Autoscaler names the object, as in "HorizontalPodAutoscaler/web".
	Autoscaler string
	// Why is the reason as a clause, as in "the mode is Off".
	Why string
	// Expired means that the floor has expired.
	Expired bool
}

// GiveBack returns the reason why a component may no longer have a floor, or "". Ours
// means that the floor is in an autoscaler that self-scaling created.
type GiveBack func(id schemas.ComponentID, ours bool) string

// Sweep releases floors for which giveBack has a reason, and floors that have expired
// or whose expiry cannot be read. It changes only autoscalers with an annotation of
// self-scaling. It continues after an error, and returns the released floors and all
// errors.
//
// An autoscaler that self-scaling created stays when a floor expires, with the
// operator's own minimum. Otherwise nothing would scale the workload.
func Sweep(ctx context.Context, client *cluster.Client, now time.Time, giveBack GiveBack, namespaces ...string) ([]GivenBack, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return nil, err
	}
	var out []GivenBack
	_, err = visit(all, now, func(a *cluster.Autoscaler) (bool, error) { return sweep(ctx, client, all, a, now, giveBack, &out) })
	return out, err
}

// dueBack returns the reason for the release of a floor. Why is empty if there is
// none.
func dueBack(all *cluster.Autoscalers, a *cluster.Autoscaler, now time.Time, giveBack GiveBack) GivenBack {
	id, err := componentOf(a)
	back := GivenBack{Change: Change{Component: id, Before: number(a)}, Autoscaler: a.String(), Why: "its annotations do not tell whose it is"}
	if err == nil {
		back.Why = giveBack(id, a.Owned())
	}
	if back.Why == "" && !a.Owned() {
		back.Why = all.Owner(a.Target(), nil).Conflict
	}
	if back.Why == "" && expired(a, now) {
		back.Expired, back.Why = true, "it has expired"
	}
	return back
}

// unwanted reports whether the component of a contested autoscaler may no longer have
// a floor, for another reason than the contest.
func unwanted(all *cluster.Autoscalers, a *cluster.Autoscaler, giveBack GiveBack) bool {
	id, err := componentOf(a)
	if err != nil {
		return true
	}
	why := giveBack(id, a.Owned())
	return why != "" && why != all.Owner(a.Target(), nil).Conflict
}

// sweep applies [Sweep] to one autoscaler.
func sweep(ctx context.Context, client *cluster.Client, all *cluster.Autoscalers, a *cluster.Autoscaler, now time.Time, giveBack GiveBack, out *[]GivenBack) (bool, error) {
	if contested(a) { // it has no floor
		if !resolved(a, now) && !unwanted(all, a, giveBack) {
			return false, nil
		}
		return true, Release(ctx, client, a)
	}
	back := dueBack(all, a, now, giveBack)
	switch {
	case back.Why == "":
		return false, nil
	case a.Owned() && !back.Expired:
		if err := removeOwned(ctx, client, a); err != nil {
			return true, err
		}
		*out = append(*out, back)
		return true, nil
	}
	if err := Release(ctx, client, a); err != nil {
		return true, err
	}
	back.After = number(a)
	*out = append(*out, back)
	return true, nil
}

// Due reports whether [Reconcile] would change one of these autoscalers. They may
// come from a cache, because Reconcile itself reads the API server.
func Due(all *cluster.Autoscalers, now time.Time, giveBack GiveBack) bool {
	return slices.ContainsFunc(marked(all), func(a *cluster.Autoscaler) bool {
		if contested(a) {
			return resolved(a, now) || unwanted(all, a, giveBack)
		}
		return oneTooMany(all, a) || dueBack(all, a, now, giveBack).Why != "" || disturbed(a) || late(a, now)
	})
}

// Reconciled is the result of [Reconcile].
type Reconciled struct {
	// Replaced are the components whose autoscaler was deleted, because the user has
	// created one.
	Replaced  []schemas.ComponentID
	GivenBack []GivenBack
	// Restored are the components whose floor somebody had removed. Contested are
	// those whose floor is not restored, because somebody removes it again and again.
	Restored, Contested []schemas.ComponentID
	// Moved is the number of floors that were changed because the time for another one had come.
	Moved int
}

// Reconcile does the work of [Sweep]. It also deletes an autoscaler that self-scaling
// created if the user has created one for the same workload, restores a floor that
// somebody removed before it expired, and writes the next floor of a decision when its
// time has come. The control loop calls it then, and when an autoscaler has changed.
func Reconcile(ctx context.Context, client *cluster.Client, now time.Time, giveBack GiveBack, namespaces ...string) (Reconciled, error) {
	all, err := client.Autoscalers(ctx, namespaces...)
	if err != nil {
		return Reconciled{}, err
	}
	var t Reconciled
	_, err = visit(all, now, func(a *cluster.Autoscaler) (bool, error) {
		id, bad := componentOf(a)
		if oneTooMany(all, a) {
			err := removeOwned(ctx, client, a)
			if err == nil && bad == nil {
				t.Replaced = append(t.Replaced, id)
			}
			return true, err
		}
		if done, err := sweep(ctx, client, all, a, now, giveBack, &t.GivenBack); done || err != nil || !disturbed(a) && !late(a, now) {
			return done, err
		}
		if a.Owned() {
			err := moveOwned(ctx, client, a, now)
			if err == nil {
				t.Moved++
			}
			return true, err
		}
		return true, uphold(ctx, client, a, id, now, &t)
	})
	return t, err
}

// expired reports whether a floor has expired, or its expiry cannot be read.
func expired(a *cluster.Autoscaler, now time.Time) bool {
	until, err := time.Parse(time.RFC3339, a.Object.GetAnnotations()[cluster.AnnotationExpires])
	return (err != nil || !now.Before(until)) && (!a.Owned() || raised(a))
}

// visit calls change for each autoscaler with an annotation of self-scaling, and
// counts the changes. Floors that must rise come first, because a large cluster has many.
func visit(all *cluster.Autoscalers, now time.Time, change func(*cluster.Autoscaler) (bool, error)) (int, error) {
	n, errs := 0, []error(nil)
	list := marked(all)
	rising := func(a *cluster.Autoscaler) bool { return rises(a, now) }
	list = slices.Concat(slices.DeleteFunc(slices.Clone(list), func(a *cluster.Autoscaler) bool { return !rising(a) }), slices.DeleteFunc(list, rising))
	for _, a := range list {
		done, err := change(a)
		if done && err == nil {
			n++
		}
		errs = append(errs, err)
	}
	return n, errors.Join(errs...)
}

// Release restores the user's number and target in one autoscaler and removes the annotations.
// It ignores an autoscaler that has no annotation or no longer exists. It updates a.
func Release(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) error {
	live := a
	defer func() { *a = *live }()
	err := retry(ctx, client, &live, func(a *cluster.Autoscaler) (*unstructured.Unstructured, error) { return release(ctx, client, a) })
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		return nil
	}
	return err
}

func release(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) (*unstructured.Unstructured, error) {
	if !held(a) {
		return a.Object, nil
	}
	var number any // null if the user has set no number
	live, set := a.Live()
	user, given := a.UserMin()
	if given {
		number = user
	}
	written := a.Object
	_, decided := a.Object.GetAnnotations()[cluster.AnnotationDecided]
	if user != live || given != set || decided || a.HasTarget() || a.HasWindow() {
		spec := map[string]any{a.Field(): number}
		if a.HasTarget() {
			spec[cluster.MetricsField] = usersMetrics(a)
		}
		if a.HasWindow() {
			spec[cluster.BehaviorField] = a.UsersWindow()
		}
		var err error
		written, err = merge(ctx, client, a, map[string]any{
			"metadata": map[string]any{
				"resourceVersion": a.Object.GetResourceVersion(),
				"annotations": map[string]any{
					cluster.AnnotationFloor:   a.Object.GetAnnotations()[cluster.AnnotationUserMinReplicas],
					cluster.AnnotationDecided: nil, cluster.AnnotationLiveFloor: nil,
				},
			},
			"spec": spec,
		})
		if err != nil {
			return nil, err
		}
	}
	if a.Owned() { // it stays an autoscaler of self-scaling, with the operator's number
		return written, nil
	}
	return settle(ctx, client, a, a.Object, written, true)
}

func merge(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, patch map[string]any) (*unstructured.Unstructured, error) {
	data, err := json.Marshal(patch)
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	return objects(client, a).Patch(ctx, a.Object.GetName(), types.MergePatchType, data, metav1.PatchOptions{FieldManager: cluster.FieldManager})
}

// releaseAll releases all floors of a component.
func (w *Writer) releaseAll(ctx context.Context, c *cluster.Component) error {
	var errs []error
	if c.Owner.Ours != nil {
		errs = append(errs, w.releaseOurs(ctx, c))
	}
	for _, a := range c.Owner.Users {
		errs = append(errs, Release(ctx, w.client, a))
	}
	return errors.Join(errs...)
}

func (w *Writer) releaseOurs(ctx context.Context, c *cluster.Component) error {
	if err := removeOwned(ctx, w.client, c.Owner.Ours); err != nil {
		return err
	}
	c.Owner.Ours = nil
	return nil
}

// removeOwned deletes an autoscaler that self-scaling created. The workload keeps its
// number of replicas, which may be needed now. Even 0 may be intended.
func removeOwned(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler) error {
	uid := a.Object.GetUID()
	err := objects(client, a).Delete(ctx, a.Object.GetName(), metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uid}})
	if err != nil && !apierrors.IsNotFound(err) {
		return cluster.Error("delete "+a.String()+" in "+a.Object.GetNamespace(), err)
	}
	return nil
}
