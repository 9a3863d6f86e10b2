package calendar

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// The limits of a file. The holidays of all countries in one year need a tenth of its size.
const (
	maxFile  = 8 << 20
	maxRules = 2000 // of recurrence
	maxParts = 500  // within an event or a zone
	// maxWarnings is the number of unreadable events that are named.
	maxWarnings = 10
)

// readFile reads a file up to its limit.
func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(data) > maxFile {
		return nil, fmt.Errorf("%s must have at most %d bytes, but has more", name, maxFile)
	}
	return data, err
}

// content is what a file has.
type content struct {
	name     string
	zones    zones
	events   []*ics.VEvent
	warnings []string
}

// skip notes that an event or a zone cannot be read.
func (c *content) skip(kind, name string, err error) {
	switch n := len(c.warnings); {
	case n < maxWarnings:
		c.warnings = append(c.warnings, fmt.Sprintf("%s %.80q: %.300s; it is left out", kind, name, err))
	case n == maxWarnings:
		c.warnings = append(c.warnings, "more events are left out")
	}
}

// contentOf parses each event and each zone by itself, so that a broken one costs no other.
func contentOf(data []byte) (*content, error) {
	c := &content{zones: zones{defined: map[string]*ics.VTimezone{}, known: map[string]func() (*time.Location, error){}}}
	lines := ics.NewCalendarStream(transform.NewReader(bytes.NewReader(data), unicode.BOMOverride(transform.Nop)))
	var open []string // the lines of an event or a zone
	begun, rules := false, 0
	for ended := false; !ended; {
		next, err := lines.ReadLine()
		if ended = err != nil; next == nil || strings.TrimSpace(string(*next)) == "" {
			continue
		}
		line := strings.TrimSpace(string(*next))
		if strings.HasPrefix(line, "RRULE") {
			rules++
		}
		switch {
		case !begun && line != "BEGIN:VCALENDAR":
			return nil, fmt.Errorf("must be iCalendar, which begins with BEGIN:VCALENDAR, but begins with %.40q", line)
		case rules > maxRules:
			return nil, fmt.Errorf("must have at most %d rules of recurrence, but has more", maxRules)
		case line == "BEGIN:VEVENT" || line == "BEGIN:VTIMEZONE":
			c.add(open)
			open = []string{line}
		case open != nil:
			if open = append(open, line); line == "END:VEVENT" || line == "END:VTIMEZONE" {
				c.add(open)
				open = nil
			}
		case strings.HasPrefix(line, "X-WR-CALNAME"):
			_, c.name, _ = strings.Cut(line, ":")
		case strings.HasPrefix(line, "X-WR-TIMEZONE"):
			_, c.zones.usual, _ = strings.Cut(line, ":")
		}
		begun = true
	}
	c.add(open)
	return c, nil
}

// add parses the lines of an event or a zone.
func (c *content) add(lines []string) {
	if lines == nil {
		return
	}
	kind, name, parts := "event", "", 0
	for _, line := range lines {
		switch key, value, _ := strings.Cut(line, ":"); {
		case key == "TZID":
			kind, name = "time zone", value
		case strings.HasPrefix(key, "SUMMARY") && name == "":
			name = ics.FromText(value)
		case strings.Contains(key, "BEGIN"):
			parts++
		}
	}
	if parts > maxParts {
		c.skip(kind, name, fmt.Errorf("must have at most %d parts, but has %d", maxParts, parts))
		return
	}
	one, err := ics.ParseCalendar(strings.NewReader("BEGIN:VCALENDAR\n" + strings.Join(lines, "\n") + "\nEND:VCALENDAR\n"))
	if err != nil {
		c.skip(kind, name, fmt.Errorf("must be iCalendar, but is not: %q", err))
		return
	}
	c.events = append(c.events, one.Events()...)
	for _, v := range one.Timezones() {
		c.zones.defined[zoneName(name)] = v
	}
}
