// Package watch keeps a copy of the autoscalers of a cluster and of the policies of its
// services. [Cache.Run] lists each resource once, and then watches its changes. Reading
// the copy needs no request.
//
// The copy lags behind the API server, usually by milliseconds. Use it to find out what
// to do. Before you write an object, read it again, or send its resourceVersion so that
// the API server refuses an outdated change. If the copy has received nothing for [Lag],
// the cache returns nothing, and the caller lists the objects instead. Watches are
// renewed every one to two minutes, so the copy receives something even if no object
// changes.
//
// Watches count against the request limit of their client: one at the beginning, and one
// at each renewal.
package watch

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/namespaces"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// Lag is the time after the last event of a watch for which a copy is valid.
const Lag = 3 * time.Minute

// Options configure a [Cache]. The zero value works.
type Options struct {
	Namespaces []string           // the default is all
	Changed    func()             // called when an autoscaler or a policy has changed; must not block; optional
	Clock      clock.PassiveClock // the default is the real one
	Log        *slog.Logger       // the default discards everything
}

// Cache is a copy of the autoscalers and policies.
type Cache struct {
	log         *slog.Logger
	namespaces  []string
	autoscalers map[schema.GroupVersionResource][]*table[*unstructured.Unstructured]
	policies    []*table[policy]
	all         []interface{ run(context.Context) }
}

// policy is a policy, or the error if it is not valid.
type policy struct {
	policy *v1alpha1.ScalingPolicy
	err    error
}

// New returns an empty cache. [Cache.Run] fills it.
func New(client *cluster.Client, opts Options) *Cache {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Changed == nil {
		opts.Changed = func() {}
	}
	if len(opts.Namespaces) == 0 {
		opts.Namespaces = []string{""}
	}
	c := &Cache{log: opts.Log, namespaces: opts.Namespaces, autoscalers: map[schema.GroupVersionResource][]*table[*unstructured.Unstructured]{}}
	for _, namespace := range opts.Namespaces {
		for _, resource := range []schema.GroupVersionResource{cluster.HPAResource, cluster.ScaledObjectResource, cluster.VPAResource} {
			t := newTable(client, client.SharedObjects, resource, namespace, opts, trim, sameAutoscaler)
			t.optional = resource != cluster.HPAResource
			c.autoscalers[resource] = append(c.autoscalers[resource], t)
			c.all = append(c.all, t)
		}
		// Policies share nothing, because their conditions are compared as a whole.
		t := newTable(client, client.Objects, v1alpha1.GroupVersionResource, namespace, opts, decode, samePolicy)
		c.policies = append(c.policies, t)
		c.all = append(c.all, t)
	}
	return c
}

// trim removes the fields that self-scaling does not read. They are between a third and
// nearly all of an autoscaler.
func trim(o *unstructured.Unstructured) *unstructured.Unstructured {
	unstructured.RemoveNestedField(o.Object, "status")
	cluster.Trim(o)
	cluster.Share(o)
	return o
}

// sameAutoscaler reports whether two versions of an autoscaler differ at most in their
// status.
func sameAutoscaler(a, b *unstructured.Unstructured) bool {
	return reflect.DeepEqual(a.Object["spec"], b.Object["spec"]) && maps.Equal(a.GetAnnotations(), b.GetAnnotations()) &&
		maps.Equal(a.GetLabels(), b.GetLabels())
}

func decode(o *unstructured.Unstructured) policy {
	p, err := cluster.DecodePolicy(o)
	return policy{p, err}
}

func samePolicy(a, b policy) bool {
	return a.err == nil && b.err == nil && reflect.DeepEqual(a.policy.Spec, b.policy.Spec) && maps.Equal(a.policy.Annotations, b.policy.Annotations)
}

// Run updates the copy until ctx ends. It may then be called again, and lists everything
// again.
func (c *Cache) Run(ctx context.Context) {
	var all sync.WaitGroup
	for _, t := range c.all {
		all.Go(func() { t.run(ctx) })
	}
	all.Wait()
}

// Autoscalers returns the autoscalers of the workloads. It returns false if there is no
// valid copy. The objects must not be changed, and have no status.
func (c *Cache) Autoscalers() (*cluster.Autoscalers, bool) {
	out := cluster.NewAutoscalers()
	for _, tables := range c.autoscalers {
		maps.Copy(out.Unread(), refusals(tables))
	}
	if namespaces.Unread(out.Unread()).All(c.namespaces) != nil {
		return nil, false
	}
	for resource, tables := range c.autoscalers {
		for _, t := range tables {
			if out.Unread()[t.in] == nil && !t.each(func(_ string, o *unstructured.Unstructured) { out.Add(resource, o) }) {
				return nil, false
			}
		}
	}
	return out, true
}

// refusals returns the namespaces whose tables may not be listed.
func refusals[T any](tables []*table[T]) namespaces.Unread {
	out := namespaces.Unread{}
	for _, t := range tables {
		if err := t.refused(); err != nil {
			out[t.in] = err
		}
	}
	return out
}

// Policies returns the policies, like [cluster.Client.Policies]. It returns false if
// there is no valid copy. Their specs must not be changed.
func (c *Cache) Policies() (p cluster.Policies, unreadable map[string]error, ok bool) {
	all, unreadable, ok := c.ListPolicies()
	if !ok {
		return nil, nil, false
	}
	return cluster.NewPolicies(all), unreadable, true
}

// ListPolicies is like [Cache.Policies], but also returns the policies that have no effect.
func (c *Cache) ListPolicies() (p []*v1alpha1.ScalingPolicy, unreadable map[string]error, ok bool) {
	unreadable = map[string]error{}
	unread := refusals(c.policies)
	if unread.All(c.namespaces) != nil {
		return nil, nil, false
	}
	for _, t := range c.policies {
		if refusal := unread[t.in]; refusal != nil {
			unreadable[t.in+"/"] = refusal
			continue
		}
		ok := t.each(func(name string, x policy) {
			if x.err != nil {
				unreadable[name] = x.err
				return
			}
			own := *x.policy // a caller that writes a status replaces it
			p = append(p, &own)
		})
		if !ok {
			return nil, nil, false
		}
	}
	return p, unreadable, true
}
