// Package loan reads the fields that self-scaling borrows from an autoscaler: the floor, the target
// and the window.
//
// One rule holds for all three. An annotation has the value that self-scaling has written, and another
// one the user's own. As long as the field has the written value, the recorded one is the user's,
// whoever has sent the field last. Any other value in the field is the user's.
package loan

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Prefix begins the name of every annotation of self-scaling.
const Prefix = "self-scaling.github.io/"

// AppliedBy is the annotation with the field managers that have applied the user's own minimum. For
// the other fields, they follow the user's value.
const AppliedBy = Prefix + "user-min-replicas-by"

// Workload is the annotation with the workload that the floor was decided for, such as "Deployment/web".
const Workload = Prefix + "workload"

// Pace is the annotation with the [floor.Pace], under scale-up policies of the user.
const Pace = Prefix + "scale-up-limit"

// Marks are all annotations of a record.
var Marks = []string{
	Prefix + "component", Prefix + "installation", Prefix + "expires", Prefix + "decided", Prefix + "live-floor", Prefix + "event-floor", Prefix + "contested", AppliedBy, Workload, Pace,
	Floor.Mark(), Floor.OwnMark(), Floor.ResetsMark(),
	Target.Mark(), Target.OwnMark(), Target.ResetsMark(),
	Window.Mark(), Window.OwnMark(), Window.ResetsMark(),
}

// Field is a field that can be borrowed.
type Field int

// The fields. A ScaledObject has only the first one.
const (
	Floor  Field = floor.MinReplicas // the minimum number of replicas
	Target Field = floor.Target      // the target CPU utilization, in percent
	Window Field = floor.Window      // the stabilization window for scaling down, in seconds
)

// Fields are all fields.
var Fields = [...]Field{Floor, Target, Window}

// Mark returns the annotation with the written value.
func (f Field) Mark() string {
	return [...]string{Prefix + "floor", Prefix + "target", Prefix + "stabilization-window"}[f]
}

// OwnMark returns the annotation with the user's own value.
func (f Field) OwnMark() string {
	return [...]string{Prefix + "user-min-replicas", Prefix + "user-target", Prefix + "user-stabilization-window"}[f]
}

// ResetsMark returns the annotation with the [floor.Resets] of the field.
func (f Field) ResetsMark() string {
	return [...]string{Prefix + "resets", Prefix + "target-resets", Prefix + "stabilization-window-resets"}[f]
}

// Path returns the part of the spec that a field manager claims for the field.
func (f Field) Path(o *unstructured.Unstructured) []string {
	switch {
	case f == Target:
		return []string{"spec", "metrics"}
	case f == Window:
		return []string{"spec", "behavior", "scaleDown", "stabilizationWindowSeconds"}
	case o.GetKind() == "ScaledObject":
		return []string{"spec", "minReplicaCount"}
	}
	return []string{"spec", "minReplicas"}
}

// Value is the value of a field.
type Value = floor.Value

// The values of a field that is absent.
const (
	Unset  = floor.Unset
	None   = floor.None
	Hollow = floor.Hollow
)

// Parse reads the first word of an annotation.
func Parse(text string) (Value, bool) {
	switch text, _, _ = strings.Cut(text, " "); text {
	case "unset":
		return Unset, true
	case "none":
		return None, true
	}
	n, err := strconv.ParseUint(text, 10, 31)
	return Value(n), err == nil
}

// At returns the number at a path, or [Unset].
func At(object map[string]any, path ...string) Value {
	n, ok, _ := unstructured.NestedInt64(object, path...)
	if !ok || n < 0 || n > schemas.MaxReplicas {
		return Unset
	}
	return Value(n)
}

// Most returns the largest number of replicas.
func Most(o *unstructured.Unstructured) Value {
	field, most := "maxReplicas", Value(1)
	if o.GetKind() == "ScaledObject" {
		field, most = "maxReplicaCount", 100
	}
	if n, ok, _ := unstructured.NestedInt64(o.Object, "spec", field); ok && n >= 0 {
		return Value(min(n, schemas.MaxReplicas))
	}
	return most
}

// CPUMetric returns the place of the metric with the target CPU utilization, and that target. The place
// is -1 if there is no such metric, or more than one.
func CPUMetric(o *unstructured.Unstructured) (int, Value) {
	field, _, _ := unstructured.NestedFieldNoCopy(o.Object, Target.Path(o)...)
	metrics, _ := field.([]any)
	place, target := -1, Unset
	for i, metric := range metrics {
		m, _ := metric.(map[string]any)
		name, _, _ := unstructured.NestedString(m, "resource", "name")
		kind, _, _ := unstructured.NestedString(m, "resource", "target", "type")
		if m["type"] != "Resource" || name != "cpu" || kind != "Utilization" {
			continue
		}
		if place >= 0 {
			return -1, Unset
		}
		place, target = i, At(m, "resource", "target", "averageUtilization")
	}
	return place, target
}

// Live returns the value in the field.
func (f Field) Live(o *unstructured.Unstructured) Value {
	if f == Target {
		_, target := CPUMetric(o)
		return target
	}
	if _, ok, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "behavior"); f == Window && !ok {
		return None
	}
	return At(o.Object, f.Path(o)...)
}

// Read returns the state of the field.
func (f Field) Read(o *unstructured.Unstructured) floor.State {
	marks, live, claims := o.GetAnnotations(), f.Live(o), f.claims(o)
	s := floor.State{Live: live, Own: live, By: claims.applied}
	written, marked := Parse(marks[f.Mark()])
	if !marked {
		return s
	}
	text, recorded := marks[f.OwnMark()]
	own, readable := Parse(text)
	if !readable || written != own {
		s.Asked = max(written, 0)
	}
	if f == Window && live == Unset && own == None && hollow(o) {
		s.Live, s.Own = Hollow, None
	}
	s.Reset = !written.Is(live)
	s.Lowered = s.Reset && readable && live < own
	if s.Reset || live < 0 {
		return s
	}
	_, names, _ := strings.Cut(text, " ")
	if f == Floor {
		names = marks[AppliedBy]
	}
	by, dropped := claims.appliers(strings.Fields(names))
	switch {
	// In records of format 2, an apply without the field removes the annotation.
	case f == Floor && (dropped || !recorded && !claims.managed):
		s.Own = Unset
	case f == Window && dropped:
		s.Own = None
	case f == Floor && readable && own > Most(o) && OffPeak(o).Lowers():
		s.Own, s.By = Most(o), by // the lowered minimum has let a lower maximum pass
	case !readable, f == Floor && own > Most(o), f == Target && own <= 0, f == Window && own > longestWindow:
		// Somebody has edited the record, and the API server would refuse its value.
	default:
		s.Own, s.By = own, by
	}
	return s
}

// OffPeak returns the off-peak minimum on record. It is the last entry of the decided floors.
func OffPeak(o *unstructured.Unstructured) floor.OffPeak {
	decided, _, _ := unstructured.NestedString(o.Object, "metadata", "annotations", Prefix+"decided")
	last := strings.TrimSpace(decided[strings.LastIndexByte(decided, ',')+1:])
	if !strings.Contains(last, "off-peak") { // as in most records
		return floor.OffPeak{}
	}
	return floor.ParseOffPeak(last)
}

// longestWindow is the limit of Kubernetes.
const longestWindow = 3600

// Spell sets the annotations with the written and the user's own value.
func (f Field) Spell(marks map[string]string, written, own Value, by []string) {
	marks[f.Mark()], marks[f.OwnMark()] = written.String(), own.String()
	switch names := strings.Join(by, " "); {
	case f == Floor && names == "":
		delete(marks, AppliedBy)
	case f == Floor:
		marks[AppliedBy] = names
	case names != "":
		marks[f.OwnMark()] += " " + names
	}
}

// CopiedByKEDA reports whether an autoscaler belongs to a ScaledObject. KEDA copies the annotations of
// the ScaledObject to it, so they are no record of its own fields. A name or a label does not tell,
// because an HPA keeps both when its team leaves KEDA.
func CopiedByKEDA(o *unstructured.Unstructured) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.Kind == "ScaledObject" })
}

// ScaleTarget returns the workload that an autoscaler scales now, as [Workload] spells it.
func ScaleTarget(o *unstructured.Unstructured) string {
	kind, _, _ := unstructured.NestedString(o.Object, "spec", "scaleTargetRef", "kind")
	name, _, _ := unstructured.NestedString(o.Object, "spec", "scaleTargetRef", "name")
	return cmp.Or(kind, "Deployment") + "/" + name // a ScaledObject may omit the kind
}
