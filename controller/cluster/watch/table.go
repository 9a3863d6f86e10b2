package watch

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	apiwatch "k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// renewal is the shortest duration of a watch. The longest is twice as long.
const renewal = time.Minute

// table is the copy of one resource in one namespace or, if that is empty, in
// all. A reflector of client-go fills it.
type table[T any] struct {
	name     string
	in       string // the namespace
	objects  dynamic.ResourceInterface
	list     func(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error)
	optional bool // a cluster may lack the resource
	keep     func(*unstructured.Unstructured) T
	same     func(a, b T) bool
	changed  func()
	clock    clock.PassiveClock
	log      *slog.Logger

	mu    sync.Mutex
	rows  map[string]T // by namespace/name
	alive time.Time    // the last sign that the rows are up to date; zero before the first one
	// refusal is the answer to the last list if that was forbidden, as it is after the deletion of the namespace.
	refusal error
}

var (
	_ cache.ReflectorStore         = (*table[int])(nil)
	_ cache.ResourceVersionUpdater = (*table[int])(nil)
)

// lister lists the objects of a resource in a namespace.
type lister func(context.Context, schema.GroupVersionResource, string, metav1.ListOptions) (*unstructured.UnstructuredList, error)

func newTable[T any](client *cluster.Client, objects lister, resource schema.GroupVersionResource, namespace string, opts Options, keep func(*unstructured.Unstructured) T, same func(a, b T) bool) *table[T] {
	name := resource.Resource
	if namespace != "" {
		name += " in " + namespace
	}
	list := func(ctx context.Context, opts metav1.ListOptions) (*unstructured.UnstructuredList, error) {
		return objects(ctx, resource, namespace, opts)
	}
	return &table[T]{
		name: name, in: namespace, objects: client.Dynamic.Resource(resource).Namespace(namespace), list: list,
		keep: keep, same: same, changed: opts.Changed, clock: opts.Clock, log: opts.Log,
	}
}

// each calls visit for every row. If the rows may be outdated, it returns false
// and visits none.
func (t *table[T]) each(visit func(name string, row T)) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.alive.IsZero() || t.clock.Since(t.alive) > Lag {
		return false
	}
	for name, row := range t.rows {
		visit(name, row)
	}
	return true
}

// refused returns the refusal of the last list, or nil.
func (t *table[T]) refused() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.refusal
}

func (t *table[T]) setRefusal(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.refusal = err
}

// run updates the table until ctx ends. After a refusal, it tries again, because the right may come back.
func (t *table[T]) run(ctx context.Context) {
	defer t.setRefusal(nil)
	var once sync.Once
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		t.follow(ctx, func(err error) {
			once.Do(func() {
				t.log.Warn("no right to watch: it is listed every minute instead", "resource", t.name, "error", err)
			})
		})
	}, renewal)
}

// follow updates the table until ctx ends or the server denies a list or a watch.
func (t *table[T]) follow(ctx context.Context, tell func(error)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer t.forget()
	refused := func(err error) {
		tell(err)
		cancel()
	}
	t.setRefusal(nil)
	reflector := cache.NewReflectorWithOptions(&cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, opts metav1.ListOptions) (runtime.Object, error) {
			// Any version allows an outdated list. With that of an expired watch, the server would return the objects
			// of that time again and again, until etcd forgets them.
			opts.ResourceVersion = ""
			list, err := t.list(ctx, opts)
			if t.optional && apierrors.IsNotFound(err) {
				// The list has no resourceVersion, so a later watch begins with the objects
				// that exist then.
				return &unstructured.UnstructuredList{}, nil
			}
			if apierrors.IsForbidden(err) {
				t.setRefusal(cluster.Error("list "+t.name, err))
				refused(err)
			}
			return list, err
		},
		WatchFuncWithContext: func(ctx context.Context, opts metav1.ListOptions) (apiwatch.Interface, error) {
			if opts.SendInitialEvents != nil { // this asks for a list in the watch; client-go then uses a separate list
				return nil, apierrors.NewBadRequest("objects are listed, then watched")
			}
			seconds := int64(renewal.Seconds() * (1 + rand.Float64()))
			opts.TimeoutSeconds = &seconds
			w, err := t.objects.Watch(ctx, opts)
			switch {
			case err == nil:
				t.sign()
			case t.optional && apierrors.IsNotFound(err):
				t.sign()
				return pause(time.Duration(seconds) * time.Second), nil
			case cluster.IsForbidden(err):
				refused(err)
			}
			return w, err
		},
	}, nil, t, cache.ReflectorOptions{Name: t.name, TypeDescription: t.name})
	reflector.WatchListPageSize = cluster.PageSize
	reflector.RunWithContext(ctx)
}

// pause returns a watch without events that ends after a time.
func pause(d time.Duration) apiwatch.Interface {
	nothing := make(chan apiwatch.Event)
	time.AfterFunc(d, func() { close(nothing) })
	return apiwatch.NewProxyWatcher(nothing)
}

// sign records that the rows are up to date.
func (t *table[T]) sign() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.alive.IsZero() {
		t.alive = t.clock.Now()
	}
}

func (t *table[T]) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows, t.alive = nil, time.Time{}
}

// Replace implements [cache.ReflectorStore]. It replaces the rows with a list.
func (t *table[T]) Replace(list []any, _ string) error {
	rows := make(map[string]T, len(list))
	for _, x := range list {
		o, err := object(x)
		if err != nil {
			return err
		}
		rows[key(o)] = t.keep(o)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows, t.alive = rows, t.clock.Now()
	t.changed()
	return nil
}

// Add implements [cache.ReflectorStore].
func (t *table[T]) Add(x any) error {
	o, err := object(x)
	if err != nil {
		return err
	}
	row := t.keep(o)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rows == nil {
		return nil
	}
	old, known := t.rows[key(o)]
	t.rows[key(o)] = row
	if !known || !t.same(old, row) {
		t.changed()
	}
	return nil
}

// Update implements [cache.ReflectorStore].
func (t *table[T]) Update(x any) error { return t.Add(x) }

// Delete implements [cache.ReflectorStore].
func (t *table[T]) Delete(x any) error {
	o, err := object(x)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.rows, key(o))
	t.changed()
	return nil
}

// UpdateResourceVersion implements [cache.ResourceVersionUpdater]. It is called
// for every change and every bookmark.
func (t *table[T]) UpdateResourceVersion(string) { t.sign() }

// Resync implements [cache.ReflectorStore]. It is never called.
func (t *table[T]) Resync() error { return nil }

func object(x any) (*unstructured.Unstructured, error) {
	o, ok := x.(*unstructured.Unstructured)
	if !ok {
		return nil, fmt.Errorf("an object is a %T", x)
	}
	return o, nil
}

func key(o *unstructured.Unstructured) string { return o.GetNamespace() + "/" + o.GetName() }
