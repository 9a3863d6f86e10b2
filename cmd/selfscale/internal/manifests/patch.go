package manifests

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Op is an operation of a JSON patch (RFC 6902).
type Op struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// Patch changes an object, and fails if what it was made from has changed.
type Patch struct {
	Of *Object
	// Ops are for an API server. Undo takes them back.
	Ops, Undo []Op
	// ForManifest is the same patch for the manifest, if that spells something in another way.
	ForManifest []Op
	// OldVersion is the API version of the manifest if that has no fields for the patch, and otherwise "".
	OldVersion string
}

// PatchContainer returns the patch that sets fields of a container, by their paths below its resources.
func (o *Object) PatchContainer(container int, values map[string]any) *Patch {
	base := fmt.Sprintf("/spec/template/spec/containers/%d/", container)
	tested, set := []string{base + "name", base + "resources"}, map[string]any{}
	if o.live() { // another release may need more memory; the image of a manifest is often replaced on its way
		tested = append(tested, base+"image")
	}
	for field, v := range values {
		set[base+"resources/"+field] = v
	}
	return o.patch(tested, set, true)
}

// PatchAutoscaler returns the patch that sets fields of an autoscaler, by their paths.
func (o *Object) PatchAutoscaler(values map[string]any) *Patch {
	if o.GetKind() != "ScaledObject" {
		_, defaulted := at(o.Object, "/spec/behavior") // an API server completes it
		p := o.patch([]string{"/spec"}, values, !o.Partial && (o.live() || !defaulted))
		if version, _ := o.written["apiVersion"].(string); version != "" && version != o.GetAPIVersion() && !o.live() {
			p.forOldManifest(version, values)
		}
		return p
	}
	// The metadata of a trigger may have a password, which must not get into a patch.
	tested := []string{"/spec/scaleTargetRef/name", "/spec/minReplicaCount", "/spec/maxReplicaCount", "/spec/advanced", "/metadata/generation"}
	for _, field := range slices.Sorted(maps.Keys(values)) {
		if trigger, _, ok := strings.Cut(field, "/metadata/"); ok {
			tested = append(tested, trigger+"/type", trigger+"/metadata/query", field)
		}
	}
	p := o.patch(tested, values, o.live()) // KEDA adds empty fields
	if o.live() {                          // any change has another generation
		return p
	}
	p.Ops = testAbsent(o.Object, p.Ops)
	p.ForManifest = testAbsent(o.written, p.ForManifest)
	return p
}

// forOldManifest spells the patch of an HPA for a manifest of an earlier API version.
func (p *Patch) forOldManifest(version string, values map[string]any) {
	old := map[string]any{}
	for field, v := range values {
		switch {
		case field == "/spec/minReplicas", field == "/spec/maxReplicas", version == "autoscaling/v2beta2":
			old[field] = v
		case version == "autoscaling/v1" && strings.HasSuffix(field, "/averageUtilization"):
			old["/spec/targetCPUUtilizationPercentage"] = v
		default:
			p.OldVersion = version
			return
		}
	}
	if p.ForManifest, _ = operations(p.Of.written, []string{"/spec"}, old, false); p.ForManifest == nil {
		p.OldVersion = version
	}
}

// testAbsent puts a test before each operation that adds a field which the object lacks. Otherwise that
// operation would replace what somebody has put there since. To Kubernetes, a missing field equals null.
func testAbsent(object map[string]any, ops []Op) (out []Op) {
	for _, op := range ops {
		_, exists := at(object, op.Path)
		_, parentExists := at(object, path.Dir(op.Path))
		if op.Op == "add" && parentExists && !exists {
			out = append(out, Op{"test", op.Path, json.RawMessage("null")})
		}
		out = append(out, op)
	}
	return out
}

// patch tests fields and sets others. Whole says that the tested fields have nothing that the object lacks.
func (o *Object) patch(tested []string, values map[string]any, whole bool) *Patch {
	p := &Patch{Of: o}
	p.Ops, p.Undo = operations(o.Object, tested, values, whole)
	if o.written != nil && !o.live() && o.written["apiVersion"] == o.GetAPIVersion() {
		if ops, _ := operations(o.written, tested, values, whole); !reflect.DeepEqual(ops, p.Ops) {
			p.ForManifest = ops
		}
	}
	return p
}

// operations returns those that test and set fields of an object, and those that undo them. Both are
// nil if a field is in a list that the object lacks.
func operations(object map[string]any, tested []string, values map[string]any, whole bool) (ops, undo []Op) {
	for _, field := range tested {
		ops = append(ops, tests(object, field, whole)...)
	}
	added := map[string]bool{}
	for _, field := range slices.Sorted(maps.Keys(values)) {
		for end := range len(field) + 1 {
			if end == 0 || end < len(field) && field[end] != '/' {
				continue
			}
			// A patch must add the parents of a field before the field.
			here, value := field[:end], values[field]
			old, exists := at(object, here)
			if end < len(field) {
				if exists || added[here] {
					continue
				}
				if _, err := strconv.Atoi(path.Base(here)); err == nil {
					return nil, nil
				}
				added[here], value = true, map[string]any{}
			}
			ops = append(ops, Op{"add", here, value})
			if exists {
				undo = append(undo, Op{"add", here, old})
			} else {
				undo = append(undo, Op{Op: "remove", Path: here})
			}
		}
	}
	slices.Reverse(undo)
	return ops, undo
}

// tests returns the tests that a field is as in an object: one for the whole field, or one for each value in it.
func tests(object map[string]any, field string, whole bool) (ops []Op) {
	value, exists := at(object, field)
	if fields, ok := value.(map[string]any); ok && !whole {
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			ops = append(ops, tests(object, field+"/"+name, false)...)
		}
	} else if exists {
		ops = append(ops, Op{"test", field, value})
	}
	return ops
}

// at returns the value at a path, and whether there is one.
func at(value any, field string) (any, bool) {
	for name := range strings.SplitSeq(field[1:], "/") {
		list, _ := value.([]any)
		if i, err := strconv.Atoi(name); err == nil && i < len(list) {
			value = list[i]
		} else {
			fields, _ := value.(map[string]any)
			value = fields[name]
		}
	}
	return value, value != nil
}

// JSON spells operations with one on each line. The result is YAML, too.
func JSON(ops []Op) string {
	lines := make([]string, len(ops))
	for i, op := range ops {
		data, _ := json.Marshal(op) // its values were JSON before, or are strings and numbers
		lines[i] = "  " + string(data)
	}
	return "[\n" + strings.Join(lines, ",\n") + "\n]\n"
}

// YAML spells operations as a list with one on each line.
func YAML(ops []Op) string {
	var out strings.Builder
	for _, op := range ops {
		value, _ := json.Marshal(op.Value) // as in JSON
		fmt.Fprintf(&out, "- {op: %s, path: %s, value: %s}\n", op.Op, op.Path, value)
	}
	return out.String()
}
