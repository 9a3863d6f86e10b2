package controller

import (
	"cmp"
	"context"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/schemas"
)

// Usage has the newest readings of the components.
type Usage interface {
	// Recent returns the CPU usage of a component in the last hour, with one reading a minute, and
	// the time of the last one. An unknown reading is NaN. The time is zero until the first attempt
	// to read.
	Recent(id schemas.ComponentID) (readings []float64, at time.Time)
}

// follower follows the usage of a component. Floor is its last live floor, with the reading that
// first asked for that number.
type follower struct {
	live.Follower
	floor schemas.LiveFloor
}

// outdated is the age at which readings no longer count for live floors.
const outdated = 2 * time.Minute

// live is the turn that computes and writes the live floors. Those of mode Shadow are only shown.
func (c *Controller) live(ctx context.Context, now time.Time) error {
	c.mu.Lock()
	f := c.facts
	c.mu.Unlock()
	if !f.known {
		return nil // the floors of the controller before stay for now
	}
	c.findPlateaus(ctx, f.decisions, now)
	followers := map[schemas.ComponentID]*follower{}
	floors, shadows := map[schemas.ComponentID]schemas.LiveFloor{}, map[schemas.ComponentID]schemas.LiveFloor{}
	recent, blind := c.followed(ctx, f.decisions, now), 0
	for id, d := range f.decisions {
		if d.Live == nil || !d.Applied && d.Policy.Mode != schemas.Shadow || !now.Before(d.Expires) {
			continue
		}
		readings, at := recent(d)
		if at.IsZero() {
			return nil
		}
		if now.Sub(at).Abs() >= outdated {
			readings, at = nil, now.Truncate(time.Minute)
		}
		x := cmp.Or(c.followers[id], &follower{})
		need := x.Follow(d.Live, d.Policy.LeadTime, readings, at)
		before := x.floor.Replicas
		if followers[id] = x; need.Replicas != before {
			x.floor = need.Floor()
		}
		if !d.Applied {
			shadows[id] = x.floor
			continue
		}
		if floors[id] = need.Floor(); !need.Known() {
			blind++
		}
		if need.Replicas > max(before, d.FloorAt(now)) {
			c.config.Logger.InfoContext(ctx, "live floor rises", "component", id.String(), "replicas", need.Replicas, "reason", floors[id].Message)
		}
	}
	c.followers = followers
	c.mu.Lock()
	c.shadows = shadows
	c.mu.Unlock()
	following := len(floors) - blind
	c.restoreMinimums(ctx, floors, f.decisions, recent, now)
	written, err := c.config.Cluster.SetLiveFloors(ctx, now, floors)
	c.metrics.followed(following, blind, written)
	return err
}
