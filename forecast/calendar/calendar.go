// Package calendar reads holidays and announced events from iCalendar files (RFC 5545).
// With it, forecasts take them into account, and the time zone of a service's users, too.
//
// Forecasters do not learn from the hours that a calendar marks. The forecast of a future
// event follows from its earlier occurrences: see [Calendar.View].
package calendar

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // because images from scratch have no time zones

	"github.com/self-scaling/self-scaling/schemas"
)

// Occurrence is one range of time that a calendar marks.
type Occurrence struct {
	Start, End time.Time // excluded
	Summary    string
	// Key is the same for all occurrences of one recurring event, and for all events of the
	// same name.
	Key string
	// Holiday says that a day without earlier occurrences has the forecast of a weekend
	// day.
	Holiday bool
}

// Calendars holds the events and the time zone of each service. Nil has no events, and the
// time zone UTC.
type Calendars struct {
	zones    map[string]*time.Location // by service, "" for all others
	events   map[string][]event
	sum      string
	warnings []string
}

// Load reads calendars and time zones from the values of command-line flags:
//
//	files  [SERVICE=][holidays:|events:]PATH, an iCalendar file or a folder of such (*.ics)
//	zones  [SERVICE=]NAME, as Europe/Berlin
//
// A value without a service applies to all services. A time zone for one service replaces
// the general one, and a calendar for one service is added to the general ones. The path
// says whether events are holidays or, if it does not, their category or, at last, the name
// of their calendar. Days, and times without a zone, are in the time zone of the service.
//
// The error has the code [schemas.CodeInvalidConfig] if a file or a zone cannot be read, or
// a folder has no calendar. An event that cannot be read is left out: see [Calendars.Warnings].
func Load(files, zones []string) (*Calendars, error) {
	if len(files) == 0 && len(zones) == 0 {
		return nil, nil
	}
	c := &Calendars{zones: map[string]*time.Location{}, events: map[string][]event{}}
	hash := sha256.New()
	for _, z := range zones {
		service, name := split(z)
		loc, err := time.LoadLocation(name)
		if err != nil || name == "" || name == "Local" {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "time zone must be one of the IANA database, such as Europe/Berlin, but is %q", name)
		}
		if _, twice := c.zones[service]; twice {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "time zone of %s must be given once, but is given again as %q", cmp.Or(service, "all services"), name)
		}
		c.zones[service] = loc
		hash.Write([]byte("zone\x00" + service + "\x00" + name + "\x00"))
	}
	for _, f := range files {
		service, path := split(f)
		sort := unknown
		for prefix, k := range map[string]category{"holidays:": holidays, "events:": events} {
			if rest, ok := strings.CutPrefix(path, prefix); ok {
				sort, path = k, rest
			}
		}
		names, err := filesOf(path)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			data, err := readFile(name)
			if err != nil {
				return nil, schemas.Errorf(schemas.CodeInvalidConfig, "calendar: %w", err)
			}
			read, warnings, err := parse(data, sort)
			if err != nil {
				return nil, schemas.Errorf(schemas.CodeInvalidConfig, "calendar %s: %w", name, err)
			}
			if len(read)+len(warnings) == 0 {
				warnings = []string{"it has no events"}
			}
			for _, w := range warnings {
				c.warnings = append(c.warnings, "calendar "+name+": "+w)
			}
			c.events[service] = append(c.events[service], read...)
			hash.Write([]byte("calendar\x00" + service + "\x00" + string(rune('0'+sort)) + "\x00"))
			hash.Write(data)
		}
	}
	c.sum = hex.EncodeToString(hash.Sum(nil))
	return c, nil
}

// category is the kind of the events of a file, as its path names it.
type category int

const (
	unknown category = iota
	holidays
	events
)

// split cuts "service=rest". The service is "" if the text names none.
func split(s string) (service, rest string) {
	if before, after, ok := strings.Cut(s, "="); ok {
		return before, after
	}
	return "", s
}

// filesOf returns the calendars at a path: the file itself, or all files of a folder. A
// mounted ConfigMap is a folder with links and hidden entries.
func filesOf(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "calendar: %w", err)
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "calendar: %w", err)
	}
	var names []string
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".ics" && e.Type()&fs.ModeDir == 0 {
			names = append(names, filepath.Join(path, e.Name()))
		}
	}
	if len(names) == 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "calendar: folder %s must hold a file *.ics, but has none", path)
	}
	return names, nil
}

// Sum is the SHA-256, in hexadecimal, of all files and zones, or "" if there are none.
func (c *Calendars) Sum() string {
	if c == nil {
		return ""
	}
	return c.sum
}

// Warnings name the events that are left out because they cannot be read.
func (c *Calendars) Warnings() []string {
	if c == nil {
		return nil
	}
	return c.warnings
}

// Log writes the warnings to a log.
func (c *Calendars) Log(log *slog.Logger) {
	for _, w := range c.Warnings() {
		log.Warn("an event of a calendar cannot be read", "cause", w)
	}
}

// Of returns the calendar of a service.
func (c *Calendars) Of(service string) Calendar {
	if c == nil {
		return Calendar{}
	}
	of := Calendar{zone: c.zones[service], events: c.events[""]}
	if of.zone == nil {
		of.zone = c.zones[""]
	}
	if service != "" && len(c.events[service]) > 0 {
		of.events = append(slices.Clone(of.events), c.events[service]...)
	}
	return of
}

// Calendar holds the events and the time zone of one service. The zero value has no events,
// and the time zone UTC.
type Calendar struct {
	zone   *time.Location
	events []event
}

// Zone returns the time zone of the service's users.
func (c Calendar) Zone() *time.Location {
	if c.zone == nil {
		return time.UTC
	}
	return c.zone
}

// plain reports whether there are no events and the time zone is UTC.
func (c Calendar) plain() bool { return len(c.events) == 0 && (c.zone == nil || c.zone == time.UTC) }

// Between returns the occurrences that overlap [from, to), in the order of their start.
func (c Calendar) Between(from, to time.Time) []Occurrence {
	var out []Occurrence
	for i := range c.events {
		out = append(out, c.events[i].between(from, to, c.Zone())...)
	}
	slices.SortStableFunc(out, func(a, b Occurrence) int {
		return cmp.Or(a.Start.Compare(b.Start), a.End.Compare(b.End), strings.Compare(a.Key, b.Key))
	})
	return out
}
