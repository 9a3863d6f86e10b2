package calendar

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
	"github.com/teambition/rrule-go"
)

// zones has the time zones of a file.
type zones struct {
	// usual names the zone of times without one, or is "".
	usual   string
	defined map[string]*ics.VTimezone
	known   map[string]func() (*time.Location, error)
}

// named returns a zone of the IANA database or, as for Outlook's names, the one that the file
// defines. The name "" gives nil.
func (z *zones) named(name string) (*time.Location, error) {
	if name = zoneName(name); name == "" {
		return nil, nil
	}
	if z.known[name] == nil {
		loc, err := location(name)
		if v := z.defined[name]; err != nil && v != nil {
			if loc, err = define(name, v); err != nil {
				err = fmt.Errorf("time zone %q: %w", name, err)
			}
		}
		z.known[name] = func() (*time.Location, error) { return loc, err }
	}
	return z.known[name]()
}

func zoneName(text string) string { return strings.Trim(ics.FromText(text), `" `) }

// shift is a change of the clocks. From and to are seconds east of UTC.
type shift struct {
	at       time.Time
	from, to int
}

// A zone of a file is computed for these years, and has at most maxShifts in them.
const (
	firstYear = 1970
	lastYear  = 2199
	maxShifts = 2000
)

// define returns the zone that a VTIMEZONE describes.
func define(name string, v *ics.VTimezone) (*time.Location, error) {
	var all []shift
	for _, c := range v.Components {
		shifts, err := shiftsOf(&ics.ComponentBase{Properties: c.UnknownPropertiesIANAProperties()})
		if err != nil {
			return nil, err
		}
		if all = append(all, shifts...); len(all) > maxShifts {
			break
		}
	}
	if len(all) == 0 || len(all) > maxShifts {
		return nil, fmt.Errorf("must set the clocks 1 to %d times, but does so %d times", maxShifts, len(all))
	}
	slices.SortStableFunc(all, func(a, b shift) int { return a.at.Compare(b.at) })
	return time.LoadLocationFromTZData(name, tzif(all))
}

// shiftsOf returns the changes to standard time, or those to summer time.
func shiftsOf(c *ics.ComponentBase) ([]shift, error) {
	var offsets [2]int
	for i, p := range []ics.ComponentProperty{"TZOFFSETFROM", "TZOFFSETTO"} {
		value := strings.TrimSpace(text(c, p))
		t, err := time.Parse("-0700", value[:min(len(value), len("-0700"))])
		if err != nil {
			return nil, fmt.Errorf("%s must be as +0100, but is %q", p, value)
		}
		_, offsets[i] = t.Zone()
	}
	var walls []time.Time
	for _, p := range slices.Concat(listed(c, "DTSTART"), listed(c, "RDATE")) {
		t, err := time.Parse(dateTime, strings.TrimSuffix(p.Value, "Z"))
		if err != nil {
			return nil, fmt.Errorf("%s must be a time as %s, but is %q", p.IANAToken, dateTime, p.Value)
		}
		walls = append(walls, t)
	}
	before := time.Duration(offsets[0]) * time.Second
	if rule := text(c, "RRULE"); rule != "" && len(walls) > 0 {
		o, err := newRule(rule, walls[0])
		if err != nil {
			return nil, err
		}
		if o.Dtstart = walls[0]; o.Count == 0 { // Outlook begins in 1601
			o.Dtstart = o.Dtstart.AddDate(max(0, firstYear-o.Dtstart.Year()), 0, 0)
		}
		if !o.Until.IsZero() {
			o.Until = o.Until.Add(24 * time.Hour) // it is in UTC
		}
		r, err := rrule.NewRRule(*o)
		if err != nil {
			return nil, err
		}
		next := r.Iterator()
		for t, ok := next(); ok && t.Year() <= lastYear && len(walls) <= maxShifts; t, ok = next() {
			walls = append(walls, t)
		}
	}
	out := make([]shift, len(walls))
	for i, t := range walls {
		out[i] = shift{t.Add(-before), offsets[0], offsets[1]}
	}
	return out, nil
}

// tzif writes sorted shifts in the format of RFC 8536. Package time takes no other.
func tzif(shifts []shift) []byte {
	offsets := []int{shifts[0].from} // the first one is for the time before all shifts
	var times, kinds []byte
	for _, s := range shifts {
		if !slices.Contains(offsets[1:], s.to) {
			offsets = append(offsets, s.to)
		}
		times = binary.BigEndian.AppendUint64(times, uint64(s.at.Unix()))
		kinds = append(kinds, byte(1+slices.Index(offsets[1:], s.to)))
	}
	header := func(counts ...int) []byte {
		out := append([]byte("TZif2"), make([]byte, 27)...)
		for _, n := range counts {
			out = binary.BigEndian.AppendUint32(out, uint32(n))
		}
		return out
	}
	out := slices.Concat(header(0, 0, 0), header(len(shifts), len(offsets), 1), times, kinds)
	for _, offset := range offsets {
		out = append(binary.BigEndian.AppendUint32(out, uint32(offset)), 0, 0)
	}
	return append(out, 0)
}
