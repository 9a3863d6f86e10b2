package cluster

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	resourcehelper "k8s.io/component-helpers/resource"

	"github.com/self-scaling/self-scaling/schemas"
)

// footprint is a pod as the scheduler and a ResourceQuota count it: with init containers, sidecars, overhead and
// pod-level resources. [PodRequests] is what an autoscaler counts, which may be less. Pods share a footprint, so
// nobody may change it.
type footprint struct {
	requests, limits amounts
	claims           []claim
	priorityClass    string
	priority         int32

	neverPreempts, terminating, bestEffort, crossNamespace, claimsDevices bool
	// template means that admission has not seen it. It lacks the priority and the defaults of a LimitRange.
	template bool
}

// amounts are in cores, bytes or pieces.
type amounts map[corev1.ResourceName]float64

// claim is a PersistentVolumeClaim that is created for each pod.
type claim struct {
	// series is the name, without the ordinal, of claims that outlast the pods of a StatefulSet. It is empty for an
	// ephemeral volume.
	series          string
	bytes           float64
	class           string
	defaultClass    bool // it names no class
	attributesClass string
}

func footprintOf(spec *corev1.PodSpec) *footprint {
	pod := &corev1.Pod{Spec: *spec}
	out := &footprint{
		requests:       amountsOf(resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{})),
		limits:         amountsOf(resourcehelper.PodLimits(pod, resourcehelper.PodResourcesOptions{})),
		priorityClass:  spec.PriorityClassName,
		neverPreempts:  spec.PreemptionPolicy != nil && *spec.PreemptionPolicy == corev1.PreemptNever,
		terminating:    spec.ActiveDeadlineSeconds != nil,
		crossNamespace: crossesNamespaces(spec.Affinity),
		claimsDevices:  slices.ContainsFunc(spec.ResourceClaims, func(c corev1.PodResourceClaim) bool { return c.ResourceClaimTemplateName != nil }),
	}
	if spec.Priority != nil {
		out.priority = *spec.Priority
	}
	own, overhead := out.requests, amountsOf(spec.Overhead) // the overhead has no bearing on the class of service
	out.bestEffort = own[corev1.ResourceCPU] <= overhead[corev1.ResourceCPU] && own[corev1.ResourceMemory] <= overhead[corev1.ResourceMemory] &&
		out.limits[corev1.ResourceCPU]+out.limits[corev1.ResourceMemory] == 0
	for i := range spec.Volumes {
		if e := spec.Volumes[i].Ephemeral; e != nil && e.VolumeClaimTemplate != nil {
			out.claims = append(out.claims, claimOf("", &e.VolumeClaimTemplate.Spec))
		}
	}
	return out
}

// templateFootprint returns the footprint of a pod template. As in a pod, a limit without a request is the request, too.
func templateFootprint(template *corev1.PodSpec) *footprint {
	spec := *template
	spec.Containers = withRequests(spec.Containers)
	spec.InitContainers = withRequests(spec.InitContainers)
	out := footprintOf(&spec)
	for name, limit := range out.limits { // of the pod as a whole
		out.requests[name] = cmp.Or(out.requests[name], limit)
	}
	out.template = true
	return out
}

// Reserved returns the CPU and memory that the scheduler and a ResourceQuota count for a pod of a template.
func Reserved(template *corev1.PodSpec) schemas.Requests {
	counted := templateFootprint(template).requests
	return schemas.Requests{schemas.CPU: counted[corev1.ResourceCPU], schemas.Memory: counted[corev1.ResourceMemory]}
}

func withRequests(containers []corev1.Container) []corev1.Container {
	out := slices.Clone(containers)
	for i := range out {
		requests := corev1.ResourceList{}
		maps.Copy(requests, out[i].Resources.Limits)
		maps.Copy(requests, out[i].Resources.Requests)
		out[i].Resources.Requests = requests
	}
	return out
}

func amountsOf(list corev1.ResourceList) amounts {
	out := make(amounts, len(list))
	for name, q := range list {
		out[name] = quantity(&q, schemas.Resource(name))
	}
	return out
}

func claimOf(series string, spec *corev1.PersistentVolumeClaimSpec) claim {
	out := claim{series: series, bytes: spec.Resources.Requests.Storage().AsApproximateFloat64(), defaultClass: spec.StorageClassName == nil}
	if !out.defaultClass {
		out.class = *spec.StorageClassName
	}
	if spec.VolumeAttributesClassName != nil {
		out.attributesClass = *spec.VolumeAttributesClassName
	}
	return out
}

func crossesNamespaces(a *corev1.Affinity) bool {
	if a == nil {
		return false
	}
	with, against := cmp.Or(a.PodAffinity, &corev1.PodAffinity{}), cmp.Or(a.PodAntiAffinity, &corev1.PodAntiAffinity{})
	terms := slices.Concat(with.RequiredDuringSchedulingIgnoredDuringExecution, against.RequiredDuringSchedulingIgnoredDuringExecution)
	for _, weighted := range slices.Concat(with.PreferredDuringSchedulingIgnoredDuringExecution, against.PreferredDuringSchedulingIgnoredDuringExecution) {
		terms = append(terms, weighted.PodAffinityTerm)
	}
	return slices.ContainsFunc(terms, func(t corev1.PodAffinityTerm) bool { return len(t.Namespaces) > 0 || t.NamespaceSelector != nil })
}

// extended returns what the pod requests besides CPU, memory and disk, such as GPUs.
func (f *footprint) extended() (out map[corev1.ResourceName]float64) {
	for name, amount := range f.requests {
		if !isBasic(name) && amount > 0 {
			if out == nil {
				out = map[corev1.ResourceName]float64{}
			}
			out[name] = amount
		}
	}
	return out
}

func isBasic(name corev1.ResourceName) bool {
	return name == corev1.ResourceCPU || name == corev1.ResourceMemory || name == corev1.ResourceEphemeralStorage
}

// nextPod returns the footprint of a further pod of the component.
func (c *Component) nextPod() *footprint {
	if c.footprint != nil {
		return c.footprint
	}
	// The caller has made the component, or nothing is known of its pods.
	out := &footprint{requests: amounts{}, limits: amounts{}, template: true}
	maps.Copy(out.requests, c.Extended)
	for _, r := range schemas.PodResources() {
		out.requests[corev1.ResourceName(r)] = c.Requests[r]
		out.limits[corev1.ResourceName(r)] = c.Limits[r]
	}
	return out
}

// uses returns what the pod adds to an entry of a quota, without its claims.
func (f *footprint) uses(entry corev1.ResourceName) float64 {
	kind, name, _ := strings.Cut(string(entry), ".")
	switch {
	case entry == corev1.ResourcePods, entry == "count/pods":
		return 1
	case isBasic(entry), strings.HasPrefix(string(entry), corev1.ResourceHugePagesPrefix):
		return f.requests[entry]
	case kind == "requests":
		return f.requests[corev1.ResourceName(name)]
	case kind == "limits" && isBasic(corev1.ResourceName(name)):
		return f.limits[corev1.ResourceName(name)]
	}
	return 0
}

// inScope reports whether the pod meets a scope of a quota.
func (f *footprint) inScope(s corev1.ScopedResourceSelectorRequirement) bool {
	switch s.ScopeName {
	case corev1.ResourceQuotaScopeTerminating:
		return f.terminating
	case corev1.ResourceQuotaScopeNotTerminating:
		return !f.terminating
	case corev1.ResourceQuotaScopeBestEffort:
		return f.bestEffort
	case corev1.ResourceQuotaScopeNotBestEffort:
		return !f.bestEffort
	case corev1.ResourceQuotaScopeCrossNamespacePodAffinity:
		return f.crossNamespace
	case corev1.ResourceQuotaScopePriorityClass:
		return selectsClass(s, f.priorityClass)
	}
	return false
}

// inScope reports whether the claim meets a scope of a quota.
func (c *claim) inScope(s corev1.ScopedResourceSelectorRequirement) bool {
	return s.ScopeName == corev1.ResourceQuotaScopeVolumeAttributesClass && selectsClass(s, c.attributesClass)
}

// selectsClass reports whether a scope selects the name of a class, which is empty if there is none.
func selectsClass(s corev1.ScopedResourceSelectorRequirement, class string) bool {
	switch s.Operator {
	case corev1.ScopeSelectorOpIn:
		return slices.Contains(s.Values, class)
	case corev1.ScopeSelectorOpNotIn:
		return !slices.Contains(s.Values, class)
	case corev1.ScopeSelectorOpDoesNotExist:
		return class == ""
	}
	return class != ""
}

// ofStorageClass is the middle of the entries of a quota that count the claims of one storage class.
const ofStorageClass = ".storageclass.storage.k8s.io/"

// uses returns what the claim adds to an entry of a quota, if it has a storage class.
func (c *claim) uses(entry corev1.ResourceName, class string) float64 {
	switch corev1.ResourceName(strings.TrimPrefix(string(entry), class+ofStorageClass)) {
	case corev1.ResourcePersistentVolumeClaims, "count/persistentvolumeclaims":
		return 1
	case corev1.ResourceRequestsStorage:
		return c.bytes
	}
	return 0
}
