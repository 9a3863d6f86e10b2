package history

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// clock parses the times of a file.
type clock struct {
	// zone is the time zone of times without one. If it is nil, they are refused.
	zone *time.Location
	// any means that the file has series of any kind, whose seconds since 1970 may be
	// small.
	any bool
	// dayFirst is the order of dates such as 03/09/2024. A file shows it by a number above
	// 12. Until then, the month is taken to be first.
	dayFirst, sure, guessed bool

	day    [10]byte // of the previous time that was parsed fast
	start  int64    // of that day, in seconds since 1970
	layout int      // the one that fitted last

	// text is the previous time that was parsed slowly, at its instant, and order dayFirst then.
	text  []byte
	at    instant
	order bool
}

// errDayFirst means that the dates of a file begin with the day, which a row shows after
// others were read the other way.
var errDayFirst = errors.New("dates begin with the day")

// instant is a time of a file, in seconds since 1970.
type instant struct {
	second int64
	// again is the second time at which a local clock shows the same, in the hour that it
	// repeats when summer ends. Otherwise it is 0.
	again int64
}

// parse reads a time. It parses the form 2006-01-02T15:04:05Z itself, because most rows
// have it and the day of the row before.
func (c *clock) parse(b []byte) (instant, error) {
	if len(b) == len("2006-01-02T15:04:05Z") && b[19] == 'Z' && (b[10] == 'T' || b[10] == ' ') && b[13] == ':' && b[16] == ':' {
		h, m, s := pair(b[11:]), pair(b[14:]), pair(b[17:])
		if h < 24 && m < 60 && s < 60 {
			if c.day != [10]byte(b[:10]) {
				if day, err := time.Parse(time.DateOnly, string(b[:10])); err == nil && believable(day) {
					c.day, c.start = [10]byte(b[:10]), day.Unix()
				}
			}
			if c.day == [10]byte(b[:10]) {
				return instant{second: c.start + int64(h*3600+m*60+s)}, nil
			}
		}
	}
	if len(b) > 0 && string(b) == string(c.text) && c.order == c.dayFirst {
		return c.at, nil
	}
	at, err := c.slow(b)
	if err == nil && !believable(time.Unix(at.second, 0)) {
		err = fmt.Errorf("must be of the years 1970 to 2199, but is %s", quote(b))
	}
	if err == nil {
		c.text, c.at, c.order = append(c.text[:0], b...), at, c.dayFirst
	}
	return at, err
}

// believable reports whether a time is between the years 1970 and 2199.
func believable(t time.Time) bool { return t.Unix() >= 0 && t.UTC().Year() <= 2199 }

// pair returns the number of two digits, or at least 100 if b has other characters.
func pair(b []byte) uint {
	hi, lo := uint(b[0])-'0', uint(b[1])-'0'
	if hi > 9 || lo > 9 {
		return 100
	}
	return hi*10 + lo
}

// layouts are the forms of times after [clock.words]. Those with a zone come first.
var layouts = []string{
	"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04Z07:00", "2006-01-02 15:04:05-0700", "2006-01-02 15:04:05 -0700",
	"Mon 02 Jan 2006 15:04:05 -0700", "Mon Jan 2 15:04:05 -0700 2006",
	"2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02 3:04:05 PM", "2006-01-02 3:04 PM", "2006-01-02",
	"Mon Jan 2 15:04:05 2006", "Mon Jan 2 3:04:05 PM 2006", "Mon 2 Jan 2006 15:04:05", "Mon 2 Jan 15:04:05 2006",
	"2 Jan 2006 15:04:05", "2 Jan 2006 15:04", "2-Jan-2006 15:04:05", "2-Jan-2006 15:04", "2-Jan-06 15:04",
	"Jan 2 2006 15:04:05", "Jan 2 2006 15:04", "Jan 2 2006 3:04:05 PM", "Jan 2 2006 3:04 PM",
}

const zoned = 6 // layouts with a zone

func (c *clock) slow(b []byte) (instant, error) {
	if len(b) > 60 {
		return instant{}, unreadable(b)
	}
	text := strings.TrimSpace(string(b))
	if v, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64); err == nil {
		return c.number(v, b)
	}
	text, utc := words(text)
	text, err := c.numericDate(text)
	if err != nil {
		return instant{}, err
	}
	zone := c.zone
	if utc {
		zone = time.UTC
	}
	for i := range layouts {
		k := (c.layout + i) % len(layouts)
		t, err := time.Parse(layouts[k], text)
		if err != nil {
			continue
		}
		c.layout = k
		if k < zoned {
			return instant{second: t.Unix()}, nil
		}
		return local(t, zone, b)
	}
	return instant{}, unreadable(b)
}

func unreadable(b []byte) error {
	return fmt.Errorf("must be a time such as 2026-01-31T06:00:00Z or seconds since 1970, but is %s", quote(b))
}

// words returns a time with single blanks, without commas and without the letters of a time
// zone, such as CET. Several zones share the same letters, so only those of UTC count.
func words(text string) (out string, utc bool) {
	if len(text) > 10 && text[10] == 'T' {
		text = text[:10] + " " + text[11:]
	}
	fields := strings.Fields(strings.ReplaceAll(text, ",", " "))
	kept := fields[:0]
	for _, f := range fields {
		upper := strings.ToUpper(f)
		switch {
		case upper == "UTC" || upper == "GMT" || upper == "Z":
			utc = true
		case upper == "AM" || upper == "PM":
			kept = append(kept, upper)
		case len(f) < 3 || len(f) > 5 || f != upper || strings.ContainsAny(f, "0123456789-+:"):
			kept = append(kept, f)
		}
	}
	return strings.Join(kept, " "), utc
}

var numericDate = regexp.MustCompile(`^(\d{1,4})([/.-])(\d{1,2})[/.-](\d{1,4})\b`)

// numericDate writes a date of numbers, such as 9.3.2024 or 03/09/24, as 2024-03-09.
func (c *clock) numericDate(text string) (string, error) {
	m := numericDate.FindStringSubmatch(text)
	if m == nil {
		return text, nil
	}
	number := func(i int) int { n, _ := strconv.Atoi(m[i]); return n }
	first, second, third := number(1), number(3), number(4)
	if len(m[1]) == 4 {
		return fmt.Sprintf("%04d-%02d-%02d%s", first, second, third, text[len(m[0]):]), nil
	}
	if len(m[4]) == 2 {
		third += 2000
	}
	dayFirst := m[2] == "."
	if !dayFirst {
		switch {
		case first > 12 && c.guessed && !c.dayFirst:
			return "", errDayFirst
		case first > 12:
			c.dayFirst, c.sure = true, true
		case second > 12:
			c.sure = true
		default:
			c.guessed = true
		}
		dayFirst = c.dayFirst
	}
	if dayFirst {
		first, second = second, first
	}
	return fmt.Sprintf("%04d-%02d-%02d%s", third, first, second, text[len(m[0]):]), nil
}

// undecided reports whether a file must be read again, with the other order of dates. Span is
// the time that it covers. Rows that go on from day to day seem to be months apart if the day
// is taken for the month. A single day shows nothing.
func (c *clock) undecided(span time.Duration) (again bool, err error) {
	const day = 24 * time.Hour
	switch {
	case !c.guessed || c.sure || c.dayFirst:
		return false, nil
	case span >= 27*day:
		c.dayFirst = true
		return true, nil
	case span < day:
		return false, errors.New("dates must show which number is the day, but all are of one day, such as 03/09/2024: write 2024-03-09")
	}
	return false, nil
}

// number reads a time that is a number: seconds, milliseconds, microseconds or nanoseconds
// since 1970, or days since 1900, as spreadsheets count. No two of them overlap.
func (c *clock) number(v float64, b []byte) (instant, error) {
	if c.any && v >= 0 && v < 1e11 {
		return instant{second: int64(v)}, nil
	}
	for _, unit := range []float64{1, 1e3, 1e6, 1e9} {
		if seconds := v / unit; seconds >= 3e8 && seconds < 7.3e9 {
			return instant{second: int64(seconds)}, nil
		}
	}
	if v >= 20_000 && v < 110_000 {
		const unixEpoch = 25569 // as a day of a spreadsheet
		return local(time.Unix(int64((v-unixEpoch)*86400+.5), 0).UTC(), c.zone, b)
	}
	return instant{}, unreadable(b)
}

// local returns the instant at which the clocks of a zone show what t shows in UTC.
func local(t time.Time, zone *time.Location, b []byte) (instant, error) {
	switch zone {
	case nil:
		return instant{}, fmt.Errorf("must have a time zone, but is %s: say which with --file-timezone, such as UTC or Europe/Madrid", quote(b))
	case time.UTC:
		return instant{second: t.Unix()}, nil
	}
	wall := t.Unix()
	t = time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, zone)
	at := instant{second: t.Unix()}
	for _, other := range []int64{at.second - 3600, at.second + 3600} {
		if _, offset := time.Unix(other, 0).In(zone).Zone(); other+int64(offset) == wall {
			at.second, at.again = min(at.second, other), max(at.second, other)
			break
		}
	}
	return at, nil
}

// ParseZone returns the time zone with an IANA name, for [Options.Zone]. An empty name gives
// nil.
func ParseZone(name string) (*time.Location, error) {
	if name == "" {
		return nil, nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "must be the IANA name of a time zone, such as UTC or Europe/Madrid, but is %q", name)
	}
	if zone.String() == "UTC" || strings.HasSuffix(name, "/UTC") {
		return time.UTC, nil
	}
	return zone, nil
}
