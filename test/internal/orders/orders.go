// Package orders plays random orders of everything that can happen to an autoscaler, request by request,
// on any API server. After each order, a release must leave the user's last manifest.
//
// The user's values always differ from those of self-scaling. A value that equals ours cannot be told
// from an echo, and counts as one.
package orders

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// Transport is a function as an [http.RoundTripper].
type Transport func(*http.Request) (*http.Response, error)

// RoundTrip calls the function.
func (t Transport) RoundTrip(q *http.Request) (*http.Response, error) { return t(q) }

var errCrash = errors.New("the writer has crashed")

// order is one order. Its steps run in other goroutines, too, but never two at a time.
type order struct {
	*rand.Rand
	events   *rand.Rand // nil in the orders of [Rare], which events would change
	t        testing.TB
	writer   *cluster.Client
	objects  dynamic.ResourceInterface
	admitted bool

	now      time.Time
	left     int // steps
	story    []string
	tool     string
	manifest Manifest
	cached   *unstructured.Unstructured
	backup   *unstructured.Unstructured
	saved    Manifest // at the time of the backup
	// orphaned means that a restore has lost the managers. A server-side apply can then remove no field,
	// with or without self-scaling.
	orphaned bool
}

// Play plays the order of a seed in an empty namespace. Admitted says that admission keeps floors there.
func Play(t testing.TB, config *rest.Config, namespace string, admitted bool, seed uint64) {
	o := &order{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, admitted: admitted, now: time.Now(), story: []string{fmt.Sprint("seed ", seed)}}
	if !slices.Contains(Rare, seed) {
		o.events = rand.New(rand.NewPCG(seed, 1))
	}
	user, err := cluster.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	config = rest.CopyConfig(config)
	config.Wrap(o.disturb)
	if o.writer, err = cluster.NewClient(config); err != nil {
		t.Fatal(err)
	}
	o.tool, o.manifest = pick(o, "apply", "apply", "patch", "replace"), Manifest{Namespace: namespace, Name: "web", KEDA: o.IntN(5) == 0}
	o.objects = user.Dynamic.Resource(o.manifest.Resource()).Namespace(namespace)
	o.edit()
	o.tell("%s %+v", o.tool, o.manifest)
	if o.tool == "apply" {
		o.send(o.manifest)
	} else {
		o.must(o.objects.Create(t.Context(), o.manifest.Object(), metav1.CreateOptions{FieldManager: "tool"}))
	}
	o.left = 2 + o.IntN(9)
	for o.decide(); o.left > 0 && !t.Failed(); {
		o.step()
	}
	_, err = bind.ReleaseAll(t.Context(), user, namespace)
	o.check(err)
	got := o.get()
	o.check(o.objects.Delete(t.Context(), "web", metav1.DeleteOptions{}))
	want := o.must(o.objects.Create(t.Context(), o.manifest.Object(), metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}))
	metadata := fmt.Sprint(got.GetAnnotations(), got.GetManagedFields())
	if !reflect.DeepEqual(got.Object["spec"], want.Object["spec"]) || strings.Contains(metadata, cluster.FieldManager) || strings.Contains(metadata, "lent-") {
		o.check(fmt.Errorf("a release leaves\n%v\nwant the spec\n%v", got.Object, want.Object["spec"]))
	}
	if t.Failed() {
		t.FailNow()
	}
}

func pick[T any](o *order, of ...T) T { return of[o.IntN(len(of))] }

func (o *order) tell(format string, args ...any) {
	o.story = append(o.story, fmt.Sprintf(format, args...))
}

func (o *order) check(err error) {
	if err != nil && !o.t.Failed() {
		o.t.Errorf("%v\nafter\n%s", err, strings.Join(o.story, "\n"))
	}
}

// wrote checks the error of a writer, which may crash or lose against the others.
func (o *order) wrote(err error) {
	if !errors.Is(err, errCrash) && schemas.CodeOf(err) != schemas.CodeConflict {
		o.check(err)
	}
}

func (o *order) must(object *unstructured.Unstructured, err error) *unstructured.Unstructured {
	if o.check(err); err != nil {
		return o.manifest.Object()
	}
	return object
}

func (o *order) get() *unstructured.Unstructured {
	return o.must(o.objects.Get(o.t.Context(), "web", metav1.GetOptions{}))
}

func (o *order) live() *cluster.Autoscaler {
	return &cluster.Autoscaler{Resource: o.manifest.Resource(), Object: o.get()}
}

// seen returns the autoscaler as a writer knows it, which may be outdated.
func (o *order) seen() (*cluster.Autoscaler, *cluster.Autoscalers) {
	if o.cached == nil || o.IntN(5) > 0 {
		o.cached = o.get()
	}
	all := cluster.NewAutoscalers()
	all.Add(o.manifest.Resource(), o.cached)
	return all.All()[0], all
}

// disturb lets a writer crash before any write, or be overtaken by any step.
func (o *order) disturb(next http.RoundTripper) http.RoundTripper {
	return Transport(func(q *http.Request) (*http.Response, error) {
		if q.Method == http.MethodPatch {
			switch n := o.IntN(8); {
			case n == 0:
				o.tell("  crash")
				return nil, errCrash
			case n <= 2 && o.left > 0:
				o.tell("  meanwhile:")
				o.step()
			}
			o.tell("  write")
		}
		return next.RoundTrip(q)
	})
}

func (o *order) step() {
	o.left--
	if o.events != nil && o.events.IntN(4) == 0 {
		o.schedule()
	}
	switch ctx := o.t.Context(); o.IntN(16) {
	case 0, 1, 2:
		o.decide()
	case 3, 4, 5:
		o.tick(pick(o, time.Second, time.Second, 6*time.Minute, time.Hour))
	case 6:
		_, all := o.seen()
		floor := schemas.LiveFloor{Replicas: pick[int32](o, 0, 5, 9)}
		o.tell("live floor %d", floor.Replicas)
		_, err := bind.SetLiveFloors(ctx, o.writer, all, o.now, map[schemas.ComponentID]schemas.LiveFloor{o.manifest.Component(): floor})
		o.wrote(err)
	case 7, 8, 9:
		o.edit()
		o.deploy()
	case 10:
		for range pick(o, 1, 1, 1, 1, 1, 7) { // which is a contest
			o.deploy()
			o.tick(time.Second)
		}
	case 11, 12:
		o.echo()
	case 13, 14:
		o.restore()
	case 15:
		a, _ := o.seen()
		o.tell("release")
		o.wrote(bind.Release(ctx, o.writer, a))
	}
}

func (o *order) tick(after time.Duration) {
	o.now = o.now.Add(after)
	o.tell("tick after %s", after)
	_, all := o.seen()
	_, err := bind.NewKeeper(o.writer).Reconcile(o.t.Context(), all, o.now, Keep)
	o.wrote(err)
}

func (o *order) decide() {
	d := o.manifest.Decision(pick[int32](o, 0, 3, 5, 7, 9), o.now)
	d.Policy.TunedTarget, d.Policy.TunedWindow = pick(o, 0, .75, .85), pick[int32](o, 0, 45, 75)
	d.Live = pick(o, nil, &schemas.Live{MaxReplicas: 9})
	if o.IntN(2) == 0 {
		d.Moves = schemas.Moves{{From: o.now.Add(5 * time.Minute), MinReplicas: pick[int32](o, 0, 3, 9)}}
	}
	o.tell("decide %d %v, target %v, window %d, live %t", d.MinReplicas, d.Moves, d.Policy.TunedTarget, d.Policy.TunedWindow, d.Live != nil)
	a, _ := o.seen()
	o.wrote(Decide(o.t.Context(), o.writer, a, d))
}

// schedule begins, moves or ends the floor of a ScalingEvent, which may outlast the decision.
func (o *order) schedule() {
	a, all := o.seen()
	var floors []bind.EventFloor
	replicas, lasts := pick[int32](o, 0, 3, 5, 9, 9), pick(o, 5*time.Minute, 3*time.Hour)
	if replicas > 0 {
		floors = []bind.EventFloor{{Component: o.manifest.Component(), Autoscaler: a, Replicas: replicas, Event: "shop/sale", Until: o.now.Add(lasts), Before: 2}}
	}
	o.tell("event floor %d for %s", replicas, lasts)
	_, err := bind.NewKeeper(o.writer).SetEventFloors(o.t.Context(), all, o.now, floors)
	o.wrote(err)
}

// edit changes the manifest.
func (o *order) edit() {
	m := &o.manifest
	if least := pick[int32](o, 0, 2, 2, 4, 6); least > 0 || !o.orphaned {
		m.Min = least
	}
	if window := pick[int32](o, 0, 0, 30, 300); window > 0 || !o.orphaned {
		m.Window = window
	}
	m.Max, m.Target = pick[int32](o, 7, 11), pick[int32](o, 50, 60, 90)
	if m.Min == 0 && !o.admitted { // the API server refuses a maximum below the floor that comes alone
		m.Max = 11
	}
}

func (o *order) deploy() {
	o.tell("deploy %+v", o.manifest)
	if !o.admitted {
		o.send(o.manifest)
		return
	}
	before := o.live()
	after := cluster.Autoscaler{Resource: before.Resource, Object: o.send(o.manifest)}
	floor, _, _ := before.Floor()
	// A number that is on record as the user's own is no floor.
	if got, _ := after.Live(); got < min(floor, o.manifest.Max) && fmt.Sprint(floor) != before.Object.GetAnnotations()[cluster.AnnotationUserMinReplicas] {
		o.check(fmt.Errorf("the floor of %d dips to %d", floor, got))
	}
}

// echo deploys the live values in place of those in the manifest, as a tool that ignores differences.
func (o *order) echo() {
	m, a := o.manifest, o.live()
	if o.tool == "replace" && !o.admitted { // it would remove the record and leave our values
		return
	}
	if m.Min > 0 {
		m.Min, _ = a.Live()
	}
	if o.IntN(2) == 0 {
		if m.Target, _ = a.LiveTarget(); m.Window > 0 {
			m.Window, _ = a.LiveWindow()
		}
	}
	o.tell("echo %+v", m)
	o.send(m)
}

func (o *order) send(m Manifest) *unstructured.Unstructured {
	ctx, object := o.t.Context(), m.Object()
	switch o.tool {
	case "apply":
		// Without admission, self-scaling claims a field between its two requests.
		return o.must(o.objects.Apply(ctx, m.Name, object, metav1.ApplyOptions{FieldManager: "tool", Force: !o.admitted || o.orphaned}))
	case "replace":
		object.SetResourceVersion(o.get().GetResourceVersion())
		return o.must(o.objects.Update(ctx, object, metav1.UpdateOptions{FieldManager: "tool"}))
	}
	spec := object.Object["spec"].(map[string]any)
	for _, name := range []string{"minReplicas", "minReplicaCount", "behavior"} {
		if _, ok := spec[name]; !ok {
			spec[name] = nil
		}
	}
	data, err := json.Marshal(object)
	o.check(err)
	return o.must(o.objects.Patch(ctx, m.Name, types.MergePatchType, data, metav1.PatchOptions{FieldManager: "tool"}))
}

// restore deletes the autoscaler, and creates it from a new or an older backup.
func (o *order) restore() {
	if o.backup == nil || o.IntN(2) == 0 {
		a := o.live()
		// That a server-side apply has left a field out is at first only in managedFields.
		least, window := a.Object.GetAnnotations()[cluster.AnnotationUserMinReplicas+"-by"], a.Object.GetAnnotations()[cluster.AnnotationUserWindow]
		if o.manifest.Min == 0 && least != "" || o.manifest.Window == 0 && strings.Contains(window, " ") {
			return
		}
		o.tell("back up")
		o.backup, o.saved = a.Object, o.manifest
		o.backup.SetResourceVersion("")
		o.backup.SetUID("")
		o.backup.SetManagedFields(nil)
	}
	o.tell("restore")
	o.check(o.objects.Delete(o.t.Context(), "web", metav1.DeleteOptions{}))
	o.must(o.objects.Create(o.t.Context(), o.backup, metav1.CreateOptions{FieldManager: "restore"}))
	o.manifest, o.orphaned = o.saved, o.tool == "apply"
}

// Rare are the seeds of orders that are too rare for a short run. In each, a writer crashes after the request
// that brings a behavior, there is no admission, and a deployment with a window of its own follows.
var Rare = []uint64{
	5673, 11675, 17604, 19489, 20648, 27691, 34693, 40032, 44853, 50467, 61276, 64676,
	66263, 67204, 74655, 75255, 78454, 80023, 81259, 83209, 85414, 88856, 89493, 93807,
}
