// Package calendarview holds the plugin that takes calendars and time zones into account.
// Forecasters see each series by local time and without the hours that a calendar marks.
// An event ahead is forecast like its earlier occurrences. See package forecast/calendar.
package calendarview

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/schemas"
)

// Name is the plugin's name.
const Name = "Calendar"

// Calendar is the plugin. A program makes it with its calendars and passes it to
// runtime.New.
type Calendar struct {
	calendars *calendar.Calendars
}

var _ framework.ViewPlugin = (*Calendar)(nil)

// New returns the plugin. Nil calendars mark nothing.
func New(c *calendar.Calendars) *Calendar { return &Calendar{c} }

// Name returns [Name].
func (*Calendar) Name() string { return Name }

// HasEvent reports whether a calendar of a service marks any part of a period.
func (p *Calendar) HasEvent(service string, from, to time.Time) bool {
	return len(p.calendars.Of(service).Between(from, to)) > 0
}

// Zone returns the time zone of a service's users.
func (p *Calendar) Zone(service string) *time.Location { return p.calendars.Of(service).Zone() }

// Marked calls visit with each occurrence of a service's events within a period.
func (p *Calendar) Marked(service string, from, to time.Time, visit func(start, end time.Time)) {
	for _, o := range p.calendars.Of(service).Between(from, to) {
		visit(o.Start, o.End)
	}
}

// Earlier calls visit with the occurrences within [oldest, before) that the forecast of [from, to) uses.
func (p *Calendar) Earlier(service string, oldest, before, from, to time.Time, visit func(start, end time.Time)) {
	for _, o := range p.calendars.Of(service).Earlier(oldest, from, to) {
		if o.Start.Before(before) {
			visit(o.Start, o.End)
		}
	}
}

// restoreKey is the key of what turns a forecast of the view into one of the series.
type restoreKey struct{ resource schemas.Resource }

// View skips components whose service has neither a calendar nor a time zone.
func (p *Calendar) View(_ context.Context, state *framework.CycleState, c *framework.Candidate, r schemas.Resource, steps int) (*schemas.Series, int, *framework.Status) {
	own := p.calendars.Of(c.Component.Service)
	if len(own.Between(c.Now, c.Now.Add(2*schemas.DefaultStep+c.Policy.LeadTime))) > 0 { // until the decision expires
		framework.WriteEvent(state)
	}
	seen, ahead, restore := own.ViewAfter(c.Earlier[r], c.Series[r], steps)
	if restore == nil {
		return nil, 0, framework.NewStatus(framework.Skip, schemas.NoForecast, "the service has no calendar and no time zone")
	}
	state.WriteWorking(restoreKey{r}, restore)
	return seen, ahead, nil
}

// Restore implements [framework.ViewPlugin].
func (p *Calendar) Restore(_ context.Context, state *framework.CycleState, _ *framework.Candidate, f *schemas.Forecast, _ int) (*schemas.Forecast, *framework.Status) {
	v, _ := state.Read(restoreKey{f.Resource})
	restore, ok := v.(func(*schemas.Forecast) *schemas.Forecast)
	if !ok {
		return nil, framework.AsStatus(schemas.Errorf(schemas.CodeInternal, "%s %s forecast must be of what was shown", f.Component, f.Resource))
	}
	state.Delete(restoreKey{f.Resource})
	return restore(f), nil
}
