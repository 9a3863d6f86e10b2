package runtime

import (
	"context"
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// ceiling limits the floors that may follow a decision before the next run to what the Permit
// plugins allow of the highest one.
func (f *Framework) ceiling(ctx context.Context, r *Result) {
	d := r.Decision
	for _, p := range f.permits {
		if replicas.Top(d) <= d.MinReplicas {
			return
		}
		asked := *d
		asked.MinReplicas, asked.Reason, asked.Clamps, asked.Moves, asked.Live = replicas.Top(d), schemas.FloorRaised, slices.Clone(d.Clamps), nil, nil
		st := guard(p.Name(), func() *framework.Status { return p.Permit(ctx, r.state, r.Candidate, &asked) })
		if code := st.Code(); code != framework.Success && code != framework.Skip {
			asked.MinReplicas = d.MinReplicas
		}
		replicas.Cap(d, max(d.MinReplicas, asked.MinReplicas))
	}
}

// lookAtRoom lowers the room of a workload to what the others have left.
func (r *Result) lookAtRoom() {
	if t := r.Candidate.Target; t != nil && t.Shared != nil {
		left, reason := t.Shared.Left()
		t.Limit(min(left, math.MaxInt32-r.booked)+r.booked, reason)
	}
}

// book takes the room for a floor that will be written.
func (r *Result) book(floor int32) {
	t := r.Candidate.Target
	if t == nil || t.Shared == nil || r.Decision.Policy.Mode != schemas.Auto || !r.Decision.Reason.HasFloor() {
		return
	}
	if more := floor - t.CurrentReplicas - r.booked; more > 0 {
		t.Shared.Take(more)
		r.booked += more
	}
}
