package view

import (
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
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
	t := floorTable{c: c, n: n, d: d, now: now}
	t.fill(n.Present(c, now))
	return t.why()
}

// Written reports whether the floor of the decision has reached the autoscaler, in its run or later.
func (n *Newest) Written(c *wire.Component, now time.Time) bool {
	return n.Applied || n.pending && c.AutoscalerMin != nil && *c.AutoscalerMin >= n.FloorAt(now)
}

func clockOf(t time.Time) string { return t.UTC().Format("15:04 UTC") }
