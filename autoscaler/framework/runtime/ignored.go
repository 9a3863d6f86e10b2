package runtime

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/internal/incident"
	"github.com/self-scaling/self-scaling/schemas"
)

// calendar is a view that knows events.
type calendar interface {
	HasEvent(service string, from, to time.Time) bool
}

// Ignore removes from the series of a candidate what nothing may learn from: the periods that its policy
// marks, and incidents. Call it before anything else reads the series. A peak during an event of a
// calendar is no incident, because the next such event is forecast from it.
func (f *Framework) Ignore(c *framework.Candidate) {
	c.Series = c.Policy.Ignored.BlankSeries(c.Series)
	load := cmp.Or(c.Series[schemas.Custom], c.Series[schemas.CPU])
	if load == nil || schemas.ValidateStep(load.Step) != nil || f.profile.Formula == schemas.FormulaClassic {
		return
	}
	c.Incidents = slices.DeleteFunc(incident.Find(load), func(p schemas.IgnoredPeriod) bool {
		from, to := p.Times()
		return slices.ContainsFunc(f.views, func(view framework.ViewPlugin) bool {
			events, ok := view.(calendar)
			return ok && events.HasEvent(c.Component.Service, from, to)
		})
	})
	c.Series = c.Incidents.BlankSeries(c.Series)
}

// recentIncident returns a remark on an incident of the last week, or "".
func recentIncident(c *framework.Candidate) string {
	if len(c.Incidents) == 0 {
		return ""
	}
	from, to := c.Incidents[len(c.Incidents)-1].Times()
	if c.Now.Sub(to) > 7*24*time.Hour {
		return ""
	}
	return fmt.Sprintf("; the usage from %s to %s UTC is ignored, because it was far above all other days", from.Format("2006-01-02 15:04"), to.Format("15:04"))
}
