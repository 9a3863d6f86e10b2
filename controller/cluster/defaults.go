package cluster

import (
	"context"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// This file resolves the settings of a component. Each one comes from the first of these that has it: the
// component in the policy, the service in the policy, the entries of the defaults, and [Component.BasePolicy].

// Labels returns the labels that a selector is matched against: those of the workload, with those of the
// user's autoscaler over them. The map is never nil.
func (c *Component) Labels() map[string]string {
	out := map[string]string{}
	maps.Copy(out, c.WorkloadLabels)
	if c.Owner.User != nil {
		maps.Copy(out, c.Owner.User.Object.GetLabels())
	}
	return out
}

// Undiscovered returns a component of which only the name is known.
func Undiscovered(id schemas.ComponentID, scope Scope) *Component {
	return &Component{ID: id, LabelsUnknown: true, Defaults: scope.Defaults.In(id.Namespace)}
}

// stated returns what the policy and the defaults of a workload say about its load. Settings that are not valid
// say nothing.
func (w *workloads) stated(ctx context.Context, f *found, policies Policies, scope Scope) schemas.Policy {
	c := Undiscovered(f.id, scope)
	if c.Defaults.NeedsLabels() && f.err == nil && f.message == "" {
		if l, err := w.get(ctx, f.ref); err == nil && l != nil {
			c.WorkloadLabels = l.labels
		}
		c.Owner = w.scalers.Owner(f.ref, nil)
	}
	policy, entries := policies[ServiceKey{f.id.Namespace, f.id.Service}], c.Defaults.Matching(c.Labels())
	if policy == nil && len(entries) == 0 {
		return schemas.Policy{}
	}
	base := schemas.DefaultPolicy()
	base.MaxReplicas = schemas.MaxReplicas
	r, _ := resolve(f.id, policy, entries, base)
	return r.Policy
}

// Resolved has the settings of a component, and says where they come from.
type Resolved struct {
	Policy schemas.Policy
	// Profile is the name of the set of plugins, or "".
	Profile string
	// Sources has the source of each setting that the policy or the defaults have, by the name of the setting.
	Sources map[string]string
	// Entries are the entries of the defaults that select the component.
	Entries defaults.List
	// Promoting is the entry that takes the component from mode Shadow to Auto by its results, or has done so. It is
	// nil if there is none, or if the policy has a mode.
	Promoting *defaults.Entry
	// Note says why the mode is not the one that the defaults ask for, if that needs an explanation.
	Note string
}

// Resolve is [Policies.Policy] with the sources of the settings.
func (p Policies) Resolve(c *Component) (Resolved, error) {
	policy := p[ServiceKey{c.ID.Namespace, c.ID.Service}]
	if policy == nil && len(c.Defaults) == 0 {
		return Resolved{Policy: c.BasePolicy()}, nil
	}
	if c.LabelsUnknown && c.Defaults.NeedsLabels() && !withoutFloors(policy, c.ID.Component) {
		return Resolved{}, schemas.Errorf(schemas.CodeUnavailable, "the defaults select by labels, and those of the workload of %s cannot be looked up now", c.ID)
	}
	r, err := resolve(c.ID, policy, c.Defaults.Matching(c.Labels()), c.BasePolicy())
	if err != nil {
		return r, err
	}
	if policy == nil && r.Policy.Mode == schemas.Auto { // a pause is known only through a policy
		r.Policy.Mode, r.Sources["mode"] = schemas.Shadow, "the built-in default, until the group has a "+v1alpha1.Kind
	}
	if policy != nil {
		r.Policy.Events = EventPeriods(policy)[c.ID.Component]
	}
	if policy != nil && IsPaused(policy) {
		r.Policy.Mode, r.Sources["mode"] = schemas.Off, "a pause"
	}
	c.limitMode(&r)
	if user := c.Owner.User; user != nil {
		b := user.Bounds()
		floor.Confine(&r.Policy, b.Min, b.Max)
		if _, ok := user.LiveTarget(); !ok || user.resets(loan.Target).Contested() { // there is no target to set
			r.Policy.Tuning = ""
		}
	}
	return r, nil
}

// withoutFloors reports whether a policy, which may be nil, rules out mode Auto whatever the defaults are.
func withoutFloors(policy *v1alpha1.ScalingPolicy, component string) bool {
	mode := ownSettings(policy, component).Settings.Mode
	return policy != nil && IsPaused(policy) || mode != nil && *mode != schemas.Auto
}

// ownSettings returns what people have set for a component in a policy, which may be nil.
func ownSettings(policy *v1alpha1.ScalingPolicy, component string) defaults.Merged {
	m := defaults.Merged{Sources: map[string]string{}}
	if policy == nil {
		return m
	}
	source := v1alpha1.Kind + "/" + policy.Name
	for i := range policy.Spec.Components {
		if c := &policy.Spec.Components[i]; c.Name == component {
			m.Add(source+", for this workload", &c.Settings)
		}
	}
	service := ServiceSettings(policy)
	m.Add(source, &service)
	return m
}

// resolve puts the entries and then the policy, which may be nil, over a base.
func resolve(id schemas.ComponentID, policy *v1alpha1.ScalingPolicy, entries defaults.List, base schemas.Policy) (Resolved, error) {
	m := ownSettings(policy, id.Component)
	own := m.Settings
	m.AddEntries(entries)
	r := Resolved{Policy: base, Sources: m.Sources, Entries: entries}
	m.Settings.Overlay(&r.Policy)
	r.Policy.Defaults = entries.Digest()
	if m.Settings.Profile != nil {
		r.Profile = *m.Settings.Profile
	}
	// One entry is for workloads of many sizes, so its bounds give way to those of the workload.
	switch {
	case own.MinReplicas == nil && m.Settings.MinReplicas != nil:
		r.Policy.MinReplicas = min(r.Policy.MinReplicas, r.Policy.MaxReplicas)
	case own.MaxReplicas == nil && m.Settings.MaxReplicas != nil:
		r.Policy.MaxReplicas = max(r.Policy.MinReplicas, r.Policy.MaxReplicas)
	}
	switch e := entries.ForMode(); {
	case e == nil:
	case e.Err() != nil:
		if own.Mode == nil {
			r.keepMode(policy, id.Component, e)
		}
	case own.Mode == nil && e.PromoteAfter != "":
		r.Promoting = e
		if Promotion(policy, id.Component) != "" {
			r.Policy.Mode, r.Sources["mode"] = schemas.Auto, "a promotion by "+e.Source()
		}
	case *e.Mode != r.Policy.Mode || e.PromoteAfter != "":
		r.Note = ambiguousShadow(policy, &r, e.Source())
	}
	if err := r.Policy.Validate(); err != nil {
		source := "the defaults for " + id.Namespace + "/" + id.Service
		if policy != nil {
			source = v1alpha1.Kind + " " + policy.Namespace + "/" + policy.Name
		}
		return Resolved{}, schemas.Errorf(schemas.CodeInvalidConfig, "%s: workload %s: %w", source, id.Component, err)
	}
	return r, nil
}

// keepMode leaves a component in mode Auto or out of it, as its status has it, while the entry for its mode is invalid.
func (r *Resolved) keepMode(policy *v1alpha1.ScalingPolicy, component string, invalid *defaults.Entry) {
	wasAuto := func(c v1alpha1.ComponentStatus) bool {
		return c.Name == component && (c.Mode == schemas.Auto || c.Mode == "" && c.Applied) // without a mode, it had a passing problem
	}
	if policy != nil && slices.ContainsFunc(policy.Status.Components, wasAuto) {
		r.Policy.Mode = schemas.Auto
	}
	r.Sources["mode"] = "its earlier mode, while " + invalid.Source() + " is invalid"
	r.Note = "The defaults do not change its mode, because " + invalid.Source() + " is invalid: " + invalid.Err().Error()
}

// DefaultsWarnings describes the entries of the defaults that are invalid, or select none of the components.
// Unread are the namespaces whose components are unknown.
func (s Scope) DefaultsWarnings(components []*Component, unread map[string]error) []string {
	if len(s.Defaults) == 0 {
		return nil
	}
	workloads := make([]defaults.Workload, len(components))
	for i, c := range components {
		workloads[i].Namespace = c.ID.Namespace
		if !c.LabelsUnknown {
			workloads[i].Labels = c.Labels()
		}
	}
	return s.Defaults.Warnings(workloads, unread)
}

// annotationModeChosen marks a policy in which a person has chosen the mode Shadow, if nothing else would tell it
// from one that an earlier release has generated.
const annotationModeChosen = "self-scaling.github.io/mode-chosen"

// ServiceSettings returns the settings that people have made for a whole service. Earlier releases wrote the mode
// Shadow into each policy that they generated, which is nobody's choice.
func ServiceSettings(p *v1alpha1.ScalingPolicy) schemas.Settings {
	s := p.Spec.Settings
	if hasGeneratedShadow(p) {
		s.Mode = nil
	}
	return s
}

// hasGeneratedShadow reports whether a policy has the mode Shadow from an earlier release, and has the same
// spec as at its creation. A restore from a backup resets the generation, but also replaces our field manager.
func hasGeneratedShadow(p *v1alpha1.ScalingPolicy) bool {
	if p.Generation != 1 || !mayHaveGeneratedShadow(p) || len(p.Spec.Components) > 0 {
		return false
	}
	var m defaults.Merged
	m.Add(p.Name, &p.Spec.Settings)
	return len(m.Sources) == 1 && !slices.ContainsFunc(p.ManagedFields, func(e metav1.ManagedFieldsEntry) bool {
		return e.Manager != FieldManager && e.Manager != FieldManager+"-status" && (managesField(&e, "service") || managesField(&e, "mode"))
	})
}

func mayHaveGeneratedShadow(p *v1alpha1.ScalingPolicy) bool {
	return isShadow(p.Spec.Mode) && p.Annotations[annotationModeChosen] == "" && generated(p)
}

func isShadow(mode *schemas.Mode) bool { return mode != nil && *mode == schemas.Shadow }

// ambiguousShadow explains a mode Shadow that overrides an entry, although an earlier release may have written it.
func ambiguousShadow(p *v1alpha1.ScalingPolicy, r *Resolved, entry string) string {
	if p == nil || r.Sources["mode"] != v1alpha1.Kind+"/"+p.Name || !mayHaveGeneratedShadow(p) {
		return ""
	}
	return "The mode stays Shadow in spite of " + entry + ". The generated policy was changed or restored, so a person may have chosen " +
		"that mode. To follow the defaults, run: selfscale manage --namespace " + p.Namespace + " " + p.Spec.Service + " --reset mode"
}
