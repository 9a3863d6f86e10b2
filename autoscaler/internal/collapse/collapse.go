// Package collapse finds usage that has suddenly fallen far below all that was ever seen at its time of the day, as
// when a service or something in front of it fails. Its users may come back at once.
package collapse

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// Share is the share of the lowest usage ever seen at a time of the day below which the usage has collapsed.
	Share = 0.5
	// hold is the time for which a collapse counts. Later, the lower usage is taken as real.
	hold = 2 * time.Hour
	// fewestDays is the number of days whose usage at that time must be known.
	fewestDays = 3
)

// Until returns the time up to which a collapse at the end of a series counts. It reports false if there is none,
// or if it began long ago.
func Until(s *schemas.Series) (time.Time, bool) {
	most := int(hold / s.Step)
	last, since := s.LastValid(), 0
	for ; since <= most; since++ {
		if i := last - since; i < 0 || !(s.Mean[i] < Share*Lowest(s, i)) {
			break
		}
	}
	if since == 0 || since > most {
		return time.Time{}, false
	}
	return s.Time(last + 1 - since).Add(hold).UTC(), true
}

// Lowest returns the lowest usage at the time of the day of a bucket, or of one beside it, on the
// days before. It is NaN if too few days are known. The bucket may lie a few hours after the series.
func Lowest(s *schemas.Series, i int) float64 {
	least, days := math.Inf(1), 0
	for day := i - schemas.StepsPerDay(s.Step); day >= 0; day -= schemas.StepsPerDay(s.Step) {
		known := false
		for k := max(0, day-1); k <= day+1; k++ {
			if v := s.Mean[k]; !math.IsNaN(v) {
				least, known = min(least, v), true
			}
		}
		if known {
			days++
		}
	}
	if days < fewestDays {
		return math.NaN()
	}
	return least
}
