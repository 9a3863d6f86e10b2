package calendar

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
	"github.com/teambition/rrule-go"

	"github.com/self-scaling/self-scaling/schemas"
)

// event is one VEVENT: its first occurrence, and its rule of recurrence.
type event struct {
	summary string
	key     string
	holiday bool
	start   moment
	// length is the duration by local time.
	length time.Duration
	rule   *rrule.ROption // nil for a single event
	// untilUTC says that the rule ends at an instant, and not at a local time.
	untilUTC bool
	except   []moment
	// dates are further occurrences.
	dates []period
}

// period is an occurrence, with its duration by local time.
type period struct {
	start  moment
	length time.Duration
}

// moment is a time of a calendar: in its own zone or, if zone is nil, in that of the
// service.
type moment struct {
	wall time.Time // in UTC, for any zone
	zone *time.Location
}

// in returns the instant for a given time zone of the service.
func (m moment) in(zone *time.Location) time.Time {
	if m.zone != nil {
		zone = m.zone
	}
	w := m.wall
	return time.Date(w.Year(), w.Month(), w.Day(), w.Hour(), w.Minute(), w.Second(), 0, zone)
}

// parse reads the events of one iCalendar file. Warnings name those that it cannot read.
func parse(data []byte, sort category) (_ []event, warnings []string, err error) {
	cal, err := contentOf(data)
	if err != nil {
		return nil, nil, err
	}
	if sort == unknown && namesHolidays(cal.name) {
		sort = holidays
	}
	var all []event
	moved := map[string][]moment{} // moved occurrences of recurring events, by UID
	for _, e := range cal.events {
		read, instead, err := newEvent(&e.ComponentBase, sort, &cal.zones)
		if err != nil {
			cal.skip("event", text(&e.ComponentBase, ics.ComponentPropertySummary), err)
			continue
		}
		if instead != nil {
			moved[e.Id()] = append(moved[e.Id()], *instead)
		}
		if read != nil {
			all = append(all, *read)
		}
	}
	for i := range all {
		if all[i].rule != nil || all[i].dates != nil {
			all[i].except = append(all[i].except, moved[all[i].key]...)
		}
	}
	// This comes last, because moved occurrences have the UID of their event.
	for i := range all {
		if name := strings.ToLower(strings.Join(strings.Fields(all[i].summary), " ")); name != "" {
			all[i].key = name
		}
	}
	return all, cal.warnings, nil
}

func text(e *ics.ComponentBase, p ics.ComponentProperty) string {
	if v := e.GetProperty(p); v != nil {
		return ics.FromText(v.Value)
	}
	return ""
}

// namesHolidays reports whether a category or the name of a calendar means holidays.
func namesHolidays(s string) bool {
	s = strings.ToLower(s)
	return strings.Contains(s, "holiday") || strings.Contains(s, "feiertag")
}

// listed returns each value of the properties of a name, which may have several.
func listed(e *ics.ComponentBase, name string) (out []ics.IANAProperty) {
	for _, p := range e.Properties {
		if p.IANAToken != name {
			continue
		}
		for value := range strings.SplitSeq(p.Value, ",") {
			p.Value = strings.TrimSpace(value)
			out = append(out, p)
		}
	}
	return out
}

// observance matches the description or the category of a working day in a calendar of holidays.
// In any language, Google's second line tells the way to the setting that hides such days. A link
// or a tag is no such way.
var observance = regexp.MustCompile(`(?i)^\s*(observances?|gedenktage?)\s*($|[\n,]|in )|^.*\n[^<\n]*(google[^<\n]*>|>[^<\n]*google)`)

// isObservance reports whether people work on the day of a holiday.
func isObservance(e *ics.ComponentBase) bool {
	description := text(e, ics.ComponentPropertyDescription)
	first, _, _ := strings.Cut(description, "\n")
	return observance.MatchString(description) && !namesHolidays(first) ||
		slices.ContainsFunc(listed(e, "CATEGORIES"), func(p ics.IANAProperty) bool { return observance.MatchString(p.Value) })
}

// newEvent reads one event, and returns nil if it is cancelled or an observance. Instead is the
// occurrence of a recurring event that it replaces.
func newEvent(e *ics.ComponentBase, sort category, zone *zones) (read *event, instead *moment, err error) {
	start := e.GetProperty(ics.ComponentPropertyDtStart)
	if start == nil {
		return nil, nil, schemas.Errorf(schemas.CodeInvalidConfig, "DTSTART must be there, but is not")
	}
	out := event{summary: text(e, ics.ComponentPropertySummary), key: e.Id(), holiday: sort == holidays}
	var days bool
	if out.start, days, err = newMoment(start, zone); err != nil {
		return nil, nil, err
	}
	if p := e.GetProperty("RECURRENCE-ID"); p != nil {
		m, _, err := newMoment(p, zone)
		if err != nil {
			return nil, nil, err
		}
		instead = &m
	}
	if strings.EqualFold(text(e, ics.ComponentPropertyStatus), "CANCELLED") {
		return nil, instead, nil
	}
	if out.length, err = length(e, out.start, zone); err != nil {
		return nil, nil, err
	}
	if p := e.GetProperty(ics.ComponentPropertyCategories); p != nil && sort == unknown {
		out.holiday = namesHolidays(p.Value)
	}
	if (out.holiday || sort == unknown) && isObservance(e) {
		return nil, instead, nil
	}
	if out.length == 0 {
		// Without an end, a day is a day, and an instant marks its bucket.
		if out.length = schemas.DefaultStep; days || out.holiday && out.start.wall.Equal(out.start.wall.Truncate(24*time.Hour)) {
			out.length = 24 * time.Hour
		}
	}
	return &out, instead, out.recur(e, zone)
}

// recur reads the further occurrences of an event, and their exceptions.
func (e *event) recur(c *ics.ComponentBase, zone *zones) (err error) {
	if c.GetProperty("EXRULE") != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "EXRULE must not be used: list the dates in EXDATE")
	}
	if rule := strings.ToUpper(text(c, "RRULE")); rule != "" {
		if e.rule, err = newRule(rule, e.start.wall); err != nil {
			return err
		}
		_, until, _ := strings.Cut(rule, "UNTIL=")
		until, _, _ = strings.Cut(until, ";")
		e.untilUTC = strings.HasSuffix(until, "Z")
	}
	for _, p := range listed(c, "EXDATE") {
		m, _, err := newMoment(&p, zone)
		if err != nil {
			return err
		}
		e.except = append(e.except, m)
	}
	for _, p := range listed(c, "RDATE") {
		end := p
		p.Value, end.Value, _ = strings.Cut(p.Value, "/")
		start, day, err := newMoment(&p, zone)
		if err != nil {
			return err
		}
		if day { // at the event's time of day
			start = moment{start.wall.Add(e.start.wall.Sub(e.start.wall.Truncate(24 * time.Hour))), e.start.zone}
		}
		own := time.Duration(0)
		if end.IANAToken = "DTEND"; strings.Contains(end.Value, "P") {
			end.IANAToken = "DURATION"
		}
		if end.Value != "" {
			if own, err = length(&ics.ComponentBase{Properties: []ics.IANAProperty{end}}, start, zone); err != nil {
				return err
			}
		}
		e.dates = append(e.dates, period{start, cmp.Or(own, e.length)})
	}
	return nil
}

// length returns the duration of an event, or 0 if it has none.
func length(e *ics.ComponentBase, start moment, zone *zones) (time.Duration, error) {
	if p := e.GetProperty(ics.ComponentPropertyDtEnd); p != nil {
		end, _, err := newMoment(p, zone)
		if err != nil {
			return 0, err
		}
		// By local time if both ends are in the same zone: a day is a day, also if it has
		// 23 hours.
		d := end.wall.Sub(start.wall)
		if a, b := start.zone, end.zone; a != nil && b != nil && a.String() != b.String() {
			d = end.in(nil).Sub(start.in(nil))
		}
		if d < 0 || d > 366*24*time.Hour {
			return 0, schemas.Errorf(schemas.CodeInvalidConfig, "DTEND must be after DTSTART and within a year of it, but is %s", p.Value)
		}
		return d, nil
	}
	if p := e.GetProperty(ics.ComponentPropertyDuration); p != nil {
		d, err := duration(p.Value)
		if err != nil {
			return 0, err
		}
		return d, nil
	}
	return 0, nil
}

const dateTime = "20060102T150405"

// newMoment reads a DATE or a DATE-TIME.
func newMoment(p *ics.IANAProperty, zone *zones) (m moment, isDate bool, err error) {
	v := strings.TrimSpace(p.Value)
	if len(v) == 8 {
		m.wall, err = time.Parse("20060102", v)
		if err != nil {
			return m, true, schemas.Errorf(schemas.CodeInvalidConfig, "%s must be a date as 20060102, but is %q", p.IANAToken, v)
		}
		return m, true, nil // a day is in the time zone of the service
	}
	name := zone.usual
	if ids := p.ICalParameters["TZID"]; len(ids) > 0 {
		name = strings.Join(ids, ",")
	}
	if rest, ok := strings.CutSuffix(v, "Z"); ok {
		v, m.zone = rest, time.UTC
	} else if m.zone, err = zone.named(name); err != nil {
		return m, false, err
	}
	if m.wall, err = time.Parse(dateTime, v); err != nil {
		return m, false, schemas.Errorf(schemas.CodeInvalidConfig, "%s must be a time as 20060102T150405Z, but is %q", p.IANAToken, p.Value)
	}
	return m, false, nil
}

// location returns a time zone by its name. Some programs write a path before the name.
func location(name string) (*time.Location, error) {
	name = name[:min(len(name), 200)]
	for rest := name; ; {
		if loc, err := time.LoadLocation(strings.TrimPrefix(rest, "/")); err == nil && rest != "" && rest != "Local" {
			return loc, nil
		}
		i := strings.Index(strings.TrimPrefix(rest, "/"), "/")
		if i < 0 {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "time zone must be one of the IANA database, such as Europe/Berlin, but is %q", name)
		}
		rest = strings.TrimPrefix(rest, "/")[i+1:]
	}
}

// duration reads a DURATION: PT1H30M, P1D, P2W.
func duration(s string) (time.Duration, error) {
	fail := schemas.Errorf(schemas.CodeInvalidConfig, "DURATION must be as PT1H30M, P1D or P2W, and at most a year, but is %q", s)
	rest, ok := strings.CutPrefix(strings.TrimPrefix(s, "+"), "P")
	if !ok || rest == "" {
		return 0, fail
	}
	units := map[byte]time.Duration{'W': 7 * 24 * time.Hour, 'D': 24 * time.Hour}
	total, number, digits := time.Duration(0), time.Duration(0), 0
	for i := range len(rest) {
		switch c := rest[i]; {
		case c >= '0' && c <= '9' && digits < 6:
			number, digits = 10*number+time.Duration(c-'0'), digits+1
		case c == 'T' && digits == 0:
			units = map[byte]time.Duration{'H': time.Hour, 'M': time.Minute, 'S': time.Second}
		case units[c] > 0 && digits > 0:
			total += number * units[c]
			number, digits = 0, 0
		default:
			return 0, fail
		}
	}
	if digits > 0 || total < 0 || total > 366*24*time.Hour {
		return 0, fail
	}
	return total, nil
}

// newRule reads an RRULE. The event may recur on every day, at up to 24 times of it.
func newRule(s string, start time.Time) (*rrule.ROption, error) {
	r, err := rrule.StrToROptionInLocation(strings.TrimSuffix(s, ";"), time.UTC)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "RRULE must be one of RFC 5545, but %q is not: %w", s, err)
	}
	if r.Freq > rrule.DAILY || max(1, len(r.Byhour))*max(1, len(r.Byminute))*max(1, len(r.Bysecond)) > 24 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "RRULE must recur no more often than daily, at up to 24 times of a day, but is %q", s)
	}
	// The library looks for the next occurrence up to the year 9999. Days repeat every 400 years, so
	// that a late start shows sooner if there is none.
	late := *r
	late.Dtstart, late.Until = start.AddDate((9950-start.Year())/400*400, 0, 0), time.Time{}
	rule, err := rrule.NewRRule(late)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "RRULE must be one of RFC 5545, but %q is not: %w", s, err)
	}
	if _, ok := rule.Iterator()(); !ok {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "RRULE must name a day that exists, but is %q", s)
	}
	return r, nil
}

// between returns the occurrences that overlap [from, to), for a given time zone of the
// service.
func (e *event) between(from, to time.Time, zone *time.Location) []Occurrence {
	if e.start.zone != nil {
		zone = e.start.zone
	}
	wall := func(t time.Time) time.Time { return wallClock(t, zone) }
	var all []period
	if e.rule == nil {
		all = []period{{e.start, e.length}}
	} else {
		// Events recur by local time: at nine o'clock in winter and in summer.
		o := *e.rule
		o.Dtstart = e.start.wall
		earliest := wall(from).Add(-e.length - 2*time.Hour)
		if days := 7 * max(1, o.Interval); o.Freq >= rrule.WEEKLY && o.Count == 0 && days > 0 { // earlier weeks are alike
			o.Dtstart = o.Dtstart.AddDate(0, 0, max(0, int((earliest.Unix()-o.Dtstart.Unix())/86400)/days-1)*days)
		}
		if e.untilUTC {
			o.Until = wall(o.Until)
		} else if !o.Until.IsZero() && o.Until.Equal(o.Until.Truncate(24*time.Hour)) {
			o.Until = o.Until.Add(24*time.Hour - time.Second) // the end is a day, which is included
		}
		r, err := rrule.NewRRule(o)
		if err != nil {
			return nil // impossible: newRule has checked the rule
		}
		for _, s := range r.Between(earliest, wall(to).Add(2*time.Hour), true) {
			all = append(all, period{moment{s, zone}, e.length})
		}
	}
	for _, d := range e.dates {
		if at := d.start.in(zone); at.Before(to) && at.Add(d.length+time.Hour).After(from) {
			all = append(all, period{moment{wall(at), zone}, d.length})
		}
	}
	slices.SortStableFunc(all, func(a, b period) int { return a.start.wall.Compare(b.start.wall) })
	var out []Occurrence
next:
	for _, p := range slices.CompactFunc(all, func(a, b period) bool { return a.start.wall.Equal(b.start.wall) }) {
		s := p.start.wall
		for _, x := range e.except {
			at := x.wall
			if x.zone != nil {
				at = wall(x.in(nil))
			}
			if at.Equal(s) || x.zone == nil && at.Equal(s.Truncate(24*time.Hour)) {
				continue next
			}
		}
		o := Occurrence{
			Start: moment{s, zone}.in(nil), End: moment{s.Add(p.length), zone}.in(nil),
			Summary: e.summary, Key: e.key, Holiday: e.holiday,
		}
		if o.Start.Before(to) && from.Before(o.End) {
			out = append(out, o)
		}
	}
	return out
}

// wallClock returns the local time of an instant, as if it were UTC.
func wallClock(t time.Time, zone *time.Location) time.Time {
	_, offset := t.In(zone).Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}
