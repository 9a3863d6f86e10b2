package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// Asked returns the floor that is asked for at an instant: that of the decision, or the live floor of
// the component if that is higher.
func (n *Newest) Asked(c *wire.Component, now time.Time) int32 {
	if c.LiveFloor != nil && now.Before(n.Expires) {
		return floor.Higher(n.FloorAt(now), c.LiveFloor.Replicas, c.Policy.MaxReplicas)
	}
	return n.FloorAt(now)
}

// Present returns the one floor that people see: the number that the autoscaler has or, in mode
// Shadow, would have.
func (n *Newest) Present(c *wire.Component, now time.Time) int32 {
	if c.Policy.Mode == schemas.Auto && c.AutoscalerMin != nil {
		return *c.AutoscalerMin
	}
	return n.Asked(c, now)
}

// Why explains [Newest.Present] in a sentence. The decision is the whole one.
func (n *Newest) Why(c *wire.Component, d *wire.Decision, now time.Time) string {
	floor, asked := n.Present(c, now), n.Asked(c, now)
	switch {
	case c.ScalingEvent != "" && c.Policy.Mode == schemas.Auto:
		return "The ScalingEvent " + c.ScalingEvent + " asks for it."
	case !now.Before(n.Expires):
		return "No run has renewed the floor, which expired at " + clockOf(n.Expires) + "."
	case !n.Reason.HasFloor():
		return "No floor is asked for: " + cmp.Or(d.Message, string(n.Reason)) + "."
	case floor < asked && c.Policy.ScaleUp != nil:
		return fmt.Sprintf("self-scaling asks for %s, but behavior.scaleUp of the autoscaler limits how fast a floor may rise.", replicas.Count(asked, "replica"))
	case floor != asked:
		return fmt.Sprintf("The autoscaler does not have the %s that self-scaling now asks for.", replicas.Count(asked, "replica"))
	case floor > n.FloorAt(now):
		return "The newest usage asks for it: " + c.LiveFloor.Message + "."
	case floor <= n.Own:
		return "It is your own minReplicas: nothing asks for more now."
	case floor != d.MinReplicas:
		until := n.Expires
		if i := slices.IndexFunc(n.Moves, func(m schemas.Move) bool { return m.From.After(now) }); i >= 0 {
			until = n.Moves[i].From
		}
		return "The decision of " + clockOf(n.Made) + " plans it for the usage that is expected until " + clockOf(until) + "."
	}
	for _, k := range slices.Backward(d.Clamps) {
		if k.Before != k.After {
			return fmt.Sprintf("It is not %d, because %s.", k.Before, k.Message)
		}
	}
	if len(d.Demands) == 0 {
		return "The newest decision asks for it: " + d.Message + "."
	}
	m := slices.MaxFunc(d.Demands, func(a, b wire.Demand) int { return cmp.Compare(a.Replicas, b.Replicas) })
	return fmt.Sprintf("The forecast asks for it: a %s of %s (%s) around %s, of which a pod is to serve %s.", m.Statistic,
		replicas.Quantity(m.Resource, m.Usage), cmp.Or(m.Metric, string(m.Resource)), clockOf(m.Bucket), replicas.Quantity(m.Resource, m.Request*m.Utilization))
}

func clockOf(t time.Time) string { return t.UTC().Format("15:04 UTC") }
