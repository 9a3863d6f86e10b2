package loan

import (
	"encoding/json"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// defaultBehavior is what an API server adds to a behavior that has only a window.
const defaultBehavior = `{"scaleDown":{"policies":[{"periodSeconds":15,"type":"Percent","value":100}],"selectPolicy":"Max"},` +
	`"scaleUp":{"policies":[{"periodSeconds":15,"type":"Pods","value":4},{"periodSeconds":15,"type":"Percent","value":100}],"selectPolicy":"Max","stabilizationWindowSeconds":0}}`

// OnlyWindow reports whether nobody has asked for anything in the behavior but the window. After a restore
// from a backup, only the values tell.
func OnlyWindow(o *unstructured.Unstructured) bool {
	claimed := false
	for _, e := range entries(o) {
		if e.name() == Manager {
			continue
		}
		claimed = claimed || e.has(claimOf("spec", "behavior"))
		for _, path := range [][]string{{"scaleUp"}, {"scaleDown", "policies"}, {"scaleDown", "selectPolicy"}} {
			if e["operation"] == "Apply" && e.has(claimOf(append([]string{"spec", "behavior"}, path...)...)) {
				return false
			}
		}
	}
	return !claimed || bare(o)
}

// bare reports whether the behavior has only defaults beside the window.
func bare(o *unstructured.Unstructured) bool {
	behavior, _, _ := unstructured.NestedMap(o.Object, "spec", "behavior")
	unstructured.RemoveNestedField(behavior, "scaleDown", "stabilizationWindowSeconds")
	rest, _ := json.Marshal(behavior) // it was JSON before
	return slices.Contains([]string{defaultBehavior, `{"scaleDown":{}}`, `{"scaleDown":null}`}, string(rest))
}

// hollow reports whether a behavior without a window is what a window of self-scaling has left. Between its
// two requests, self-scaling claims the behavior that it has brought. So it stays when a server-side apply
// removes the window.
func hollow(o *unstructured.Unstructured) bool {
	return bare(o) && !slices.ContainsFunc(entries(o), func(e entry) bool {
		return e.name() != Manager && e["operation"] == "Apply" && e.has(claimOf("spec", "behavior"))
	})
}
