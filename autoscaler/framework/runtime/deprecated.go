package runtime

import (
	"context"
	"maps"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/schemas"
)

// Merge adds all plugins of another registry, or none if a name is taken.
//
// Deprecated: Use [Registry.Register].
func (r Registry) Merge(other Registry) error {
	all := Registry{}
	maps.Copy(all, r)
	for _, name := range other.Names() {
		if err := all.Register(name, other[name]); err != nil {
			return err
		}
	}
	maps.Copy(r, all)
	return nil
}

// Decide runs the forecast cycles of components.
//
// Deprecated: Use [Session.PlanAll].
func (s *Session) Decide(ctx context.Context, candidates []*framework.Candidate) []Result {
	return s.PlanAll(ctx, candidates)
}

// Bind runs the binding cycles of components.
//
// Deprecated: Use [Session.Permit] and [Session.ApplyAll].
func (s *Session) Bind(ctx context.Context, results []Result) {
	s.Permit(ctx, results)
	s.ApplyAll(ctx, results)
}

// RunBindingCycle runs the binding cycle of one component.
//
// Deprecated: Use [Framework.Run].
func (f *Framework) RunBindingCycle(ctx context.Context, state *framework.CycleState, c *framework.Candidate, d *schemas.Decision) ([]Note, *framework.Status) {
	results := []Result{{Candidate: c, Decision: d, state: state}}
	(&Session{framework: f}).Bind(ctx, results)
	return results[0].Notes, results[0].Status
}
