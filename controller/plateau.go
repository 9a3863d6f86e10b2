package controller

import (
	"fmt"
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

// plateau is the time of a decision under whose target pods have gone flat, and when that was noticed.
type plateau struct{ decided, noticed time.Time }

// givingBack is the time for which the task guard then tries to release the autoscaler. It is
// short, because the next run writes a floor with the user's own target.
const givingBack = 90 * time.Second

// findPlateaus has the task guard give back the autoscalers of pods that have gone flat.
func (c *Controller) findPlateaus(decisions map[schemas.ComponentID]*schemas.Decision, now time.Time) {
	usage, ok := c.config.Usage.(Utilization)
	if !ok {
		return
	}
	found, news := map[schemas.ComponentID]plateau{}, false
	for id, d := range decisions {
		if d.Policy.TunedTarget == 0 || !d.Applied || !now.Before(d.Expires) {
			continue
		}
		if p := c.plateauOf(id); p.decided.Equal(d.Time) {
			found[id] = p
		} else if share, ok := live.Plateau(&d.Policy, usage.RecentUtilization(id)); ok {
			found[id], news = plateau{d.Time, now}, true
			c.config.Logger.Info("target given back", "component", id.String(), "utilization", share)
			c.config.Notify(Notice{id.Namespace, id.Service, true, "TargetGivenBack",
				fmt.Sprintf("%s: the pods stay at %.0f %% of their CPU request, and may be unable to use more: the autoscaler's own settings hold", id.Component, 100*share)})
		}
	}
	if c.plateaus.Store(&found); news {
		c.kick("guard")
	}
}

// plateauOf returns the plateau of a component, or the zero one.
func (c *Controller) plateauOf(id schemas.ComponentID) plateau {
	if all := c.plateaus.Load(); all != nil {
		return (*all)[id]
	}
	return plateau{}
}

// flat reports whether the autoscaler of a component is being given back because of a plateau.
func (c *Controller) flat(id schemas.ComponentID, now time.Time) bool {
	return now.Sub(c.plateauOf(id).noticed) < givingBack
}
