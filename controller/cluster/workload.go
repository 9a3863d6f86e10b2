package cluster

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/self-scaling/self-scaling/schemas"
)

// Ref is a reference to a workload.
type Ref struct{ Namespace, APIVersion, Kind, Name string }

// String returns "Kind/name".
func (r Ref) String() string { return r.Kind + "/" + r.Name }

func (r Ref) group() string {
	group, _, ok := strings.Cut(r.APIVersion, "/")
	if !ok {
		return ""
	}
	return group
}

// key returns the reference without the version, because all versions of a group
// have the same objects.
func (r Ref) key() Ref {
	r.APIVersion = r.group()
	return r
}

// plain returns the reference without group and version, for owners of which only
// the kind and the name are known. Azure's Prometheus may return the kind in any case.
func (r Ref) plain() Ref {
	r.APIVersion, r.Kind = "", strings.ToLower(r.Kind)
	return r
}

func (r Ref) compare(other Ref) int {
	return cmp.Or(cmp.Compare(r.Namespace, other.Namespace), cmp.Compare(r.Kind, other.Kind), cmp.Compare(r.Name, other.Name), cmp.Compare(r.APIVersion, other.APIVersion))
}

// validate checks whether an object of that name can exist. No API server checks
// references to a workload, and self-scaling uses their parts in URL paths.
func (r Ref) validate() error {
	gv, err := schema.ParseGroupVersion(r.APIVersion)
	switch {
	case err != nil, gv.Group != "" && len(validation.IsDNS1123Subdomain(gv.Group)) > 0, len(validation.IsDNS1035Label(gv.Version)) > 0:
		return schemas.Errorf(schemas.CodeInvalidConfig, "the apiVersion of a workload must be a group and a version, as in apps/v1, but is %.64q", r.APIVersion)
	case len(validation.IsDNS1035Label(strings.ToLower(r.Kind))) > 0:
		return schemas.Errorf(schemas.CodeInvalidConfig, "the kind of a workload must be one word, as in Deployment, but is %.64q", r.Kind)
	case len(validation.IsDNS1123Subdomain(r.Name)) > 0:
		return schemas.Errorf(schemas.CodeInvalidConfig, "the name of a workload must be a DNS name, but is %.64q", r.Name)
	}
	return nil
}

// workload has the fields of a template or a scale subresource.
type workload struct {
	ref      Ref
	uid      string
	created  time.Time
	selector labels.Selector // nil if it is unknown
	template map[string]string
	requests schemas.Requests
	limits   schemas.Requests
	replicas int32

	footprint *footprint // of the template; nil if that is unknown
	failure   string     // see [Component.ReplicaFailure]
	// Of a StatefulSet:
	oneByOne     bool
	keptClaims   []claim
	firstOrdinal int32

	labels        map[string]string // of the object itself
	labelsUnknown bool
}

// workloads finds the workloads of pods. It caches the answers for one listing.
type workloads struct {
	client    *Client
	scalers   *Autoscalers
	resources map[string]*served // by group version
	parents   map[Ref]*parent
	known     map[Ref]*workload
	selectors map[string]*selectors // by namespace
	lookups   map[string]int        // by namespace
	waiting   []*Pod                // pods for which there is no room
}

// maxLookups limits the requests of one listing for single workloads of one
// namespace, so that one namespace cannot delay all others.
const maxLookups = 1000

func (w *workloads) lookUp(namespace string) error {
	if w.lookups[namespace]++; w.lookups[namespace] > maxLookups {
		return schemas.Errorf(schemas.CodeUnavailable, "more than %d workloads of namespace %s have to be looked up one by one", maxLookups, namespace)
	}
	return nil
}

// served has the kinds of a group version, or the error of the discovery.
type served struct {
	kinds map[string]kindInfo
	err   error
}

type kindInfo struct {
	resource string
	scale    bool
}

func newWorkloads(c *Client, scalers *Autoscalers) *workloads {
	// Every API server has these kinds, so most components need no discovery and
	// do not depend on it.
	apps := &served{kinds: map[string]kindInfo{
		"Deployment": {"deployments", true}, "StatefulSet": {"statefulsets", true}, "ReplicaSet": {"replicasets", true}, "DaemonSet": {"daemonsets", false},
	}}
	return &workloads{
		client: c, scalers: scalers, resources: map[string]*served{"apps/v1": apps},
		parents: map[Ref]*parent{}, known: map[Ref]*workload{}, selectors: map[string]*selectors{}, lookups: map[string]int{},
	}
}

type parent struct {
	ref     *Ref // the controlling owner, or nil
	uid     string
	created int64             // in Unix seconds
	labels  map[string]string // only of an object that was looked up by itself
}

var replicaSets = appsv1.SchemeGroupVersion.WithResource("replicasets")

// list reads the frequent kinds page by page: Deployments and StatefulSets as a
// whole, and only the metadata of ReplicaSets, because there are many.
func (w *workloads) list(ctx context.Context, names []string) error {
	return w.scalers.unread.Each(names, func(ns string) error {
		err := pages(ctx, "deployments", func() {}, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			return each(ctx, w.client, Deployments, ns, opts, "", func(d *appsv1.Deployment) {
				w.add("Deployment", &d.ObjectMeta, d.Spec.Selector, &d.Spec.Template, d.Spec.Replicas).failure = deploymentFailure(d)
			})
		})
		if err != nil {
			return err
		}
		err = pages(ctx, "statefulsets", func() {}, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			return each(ctx, w.client, StatefulSets, ns, opts, "", func(s *appsv1.StatefulSet) {
				w.add("StatefulSet", &s.ObjectMeta, s.Spec.Selector, &s.Spec.Template, s.Spec.Replicas).setStateful(s)
			})
		})
		if err != nil {
			return err
		}
		return pages(ctx, "replicasets", func() {}, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			return each(ctx, w.client, replicaSets, ns, opts, onlyMetadata, func(m *metav1.PartialObjectMetadata) {
				w.parents[Ref{m.Namespace, "apps/v1", "ReplicaSet", m.Name}] = parentOf(&m.ObjectMeta)
			})
		})
	})
}

func (w *workloads) add(kind string, m *metav1.ObjectMeta, selector *metav1.LabelSelector, template *corev1.PodTemplateSpec, replicas *int32) *workload {
	ref := Ref{m.Namespace, "apps/v1", kind, m.Name}
	out := &workload{ref: ref, uid: string(m.UID), created: m.CreationTimestamp.Time, replicas: 1, labels: m.Labels}
	out.setTemplate(template)
	if replicas != nil {
		out.replicas = *replicas
	}
	if s, err := metav1.LabelSelectorAsSelector(selector); err == nil && !s.Empty() {
		out.selector = s
	}
	w.known[ref.key()] = out
	w.parents[ref] = parentOf(m)
	return out
}

func (l *workload) setTemplate(t *corev1.PodTemplateSpec) {
	l.template, l.requests, l.limits = t.Labels, PodRequests(&t.Spec), PodLimits(&t.Spec)
	l.footprint = templateFootprint(&t.Spec).shared()
}

func (l *workload) setStateful(s *appsv1.StatefulSet) {
	l.oneByOne = s.Spec.PodManagementPolicy != appsv1.ParallelPodManagement
	if s.Spec.Ordinals != nil {
		l.firstOrdinal = s.Spec.Ordinals.Start
	}
	for i := range s.Spec.VolumeClaimTemplates {
		t := &s.Spec.VolumeClaimTemplates[i]
		l.keptClaims = append(l.keptClaims, claimOf(t.Name+"-"+s.Name+"-", &t.Spec))
	}
}

func parentOf(m *metav1.ObjectMeta) *parent {
	out := &parent{uid: string(m.UID), created: m.CreationTimestamp.Unix()}
	if o := metav1.GetControllerOfNoCopy(m); o != nil {
		out.ref = &Ref{m.Namespace, o.APIVersion, o.Kind, o.Name}
	}
	return out
}

// maxDepth limits the number of owner references that are followed, because they
// may form a circle.
const maxDepth = 8

// above returns the owner of a pod that has an autoscaler or, without one, the
// topmost owner with a scale subresource. If there is none, it returns the
// topmost owner and the reason why that cannot be scaled. If an owner cannot be
// looked up, it returns the error and the best owner below.
func (w *workloads) above(ctx context.Context, namespace string, owner *metav1.OwnerReference) (Ref, string, error) {
	if owner == nil {
		return Ref{Namespace: namespace}, "its pods are owned by no workload", nil
	}
	scalable, top := Ref{}, Ref{Namespace: namespace}
	ref := &Ref{namespace, owner.APIVersion, owner.Kind, owner.Name}
	for depth := 0; ref != nil && depth < maxDepth; depth++ {
		if err := ref.validate(); err != nil {
			return cmp.Or(scalable, top), "", err
		}
		top = *ref
		scaled := w.scalers.scales(top)
		kind, err := w.kind(ctx, top)
		if err != nil && !scaled {
			return cmp.Or(scalable, top), "", err
		}
		if kind.scale {
			scalable = top
		}
		if scaled && (kind.scale || err != nil) {
			return top, "", err
		}
		if kind.resource == "" {
			break
		}
		p, err := w.parent(ctx, top, kind.resource)
		if err != nil {
			return cmp.Or(scalable, top), "", err
		}
		ref = p.ref
	}
	if scalable != (Ref{}) {
		return scalable, "", nil
	}
	return top, fmt.Sprintf("%s has no scale subresource", top), nil
}

// parent returns the owner of an object.
func (w *workloads) parent(ctx context.Context, ref Ref, resource string) (*parent, error) {
	if p, ok := w.parents[ref]; ok {
		return p, nil
	}
	gv, err := schema.ParseGroupVersion(ref.APIVersion)
	if err != nil {
		return &parent{}, nil
	}
	if err := w.lookUp(ref.Namespace); err != nil {
		return nil, err
	}
	m, err := w.client.Metadata.Resource(gv.WithResource(resource)).Namespace(ref.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
		w.parents[ref] = &parent{} // deleted, or not accessible
	case err != nil:
		return nil, Error("get "+ref.String(), err)
	default:
		w.parents[ref] = parentOf(&m.ObjectMeta)
		w.parents[ref].labels = m.Labels
	}
	return w.parents[ref], nil
}

// kind returns the resource of a kind, or the zero value if the server does not
// have it.
func (w *workloads) kind(ctx context.Context, ref Ref) (kindInfo, error) {
	group, ok := w.resources[ref.APIVersion]
	if !ok {
		if err := w.lookUp(ref.Namespace); err != nil {
			return kindInfo{}, err
		}
		group = &served{kinds: map[string]kindInfo{}}
		list, err := w.client.Resources(ctx, ref.APIVersion)
		if err != nil && !apierrors.IsNotFound(err) {
			group.err = Error("discover "+ref.APIVersion, err)
		}
		scales := map[string]bool{}
		for _, r := range list {
			if name, ok := strings.CutSuffix(r.Name, "/scale"); ok {
				scales[name] = true
			}
		}
		for _, r := range list {
			if !strings.Contains(r.Name, "/") {
				group.kinds[r.Kind] = kindInfo{resource: r.Name, scale: scales[r.Name]}
			}
		}
		w.resources[ref.APIVersion] = group
	}
	return group.kinds[ref.Kind], group.err
}

// get returns a scalable workload from the listing or from its scale subresource.
// It returns nil if there is none.
func (w *workloads) get(ctx context.Context, ref Ref) (*workload, error) {
	if out, ok := w.known[ref.key()]; ok {
		return out, nil
	}
	if err := ref.validate(); err != nil {
		return nil, err
	}
	kind, err := w.kind(ctx, ref)
	gv, bad := schema.ParseGroupVersion(ref.APIVersion)
	if err != nil || bad != nil || !kind.scale {
		return nil, err
	}
	if err := w.lookUp(ref.Namespace); err != nil {
		return nil, err
	}
	scale, err := w.client.Dynamic.Resource(gv.WithResource(kind.resource)).Namespace(ref.Namespace).Get(ctx, ref.Name, metav1.GetOptions{}, "scale")
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, Error("get scale of "+ref.String(), err)
	}
	out := &workload{ref: ref}
	replicas, _, _ := unstructured.NestedInt64(scale.Object, "spec", "replicas")
	out.replicas = int32(replicas)
	if text, _, _ := unstructured.NestedString(scale.Object, "status", "selector"); text != "" {
		if s, err := labels.Parse(text); err == nil && !s.Empty() {
			out.selector = s
		}
	}
	if p, err := w.parent(ctx, ref, kind.resource); err == nil {
		out.uid, out.labels = p.uid, p.labels
	}
	out.labelsUnknown = out.uid == ""
	w.known[ref.key()] = out
	return out, nil
}
