// Package policyspec converts between the list of components in a ScalingPolicy and the map that the REST API has.
package policyspec

import (
	"maps"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// ByName returns the settings of each component.
func ByName(list []v1alpha1.ComponentSettings) map[string]schemas.Settings {
	out := map[string]schemas.Settings{}
	for i := range list {
		out[list[i].Name] = list[i].Settings
	}
	return out
}

// List returns the wanted components. Those of an earlier list stay in their order, and new ones come after them.
func List(wanted map[string]schemas.Settings, earlier []v1alpha1.ComponentSettings) (out []v1alpha1.ComponentSettings) {
	var names []string
	for i := range earlier {
		names = append(names, earlier[i].Name)
	}
	left := maps.Clone(wanted)
	for _, name := range append(names, slices.Sorted(maps.Keys(wanted))...) {
		if settings, ok := left[name]; ok {
			out = append(out, v1alpha1.ComponentSettings{Name: name, Settings: settings})
			delete(left, name)
		}
	}
	return out
}
