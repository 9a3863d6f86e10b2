package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/internal/namespaces"
	"github.com/self-scaling/self-scaling/schemas"
)

// Quotas are the ResourceQuotas of a cluster, by namespace. A namespace whose quotas may not be read has an empty
// entry, see [Quotas.Unchecked]. If that holds for all namespaces, the entry has an empty name.
type Quotas map[string][]corev1.ResourceQuota

// Quotas returns the quotas of a scope. A list that is refused is no error: it limits no floor, and
// [Quotas.Unchecked] tells of it.
func (c *Client) Quotas(ctx context.Context, scope Scope) (Quotas, error) {
	out := Quotas{}
	for _, ns := range scope.namespaces() {
		var listed []corev1.ResourceQuota
		err := pages(ctx, "resourcequotas", func() { listed = nil }, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			return each(ctx, c, corev1.SchemeGroupVersion.WithResource("resourcequotas"), ns, opts, "", func(q *corev1.ResourceQuota) {
				listed = append(listed, corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: q.Namespace, Name: q.Name}, Spec: q.Spec, Status: q.Status})
			})
		})
		if schemas.CodeOf(err) == schemas.CodeInvalidConfig || schemas.CodeOf(err) == schemas.CodeNotFound || ns != metav1.NamespaceAll && namespaces.Broken(err) {
			out[ns] = nil
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, q := range listed {
			out[q.Namespace] = append(out[q.Namespace], q)
		}
	}
	for ns, quotas := range out {
		c.noteClaims(ctx, ns, quotas)
	}
	return out, nil
}

// Clone returns a copy, from which floors can take room without changing the original.
func (q Quotas) Clone() Quotas {
	out := make(Quotas, len(q))
	for namespace, list := range q {
		out[namespace] = nil
		for i := range list {
			out[namespace] = append(out[namespace], *list[i].DeepCopy())
		}
	}
	return out
}

// Refused reports whether the quotas of a namespace may not be read.
func (q Quotas) Refused(namespace string) bool {
	list, listed := q[namespace]
	_, all := q[metav1.NamespaceAll]
	return len(list) == 0 && (listed || all)
}

// Unchecked says why a quota may stop pods of a component for which [Quotas.Limit] has found room. It returns a
// clause without the names of the component and its namespace, or "" if everything was checked.
func (q Quotas) Unchecked(c *Component) string {
	if q.Refused(c.ID.Namespace) {
		return "self-scaling may not list the ResourceQuotas of the namespace"
	}
	for i := range q[c.ID.Namespace] {
		quota := &q[c.ID.Namespace][i]
		for _, entry := range slices.Sorted(maps.Keys(quota.Status.Hard)) {
			if why := unknownUse(quota, entry, c); why != "" {
				return fmt.Sprintf("ResourceQuota/%s limits %s, and %s", quota.Name, entry, why)
			}
		}
	}
	return ""
}

// unknownUse says why it is unknown what a pod of a component adds to an entry of a quota, or returns "".
func unknownUse(q *corev1.ResourceQuota, entry corev1.ResourceName, c *Component) string {
	pod := c.nextPod()
	basic := isBasic(corev1.ResourceName(strings.TrimPrefix(strings.TrimPrefix(string(entry), "requests."), "limits.")))
	switch {
	case pod.template && basic && pod.uses(entry) == 0:
		return "the workload has no pod that shows what a LimitRange gives it"
	case pod.template && len(scopesOf(q)) > 0:
		return "the workload has no pod that shows for certain whether it is in the quota's scope"
	case pod.claimsDevices && strings.Contains(string(entry), ".resource.k8s.io"):
		return "ResourceClaims are not counted"
	case countsClaims(entry):
		return unknownClaims(q, entry, c)
	}
	return ""
}

// spare is the share of a quota that floors leave to others.
const spare = 0.1

// Limit limits the room of a component to what the quotas of its namespace leave. The components of
// a namespace share it: what the floor of one takes counts as used in q.
func (q Quotas) Limit(c *Component) {
	room := &quotaRoom{q[c.ID.Namespace], c}
	if left, reason := room.Left(); reason != "" {
		c.Target.Limit(left, reason)
		c.Target.Shared = room
	}
}

// Needed returns the limits that must be raised for the pods of some components of one namespace, by the name of the
// quota. Call it after their floors have taken all the room that they ask for. It has only the entries that these
// floors have filled beyond the share that floors may take.
func (q Quotas) Needed(components ...*Component) map[string]corev1.ResourceList {
	out := map[string]corev1.ResourceList{}
	for _, c := range components {
		for _, x := range (&quotaRoom{q[c.ID.Namespace], c}).charges() {
			limit, low := neededLimit(x.quota, x.entry)
			if !low || x.free >= 0 {
				continue
			}
			if out[x.quota.Name] == nil {
				out[x.quota.Name] = corev1.ResourceList{}
			}
			out[x.quota.Name][x.entry] = limit
		}
	}
	return out
}

// QuotaNeeded returns the limits that a quota needs so that all that is used of it, or promised to floors, is
// within the share that floors may take. It has those that are too low, whether or not they count pods. For a
// remedy, use [Quotas.Needed].
func QuotaNeeded(q *corev1.ResourceQuota) corev1.ResourceList {
	out := corev1.ResourceList{}
	for entry := range q.Status.Hard {
		if limit, low := neededLimit(q, entry); low {
			out[entry] = limit
		}
	}
	return out
}

// neededLimit returns the limit that an entry needs, and reports whether its present one is too low.
func neededLimit(q *corev1.ResourceQuota, entry corev1.ResourceName) (resource.Quantity, bool) {
	hard, used := q.Status.Hard[entry], q.Status.Used[entry]
	needed, unit := used.AsApproximateFloat64()/(1-spare), 1.0
	if needed > 1<<20 { // bytes
		unit = 1 << 20
	}
	return *resource.NewQuantity(int64((math.Floor(needed/unit)+1)*unit), hard.Format), needed > hard.AsApproximateFloat64()*(1+roundoff)
}

// roundoff is the relative error of floats that must not cost a pod.
const roundoff = 1e-12

// quotaRoom is the room that quotas have for the pods of a component.
type quotaRoom struct {
	quotas []corev1.ResourceQuota
	of     *Component
}

// charge is what each further pod of a component adds to an entry of a quota.
type charge struct {
	quota  *corev1.ResourceQuota
	entry  corev1.ResourceName
	perPod float64
	// free is the number of further pods that add nothing, because their claims are left from earlier pods. It is
	// negative once floors have been promised more pods than that.
	free int32
}

// charges returns the entries of the quotas that count the component's pods.
func (r *quotaRoom) charges() (out []charge) {
	pod := r.of.nextPod()
	for i := range r.quotas {
		q := &r.quotas[i]
		for _, entry := range slices.Sorted(maps.Keys(q.Status.Hard)) {
			x := charge{quota: q, entry: entry, free: -1}
			if countsClaims(entry) {
				x = claimCharge(q, entry, r.of)
			} else if inScopes(q, pod.inScope) {
				x.perPod = pod.uses(entry)
			}
			if x.perPod > 0 {
				out = append(out, x)
			}
		}
	}
	return out
}

func scopesOf(q *corev1.ResourceQuota) []corev1.ScopedResourceSelectorRequirement {
	out := slices.Clone(cmp.Or(q.Spec.ScopeSelector, &corev1.ScopeSelector{}).MatchExpressions)
	for _, name := range q.Spec.Scopes {
		out = append(out, corev1.ScopedResourceSelectorRequirement{ScopeName: name, Operator: corev1.ScopeSelectorOpExists})
	}
	return out
}

// inScopes reports whether an object meets all scopes of a quota.
func inScopes(q *corev1.ResourceQuota, meets func(corev1.ScopedResourceSelectorRequirement) bool) bool {
	return !slices.ContainsFunc(scopesOf(q), func(s corev1.ScopedResourceSelectorRequirement) bool { return !meets(s) })
}

// Left implements [framework.SharedRoom]. The reason is empty if no quota counts the pods.
func (r *quotaRoom) Left() (left int32, reason string) {
	left = math.MaxInt32
	for _, x := range r.charges() {
		hard, used := x.quota.Status.Hard[x.entry], x.quota.Status.Used[x.entry]
		pods := math.Floor(((1-spare)*hard.AsApproximateFloat64()*(1+roundoff) - used.AsApproximateFloat64()) / x.perPod)
		if n := int32(min(max(0, pods)+float64(max(0, x.free)), schemas.MaxReplicas)); n < left {
			left = n
			reason = fmt.Sprintf("ResourceQuota/%s allows %s of %s, of which %s are used or promised to floors, and floors leave a tenth to others", x.quota.Name, hard.String(), x.entry, used.String())
		}
	}
	return left, reason
}

// Take implements [framework.SharedRoom].
func (r *quotaRoom) Take(pods int32) {
	for _, x := range r.charges() {
		status := &x.quota.Status
		if status.Used == nil {
			status.Used = corev1.ResourceList{}
		}
		taken := resource.NewMilliQuantity(int64(math.Round(1000*x.perPod)), status.Hard[x.entry].Format)
		taken.Mul(int64(max(0, pods-max(0, x.free))))
		used := status.Used[x.entry].DeepCopy()
		used.Add(*taken)
		status.Used[x.entry] = used
	}
	for i := range r.quotas {
		notePromise(&r.quotas[i], r.of, pods)
	}
}
