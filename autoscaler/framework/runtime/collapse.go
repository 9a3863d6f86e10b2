package runtime

import (
	"fmt"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// collapseShare is the share of the lowest usage ever seen at a time of the day below
	// which the usage has collapsed.
	collapseShare = 0.5
	// collapseHold is the time for which a floor stays after a collapse. Later, the lower
	// usage counts as real.
	collapseHold = 2 * time.Hour
	// collapseDays is the number of days whose usage at that time must be known.
	collapseDays = 3
)

// collapsed says that the usage of a component has suddenly fallen far below all that was ever
// seen at this time of the day, as when the service or something in front of it fails. It is
// empty if that has not happened, or if it was long ago. Until is the time at which the floor may fall.
func collapsed(c *framework.Candidate) (message string, until time.Time) {
	for _, r := range []schemas.Resource{schemas.CPU, schemas.Custom} {
		s := c.MeasuredSeries(r)
		if s == nil || s.LastValid() < 0 {
			continue
		}
		most := int(collapseHold / s.Step)
		last, since := s.LastValid(), 0
		for ; since <= most; since++ {
			if i := last - since; i < 0 || !(s.Mean[i] < collapseShare*lowest(s, i)) {
				break
			}
		}
		if since > 0 && since <= most {
			until = s.Time(last + 1 - since).Add(collapseHold).UTC()
			return fmt.Sprintf("the %s usage has suddenly fallen below half of the lowest ever seen at this time of the day; the floor stays until %s, because the users may come back at once",
				s.Name(), until.Format("15:04 MST")), until
		}
	}
	return "", until
}

// lowest returns the lowest usage at the time of the day of a bucket, or of one beside it, on the
// days before. It is NaN if too few days are known.
func lowest(s *schemas.Series, i int) float64 {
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
	if days < collapseDays {
		return math.NaN()
	}
	return least
}
