package clusterstate

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
	"github.com/self-scaling/self-scaling/schemas"
)

var _ controller.PendingWriter = (*Cluster)(nil)

// WritePending implements [controller.PendingWriter].
func (cl *Cluster) WritePending(ctx context.Context, now time.Time, decisions []*schemas.Decision) (controller.Written, error) {
	policies, err := cl.source.Policies(ctx)
	if err != nil {
		return controller.Written{}, err
	}
	scalers, _, err := cl.source.Autoscalers(ctx)
	if err != nil {
		return controller.Written{}, err
	}
	set := cl.discovered()
	var components []*cluster.Component
	for _, d := range decisions {
		known := set.Find(d.Component)
		if known == nil || known.Unknown {
			continue
		}
		c := *known
		c.Owner = scalers.Owner(c.Ref(), c.Requests)
		// Unlike keeping a floor, writing one needs a policy that is known to ask for it.
		if policies.Resolve(&c).Problem == nil && c.Owner.Conflict == "" {
			components = append(components, &c)
		}
	}
	unwanted := cl.unwanted(func(schemas.ComponentID) bool { return true }, func() *workloads.Policies { return policies })
	written, err := cl.keeper.Write(ctx, now, components, decisions, unwanted)
	return controller.Written(written), err
}
