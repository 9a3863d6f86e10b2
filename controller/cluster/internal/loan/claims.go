package loan

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// A server-side apply fails if it changes a field that another field manager claims. So nobody claims a
// borrowed field: in managedFields, each claim "f:minReplicas" becomes "f:lent-minReplicas". No such
// field exists, so no tool sees a difference. The next apply of that manager replaces all its claims. If
// it then has neither of the two, its manifest no longer has the field.

// Manager is the field manager of self-scaling.
const Manager = "self-scaling"

// warningManager names an entry in which the chart's mutating policy notes what its validating policy warns
// of. It claims no real field, and goes with the next write.
const warningManager = "self-scaling-warning"

// entry is an entry of managedFields.
type entry map[string]any

func entries(o *unstructured.Unstructured) []entry {
	return MapsAt[entry](o, "metadata", "managedFields")
}

// MapsAt returns the maps in a list of an object, and no copies.
func MapsAt[M ~map[string]any](o *unstructured.Unstructured, path ...string) []M {
	field, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
	list, _ := field.([]any)
	out := make([]M, 0, len(list))
	for _, x := range list {
		if m, ok := x.(map[string]any); ok {
			out = append(out, m)
		}
	}
	return out
}

func (e entry) name() string {
	name, _ := e["manager"].(string)
	return name
}

// applies reports whether the entry is that of a server-side apply, with a name that a record can have.
func (e entry) applies() bool {
	return e["operation"] == "Apply" && e["subresource"] == nil && !strings.Contains(e.name(), " ")
}

func (e entry) has(claim []string) bool {
	_, ok, _ := unstructured.NestedFieldNoCopy(e, claim...)
	return ok
}

func (e entry) add(claim []string) {
	if !e.has(claim) {
		_ = unstructured.SetNestedMap(e, map[string]any{}, claim...) // claims are maps of maps
	}
}

// drop removes a claim, and reports whether it was there. It also removes maps that become empty,
// because an empty map claims the whole field.
func (e entry) drop(claim []string) bool {
	next, ok := e[claim[0]].(map[string]any)
	if !ok || len(claim) > 1 && !entry(next).drop(claim[1:]) {
		return false
	}
	if len(claim) == 1 || len(next) == 0 {
		delete(e, claim[0])
	}
	return true
}

func claimOf(path ...string) []string {
	out := append(make([]string, 0, len(path)+1), "fieldsV1")
	for _, name := range path {
		out = append(out, "f:"+name)
	}
	return out
}

// spellings returns the claim to the field, and the form that it has while the field is borrowed.
func (f Field) spellings(o *unstructured.Unstructured) (plain, lent []string) {
	path := f.Path(o)
	plain = claimOf(path...)
	path[len(path)-1] = "lent-" + path[len(path)-1]
	return plain, claimOf(path...)
}

// lentInFormat2 is the claim that stands for a lent minimum in records of format 2.
var lentInFormat2 = claimOf("metadata", "annotations", Floor.OwnMark())

// claims are the claims of others to one field.
type claims struct {
	applied, lent, without []string // the managers that apply, by their claim
	managed, anyLent       bool     // of all managers
	earlier                bool     // the record is of format 1 or 2, which were applied
}

func (f Field) claims(o *unstructured.Unstructured) (c claims) {
	plain, lent := f.spellings(o)
	for _, e := range entries(o) {
		list := &c.without
		switch {
		case e.name() == Manager:
			c.earlier = c.earlier || e.applies()
			continue
		case e.has(plain):
			list, c.managed = &c.applied, true
		case e.has(lent), f == Floor && e.applies() && e.has(lentInFormat2):
			list, c.anyLent = &c.lent, true
		}
		if e.applies() {
			*list = append(*list, e.name())
		}
	}
	slices.Sort(c.applied)
	return c
}

// appliers returns who applies the user's value, given the names on record. Dropped means that all of
// them have since applied a manifest without the field, and that nobody else has set it.
func (c *claims) appliers(recorded []string) (by []string, dropped bool) {
	by = slices.Clone(c.applied)
	for _, name := range recorded {
		if c.earlier || !slices.Contains(c.without, name) {
			by = append(by, name)
		}
	}
	if len(by) == 0 && c.earlier {
		by = c.lent
	}
	slices.Sort(by)
	return slices.Compact(by), len(recorded) > 0 && len(by) == 0 && !c.managed && !c.anyLent
}

// Appliers returns the managers that claim the field by a server-side apply.
func (f Field) Appliers(o *unstructured.Unstructured) []string { return f.claims(o).applied }

// Lent reports whether a claim to the field is lent.
func (f Field) Lent(o *unstructured.Unstructured) bool {
	_, lent := f.spellings(o)
	return slices.ContainsFunc(entries(o), func(e entry) bool { return e.has(lent) })
}

// Claimed reports whether self-scaling claims a part of the spec.
func Claimed(o *unstructured.Unstructured) bool {
	return slices.ContainsFunc(entries(o), func(e entry) bool { return e.name() == Manager && e.has(claimOf("spec")) })
}

// Lend turns each claim to the field into a lent one. It changes the object.
func (f Field) Lend(o *unstructured.Unstructured) {
	plain, lent := f.spellings(o)
	for _, e := range entries(o) {
		if e.drop(plain) {
			e.add(lent)
		}
	}
}

// Disclaim removes the claims of self-scaling to the spec. It changes the object.
func Disclaim(o *unstructured.Unstructured) {
	for _, e := range entries(o) {
		if e.name() == Manager {
			unstructured.RemoveNestedField(e, claimOf("spec")...)
		}
	}
}

// Claim says who has a claim to a field, and whether it is lent.
type Claim struct {
	By   []string
	Lent bool
}

// Managers returns the managedFields of an autoscaler with these claims. self-scaling claims the
// annotations in marks, and nothing else.
func Managers(o *unstructured.Unstructured, wanted [len(Fields)]Claim, marks map[string]string) []any {
	var out []any
	for _, e := range entries(o) {
		if e.name() == Manager || e.name() == warningManager {
			continue
		}
		e = runtime.DeepCopyJSON(e)
		e.drop(lentInFormat2)
		for _, f := range Fields {
			plain, lent := f.spellings(o)
			named := e.applies() && slices.Contains(wanted[f].By, e.name())
			if !wanted[f].Lent {
				if e.drop(lent); named {
					e.add(plain)
				}
			} else if e.drop(plain) || named {
				e.add(lent)
			}
		}
		if e.has(claimOf()) {
			out = append(out, map[string]any(e))
		}
	}
	if len(marks) > 0 {
		ours := entry{"manager": Manager, "operation": "Update", "apiVersion": o.GetAPIVersion(), "fieldsType": "FieldsV1"}
		for mark := range marks {
			ours.add(claimOf("metadata", "annotations", mark))
		}
		out = append(out, map[string]any(ours))
	}
	if len(out) == 0 {
		out = append(out, map[string]any{}) // an empty entry clears the list
	}
	return out
}
