package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/internal/sizing"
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
	cut := cmp.Or(sizing.Cut(clampsOf(d), floor), sizing.Capped(d.Message, floor))
	switch {
	case c.ScalingEvent != "" && c.Policy.Mode == schemas.Auto:
		return "The ScalingEvent " + c.ScalingEvent + " has set this floor."
	case n.OffPeak.Lowers(now) && floor == n.OffPeak.MinReplicas:
		return "This is a quiet hour: " + n.OffPeak.Message + "."
	case n.OffPeak.Lowers(now) && floor == n.Own && asked < n.Own:
		return "The newest decision has lowered minReplicas, but a doubt has restored yours since: a deployment, an event, a missed objective, or usage that is missing or higher than usual."
	case !now.Before(n.Expires):
		return "The last floor expired at " + clockOf(n.Expires) + ", because no run renewed it."
	case !n.Reason.HasFloor():
		return "self-scaling sets no floor: " + cmp.Or(d.Message, string(n.Reason)) + "."
	case floor < asked && c.Policy.ScaleUp != nil:
		return fmt.Sprintf("self-scaling has computed a floor of %s, but behavior.scaleUp of the autoscaler limits how fast minReplicas may rise.", replicas.Count(asked, "replica"))
	case floor != asked:
		return fmt.Sprintf("self-scaling has computed a floor of %s, but the autoscaler has a minReplicas of %d.", replicas.Count(asked, "replica"), floor)
	case floor > n.FloorAt(now):
		return "This is a real-time floor: " + c.LiveFloor.Message + "."
	case cut != "" && (floor <= n.Own || n.Reason == schemas.NoRoom):
		return "The workload " + cut + "."
	case floor <= n.Own:
		return "Your own minReplicas is enough for the load that is expected now."
	case floor != d.MinReplicas:
		until := n.Expires
		if i := slices.IndexFunc(n.Moves, func(m schemas.Move) bool { return m.From.After(now) }); i >= 0 {
			until = n.Moves[i].From
		}
		return "The decision of " + clockOf(n.Made) + " planned this floor for the usage that is expected until " + clockOf(until) + "."
	}
	for _, k := range slices.Backward(d.Clamps) {
		if k.Before != k.After {
			return fmt.Sprintf("The floor is %s instead of %d, because %s.", replicas.Count(k.After, "replica"), k.Before, k.Message)
		}
	}
	if len(d.Demands) == 0 {
		return "The newest decision set this floor: " + d.Message + "."
	}
	m := slices.MaxFunc(d.Demands, func(a, b wire.Demand) int { return cmp.Compare(a.Replicas, b.Replicas) })
	return fmt.Sprintf("The forecast expects a %s %s of %s around %s, and each pod should handle at most %s.", m.Statistic,
		replicas.Name((*schemas.Demand)(&m)), replicas.Quantity(m.Resource, m.Usage), clockOf(m.Bucket), replicas.Quantity(m.Resource, m.Request*m.Utilization))
}

func clampsOf(d *wire.Decision) []schemas.Clamp {
	out := make([]schemas.Clamp, len(d.Clamps))
	for i, c := range d.Clamps {
		out[i] = schemas.Clamp(c)
	}
	return out
}

// Written reports whether the floor of the decision has reached the autoscaler, in its run or later.
func (n *Newest) Written(c *wire.Component, now time.Time) bool {
	return n.Applied || n.pending && c.AutoscalerMin != nil && *c.AutoscalerMin >= n.FloorAt(now)
}

func clockOf(t time.Time) string { return t.UTC().Format("15:04 UTC") }
