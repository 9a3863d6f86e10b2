package clusterstate

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// listing is the result of a list of all workloads and pods.
type listing struct {
	at         time.Time
	shape      []string
	components []*cluster.Component
}

// listingAge is the time for which a listing is used again. It is below that between two regular looks.
const listingAge = 55 * time.Second

// shape spells what a listing depends on in the autoscalers. No floor changes it.
func shape(scalers *cluster.Autoscalers) (out []string) {
	for _, a := range scalers.All() {
		out = append(out, fmt.Sprint(a, a.Object.GetUID(), a.Target(), scalers.Owner(a.Target(), nil).Conflict))
	}
	return out
}

// components returns the components. Each floor changes an autoscaler and causes a look. Such a look takes
// the new autoscalers from the copy, and lists no pods.
func (cl *Cluster) components(ctx context.Context, scalers *cluster.Autoscalers, copied bool) ([]*cluster.Component, error) {
	cl.mu.Lock()
	last := cl.listing
	cl.mu.Unlock()
	next := listing{at: cl.opts.Clock.Now(), shape: shape(scalers)}
	if copied && next.at.Sub(last.at) < listingAge && len(next.shape) > 0 && slices.Equal(next.shape, last.shape) {
		for _, known := range last.components {
			c := *known
			c.Owner = scalers.Owner(c.Ref(), c.Requests)
			c.Owner.Conflict = known.Owner.Conflict
			next.components = append(next.components, &c)
		}
		return next.components, nil
	}
	var err error
	if next.components, err = cl.client.ComponentsUnder(ctx, cl.opts.Scope, scalers); err != nil {
		return nil, err
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.listing = next
	return next.components, nil
}
