package floor

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Where admission does not keep a borrowed field, each deployment resets it, and self-scaling writes it
// again. A tool that corrects each difference would never stop. After more than mostResets within
// resetWindow, its value therefore stays for the time of Truce.
const (
	mostResets  = 5
	resetWindow = 10 * time.Minute
	Truce       = time.Hour
)

// Resets counts how often somebody has reset a field.
type Resets struct {
	Count int
	Since time.Time
}

// ParseResets reads an annotation. One that it cannot read counts nothing.
func ParseResets(text string) Resets {
	count, at, _ := strings.Cut(text, " since ")
	n, err := strconv.Atoi(count)
	since, bad := time.Parse(time.RFC3339, at)
	if err != nil || bad != nil {
		return Resets{}
	}
	return Resets{n, since}
}

// String spells the count for an annotation.
func (r Resets) String() string {
	return fmt.Sprintf("%d since %s", r.Count, r.Since.UTC().Format(time.RFC3339))
}

// Add counts one more.
func (r Resets) Add(now time.Time) Resets {
	if now.Sub(r.Since) > resetWindow {
		return Resets{1, now}
	}
	if r.Count++; r.Contested() {
		r.Since = now
	}
	return r
}

// Contested reports whether the field is given up, until [Resets.Until].
func (r Resets) Contested() bool { return r.Count > mostResets }

// Until returns the end of the truce.
func (r Resets) Until() time.Time { return r.Since.Add(Truce) }
