package cluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/lru"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
)

// This file keeps only one copy of what many objects of a cluster have in common. Nobody may change it.

// parts has parts of objects, by their JSON.
var parts = lru.New(512)

// share replaces a part of an object with an equal one of an earlier object.
func share(parent map[string]any, name string) {
	if parent[name] == nil {
		return
	}
	text, _ := json.Marshal(parent[name]) // it was JSON before
	if known, ok := parts.Get(string(text)); ok {
		parent[name] = known
	} else {
		parts.Add(string(text), parent[name])
	}
}

// Share makes an autoscaler share what is the same in most of them, which is over half of each. Its
// conditions keep only their type and status. Nobody may change it afterwards.
func Share(o *unstructured.Unstructured) {
	for _, entry := range loan.MapsAt[map[string]any](o, "metadata", "managedFields") {
		share(entry, "fieldsV1")
	}
	spec, _ := o.Object["spec"].(map[string]any)
	share(spec, MetricsField)
	share(spec, BehaviorField)
	for _, condition := range loan.MapsAt[map[string]any](o, "status", "conditions") {
		maps.DeleteFunc(condition, func(name string, _ any) bool { return name != "type" && name != "status" })
	}
	status, _ := o.Object["status"].(map[string]any)
	share(status, "conditions")
}

// footprints has footprints by their text. A cluster has few sizes of pods.
var footprints = lru.New(512)

// shared returns an equal footprint of an earlier pod, or this one.
func (f *footprint) shared() *footprint {
	text := fmt.Sprintf("%+v", *f)
	if known, ok := footprints.Get(text); ok {
		return known.(*footprint)
	}
	footprints.Add(text, f)
	return f
}

// shareWith takes what is equal from another pod of the same owner.
func (p *Pod) shareWith(other *Pod) {
	if p.Owner == nil || !reflect.DeepEqual(p.Owner, other.Owner) {
		return
	}
	p.Owner = other.Owner
	shareMap(&p.Labels, other.Labels)
	shareMap(&p.Requests, other.Requests)
	shareMap(&p.Limits, other.Limits)
	if p.Component == other.Component {
		p.Component = other.Component // its texts
	}
	if reflect.DeepEqual(p.placement, other.placement) {
		p.placement = other.placement
	}
}

func shareMap[M ~map[K]V, K, V comparable](m *M, other M) {
	if maps.Equal(*m, other) {
		*m = other
	}
}
