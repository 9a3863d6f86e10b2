package runtime

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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
// marks, ScalingEvents that are over, and incidents. Call it before anything else reads the series. What
// happens during an event of a calendar stays, because the next such event is forecast from it.
func (f *Framework) Ignore(c *framework.Candidate) {
	c.Series = c.Policy.Ignored.BlankSeries(c.Series)
	load := cmp.Or(c.Series[schemas.Custom], c.Series[schemas.CPU])
	if load == nil || schemas.ValidateStep(load.Step) != nil || f.profile.Formula == schemas.FormulaClassic {
		return
	}
	inCalendar := func(p schemas.IgnoredPeriod) bool {
		from, to := p.Times()
		return slices.ContainsFunc(f.views, func(view framework.ViewPlugin) bool {
			events, ok := view.(calendar)
			return ok && events.HasEvent(c.Component.Service, from, to)
		})
	}
	events := slices.DeleteFunc(pastEvents(c), inCalendar)
	load = events.BlankSeries(map[schemas.Resource]*schemas.Series{load.Resource: load})[load.Resource]
	c.Incidents = append(events, slices.DeleteFunc(incident.Find(load), inCalendar)...)
	slices.SortStableFunc(c.Incidents, func(a, b schemas.IgnoredPeriod) int { return cmp.Compare(a.To, b.To) })
	c.Series = c.Incidents.BlankSeries(c.Series)
}

// eventPrefix begins the name of the ignored period of a ScalingEvent.
const eventPrefix = "ScalingEvent "

// pastEvents returns the hours of the ScalingEvents that are over. While one lasts, its load is real, and the
// other floors must be able to follow it.
func pastEvents(c *framework.Candidate) (out schemas.IgnoredPeriods) {
	for _, e := range c.Policy.Events {
		if e.From.Before(e.To) && !e.To.After(c.Now) {
			out = append(out, schemas.IgnoredPeriod{Name: fmt.Sprintf("%.63s", eventPrefix+e.Event), From: e.From.UTC().Format(time.RFC3339), To: e.To.UTC().Format(time.RFC3339)})
		}
	}
	return out
}

// recentIncident returns a remark on an incident of the last week, or "".
func recentIncident(c *framework.Candidate) string {
	if len(c.Incidents) == 0 {
		return ""
	}
	last := c.Incidents[len(c.Incidents)-1]
	from, to := last.Times()
	if c.Now.Sub(to) > 7*24*time.Hour {
		return ""
	}
	why := "it was far above all other days"
	if strings.HasPrefix(last.Name, eventPrefix) {
		why = fmt.Sprintf("it is in the ignored period %q", last.Name)
	}
	return fmt.Sprintf("; the usage from %s to %s UTC is ignored, because %s", from.Format("2006-01-02 15:04"), to.Format("15:04"), why)
}
