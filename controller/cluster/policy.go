package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/internal/namespaces"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// NoHPAWanted is the reason for the deletion of an autoscaler that self-scaling
// created, if no policy asks for it any more.
const NoHPAWanted = floor.NoHPAWanted

// ServiceKey identifies a service. Each service has one policy.
type ServiceKey struct{ Namespace, Service string }

// Policies are the ScalingPolicies of a cluster, by service.
type Policies map[ServiceKey]*v1alpha1.ScalingPolicy

// UnreadablePolicy is the error for a policy that is not valid.
type UnreadablePolicy struct {
	// Key is the service of the policy, as far as it can be read.
	Key ServiceKey
	Err error
}

// Error returns the reason.
func (e *UnreadablePolicy) Error() string { return e.Err.Error() }

// Unwrap returns the reason, with its code.
func (e *UnreadablePolicy) Unwrap() error { return e.Err }

// Policies reads the policies of the namespaces, or of all namespaces if none is
// given. Unreadable has an [UnreadablePolicy] for each policy that is not valid, by
// namespace and name. If one of several namespaces refuses, it has that error without a
// name, as in "shop/". [Policies.Add] says which of two policies for one service counts.
// While the installation is paused, every policy is.
func (c *Client) Policies(ctx context.Context, namespaces ...string) (p Policies, unreadable map[string]error, err error) {
	all, unreadable, err := c.ListPolicies(ctx, namespaces...)
	if err != nil {
		return nil, nil, err
	}
	pause, err := c.AllPaused(ctx)
	if err != nil && !IsForbidden(err) { // Roles that were written for an earlier release lack the right
		return nil, nil, err
	}
	if p = NewPolicies(all); pause {
		p.Pause()
	}
	return p, unreadable, nil
}

// NewPolicies returns those of the policies that count.
func NewPolicies(all []*v1alpha1.ScalingPolicy) Policies {
	p := Policies{}
	for _, policy := range all {
		p.Add(policy)
	}
	return p
}

// ListPolicies is like [Client.Policies], but returns every policy as it is in the cluster, also those
// that have no effect.
func (c *Client) ListPolicies(ctx context.Context, names ...string) (p []*v1alpha1.ScalingPolicy, unreadable map[string]error, err error) {
	unreadable = map[string]error{}
	unread := namespaces.Unread{}
	err = unread.Each(names, func(ns string) error {
		// The list is unstructured, so that one object of a later version does not break it.
		before := len(p)
		return pages(ctx, v1alpha1.Resource, func() { p = p[:before] }, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
			list, err := c.Objects(ctx, v1alpha1.GroupVersionResource, ns, opts)
			if err != nil {
				return "", err
			}
			for i := range list.Items {
				o := &list.Items[i]
				if policy, err := DecodePolicy(o); err != nil {
					unreadable[o.GetNamespace()+"/"+o.GetName()] = err
				} else {
					p = append(p, policy)
				}
			}
			return list.GetContinue(), nil
		})
	})
	if err != nil {
		return nil, nil, err
	}
	for name, refusal := range unread {
		unreadable[name+"/"] = refusal
	}
	return p, unreadable, nil
}

// Add adds a policy. Of two for one service, a person's counts before one that self-scaling
// has created, and then the older. A pause of either one holds.
func (p Policies) Add(policy *v1alpha1.ScalingPolicy) {
	key := ServiceKey{policy.Namespace, policy.Spec.Service}
	if other := p[key]; other != nil {
		if !outranks(policy, other) {
			policy, other = other, policy
		}
		if IsPaused(other) {
			policy = paused(policy)
		}
	}
	p[key] = policy
}

func older(a, b *v1alpha1.ScalingPolicy) bool {
	if !a.CreationTimestamp.Equal(&b.CreationTimestamp) {
		return a.CreationTimestamp.Before(&b.CreationTimestamp)
	}
	return a.Name < b.Name
}

// DecodePolicy converts an object to a policy. The error is an [UnreadablePolicy].
func DecodePolicy(o *unstructured.Unstructured) (*v1alpha1.ScalingPolicy, error) {
	policy, err := decodePolicy(o)
	if err != nil {
		service, _, _ := unstructured.NestedString(o.Object, "spec", "service") // empty if it is not a string
		return nil, &UnreadablePolicy{ServiceKey{o.GetNamespace(), service}, err}
	}
	return policy, nil
}

func decodePolicy(o *unstructured.Unstructured) (*v1alpha1.ScalingPolicy, error) {
	data, err := o.MarshalJSON()
	if err != nil {
		return nil, err
	}
	var out v1alpha1.ScalingPolicy
	if err := json.Unmarshal(data, &out); err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "%s %s/%s: %w", v1alpha1.Kind, o.GetNamespace(), o.GetName(), err)
	}
	return &out, nil
}

// Policy returns the policy of a component: the operator's settings over the defaults and
// [Component.BasePolicy], within the bounds of the user's own autoscaler. If nothing
// names a mode, it is Shadow. During a pause, it is Off.
func (p Policies) Policy(c *Component) (schemas.Policy, error) {
	r, err := p.Resolve(c)
	return r.Policy, err
}

// PolicyName returns the name of a service's policy. It is the name of the service if
// an object can have that name. Otherwise it is a similar name with a hash.
func PolicyName(service string) string {
	lower := strings.ToLower(strings.Map(func(r rune) rune {
		if r == '_' || r == '.' {
			return '-'
		}
		return r
	}, service))
	if lower == service {
		return service
	}
	sum := sha256.Sum256([]byte(service))
	return strings.TrimRight(lower[:min(len(lower), 54)], "-") + "-" + hex.EncodeToString(sum[:4])
}

// EnsurePolicies creates a policy without settings for every service that has none, adds
// it to p and returns the number of new policies. It continues if the API server
// refuses one, and returns all errors.
func (c *Client) EnsurePolicies(ctx context.Context, p Policies, components []*Component) (int, error) {
	made, refused := 0, []error(nil)
	for _, component := range components {
		key := ServiceKey{component.ID.Namespace, component.ID.Service}
		if p[key] != nil {
			continue
		}
		policy := &v1alpha1.ScalingPolicy{
			TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.Kind},
			ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: PolicyName(key.Service) + c.PolicySuffix},
			Spec:       v1alpha1.ScalingPolicySpec{Service: key.Service},
		}
		policy.Annotations = map[string]string{annotationGenerated: policy.Name}
		object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(policy)
		if err != nil {
			return made, schemas.WithCode(schemas.CodeInternal, err)
		}
		delete(object, "status")
		o, err := c.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(key.Namespace).
			Create(ctx, &unstructured.Unstructured{Object: object}, metav1.CreateOptions{FieldManager: FieldManager})
		switch {
		case apierrors.IsAlreadyExists(err):
			// Another instance created it, or it is for another service. The next run reads
			// it.
			p[key] = policy
			continue
		case err != nil:
			err = Error("create "+v1alpha1.Kind+" "+key.Namespace+"/"+policy.Name, err)
			if refused = append(refused, err); schemas.CodeOf(err) == schemas.CodeUnavailable {
				return made, errors.Join(refused...)
			}
			continue
		}
		if p[key], err = decodePolicy(o); err != nil {
			return made, err
		}
		made++
	}
	return made, errors.Join(refused...)
}

// Policy reads one policy by its name.
func (c *Client) Policy(ctx context.Context, namespace, name string) (*v1alpha1.ScalingPolicy, error) {
	o, err := c.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, Error("get "+v1alpha1.Kind+" "+namespace+"/"+name, err)
	}
	return decodePolicy(o)
}

// SetSpec replaces the spec of a policy and returns the new policy. It creates a
// policy that has no resourceVersion. It keeps fields of the spec that this version
// does not know, except within components. It returns an error with
// [schemas.CodeConflict] if the policy has changed since it was read, or if somebody
// else has created it. A field that the cluster's CRD lacks is refused instead of
// dropped. With dryRun, the API server only checks the change.
func (c *Client) SetSpec(ctx context.Context, p *v1alpha1.ScalingPolicy, spec v1alpha1.ScalingPolicySpec, dryRun bool) (*v1alpha1.ScalingPolicy, error) {
	var dry []string
	if dryRun {
		dry = []string{metav1.DryRunAll}
	}
	resource := c.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(p.Namespace)
	name := v1alpha1.Kind + " " + p.Namespace + "/" + p.Name
	if p.ResourceVersion == "" {
		made := &v1alpha1.ScalingPolicy{
			TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.Kind},
			ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: p.Name}, Spec: spec,
		}
		if isShadow(spec.Mode) {
			made.Annotations = map[string]string{annotationModeChosen: "true"}
		}
		object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(made)
		if err != nil {
			return nil, schemas.WithCode(schemas.CodeInternal, err)
		}
		delete(object, "status")
		o, err := resource.Create(ctx, &unstructured.Unstructured{Object: object}, metav1.CreateOptions{FieldManager: FieldManager, DryRun: dry, FieldValidation: metav1.FieldValidationStrict})
		if err != nil {
			return nil, Error("create "+name, err)
		}
		return decodePolicy(o)
	}
	change, err := mergePatch(p.Spec, spec)
	if err != nil {
		return nil, err
	}
	// With the version, the API server refuses a change to a policy that has changed.
	metadata := map[string]any{"resourceVersion": p.ResourceVersion}
	if isShadow(spec.Mode) && hasGeneratedShadow(p) { // the spec may stay the same
		metadata["annotations"] = map[string]any{annotationModeChosen: "true"}
	}
	data, err := json.Marshal(map[string]any{"metadata": metadata, "spec": change})
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	o, err := resource.Patch(ctx, p.Name, types.MergePatchType, data, metav1.PatchOptions{FieldManager: FieldManager, DryRun: dry, FieldValidation: metav1.FieldValidationStrict})
	if err != nil {
		return nil, Error("change "+name, err)
	}
	return decodePolicy(o)
}

// mergePatch returns the merge patch from one spec to another: each field that
// differs, and null for each removed field.
func mergePatch(from, to v1alpha1.ScalingPolicySpec) (map[string]json.RawMessage, error) {
	var before, after map[string]json.RawMessage
	for _, x := range []struct {
		spec v1alpha1.ScalingPolicySpec
		to   *map[string]json.RawMessage
	}{{from, &before}, {to, &after}} {
		data, err := json.Marshal(x.spec)
		if err == nil {
			err = json.Unmarshal(data, x.to)
		}
		if err != nil {
			return nil, schemas.WithCode(schemas.CodeInternal, err)
		}
	}
	change := map[string]json.RawMessage{}
	for name, value := range after {
		if string(before[name]) != string(value) {
			change[name] = value
		}
	}
	for name := range before {
		if _, ok := after[name]; !ok {
			change[name] = json.RawMessage("null")
		}
	}
	return change, nil
}

// UpdateStatus replaces the status of a policy. It reports whether the status was
// written, which an equal status is not. It ignores a policy that no longer exists.
func (c *Client) UpdateStatus(ctx context.Context, p *v1alpha1.ScalingPolicy, status v1alpha1.ScalingPolicyStatus) (written bool, err error) {
	was, err := json.Marshal(p.Status)
	if err != nil {
		return false, schemas.WithCode(schemas.CodeInternal, err)
	}
	is, err := json.Marshal(status)
	if err != nil {
		return false, schemas.WithCode(schemas.CodeInternal, err)
	}
	if string(was) == string(is) {
		return false, nil
	}
	data, err := json.Marshal(map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": v1alpha1.Kind,
		"metadata": map[string]any{"name": p.Name, "namespace": p.Namespace},
		"status":   json.RawMessage(is),
	})
	if err != nil {
		return false, schemas.WithCode(schemas.CodeInternal, err)
	}
	force := true
	_, err = c.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace(p.Namespace).
		Patch(ctx, p.Name, types.ApplyPatchType, data, metav1.PatchOptions{FieldManager: FieldManager + "-status", Force: &force}, "status")
	if err != nil && !apierrors.IsNotFound(err) {
		return false, Error("update status of "+v1alpha1.Kind+" "+p.Namespace+"/"+p.Name, err)
	}
	p.Status = status
	return true, nil
}

// TrainValues configure the length of the history and of the forecast.
type TrainValues struct {
	HistoryDays int // days of history for the training
	FutureDays  int // days of the forecast
}

// DefaultTrainValues returns the default values of the steps.
func DefaultTrainValues() TrainValues {
	return TrainValues{HistoryDays: schemas.DefaultHistoryDays, FutureDays: schemas.DefaultFutureDays}
}

// The ConfigMap of the train values and its entries. The entries have their names in
// the REST interface.
const (
	TrainValuesName = "self-scaling-train-values"
	historyEntry    = "History_data"
	futureEntry     = "Future_data"
)

var configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}

// TrainValues reads the train values from the ConfigMap [TrainValuesName] of a
// namespace. [Client.SetTrainValues] creates it. It is not part of the chart, so
// neither a restart nor an upgrade changes it. The steps get its entries as
// environment variables. Without the ConfigMap, the defaults hold. An entry that
// cannot be read is an error with [schemas.CodeInvalidConfig].
func (c *Client) TrainValues(ctx context.Context, namespace string) (TrainValues, error) {
	v := DefaultTrainValues()
	m, err := c.Dynamic.Resource(configMaps).Namespace(namespace).Get(ctx, TrainValuesName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return v, nil
	}
	if err != nil {
		return v, Error("get ConfigMap "+namespace+"/"+TrainValuesName, err)
	}
	for _, e := range []struct {
		name string
		to   *int
	}{{historyEntry, &v.HistoryDays}, {futureEntry, &v.FutureDays}} {
		text, ok, _ := unstructured.NestedString(m.Object, "data", e.name) // the API server allows only strings
		if !ok {
			continue
		}
		if *e.to, err = strconv.Atoi(text); err != nil {
			return DefaultTrainValues(), schemas.Errorf(schemas.CodeInvalidConfig, "%s of ConfigMap %s/%s must be a whole number of days, but is %q", e.name, namespace, TrainValuesName, text)
		}
	}
	return v, v.Validate()
}

// Validate checks the limits: 1 to 365 days of history, 1 to 7 days of forecast.
func (v TrainValues) Validate() error {
	if v.HistoryDays < 1 || v.HistoryDays > schemas.MaxHistoryDays {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s must be from 1 to %d days, but is %d", historyEntry, schemas.MaxHistoryDays, v.HistoryDays)
	}
	if v.FutureDays < 1 || v.FutureDays > schemas.MaxFutureDays {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s must be from 1 to %d days, but is %d", futureEntry, schemas.MaxFutureDays, v.FutureDays)
	}
	return nil
}

// SetTrainValues writes the train values.
func (c *Client) SetTrainValues(ctx context.Context, namespace string, v TrainValues) error {
	if err := v.Validate(); err != nil {
		return err
	}
	data, err := json.Marshal(map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap",
		"metadata": map[string]any{
			"name": TrainValuesName, "namespace": namespace,
			"labels":      map[string]any{"app.kubernetes.io/managed-by": FieldManager},
			"annotations": map[string]any{"helm.sh/resource-policy": "keep"},
		},
		"data": map[string]any{historyEntry: strconv.Itoa(v.HistoryDays), futureEntry: strconv.Itoa(v.FutureDays)},
	})
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	force := true
	_, err = c.Dynamic.Resource(configMaps).Namespace(namespace).Patch(ctx, TrainValuesName, types.ApplyPatchType, data, metav1.PatchOptions{FieldManager: FieldManager, Force: &force})
	return Error("set ConfigMap "+namespace+"/"+TrainValuesName, err)
}
