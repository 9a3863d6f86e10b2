package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/controller/internal/namespaces"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// The resources that control the number of replicas of a workload.
var (
	HPAResource          = schema.GroupVersionResource{Group: "autoscaling", Version: "v2", Resource: "horizontalpodautoscalers"}
	ScaledObjectResource = schema.GroupVersionResource{Group: "keda.sh", Version: "v1alpha1", Resource: "scaledobjects"}
	VPAResource          = schema.GroupVersionResource{Group: "autoscaling.k8s.io", Version: "v1", Resource: "verticalpodautoscalers"}
)

// Annotations on autoscalers. They are removed together with the floor.
const (
	// AnnotationFloor is the floor that self-scaling has written. If the field has
	// another number, somebody else has changed it since.
	AnnotationFloor = "self-scaling.github.io/floor"
	// AnnotationDecided has the floors that were decided, such as
	// "none, 9 from 2026-03-09T08:05:00Z, 4 from 2026-03-09T08:20:00Z". The controller writes each one
	// when its time has come. The annotation is absent if there is only one, and it is in the field. The last
	// entry may be an off-peak minimum, such as "off-peak 3 instead of 10 until 2026-03-09T02:25:00Z". Release 0.3.0
	// stops reading there, and so restores the user's value.
	AnnotationDecided = "self-scaling.github.io/decided"
	// AnnotationLiveFloor has the floor that the usage of the last minutes asks for, or "none", and
	// after a colon the reason. The field has the higher one of this and the decided floor. A run adds
	// the annotation if its decision allows live floors, and the controller changes it.
	AnnotationLiveFloor = "self-scaling.github.io/live-floor"
	// AnnotationEventFloor has the floor that a ScalingEvent asks for now, such as
	// "12 until 2026-11-27T22:00:00Z for shop/sale (4 pods before)". The field has the highest of all floors.
	AnnotationEventFloor = "self-scaling.github.io/event-floor"
	// AnnotationUserMinReplicas is the user's own number, or [Unset], see [Autoscaler.UserMin].
	AnnotationUserMinReplicas = "self-scaling.github.io/user-min-replicas"
	// AnnotationTarget is the target CPU utilization that self-scaling has written, in percent.
	AnnotationTarget = "self-scaling.github.io/target"
	// AnnotationUserTarget is the user's own target, and the managers that have applied it, such
	// as "70 helm".
	AnnotationUserTarget = "self-scaling.github.io/user-target"
	// AnnotationWindow is the stabilization window for scaling down that self-scaling has
	// written, in seconds.
	AnnotationWindow = "self-scaling.github.io/stabilization-window"
	// AnnotationUserWindow is the user's own window, [Unset], or "none" if the autoscaler has no
	// behavior, and the managers that have applied it, such as "300 helm".
	AnnotationUserWindow = "self-scaling.github.io/user-stabilization-window"
	// AnnotationExpires is the time at which the floor and the target expire, in RFC 3339.
	AnnotationExpires = "self-scaling.github.io/expires"
	// AnnotationComponent is the component that the floor was decided for.
	AnnotationComponent = "self-scaling.github.io/component"
	// AnnotationInstallation is the namespace of the installation that has written the floor.
	AnnotationInstallation = "self-scaling.github.io/installation"
	// AnnotationOwned marks an autoscaler that self-scaling has created. It is deleted
	// together with the floor.
	AnnotationOwned = "self-scaling.github.io/owned"
	// AnnotationResets has the number of times that somebody has recently removed the
	// floor, such as "2 since 2026-03-09T12:00:00Z".
	AnnotationResets = "self-scaling.github.io/resets"
	// AnnotationContested marks an autoscaler whose floor somebody removes again and
	// again. Its value is their number and name, see [Autoscaler.SetBy]. No floor is
	// written until that changes, or until [AnnotationExpires].
	AnnotationContested = "self-scaling.github.io/contested"
)

// Unset is the value of [AnnotationUserMinReplicas] if the user has set no number.
const Unset = "unset"

// Autoscaler is a HorizontalPodAutoscaler or a ScaledObject of KEDA. It keeps the object of
// the API server unchanged, so that fields of later versions are not lost.
type Autoscaler struct {
	Resource schema.GroupVersionResource
	Object   *unstructured.Unstructured
}

// String returns "HorizontalPodAutoscaler/name".
func (a *Autoscaler) String() string { return a.Object.GetKind() + "/" + a.Object.GetName() }

// Field returns the path of the field that holds the floor, in the spec.
func (a *Autoscaler) Field() string {
	if a.Resource == ScaledObjectResource {
		return "minReplicaCount"
	}
	return "minReplicas"
}

// Owned reports whether self-scaling created the autoscaler. A copy has the annotation too,
// but another field manager.
func (a *Autoscaler) Owned() bool {
	return a.Object.GetAnnotations()[AnnotationOwned] == "true" &&
		slices.ContainsFunc(a.Object.GetManagedFields(), func(e metav1.ManagedFieldsEntry) bool {
			return e.Manager == FieldManager && e.FieldsV1 != nil && strings.Contains(string(e.FieldsV1.Raw), `"f:`+AnnotationOwned+`"`)
		})
}

// Live returns the number in the field, or false if there is none.
func (a *Autoscaler) Live() (int32, bool) { return loan.Floor.Live(a.Object).Number() }

// UserMin returns the user's own number, or false if there is none. It is the recorded
// number as long as the field has the floor, whoever has sent that last. Otherwise somebody
// has changed the field since, and its number counts.
func (a *Autoscaler) UserMin() (int32, bool) { return loan.Floor.Read(a.Object).Own.Number() }

// ScaledToZero reports whether a HorizontalPodAutoscaler has itself scaled its workload to
// 0, and therefore scales it up again. Older versions of Kubernetes do not report it.
func (a *Autoscaler) ScaledToZero() bool {
	conditions, _, _ := unstructured.NestedSlice(a.Object.Object, "status", "conditions")
	return slices.ContainsFunc(conditions, func(c any) bool {
		m, _ := c.(map[string]any)
		return m["type"] == "ScaledToZero" && m["status"] == "True"
	})
}

// Floor returns the current floor and its recorded end, which is zero if it cannot be read.
// It returns false if self-scaling did not write the number, or if the number is not above
// the user's.
func (a *Autoscaler) Floor() (floor int32, expires time.Time, ok bool) {
	live, ok := a.Live()
	recorded := a.Object.GetAnnotations()
	if !ok || recorded[AnnotationFloor] != strconv.Itoa(int(live)) {
		return 0, time.Time{}, false
	}
	if user, ok := a.UserMin(); ok && live <= user {
		return 0, time.Time{}, false
	}
	expires, err := time.Parse(time.RFC3339, recorded[AnnotationExpires])
	if err != nil {
		expires = time.Time{}
	}
	return live, expires, true
}

// Bounds are the user's own bounds of the number of replicas.
type Bounds struct{ Min, Max int32 }

// Bounds returns the user's own bounds, or the defaults of the autoscaler.
func (a *Autoscaler) Bounds() Bounds {
	b := Bounds{Min: 1, Max: a.most()}
	if a.Resource == ScaledObjectResource {
		b.Min = 0
	}
	if n, ok := a.UserMin(); ok {
		b.Min = n
	}
	return b
}

// most returns the largest number of replicas.
func (a *Autoscaler) most() int32 { return int32(loan.Most(a.Object)) }

// Target returns the workload that the autoscaler scales.
func (a *Autoscaler) Target() Ref {
	ref := texts(a.Object.Object, "spec", "scaleTargetRef")
	if a.Resource == ScaledObjectResource {
		return Ref{a.Object.GetNamespace(), cmp.Or(ref["apiVersion"], "apps/v1"), cmp.Or(ref["kind"], "Deployment"), ref["name"]}
	}
	return Ref{a.Object.GetNamespace(), ref["apiVersion"], ref["kind"], ref["name"]}
}

// texts returns the strings in the map at a path.
func texts(object map[string]any, path ...string) map[string]string {
	m, _, _ := unstructured.NestedMap(object, path...)
	out := map[string]string{}
	for k, v := range m {
		if s, ok := v.(string); ok {
			out[k] = s
		}
	}
	return out
}

func number(o *unstructured.Unstructured, path ...string) (int32, bool) {
	return loan.At(o.Object, path...).Number()
}

// metrics returns the metrics or triggers of the autoscaler.
func (a *Autoscaler) metrics() []map[string]any {
	list := "metrics"
	if a.Resource == ScaledObjectResource {
		list = "triggers"
	}
	entries, _, _ := unstructured.NestedSlice(a.Object.Object, "spec", list)
	out := make([]map[string]any, 0, len(entries))
	for _, e := range entries {
		if m, ok := e.(map[string]any); ok {
			out = append(out, m)
		}
	}
	return out
}

// scaledBy returns the resources that the autoscaler scales on.
func (a *Autoscaler) scaledBy() map[schemas.Resource]bool {
	out := map[schemas.Resource]bool{}
	for _, m := range a.metrics() {
		name, _ := m["type"].(string) // KEDA's trigger has the name of the resource
		for _, w := range []string{"resource", "containerResource"} {
			if r, ok := m[w].(map[string]any); ok {
				name, _ = r["name"].(string)
			}
		}
		if r := schemas.Resource(name); r == schemas.CPU || r == schemas.Memory {
			out[r] = true
		}
	}
	return out
}

// Utilization returns the target utilization of each resource, as a share of a pod's
// request: 0.7 is 70 %. It converts a target that is an amount to such a share. A resource
// is absent if the autoscaler does not scale on it, if the target is for one container, or
// if the pods have no request. The lower of two targets counts, because it needs more
// replicas. If self-scaling has set the target, the result has the user's own.
func (a *Autoscaler) Utilization(requests schemas.Requests) map[schemas.Resource]float64 {
	out := map[schemas.Resource]float64{}
	cpu := a.cpuMetric()
	for i, m := range a.metrics() {
		w := resourceWanted(m)
		if user, ok := a.UserTarget(); ok && i == cpu {
			w.value = strconv.Itoa(int(user))
		}
		if a.Resource == ScaledObjectResource {
			w = triggerWanted(m)
		}
		share := 0.
		switch w.kind {
		case autoscalingv2.UtilizationMetricType:
			if percent, err := strconv.ParseInt(w.value, 10, 32); err == nil {
				share = float64(percent) / 100
			}
		case autoscalingv2.AverageValueMetricType:
			if amount, err := resource.ParseQuantity(w.value); err == nil && requests[w.resource] > 0 {
				share = amount.AsApproximateFloat64() / requests[w.resource]
			}
		}
		if w.resource != schemas.CPU && w.resource != schemas.Memory || !(share > 0) {
			continue
		}
		share = min(share, schemas.MaxUtilization)
		if known, ok := out[w.resource]; !ok || share < known {
			out[w.resource] = share
		}
	}
	return out
}

// wanted is the target of an autoscaler for the average usage of a resource. The value is a
// percentage of the request, or a quantity.
type wanted struct {
	resource schemas.Resource
	kind     autoscalingv2.MetricTargetType
	value    string
}

// resourceWanted returns the target of a metric of a HorizontalPodAutoscaler. It returns
// the zero value if the metric is not a resource of whole pods.
func resourceWanted(metric map[string]any) wanted {
	if metric["type"] != "Resource" {
		return wanted{}
	}
	target := texts(metric, "resource", "target")
	w := wanted{schemas.Resource(texts(metric, "resource")["name"]), autoscalingv2.MetricTargetType(target["type"]), target["averageValue"]}
	if w.kind == autoscalingv2.UtilizationMetricType {
		percent, _, _ := unstructured.NestedInt64(metric, "resource", "target", "averageUtilization")
		w.value = strconv.FormatInt(percent, 10)
	}
	return w
}

// triggerWanted returns the target of a trigger of KEDA. Its number is a string. Older
// versions have the kind of target in the metadata.
func triggerWanted(trigger map[string]any) wanted {
	own, metadata := texts(trigger), texts(trigger, "metadata")
	if metadata["containerName"] != "" {
		return wanted{}
	}
	return wanted{schemas.Resource(own["type"]), autoscalingv2.MetricTargetType(cmp.Or(own["metricType"], metadata["type"])), metadata["value"]}
}

// Autoscalers has the autoscalers of a cluster at one time.
type Autoscalers struct {
	byTarget map[Ref][]*Autoscaler
	vpas     map[Ref][]*unstructured.Unstructured
	// byNamespace is computed on the first use.
	byNamespace map[string][]*Autoscaler
	given       given // nil unless [Autoscalers.UseNames] was called
	policies    Policies
	unread      namespaces.Unread
}

// Unread returns the refusal of each namespace that was left out, because it is gone or may not be read. What
// such a namespace has is unknown. [Client.ComponentsUnder] adds those whose workloads it may not read.
func (s *Autoscalers) Unread() map[string]error { return s.unread }

// Autoscalers lists the autoscalers of the namespaces, or of all namespaces if none is
// given. A cluster may lack KEDA and vertical autoscalers. One of several namespaces
// that refuses is no error, see [Autoscalers.Unread].
func (c *Client) Autoscalers(ctx context.Context, namespaces ...string) (*Autoscalers, error) {
	return listAutoscalers(ctx, c.Objects, namespaces)
}

// SharedAutoscalers is [Client.Autoscalers] with [Share].
func (c *Client) SharedAutoscalers(ctx context.Context, namespaces ...string) (*Autoscalers, error) {
	return listAutoscalers(ctx, c.SharedObjects, namespaces)
}

// lister reads a page of a list.
type lister func(context.Context, schema.GroupVersionResource, string, metav1.ListOptions) (*unstructured.UnstructuredList, error)

func listAutoscalers(ctx context.Context, objects lister, names []string) (*Autoscalers, error) {
	out := NewAutoscalers()
	err := out.unread.Each(names, func(ns string) error {
		found := map[schema.GroupVersionResource][]*unstructured.Unstructured{}
		for _, resource := range []schema.GroupVersionResource{HPAResource, ScaledObjectResource, VPAResource} {
			err := pages(ctx, resource.Resource, func() { found[resource] = nil }, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
				list, err := objects(ctx, resource, ns, opts)
				if err != nil {
					if apierrors.IsNotFound(err) && resource != HPAResource {
						return "", nil
					}
					return "", err
				}
				for i := range list.Items {
					found[resource] = append(found[resource], &list.Items[i])
				}
				return list.GetContinue(), nil
			})
			if err != nil {
				return err
			}
		}
		for _, resource := range []schema.GroupVersionResource{HPAResource, ScaledObjectResource, VPAResource} {
			for _, o := range found[resource] {
				out.Add(resource, o)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// NewAutoscalers returns an empty set.
func NewAutoscalers() *Autoscalers {
	return &Autoscalers{byTarget: map[Ref][]*Autoscaler{}, vpas: map[Ref][]*unstructured.Unstructured{}, unread: namespaces.Unread{}}
}

// Add adds an object of [HPAResource], [ScaledObjectResource] or [VPAResource]. It does not
// change the object.
func (s *Autoscalers) Add(resource schema.GroupVersionResource, o *unstructured.Unstructured) {
	if resource == VPAResource {
		ref := texts(o.Object, "spec", "targetRef")
		key := Ref{o.GetNamespace(), ref["apiVersion"], ref["kind"], ref["name"]}.key()
		s.vpas[key] = append(s.vpas[key], o)
		return
	}
	a := &Autoscaler{resource, o}
	key := a.Target().key()
	s.byTarget[key] = append(s.byTarget[key], a)
}

// scales reports whether a workload has an autoscaler.
func (s *Autoscalers) scales(target Ref) bool { return len(s.byTarget[target.key()]) > 0 }

// All returns every autoscaler, sorted by namespace, kind and name.
func (s *Autoscalers) All() []*Autoscaler {
	var out []*Autoscaler
	for _, list := range s.byTarget {
		out = append(out, list...)
	}
	slices.SortFunc(out, func(a, b *Autoscaler) int {
		return cmp.Or(cmp.Compare(a.Object.GetNamespace(), b.Object.GetNamespace()), cmp.Compare(a.String(), b.String()))
	})
	return out
}

// Owner describes what sets the number of replicas of a workload.
type Owner struct {
	// User is the user's autoscaler, which gets the floor, or nil. With KEDA it is the
	// ScaledObject, because KEDA owns the HorizontalPodAutoscaler.
	User *Autoscaler
	// Users are all autoscalers of the user.
	Users []*Autoscaler
	// Ours is the autoscaler that self-scaling created, or nil.
	Ours *Autoscaler
	// Conflict explains why self-scaling must not scale the workload. It is empty if
	// there is no conflict.
	Conflict string
}

// Owner returns what sets the number of replicas of a workload. Requests are those of its
// pods.
func (s *Autoscalers) Owner(target Ref, requests schemas.Requests) Owner {
	var out Owner
	primary := target
	primary.Name += "-primary"
	for _, a := range s.byTarget[primary.key()] {
		// Flagger copies the autoscaler of a canary to the primary, where a floor would become the user's number.
		if o := metav1.GetControllerOfNoCopy(a.Object); o != nil && o.Kind == "Canary" {
			out.Conflict = fmt.Sprintf("%s is a canary of Flagger: %s gets the floors", target, primary)
		}
	}
	var users, scaledObjects []*Autoscaler
	for _, a := range s.byTarget[target.key()] {
		switch {
		case a.Owned():
			out.Ours = a
		case a.Resource == ScaledObjectResource:
			scaledObjects = append(scaledObjects, a)
		default:
			users = append(users, a)
		}
	}
	if len(scaledObjects) > 0 {
		users = slices.DeleteFunc(users, func(a *Autoscaler) bool { return underKEDA(a.Object) })
	}
	users = append(users, scaledObjects...)
	out.Users = users
	switch {
	case len(users) > 1:
		var names []string
		for _, a := range users {
			names = append(names, a.String())
		}
		slices.Sort(names)
		out.Conflict = cmp.Or(out.Conflict, fmt.Sprintf("%s is scaled by %s", target, strings.Join(names, " and ")))
	case len(users) == 1:
		out.User = users[0]
		out.Conflict = cmp.Or(out.Conflict, foreign(users[0]))
	}
	if conflict := s.vertical(target, out.User, requests); conflict != "" {
		out.Conflict = cmp.Or(out.Conflict, conflict)
	}
	return out
}

// foreign explains why a floor on this autoscaler would not last, or returns "".
func foreign(a *Autoscaler) string {
	annotations := a.Object.GetAnnotations()
	if a.Resource == ScaledObjectResource {
		for _, k := range []string{"autoscaling.keda.sh/paused", "autoscaling.keda.sh/paused-replicas", "autoscaling.keda.sh/paused-scale-out"} {
			if v, ok := annotations[k]; ok && v != "false" {
				return fmt.Sprintf("%s is paused", a)
			}
		}
		if _, ok, _ := unstructured.NestedInt64(a.Object.Object, "spec", "idleReplicaCount"); ok {
			return fmt.Sprintf("%s has an idleReplicaCount, so KEDA ignores a floor until a trigger is active; use minReplicaCount: 0 instead, or let KEDA read the floor", a)
		}
	}
	if IsPaused(a.Object) {
		return fmt.Sprintf("%s is paused by its annotation %s", a, AnnotationPaused)
	}
	// Any other owner is treated like a tool that deploys the autoscaler.
	if loan.CopiedByKEDA(a.Object) {
		o := cmp.Or(metav1.GetControllerOfNoCopy(a.Object), &a.Object.GetOwnerReferences()[0])
		return fmt.Sprintf("%s is managed by %s/%s", a, o.Kind, o.Name)
	}
	if _, ok := annotations[AnnotationContested]; ok {
		return a.Contest()
	}
	return ""
}

// Contest names the fields that self-scaling has given up, because somebody resets them again and
// again. It returns "" if there are none.
func (a *Autoscaler) Contest() string {
	annotations := a.Object.GetAnnotations()
	if by, ok := annotations[AnnotationContested]; ok {
		return fmt.Sprintf("%[1]s: %[2]s is set to %[3]s again and again; leave %[2]s out of its manifest, and set minReplicas in the %[4]s instead; the next try is after %[5]s",
			a, a.Field(), by, v1alpha1.Kind, annotations[AnnotationExpires])
	}
	var out []string
	for f, name := range [...]string{loan.Target: "the CPU target (averageUtilization)", loan.Window: "stabilizationWindowSeconds"} {
		if resets := a.resets(loan.Field(f)); name != "" && resets.Contested() {
			out = append(out, fmt.Sprintf("%s: %s is reset again and again, so its own value stays until %s", a, name, resets.Until().UTC().Format(time.RFC3339)))
		}
	}
	return strings.Join(out, "; ")
}

func (a *Autoscaler) resets(f loan.Field) floor.Resets {
	return floor.ParseResets(a.Object.GetAnnotations()[f.ResetsMark()])
}

// SetBy returns the number in the field and its managers, as in "2 by helm".
func (a *Autoscaler) SetBy() string {
	number := Unset
	if live, ok := a.Live(); ok {
		number = strconv.Itoa(int(live))
	}
	managers := a.otherManagers()
	slices.Sort(managers)
	return number + " by " + cmp.Or(strings.Join(slices.Compact(managers), " and "), "nobody known")
}

// Managed reports whether self-scaling is a manager of a field that it sets. A server-side
// apply by somebody else with another value then fails.
func (a *Autoscaler) Managed() bool { return a.ours(a.Field(), MetricsField, BehaviorField) }

// otherManagers returns the other managers of the field with the floor. A floor always changes
// the number, and therefore removes all of them.
func (a *Autoscaler) otherManagers() []string { return a.managersOf(a.Field()) }

// UnderKEDA reports whether KEDA owns the autoscaler.
func (a *Autoscaler) UnderKEDA() bool { return a.Resource == HPAResource && underKEDA(a.Object) }

// underKEDA reports whether KEDA created an autoscaler for a ScaledObject.
func underKEDA(o *unstructured.Unstructured) bool {
	return loan.CopiedByKEDA(o) || o.GetLabels()[labelScaledObject] != "" || strings.HasPrefix(o.GetName(), "keda-hpa-")
}

// vertical names the vertical autoscaler that changes the requests from which the number of
// replicas is computed.
func (s *Autoscalers) vertical(target Ref, user *Autoscaler, requests schemas.Requests) string {
	by := map[schemas.Resource]bool{}
	if user != nil {
		by = user.scaledBy()
	}
	if user == nil {
		for r := range requests {
			by[r] = true
		}
	}
	anywhere := target
	anywhere.Namespace = "" // as in a manifest without one
	for _, v := range slices.Concat(s.vpas[target.key()], s.vpas[anywhere.key()]) {
		mode, _, _ := unstructured.NestedString(v.Object, "spec", "updatePolicy", "updateMode")
		if mode == "Off" {
			continue
		}
		controlled := controlledBy(v)
		for _, r := range schemas.Resources() {
			if by[r] && controlled[r] {
				return fmt.Sprintf("VerticalPodAutoscaler/%s changes the %s requests of %s", v.GetName(), r, target)
			}
		}
	}
	return ""
}

// controlledBy returns the resources that a vertical autoscaler sets for any container. The
// default for a container without a policy is both.
func controlledBy(v *unstructured.Unstructured) map[schemas.Resource]bool {
	all := map[schemas.Resource]bool{schemas.CPU: true, schemas.Memory: true}
	policies, _, _ := unstructured.NestedSlice(v.Object, "spec", "resourcePolicy", "containerPolicies")
	out, rest := map[schemas.Resource]bool{}, true
	for _, p := range policies {
		m, _ := p.(map[string]any)
		if m["containerName"] == "*" {
			rest = false
		}
		if m["mode"] == "Off" {
			continue
		}
		names, ok := m["controlledResources"].([]any)
		if !ok {
			return all
		}
		for _, n := range names {
			if name, ok := n.(string); ok {
				out[schemas.Resource(name)] = true
			}
		}
	}
	if rest {
		maps.Copy(out, all)
	}
	return out
}
