package bind

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// wish is what a writer wants of one autoscaler.
type wish struct {
	floor.Intent
	whole *unstructured.Unstructured // with a decision, the autoscaler that self-scaling creates
	// dryRun means that the API server only checks the first patch.
	dryRun bool
}

// request is the next request for an autoscaler.
type request struct {
	floor.Outcome
	record floor.Record
	create *unstructured.Unstructured
	patch  map[string]any
	dryRun bool
}

func (q *request) due() bool { return q.Deleted || q.create != nil || q.patch != nil }

// rise returns the number of replicas that the request adds to the minimum.
func (q *request) rise() loan.Value {
	f := q.record.Fields[loan.Floor]
	return f.Desired - f.Live
}

// plan returns the request that brings an autoscaler nearer to a wish. Values and their record always
// change in one request. The API server makes self-scaling the manager of what it changes, so a second
// request gives up that claim, unless admission has done so.
func plan(a *cluster.Autoscaler, w wish, now time.Time) request {
	before, stored := read(a)
	r, out := floor.Next(before, w.Intent, now)
	q := request{Outcome: out, record: r, dryRun: w.dryRun}
	if out.Untouched || out.Deleted {
		return q
	}
	marks := marksOf(&r)
	if w.whole != nil && a.Object.GetResourceVersion() == "" {
		marks[cluster.AnnotationOwned] = "true"
		q.create = w.whole.DeepCopy()
		q.create.SetAnnotations(marks)
		return q
	}
	var claims [len(loan.Fields)]loan.Claim
	unsettled := loan.Claimed(a.Object)
	for _, name := range loan.Fields {
		f := r.Fields[name]
		claims[name] = loan.Claim{By: f.By, Lent: f.Overridden() || f.Changes()}
		unsettled = unsettled || !claims[name].Lent && name.Lent(a.Object)
	}
	if r.Paused {
		w.whole = nil
	}
	spec := specPatch(a, &r, w.whole)
	if len(spec) == 0 && maps.Equal(marks, stored) && (r.Owned || !unsettled) {
		return q
	}
	annotations := map[string]any{}
	for name := range stored {
		annotations[name] = nil
	}
	for name, value := range marks {
		annotations[name] = value
	}
	// With the version, the API server refuses the request if the autoscaler has changed since it was read.
	metadata := map[string]any{"resourceVersion": a.Object.GetResourceVersion(), "annotations": annotations}
	if !r.Owned {
		metadata["managedFields"] = loan.Managers(a.Object, claims, marks)
	}
	q.patch = map[string]any{"metadata": metadata, "spec": spec}
	return q
}

// specPatch returns the merge patch of the spec.
func specPatch(a *cluster.Autoscaler, r *floor.Record, whole *unstructured.Unstructured) map[string]any {
	spec := map[string]any{}
	if whole != nil { // other fields that a user has set stay
		wanted, _ := whole.Object["spec"].(map[string]any)
		live, _ := a.Object.Object["spec"].(map[string]any)
		for name, value := range wanted {
			if name != a.Field() && !contains(live[name], value) { // the record has the floor
				spec[name] = value
			}
		}
	}
	for _, name := range loan.Fields {
		switch n, set := r.Fields[name].Desired.Number(); {
		case !r.Fields[name].Changes():
		case name == loan.Target:
			spec[cluster.MetricsField] = a.WithTarget(n)
		case name == loan.Window && set:
			spec[cluster.BehaviorField] = cluster.Window(n)
		case name == loan.Window:
			spec[cluster.BehaviorField] = a.UsersWindow()
		case set:
			spec[a.Field()] = n
		default:
			spec[a.Field()] = nil
		}
	}
	return spec
}

// contains reports whether a merge patch would leave a value as it is.
func contains(value, patch any) bool {
	fields, ok := patch.(map[string]any)
	if !ok {
		return reflect.DeepEqual(value, patch)
	}
	has, _ := value.(map[string]any)
	for name := range fields {
		if !contains(has[name], fields[name]) {
			return false
		}
	}
	return true
}

// sender sends the requests of one batch.
//
// The chart's webhook gives up the claim of self-scaling to a changed field within the same request, so that
// no apply of the user can meet it. A webhook that cannot be reached makes each request wait for its timeout
// instead. So only a request that changes the spec goes through it, and none does once it has failed.
type sender struct{ unadmitted atomic.Bool }

// pastWebhook is the option by which the chart's webhook knows the requests that it must not see. It has no
// other effect, because it is the default.
const pastWebhook = metav1.FieldValidationWarn

// send is the only function that writes to an autoscaler.
func (s *sender) send(ctx context.Context, objects dynamic.ResourceInterface, o *unstructured.Unstructured, q *request) (*unstructured.Unstructured, error) {
	switch {
	case q.create != nil:
		return objects.Create(ctx, q.create, metav1.CreateOptions{FieldManager: cluster.FieldManager})
	case q.Deleted: // the workload keeps its replicas
		uid := o.GetUID()
		return o, objects.Delete(ctx, o.GetName(), metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uid}})
	}
	data, err := json.Marshal(q.patch)
	if err != nil {
		return nil, err
	}
	options := metav1.PatchOptions{FieldManager: cluster.FieldManager}
	if q.dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	if !q.record.Changes() || s.unadmitted.Load() {
		options.FieldValidation = pastWebhook
	}
	written, err := objects.Patch(ctx, o.GetName(), types.MergePatchType, data, options)
	if err == nil && !q.record.Owned && loan.Claimed(written) {
		s.unadmitted.Store(true)
	}
	return written, err
}

// wisher returns the wish for an autoscaler in its present state.
type wisher func(*cluster.Autoscaler) wish

func always(w wish) wisher { return func(*cluster.Autoscaler) wish { return w } }

// mostRequests limits the writes of one call of [sender.write].
const mostRequests = 8

// write sends requests until an autoscaler is as wished, and updates a. It decides again after each
// answer, and after a conflict. It returns the outcome of the first request that succeeded.
func (s *sender) write(ctx context.Context, client *cluster.Client, a *cluster.Autoscaler, now time.Time, wished wisher) (floor.Outcome, error) {
	objects := client.Dynamic.Resource(a.Resource).Namespace(a.Object.GetNamespace())
	name := a.String() + " in " + a.Object.GetNamespace()
	done := floor.Outcome{Untouched: true}
	for sent := 0; ; sent++ {
		w := wished(a)
		w.Installation = client.Installation
		q := plan(a, w, now)
		if q.record.ScaleUp != nil && q.rise() > 0 {
			pods, scaled := currentPods(ctx, client, a)
			w.Steady = pods > 0 && pods >= w.Pods && now.Sub(scaled) >= time.Duration(q.record.ScaleUp.PeriodSeconds)*time.Second
			w.Pods = max(w.Pods, pods)
			q = plan(a, w, now)
		}
		if !q.due() {
			done.Foreign = q.Foreign
			return done, nil
		}
		if client.ReadOnly {
			return done, schemas.Errorf(schemas.CodeInvalidConfig, "%s has a floor that a read-only installation cannot change: release it with selfscale release --all", name)
		}
		if sent == mostRequests {
			return done, schemas.Errorf(schemas.CodeConflict, "write %s: somebody else has changed it after each of %d requests", name, sent)
		}
		o, err := s.send(ctx, objects, a.Object, &q)
		if err == nil && done.Untouched {
			done = q.Outcome
		}
		if apierrors.IsConflict(err) && !q.Deleted {
			o, err = objects.Get(ctx, a.Object.GetName(), metav1.GetOptions{})
		}
		switch {
		case apierrors.IsNotFound(err) && w.Action != floor.Decide: // it was deleted with its record
			return done, nil
		case q.Deleted:
			return done, cluster.Error("delete "+name, err)
		case err != nil:
			return done, cluster.Error("write "+name, err)
		}
		if a.Object = o; w.dryRun && !done.Untouched || w.whole != nil && (!done.Untouched || !a.Owned()) { // one request does all, and only to ours
			return done, nil
		}
	}
}
