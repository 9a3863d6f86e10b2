package controller

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// trusted is the age up to which the found components justify the release of a floor.
const trusted = 5 * time.Minute

// guard is the turn that releases and moves floors. It needs only the cluster.
func (c *Controller) guard(ctx context.Context, now time.Time) (next time.Time, err error) {
	may, flat, unwatched := c.mayHold(now), c.openPlateaus(), c.unwatched(now)
	reconciled, err := c.config.Cluster.ReconcileFloors(ctx, now, func(id schemas.ComponentID) bool { return may(id) && flat[id] == nil && !unwatched[id] })
	for _, id := range slices.Concat(reconciled.Untuned, reconciled.Released) {
		if p := flat[id]; p != nil {
			c.closePlateau(id, p)
		}
	}
	reconciled.Released = slices.DeleteFunc(reconciled.Released, func(id schemas.ComponentID) bool { return flat[id] != nil })
	for _, x := range []struct {
		cause, reason, message string
		warning                bool
		ids                    []schemas.ComponentID
	}{
		{"expired", "FloorExpired", "restored your own minReplicas, because the floor expired before a run renewed it", true, reconciled.Expired},
		{"unmanaged", "FloorReleased", "restored your own minReplicas, because the workload is gone, paused, not in mode Auto, or scaled by something else", false, reconciled.Released},
		{"yielded", "AutoscalerYielded", "deleted the HPA that self-scaling had created, because you have created your own autoscaler", false, reconciled.Replaced},
	} {
		c.metrics.released(x.cause, len(x.ids))
		for _, id := range x.ids {
			c.config.Logger.Info("floor taken back", "component", id.String(), "reason", x.reason)
			c.config.Notify(Notice{id.Namespace, id.Service, x.warning, x.reason, fmt.Sprintf("%s: %s", id.Component, x.message)})
		}
	}
	for _, id := range reconciled.Restored {
		c.config.Logger.Info("floor written again", "component", id.String())
		c.config.Notify(Notice{id.Namespace, id.Service, false, "FloorRestored", id.Component + ": wrote the floor again, because something had reset the autoscaler's minReplicas"})
	}
	if reconciled.Checked { // one team's refusal is no stalled controller
		c.metrics.lastTurn.WithLabelValues("guard").Set(seconds(c.config.Clock.Now()))
	}
	c.metrics.floorMoves.Add(float64(reconciled.Moved))
	if reconciled.Moved+len(reconciled.Expired)+len(reconciled.Released)+len(reconciled.Replaced)+len(reconciled.Untuned)+len(reconciled.Restored)+len(reconciled.Contested) > 0 {
		c.kick("components")
	}
	return reconciled.Next, err
}

// mayHold returns a function that reports whether a component may have a floor. It is false only if a
// recent turn of the task components found that the component is gone or not in mode Auto.
func (c *Controller) mayHold(now time.Time) func(schemas.ComponentID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.foundAt.IsZero() || now.Sub(c.foundAt) > trusted {
		return func(schemas.ComponentID) bool { return true }
	}
	may := make(map[schemas.ComponentID]bool, len(c.found))
	for i := range c.found {
		may[c.found[i].ID] = c.found[i].mayHold()
	}
	return func(id schemas.ComponentID) bool { return may[id] }
}
