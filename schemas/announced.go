package schemas

import (
	"fmt"
	"slices"
	"time"
	_ "time/tzdata" // images from scratch have no time zones
)

// Announced is a floor that people announce for a time in which they expect more load than
// a forecast can know of. It recurs on some days of the week, or is for one date. The tags
// are those of [Settings].
//
// +kubebuilder:object:generate=true
type Announced struct {
	Name        string   `json:"name" minLength:"1" maxLength:"63" doc:"A name that says what the floor is for, such as Friday evening."`
	Days        []string `json:"days,omitempty" enum:"Monday,Tuesday,Wednesday,Thursday,Friday,Saturday,Sunday" doc:"The days of the week on which the floor begins. The default is every day."`
	Date        string   `json:"date,omitempty" pattern:"^[0-9]{4}-[0-9]{2}-[0-9]{2}$" doc:"The only date on which the floor begins, such as 2026-11-27."`
	Start       string   `json:"start,omitempty" pattern:"^([01][0-9]|2[0-3]):[0-5][0-9]$" doc:"The time of day at which the pods must be Ready, such as 18:00. The default is 00:00."`
	End         string   `json:"end,omitempty" pattern:"^([01][0-9]|2[0-3]):[0-5][0-9]$" doc:"The time of day at which the floor ends. If that is not after start, it ends on the next day. The default is 00:00."`
	TimeZone    string   `json:"timeZone,omitempty" maxLength:"64" doc:"The IANA time zone of date, days, start and end, such as Europe/Madrid. The default is UTC."`
	MinReplicas int32    `json:"minReplicas,omitempty" minimum:"1" maximum:"100000" doc:"The floor, in replicas. Set either this or times."`
	Times       int32    `json:"times,omitempty" minimum:"2" maximum:"100" doc:"The floor, as a multiple of what the forecast needs. For example, 3 prepares for three times the usual load. Set either this or minReplicas."`
}

// Announcements are the floors that are announced for a component. The highest of those at
// the same time counts.
//
// +kubebuilder:object:generate=true
type Announcements []Announced

// maxAnnounced is the largest number of announced floors of one component.
const maxAnnounced = 50

// Validate reports the first entry that breaks a rule.
func (list Announcements) Validate() error {
	if len(list) > maxAnnounced {
		return Errorf(CodeInvalidConfig, "announced must have at most %d entries, but has %d", maxAnnounced, len(list))
	}
	for i := range list {
		if err := list[i].validate(); err != nil {
			return Errorf(CodeInvalidConfig, "announced %.63q: %w", list[i].Name, err)
		}
		if slices.ContainsFunc(list[:i], func(a Announced) bool { return a.Name == list[i].Name }) {
			return Errorf(CodeInvalidConfig, "announced %q: name must be given once, but is given again", list[i].Name)
		}
	}
	return nil
}

func (a *Announced) validate() error {
	if n := len(a.Name); n < 1 || n > 63 {
		return fmt.Errorf("name must have 1 to 63 characters, but has %d", n)
	}
	for _, day := range a.Days {
		if !slices.ContainsFunc(weekdays, func(d time.Weekday) bool { return d.String() == day }) {
			return fmt.Errorf("days must be names such as Friday, but one is %.40q", day)
		}
	}
	if _, err := time.Parse(time.DateOnly, a.Date); a.Date != "" && err != nil {
		return fmt.Errorf("date must be a date such as 2026-11-27, but is %.40q", a.Date)
	}
	if a.Date != "" && len(a.Days) > 0 {
		return fmt.Errorf("date must not be given together with days, but is %s", a.Date)
	}
	for _, t := range []struct{ name, value string }{{"start", a.Start}, {"end", a.End}} {
		if _, err := time.Parse(clockTime, t.value); t.value != "" && (err != nil || len(t.value) != len(clockTime)) {
			return fmt.Errorf("%s must be a time of day from 00:00 to 23:59, but is %.40q", t.name, t.value)
		}
	}
	if _, err := time.LoadLocation(a.TimeZone); err != nil || a.TimeZone == "Local" {
		return fmt.Errorf("timeZone must be a name of the IANA database, such as Europe/Madrid, but is %.64q", a.TimeZone)
	}
	if a.MinReplicas < 0 || a.MinReplicas > MaxReplicas {
		return fmt.Errorf("minReplicas must be from 1 to %d, but is %d", MaxReplicas, a.MinReplicas)
	}
	if a.Times != 0 && (a.Times < 2 || a.Times > 100) {
		return fmt.Errorf("times must be from 2 to 100, but is %d", a.Times)
	}
	if (a.MinReplicas == 0) == (a.Times == 0) {
		return fmt.Errorf("it must have either minReplicas or times, but has minReplicas %d and times %d", a.MinReplicas, a.Times)
	}
	return nil
}

var weekdays = []time.Weekday{time.Monday, time.Tuesday, time.Wednesday, time.Thursday, time.Friday, time.Saturday, time.Sunday}

// clockTime is the layout of a time of day.
const clockTime = "15:04"

// Occurrence is one time at which an announced floor holds, from Start to before End. Both
// are in the time zone of the announcement.
type Occurrence struct {
	*Announced
	Start, End time.Time
}

// Next returns the occurrence that holds at an instant or, if none does, the first one after
// it. It returns false if there is none any more. The announcement must be valid.
//
// If a clock change makes a time of day ambiguous, or skips it, the occurrence is the longest
// possible one.
func (a *Announced) Next(now time.Time) (Occurrence, bool) {
	zone, err := time.LoadLocation(a.TimeZone)
	if err != nil {
		return Occurrence{}, false
	}
	start, end := timeOfDay(a.Start), timeOfDay(a.End)
	if end <= start {
		end += 24 * time.Hour
	}
	// Days are counted in UTC, where each has 24 hours. An occurrence that still holds
	// began yesterday at the earliest, and a clock change moves that by less than a day.
	year, month, date := now.In(zone).Date()
	first, days := time.Date(year, month, date-2, 0, 0, 0, 0, time.UTC), 10
	if a.Date != "" {
		if first, err = time.Parse(time.DateOnly, a.Date); err != nil {
			return Occurrence{}, false
		}
		days = 1
	}
	for i := range days {
		day := first.AddDate(0, 0, i)
		if len(a.Days) > 0 && !slices.Contains(a.Days, day.Weekday().String()) {
			continue
		}
		from, _ := instants(day.Add(start), zone)
		_, to := instants(day.Add(end), zone)
		if to.After(now) {
			return Occurrence{a, from, to}, true
		}
	}
	return Occurrence{}, false
}

func timeOfDay(s string) time.Duration {
	t, err := time.Parse(clockTime, s)
	if err != nil {
		return 0 // not given
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute
}

// instants returns the first and the last instant at which clocks in a zone show a time. They
// differ if the clocks are put back over it. If the clocks skip the time, the instants are
// those at which they would show it without the change, and with the change made before.
func instants(shown time.Time, zone *time.Location) (first, last time.Time) {
	offset := func(t time.Time) time.Duration {
		_, seconds := t.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	before, after := offset(shown.Add(-24*time.Hour)), offset(shown.Add(24*time.Hour))
	first, last = shown.Add(-max(before, after)), shown.Add(-min(before, after))
	shows := func(t time.Time) bool { return t.Add(offset(t)).Equal(shown) }
	switch a, b := shows(first), shows(last); {
	case a && !b:
		last = first
	case b && !a:
		first = last
	}
	return first.In(zone), last.In(zone)
}

// Next returns the next occurrence of the announced floors: see [Announced.Next]. Of those
// that begin at the same time, it returns the first in the list.
func (list Announcements) Next(now time.Time) (next Occurrence, ok bool) {
	for i := range list {
		if o, found := list[i].Next(now); found && (!ok || o.Start.Before(next.Start)) {
			next, ok = o, true
		}
	}
	return next, ok
}

// Amount says how many replicas are announced, as in "20" or "3 times the usual".
func (a *Announced) Amount() string {
	if a.Times > 0 {
		return fmt.Sprintf("%d times the usual", a.Times)
	}
	return fmt.Sprint(a.MinReplicas)
}

// Text returns the amount and the time as seen at an instant, as in "20 at Fri 18:00" and, while
// the occurrence holds, "20 until Fri 23:00". A time more than six days ahead has its date.
func (o *Occurrence) Text(now time.Time) string {
	word, t := " at ", o.Start
	if !now.Before(o.Start) {
		word, t = " until ", o.End
	}
	layout := "Mon 15:04"
	if t.Sub(now) > 6*24*time.Hour {
		layout = "Mon 2 Jan 15:04"
	}
	return o.Amount() + word + t.Format(layout)
}
