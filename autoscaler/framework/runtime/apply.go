package runtime

import (
	"context"
	"math"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/schemas"
)

// ApplyAll calls the Bind and PostBind plugins for each component, in the order that
// [Session.Permit] found. Each decision then says whether it was applied.
//
// If all binders are a [framework.ConcurrentBindPlugin], writes begin in that order, but do
// not wait for each other. The PostBind plugins are then called after the last write, still
// one by one and in order.
func (s *Session) ApplyAll(ctx context.Context, results []Result) {
	f := s.framework
	concurrency := f.concurrency()
	if concurrency == 1 {
		for _, i := range s.queue {
			f.bind(ctx, &results[i])
			f.postBind(ctx, &results[i])
		}
		return
	}
	var group errgroup.Group
	group.SetLimit(concurrency)
	for _, i := range s.queue {
		group.Go(func() error {
			f.bind(ctx, &results[i])
			return nil
		})
	}
	_ = group.Wait() // bind reports errors in the result
	for _, i := range s.queue {
		f.postBind(ctx, &results[i])
	}
}

// concurrency returns the number of components that all binders can take at the same time.
func (f *Framework) concurrency() int {
	lowest := math.MaxInt32
	for _, p := range f.binders {
		concurrent, ok := p.(framework.ConcurrentBindPlugin)
		if !ok {
			return 1
		}
		lowest = min(lowest, max(1, concurrent.Concurrency()))
	}
	return lowest
}

// bind calls the Bind plugins for one component. An error replaces an earlier status that
// says why the floor is not the one forecast.
func (f *Framework) bind(ctx context.Context, r *Result) {
	if r.interrupted(ctx) {
		return
	}
	if st := f.write(ctx, r.state, r.Candidate, r.Decision); !st.IsSuccess() {
		r.Decision.Message += schemas.NotApplied + st.Message()
		if r.Status.IsSuccess() || st.Code() == framework.Error {
			r.Status = st
		}
	}
}

// postBind calls the PostBind plugins for one component, unless the run has ended before its turn.
func (f *Framework) postBind(ctx context.Context, r *Result) {
	if r.Decision == nil {
		return
	}
	for _, p := range f.postBinders {
		told := guard(p.Name(), func() *framework.Status { p.PostBind(ctx, r.state, r.Candidate, r.Decision); return nil })
		if !told.IsSuccess() {
			r.Notes = append(r.Notes, Note{Plugin: p.Name(), Status: told})
		}
	}
}

// write calls the binders, if the decision may be written: in mode Auto only, and
// never for a workload that cannot be scaled or that somebody else scales. A decision
// that is read back from the record must have been made in mode Auto, too. It returns
// nil also where nothing was to be written.
func (f *Framework) write(ctx context.Context, state *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	if c.Policy.Mode != schemas.Auto || d.Policy.Mode != schemas.Auto || c.Target.Hindrance() != "" || c.Policy.Validate() != nil {
		return nil
	}
	for _, p := range f.binders {
		st := guard(p.Name(), func() *framework.Status { return p.Bind(ctx, state, c, d) })
		switch st.Code() {
		case framework.Success:
			d.Applied = true
			return nil
		case framework.Skip:
			continue
		default:
			return only(st, framework.Rejected)
		}
	}
	return nil
}
