package controller

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/schemas"
)

// Utilization is an optional interface for a [Usage]. With it, the controller gives a raised target
// back as soon as pods go flat under it. Otherwise the next run does.
type Utilization interface {
	// RecentUtilization is [Usage.Recent] for the share of their request that the Ready pods use.
	RecentUtilization(id schemas.ComponentID) []float64
}

// plateau says that pods have gone flat under the raised target of a decision.
type plateau struct {
	decided  time.Time
	share    float64     // of their request that they use
	restored atomic.Bool // the autoscaler has its own target again
}

// findPlateaus has the task guard restore the target of pods that have gone flat. That task tries until it
// succeeds, or until there is a newer decision. Pods that meet their SLO are not stuck, however flat their usage is.
func (c *Controller) findPlateaus(ctx context.Context, decisions map[schemas.ComponentID]*schemas.Decision, now time.Time) {
	usage, ok := c.config.Usage.(Utilization)
	if !ok {
		return
	}
	found, flat := map[schemas.ComponentID]*plateau{}, map[schemas.ComponentID]*plateau{}
	for id, d := range decisions {
		if d.Policy.TunedTarget == 0 || !d.Applied || !now.Before(d.Expires) {
			continue
		}
		if p := c.plateauUnder(d); p != nil {
			found[id] = p
		} else if share, ok := live.Plateau(&d.Policy, usage.RecentUtilization(id)); ok {
			flat[id] = &plateau{decided: d.Time, share: share}
		}
	}
	for id, missed := range c.missingSLO(ctx, decisions, now, func(d *schemas.Decision) bool { return flat[d.Component] != nil }) {
		if !missed {
			delete(flat, id)
		}
	}
	maps.Copy(found, flat)
	c.plateaus.Store(&found)
	if len(flat) > 0 {
		c.kick("guard")
	}
}

// plateauUnder returns the plateau under the target of a decision, or nil.
func (c *Controller) plateauUnder(d *schemas.Decision) *plateau {
	all := c.plateaus.Load()
	if all == nil {
		return nil
	}
	if p := (*all)[d.Component]; p != nil && p.decided.Equal(d.Time) {
		return p
	}
	return nil
}

// openPlateaus returns the plateaus whose target is not restored yet. There are none before the components
// are discovered, because the cluster would take such a component for one that is gone.
func (c *Controller) openPlateaus() map[schemas.ComponentID]*plateau {
	c.mu.Lock()
	discovered := !c.foundAt.IsZero()
	c.mu.Unlock()
	all := c.plateaus.Load()
	if all == nil || !discovered {
		return nil
	}
	open := maps.Clone(*all)
	maps.DeleteFunc(open, func(_ schemas.ComponentID, p *plateau) bool { return p.restored.Load() })
	return open
}

// closePlateau reports that the target of a component has been restored.
func (c *Controller) closePlateau(id schemas.ComponentID, p *plateau) {
	p.restored.Store(true)
	c.config.Logger.Info("target given back", "component", id.String(), "utilization", p.share)
	c.config.Notify(Notice{id.Namespace, id.Service, true, "TargetGivenBack", fmt.Sprintf(
		"%s: the pods stay at %.0f %% of their CPU request and may be unable to use more, so your own CPU target and scale-down window are restored", id.Component, 100*p.share)})
}
