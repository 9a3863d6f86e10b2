package runtime

import (
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
)

// recurring is a view whose events recur.
type recurring interface {
	// Marked calls visit with each occurrence within a period.
	Marked(service string, from, to time.Time, visit func(start, end time.Time))
	// Earlier calls visit with the occurrences within [oldest, before) that the forecast of [from, to) uses.
	Earlier(service string, oldest, before, from, to time.Time, visit func(start, end time.Time))
}

// Marked calls visit with the times of a period that the calendars of a service mark.
func (f *Framework) Marked(service string, from, to time.Time, visit func(start, end time.Time)) {
	for _, view := range f.views {
		if events, ok := view.(recurring); ok {
			events.Marked(service, from, to, visit)
		}
	}
}

// Earlier calls visit with the times whose usage belongs in [framework.Candidate.Earlier]: the occurrences,
// from oldest on, that began before the candidate's series, of the events that its forecast will cover.
func (f *Framework) Earlier(c *framework.Candidate, oldest, seriesStart time.Time, visit func(start, end time.Time)) {
	for _, view := range f.views {
		if events, ok := view.(recurring); ok {
			events.Earlier(c.Component.Service, oldest, seriesStart, c.Now, c.Now.Add(time.Duration(f.profile.Horizon)), visit)
		}
	}
}
