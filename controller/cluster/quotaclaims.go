package cluster

import (
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file counts the volume claims of further pods against a quota. The claims of a StatefulSet outlast its pods,
// so a pod that it has had before needs no new one. What must be known for that is noted in the annotations of the
// copy of the quota, which is never written.

// The names of the notes. All but the first are followed by a series of claims, or by a component.
const (
	noteUnlisted = "claims-unlisted"
	noteOrdinals = "ordinals/"
	noteClass    = "class/"
	notePromised = "promised/"
)

func countsClaims(entry corev1.ResourceName) bool {
	return strings.HasSuffix(string(entry), string(corev1.ResourcePersistentVolumeClaims)) || strings.HasSuffix(string(entry), string(corev1.ResourceRequestsStorage))
}

func hasClaimLimit(q corev1.ResourceQuota) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(q.Status.Hard)), countsClaims)
}

// noteClaims notes the existing claims of a namespace in those of its quotas that count claims.
func (c *Client) noteClaims(ctx context.Context, namespace string, quotas []corev1.ResourceQuota) {
	if !slices.ContainsFunc(quotas, hasClaimLimit) {
		return
	}
	notes := map[string]string{}
	err := pages(ctx, "persistentvolumeclaims", func() { clear(notes) }, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
		return each(ctx, c, corev1.SchemeGroupVersion.WithResource("persistentvolumeclaims"), namespace, opts, "", func(p *corev1.PersistentVolumeClaim) {
			series := strings.TrimRight(p.Name, "0123456789")
			if series == p.Name || !strings.HasSuffix(series, "-") || p.DeletionTimestamp != nil {
				return
			}
			notes[noteOrdinals+series] += " " + p.Name[len(series):]
			if p.Spec.StorageClassName != nil {
				notes[noteClass+series] = *p.Spec.StorageClassName
			}
		})
	})
	if err != nil {
		notes = map[string]string{noteUnlisted: err.Error()}
	}
	for i := range quotas {
		if hasClaimLimit(quotas[i]) {
			quotas[i].Annotations = maps.Clone(notes)
		}
	}
}

// notePromise notes that a floor has taken room for further pods of a component.
func notePromise(q *corev1.ResourceQuota, c *Component, pods int32) {
	if len(c.keptClaims) > 0 {
		metav1.SetMetaDataAnnotation(&q.ObjectMeta, notePromised+c.ID.String(), strconv.Itoa(int(promisedPods(q, c)+pods)))
	}
}

func promisedPods(q *corev1.ResourceQuota, c *Component) int32 {
	n, _ := strconv.ParseInt(q.Annotations[notePromised+c.ID.String()], 10, 32) // 0 without a note
	return int32(n)
}

// claimCharge returns what the claims of a further pod add to an entry. If the existing claims are unknown, those of
// a StatefulSet add nothing, because a guess must not cut a floor.
func claimCharge(q *corev1.ResourceQuota, entry corev1.ResourceName, c *Component) charge {
	x := charge{quota: q, entry: entry, free: math.MaxInt32}
	for _, k := range slices.Concat(c.nextPod().claims, c.keptClaims) {
		class, _ := k.classIn(q)
		amount := k.uses(entry, class)
		if amount == 0 || !inScopes(q, k.inScope) || k.series != "" && q.Annotations[noteUnlisted] != "" {
			continue
		}
		x.perPod += amount
		x.free = min(x.free, k.leftOver(q, c))
	}
	return x
}

// leftOver returns the number of further pods of a component for which the claim exists, see [charge].
func (k *claim) leftOver(q *corev1.ResourceQuota, c *Component) int32 {
	if k.series == "" {
		return -1
	}
	ordinals := map[string]bool{}
	for ordinal := range strings.FieldsSeq(q.Annotations[noteOrdinals+k.series]) {
		ordinals[ordinal] = true
	}
	var n int32
	for ordinals[strconv.Itoa(int(c.firstOrdinal+c.Target.CurrentReplicas+n))] {
		n++
	}
	return n - promisedPods(q, c)
}

// classIn returns the storage class of the claim, and reports whether it is known. The default class shows in the
// existing claims of a series.
func (k *claim) classIn(q *corev1.ResourceQuota) (string, bool) {
	if !k.defaultClass {
		return k.class, true
	}
	class, known := q.Annotations[noteClass+k.series]
	return class, known
}

// unknownClaims is [unknownUse] for an entry that counts claims.
func unknownClaims(q *corev1.ResourceQuota, entry corev1.ResourceName, c *Component) string {
	if len(c.keptClaims) > 0 && q.Annotations[noteUnlisted] != "" {
		return "the existing PersistentVolumeClaims cannot be listed"
	}
	for _, k := range slices.Concat(c.nextPod().claims, c.keptClaims) {
		if _, known := k.classIn(q); !known && strings.Contains(string(entry), ofStorageClass) {
			return "a volume claim of the workload names no storage class"
		}
	}
	return ""
}
