package clusterstate

import (
	"cmp"
	"context"
	"slices"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/promotion"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// promotions is what the last discovery has found for the controller's task promotion, and what that task has found.
type promotions struct {
	trials []promotion.Trial
	// outdated are the components with the record of a promotion that the defaults no longer ask for.
	outdated []schemas.ComponentID
	verdicts map[schemas.ComponentID]promotion.Verdict
}

// findTrials notes the components in mode Shadow, and the outdated promotions.
func (cl *Cluster) findTrials(found []*workloads.Workload, policies cluster.Policies) {
	var trials []promotion.Trial
	var outdated []schemas.ComponentID
	for _, c := range found {
		policy := policies[workloads.GroupOf(c.ID)]
		r := &c.Resolved
		if c.Problem != nil || policy == nil || policy.UID == "" || c.LabelsUnknown {
			continue
		}
		replacing := c.Defaults.NeedsLabels() && c.Owner.User == nil // the next autoscaler may have the labels again
		entry := r.Entries.ForMode()
		inDoubt := replacing || entry != nil && entry.Err() != nil
		if r.Promoting == nil && !inDoubt && cluster.Promotion(policy, c.ID.Component) != "" {
			outdated = append(outdated, c.ID)
		}
		if r.Policy.Mode != schemas.Shadow || policies.Withheld(c.Component) != "" {
			continue
		}
		auto := r.Policy
		auto.Mode = schemas.Auto
		t := promotion.Trial{
			ID: c.ID, Days: promotion.DefaultDays, Protection: auto.Protection, Budget: auto.BudgetShare(),
			Obstacle: cmp.Or(c.Target.Hindrance(), c.Unscaled(&auto)), ReadOnly: c.ReadOnly,
		}
		if e := r.Promoting; e != nil {
			t.Days, t.Entry = e.PromotionDays(), e.Source()
		}
		trials = append(trials, t)
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.promotions.trials, cl.promotions.outdated = trials, outdated
}

// Trials returns the components that the last [Cluster.Discover] found in mode Shadow.
func (cl *Cluster) Trials() []promotion.Trial {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return slices.Clone(cl.promotions.trials)
}

// SetVerdicts sets what [Cluster.Publish] says about the components in mode Shadow.
func (cl *Cluster) SetVerdicts(verdicts map[schemas.ComponentID]promotion.Verdict) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.promotions.verdicts = verdicts
}

// Promote records that a component has earned mode Auto. The record counts only while no person has set a mode, so it
// does no harm if one just has.
func (cl *Cluster) Promote(ctx context.Context, id schemas.ComponentID, evidence string) error {
	if err := cl.setPromotion(ctx, id, evidence); err != nil {
		return err
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.promotions.trials = slices.DeleteFunc(cl.promotions.trials, func(t promotion.Trial) bool { return t.ID == id })
	return nil
}

// WithdrawPromotions removes the records that no longer count, so that a later trial needs new evidence. It continues
// after an error, and returns the first one.
func (cl *Cluster) WithdrawPromotions(ctx context.Context) (first error) {
	cl.mu.Lock()
	outdated := cl.promotions.outdated
	cl.promotions.outdated = nil // the next discovery finds those that are left
	cl.mu.Unlock()
	for _, id := range outdated {
		first = cmp.Or(first, cl.setPromotion(ctx, id, ""))
	}
	return first
}

func (cl *Cluster) setPromotion(ctx context.Context, id schemas.ComponentID, evidence string) error {
	policy := cl.policyOf(workloads.GroupOf(id))
	if policy == nil {
		return schemas.Errorf(schemas.CodeNotFound, "component %s no longer has a %s", id, v1alpha1.Kind)
	}
	return cl.client.SetPromotion(ctx, policy, id.Component, evidence)
}

// addVerdicts says of each component in mode Shadow whether it is ready for mode Auto. Until a new controller has
// judged it, the earlier verdict stays.
func (cl *Cluster) addVerdicts(s *v1alpha1.ScalingPolicyStatus, p *v1alpha1.ScalingPolicy) {
	cl.mu.Lock()
	verdicts := cl.promotions.verdicts
	cl.mu.Unlock()
	for i := range s.Components {
		c := &s.Components[i]
		if c.Mode != schemas.Shadow {
			continue
		}
		v, judged := verdicts[schemas.ComponentID{Namespace: p.Namespace, Service: p.Spec.Service, Component: c.Name}]
		for _, before := range p.Status.Components {
			if !judged && before.Name == c.Name {
				v = promotion.Verdict{Ready: before.ReadyForAuto, Message: before.Promotion}
			}
		}
		c.ReadyForAuto, c.Promotion = v.Ready, v.Message
	}
}
