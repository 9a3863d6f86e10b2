package controller

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// restoreMinimums ends the off-peak minimum of each component in doubt. It raises the
// live floor of such a component to the user's minReplicas, which is the signal for that.
func (c *Controller) restoreMinimums(ctx context.Context, floors map[schemas.ComponentID]schemas.LiveFloor, decisions map[schemas.ComponentID]*schemas.Decision, recent readingsOf, now time.Time) {
	c.mu.Lock()
	found := c.found
	c.mu.Unlock()
	lowers := func(d *schemas.Decision) bool {
		return d != nil && d.OffPeak.Lowers(now) && d.Policy.Mode == schemas.Auto
	}
	missing := c.missingSLO(ctx, decisions, now, lowers)
	doubted := map[schemas.ComponentID]doubt{}
	for i := range found {
		x := &found[i]
		d := decisions[x.ID]
		if !lowers(d) {
			continue
		}
		known, why := c.doubts[x.ID], doubtAbout(x, d, recent, missing[x.ID], now)
		restored := x.MinReplicas != nil && *x.MinReplicas >= d.Policy.MinReplicas
		if why == "" && (restored || !known.decided.Equal(d.Time)) { // otherwise the write has yet to succeed
			continue
		}
		if known.why == "" && !restored {
			c.config.Notify(Notice{x.ID.Namespace, x.ID.Service, false, "OffPeakEnded", fmt.Sprintf("%s: restoring your own minReplicas of %d, because %s", x.ID.Component, d.Policy.MinReplicas, why)})
		}
		known = doubt{d.Time, cmp.Or(why, known.why)}
		doubted[x.ID] = known
		if floors[x.ID].Replicas < d.Policy.MinReplicas {
			floors[x.ID] = schemas.LiveFloor{Replicas: d.Policy.MinReplicas, Message: known.why}
		}
	}
	c.doubts = doubted
}

// unwatched returns the components with a lowered minimum, if this controller has not been able to read the decisions
// since its start. Without them it would see no doubt.
func (c *Controller) unwatched(now time.Time) map[schemas.ComponentID]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.facts.known || now.Sub(c.firstLook) < outdated {
		return nil
	}
	out := map[schemas.ComponentID]bool{}
	for i := range c.found {
		out[c.found[i].ID] = c.found[i].lowered()
	}
	return out
}

// doubt is the reason why the off-peak minimum of a decision has ended.
type doubt struct {
	decided time.Time
	why     string
}

// doubtAbout says what speaks against the off-peak minimum of a decision now, or returns "".
func doubtAbout(x *Component, d *schemas.Decision, recent readingsOf, missesSLO bool, now time.Time) string {
	readings, at := recent(d)
	switch {
	case x.RollingOut:
		return "a rollout is under way"
	case missesSLO:
		return "it has missed its objective"
	case at.IsZero(): // the first reading of a new controller is under way
		return ""
	case now.Sub(at).Abs() >= outdated:
		readings = nil
	}
	return floor.Doubt(d.OffPeak.MinReplicas, d.OffPeak.PerPod, readings)
}

// lowered reports whether the autoscaler has a lower minReplicas than the user's own.
func (c *Component) lowered() bool { return c.MinReplicas != nil && *c.MinReplicas < c.Least }

// noteOffPeak says in the state what has become of the off-peak minimum. The decision may be nil.
func (s *State) noteOffPeak(d *schemas.Decision, now time.Time) {
	valid := d != nil && d.OffPeak != nil && now.Before(d.Expires) && (s.scaled() || s.Mode == schemas.Shadow)
	switch {
	case s.lowered() && !(valid && s.Mode == schemas.Auto && d.OffPeak.Lowers(now)): // its end is refused, or still to come
		s.Asked = s.MinReplicas
		s.Message = fmt.Sprintf("the autoscaler still has an off-peak minimum of %d; without it: %s", *s.MinReplicas, s.Message)
	case !valid:
	case d.OffPeak.MinReplicas == 0:
		s.Message += "; " + d.OffPeak.Message
	case s.Mode == schemas.Auto && s.MinReplicas != nil && *s.MinReplicas < d.Policy.MinReplicas:
		s.Asked = s.MinReplicas
		s.Message = d.OffPeak.Message + "; " + s.Message
	case s.Mode == schemas.Shadow && floor.Planned(d, now) < d.Policy.MinReplicas:
		asked := floor.Planned(d, now)
		if s.Live != nil {
			asked = floor.Higher(asked, s.Live.Replicas, d.MaxReplicas)
		}
		s.Asked = &asked
		s.Message = d.OffPeak.Message + "; " + s.Message
	default:
		s.Message += fmt.Sprintf("; the off-peak minimum of %d does not apply now, because of a higher floor, or of a doubt since the last run", d.OffPeak.MinReplicas)
	}
}
