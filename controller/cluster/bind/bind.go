// Package bind writes floors to the autoscalers of a cluster, and releases them.
//
// A floor is the minimum number of replicas of an autoscaler. A binder writes it by
// server-side apply to the user's own autoscaler: a HorizontalPodAutoscaler
// ([Floor]) or, with KEDA, its ScaledObject ([ScaledObject]). An annotation keeps
// the user's own number. [Release] restores that number when a decision does not
// exceed it, and when the component is switched off. [Sweep] restores it when the
// floor expires, [ReleaseAll] on uninstall. If the workload has no autoscaler and
// its policy says createHPA: true, [OwnedHPA] creates one, and deletes it with the
// floor.
//
// A floor never makes a user's deployment fail. If a deployment sets the user's own
// number before the floor expires, [Reconcile] restores the floor.
//
// If something else controls the number of replicas ([cluster.Owner]), the binders
// write nothing and release the existing floor.
package bind

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

// The names of the binders in profiles.
const (
	FloorName        = "Floor"
	ScaledObjectName = "ScaledObject"
	OwnedHPAName     = "OwnedHPA"
)

// Writer writes the floors of one run. It updates the autoscalers in the components
// after each write.
type Writer struct {
	client     *cluster.Client
	components map[schemas.ComponentID]*cluster.Component
	changes    map[schemas.ComponentID]Change
}

// Change is a change of the minimum number of replicas in an autoscaler. A number is
// nil if there is no autoscaler, or if the field is not set.
type Change struct {
	Component     schemas.ComponentID
	Before, After *int32
}

// Change returns the change for a component, or false if there is none.
func (w *Writer) Change(id schemas.ComponentID) (Change, bool) {
	c, ok := w.changes[id]
	return c, ok
}

// inCharge returns the number in the autoscaler that has the component's floor.
func inCharge(c *cluster.Component) *int32 {
	a := c.Owner.User
	if a == nil {
		a = c.Owner.Ours
	}
	return number(a)
}

func number(a *cluster.Autoscaler) *int32 {
	if a == nil {
		return nil
	}
	if n, ok := a.Live(); ok {
		return &n
	}
	return nil
}

func equal(a, b *int32) bool { return a == b || a != nil && b != nil && *a == *b }

// NewWriter returns a writer for the components of [cluster.Client.Components].
func NewWriter(client *cluster.Client, components []*cluster.Component) *Writer {
	w := &Writer{client, make(map[schemas.ComponentID]*cluster.Component, len(components)), map[schemas.ComponentID]Change{}}
	for _, c := range components {
		w.components[c.ID] = c
	}
	return w
}

type binder struct {
	*Writer
	name string
	bind func(context.Context, *cluster.Component, *framework.Candidate, *schemas.Decision) *framework.Status
}

// Floor returns the binder for users' HorizontalPodAutoscalers.
func Floor(w *Writer) framework.BindPlugin {
	return &binder{w, FloorName, w.users(cluster.HPAResource, "there is no HorizontalPodAutoscaler of the user's")}
}

// ScaledObject returns the binder for users' ScaledObjects.
func ScaledObject(w *Writer) framework.BindPlugin {
	return &binder{w, ScaledObjectName, w.users(cluster.ScaledObjectResource, "there is no ScaledObject")}
}

// OwnedHPA returns the binder for workloads that have no autoscaler.
func OwnedHPA(w *Writer) framework.BindPlugin {
	return &ownedHPA{binder{w, OwnedHPAName, w.bindOwned}}
}

// Name returns the binder's name.
func (b *binder) Name() string { return b.name }

// Bind implements [framework.BindPlugin]. It skips components of other binders.
func (b *binder) Bind(ctx context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	component := b.components[c.Component]
	if component == nil {
		return framework.NewStatus(framework.Skip, "", c.Component.String()+" is not in the cluster")
	}
	before := inCharge(component)
	defer func() {
		if after := inCharge(component); !equal(before, after) {
			b.changes[component.ID] = Change{component.ID, before, after}
		}
	}()
	if why := component.Target.Hindrance(); why != "" {
		if err := b.releaseAll(ctx, component); err != nil {
			return framework.AsStatus(err)
		}
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, why)
	}
	return b.bind(ctx, component, c, d)
}

// users returns a function that writes decisions to the user's autoscalers of one
// kind.
func (w *Writer) users(kind schema.GroupVersionResource, none string) func(context.Context, *cluster.Component, *framework.Candidate, *schemas.Decision) *framework.Status {
	return func(ctx context.Context, c *cluster.Component, k *framework.Candidate, d *schemas.Decision) *framework.Status {
		if c.Owner.User == nil || c.Owner.User.Resource != kind {
			return framework.NewStatus(framework.Skip, "", none)
		}
		if c.Owner.Ours != nil { // the user has created an autoscaler since, which replaces this one
			if err := w.releaseOurs(ctx, c); err != nil {
				return framework.AsStatus(err)
			}
		}
		if why := asleep(c); why != "" && d.MinReplicas > 0 {
			if err := w.releaseAll(ctx, c); err != nil {
				return framework.AsStatus(err)
			}
			return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, why)
		}
		return framework.AsStatus(retry(ctx, w.client, &c.Owner.User, func(a *cluster.Autoscaler) (*unstructured.Unstructured, error) {
			return hold(ctx, w.client, a, floorOf(c.ID, a, d, k.Now).above(a.Bounds().Min), k.Now, a.Object.GetAnnotations()[cluster.AnnotationResets])
		}))
	}
}

// asleep explains why a floor would disable an autoscaler, or returns "". Kubernetes
// disables a HorizontalPodAutoscaler with a minReplicas above 0 while its workload
// has 0 replicas, unless the autoscaler itself has scaled it down.
func asleep(c *cluster.Component) string {
	a := c.Owner.User
	if a.Resource != cluster.HPAResource || c.Replicas > 0 || a.Bounds().Min > 0 || a.ScaledToZero() {
		return ""
	}
	return fmt.Sprintf("%s has 0 replicas, and a floor would disable %s", c.Ref(), a)
}

// floor is the floor of a decision, with the target CPU utilization in percent and the
// stabilization window for scaling down in seconds. If these are 0, the user's own hold.
type floor struct {
	component      schemas.ComponentID
	decided        schemas.Moves      // the present floor and those that follow, see [floor.at]
	live           *schemas.LiveFloor // nil if there may be none
	target, window int32
	expires        time.Time
}

// floorOf returns what a decision sets. Without a usable forecast, the user's own target and
// window hold. The autoscaler may be nil.
func floorOf(id schemas.ComponentID, a *cluster.Autoscaler, d *schemas.Decision, now time.Time) floor {
	f := floor{component: id, decided: append(schemas.Moves{{MinReplicas: d.MinReplicas}}, d.Moves...), live: d.Live.Keep(a.LiveFloor()), expires: d.Expires}.at(now)
	if d.Reason.HasFloor() || d.Reason == schemas.NothingToGain {
		f.target, f.window = int32(math.Round(100*d.Policy.TunedTarget)), d.Policy.TunedWindow
	}
	return f
}

// otherWindow returns a window that is not the user's own, or 0.
func otherWindow(a *cluster.Autoscaler, window int32) int32 {
	if user, ok := a.UserWindow(); a.Resource != cluster.HPAResource || ok && user == window {
		return 0
	}
	return window
}

// raisedTarget returns a target that is above the user's own, or 0.
func raisedTarget(a *cluster.Autoscaler, target int32) int32 {
	if user, ok := a.UserTarget(); ok && target > user {
		return target
	}
	return 0
}

// hold writes a floor and a target to a user's autoscaler if that is necessary. Without a
// floor, the user's own number is written, so that the records are the same. Resets is the new
// value of [cluster.AnnotationResets].
func hold(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, f floor, now time.Time, resets string) (*unstructured.Unstructured, error) {
	replicas, higher := clampToUser(a, f.replicas())
	target, window := raisedTarget(a, f.target), otherWindow(a, f.window)
	if !higher {
		replicas = a.Bounds().Min
	}
	if !higher && !f.moves() && target == 0 && window == 0 {
		return release(ctx, client, a)
	}
	decided := f.records()
	if !higher {
		decided[cluster.AnnotationDecided] = cluster.SpellDecided(f.decided)
	}
	if window == 0 && a.HasWindow() { // a server-side apply cannot remove it
		o, err := merge(ctx, client, a, map[string]any{
			"metadata": map[string]any{
				"resourceVersion": a.Object.GetResourceVersion(),
				"annotations":     map[string]any{cluster.AnnotationWindow: nil, cluster.AnnotationUserWindow: nil},
			},
			"spec": map[string]any{cluster.BehaviorField: a.UsersWindow()},
		})
		if err != nil {
			return nil, err
		}
		a = &cluster.Autoscaler{Resource: a.Resource, Object: o}
	}
	switch {
	case inForce(a, replicas, decided, target, window, now, f.expires) && a.Managed():
		return settle(ctx, client, a, a.Object, a.Object, false)
	case inForce(a, replicas, decided, target, window, now, f.expires):
		return a.Object, nil
	}
	user := cluster.Unset
	if n, ok := a.UserMin(); ok {
		user = strconv.Itoa(int(n))
	}
	marks := annotations(f.component, replicas, user, f.expires)
	if resets != "" {
		marks[cluster.AnnotationResets] = resets
	}
	maps.Copy(marks, decided)
	spec := map[string]any{a.Field(): replicas}
	switch {
	case target > 0:
		marks[cluster.AnnotationTarget], marks[cluster.AnnotationUserTarget] = strconv.Itoa(int(target)), a.TargetRecord()
		spec[cluster.MetricsField] = a.WithTarget(target)
	case a.HasTarget():
		spec[cluster.MetricsField] = usersMetrics(a)
	}
	if window > 0 {
		marks[cluster.AnnotationWindow], marks[cluster.AnnotationUserWindow] = strconv.Itoa(int(window)), a.WindowRecord()
		spec[cluster.BehaviorField] = cluster.Window(window)
	}
	patch := map[string]any{
		"apiVersion": a.Object.GetAPIVersion(),
		"kind":       a.Object.GetKind(),
		"metadata": map[string]any{
			"name": a.Object.GetName(), "namespace": a.Object.GetNamespace(),
			// With the version, the API server refuses the floor if somebody else has changed
			// the autoscaler, for example the user's number.
			"resourceVersion": a.Object.GetResourceVersion(),
			"annotations":     marks,
		},
		"spec": spec,
	}
	data, err := json.Marshal(patch)
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	force := true
	written, err := objects(client, a).Patch(ctx, a.Object.GetName(), types.ApplyPatchType, data, metav1.PatchOptions{FieldManager: cluster.FieldManager, Force: &force})
	if err != nil {
		return nil, err
	}
	return settle(ctx, client, a, a.Object, written, false)
}

// clampToUser returns a floor within the user's own bounds. It returns false if the
// floor is not above the user's number.
func clampToUser(a *cluster.Autoscaler, replicas int32) (int32, bool) {
	b := a.Bounds()
	replicas = min(replicas, b.Max)
	return replicas, replicas > b.Min
}

func annotations(id schemas.ComponentID, floor int32, user string, expires time.Time) map[string]string {
	return map[string]string{
		cluster.AnnotationComponent:       id.String(),
		cluster.AnnotationFloor:           strconv.Itoa(int(floor)),
		cluster.AnnotationUserMinReplicas: user,
		cluster.AnnotationExpires:         expires.UTC().Format(time.RFC3339),
	}
}

// usersMetrics returns the metrics with the user's own target.
func usersMetrics(a *cluster.Autoscaler) []any {
	user, _ := a.UserTarget()
	return a.WithTarget(user)
}

// inForce reports whether an autoscaler already has the floor and the other settings, for at least half
// of the required time. Without that rule, every run would write to every autoscaler
// only to extend the floor.
func inForce(a *cluster.Autoscaler, floor int32, decided map[string]string, target, window int32, now, expires time.Time) bool {
	live, ok := a.Live()
	recorded := a.Object.GetAnnotations()
	if slices.ContainsFunc(moving, func(mark string) bool { return recorded[mark] != decided[mark] }) {
		return false
	}
	if has, _ := a.LiveTarget(); a.HasTarget() != (target > 0) || target > 0 && has != target {
		return false
	}
	if has, _ := a.LiveWindow(); a.HasWindow() != (window > 0) || window > 0 && has != window {
		return false
	}
	if !ok || live != floor || recorded[cluster.AnnotationFloor] != strconv.Itoa(int(floor)) {
		return false
	}
	until, err := time.Parse(time.RFC3339, recorded[cluster.AnnotationExpires])
	return err == nil && until.Sub(now) >= expires.Sub(now)/2 && !until.After(expires)
}

func objects(client *cluster.Client, a *cluster.Autoscaler) dynamic.ResourceInterface {
	return client.Dynamic.Resource(a.Resource).Namespace(a.Object.GetNamespace())
}

// retry calls write with the autoscaler. After a conflict, it reads the autoscaler
// again and repeats the call.
func retry(ctx context.Context, client *cluster.Client, a **cluster.Autoscaler, write func(*cluster.Autoscaler) (*unstructured.Unstructured, error)) error {
	for attempt := 0; ; attempt++ {
		o, err := write(*a)
		if err == nil {
			*a = &cluster.Autoscaler{Resource: (*a).Resource, Object: o}
			return nil
		}
		if !apierrors.IsConflict(err) || attempt == 2 {
			return cluster.Error("write "+(*a).String()+" in "+(*a).Object.GetNamespace(), err)
		}
		o, err = objects(client, *a).Get(ctx, (*a).Object.GetName(), metav1.GetOptions{})
		if err != nil {
			return cluster.Error("get "+(*a).String()+" in "+(*a).Object.GetNamespace(), err)
		}
		*a = &cluster.Autoscaler{Resource: (*a).Resource, Object: o}
	}
}
