// Package offpeak has the rule that lowers minReplicas in quiet hours. Decisions and replays share it.
//
// The lowered minimum serves a multiple of the highest load of the last hour, and of this time on the last seven
// days. So it rises before the load has risen on any of these days, and it needs no forecast. The nightly tuning
// chooses that multiple, the margin.
package offpeak

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/internal/collapse"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// Recent is the time before a decision whose load counts, and in which nothing may have raised a doubt.
	Recent = time.Hour
	// around is the time by which a load may come earlier or later than on another day.
	around = 30 * time.Minute
	// days is the number of earlier days that count, and fewestDays the number that a series must have.
	days, fewestDays = 7, 3
)

// The doubts that a series can raise. Each is a clause for a message.
const (
	missingNow    = "some usage of the last hour is missing or ignored"
	missingBefore = "the usage at this time on the last days is not known well enough"
	collapsed     = "the usage has suddenly fallen below half of the lowest ever seen at this time of the day, and the users may come back at once"
)

// Ahead returns the time after a decision whose load a minimum must serve: until the next decision, and
// until a pod that starts then is Ready.
func Ahead(interval, leadTime time.Duration) time.Duration { return interval + leadTime + around }

// Load returns the highest load that a minimum must serve for some time after the end of a series, or a doubt.
func Load(s *schemas.Series, ahead time.Duration) (load float64, doubt string) {
	measured := s.Measured()
	s = &measured
	end, day := s.Len(), schemas.StepsPerDay(s.Step)
	load, whole := highest(s, end-buckets(s, Recent), end)
	if !whole {
		return 0, missingNow
	}
	if _, ok := collapse.Until(s); ok {
		return 0, collapsed
	}
	before, after := buckets(s, around), bucketsAhead(s, ahead)
	if end-before < fewestDays*day {
		return 0, missingBefore
	}
	for at := end - day; at >= max(before, end-days*day); at -= day {
		v, whole := highest(s, at-before, at+after)
		if !whole { // the same day of the week before stands in
			standIn, whole := highest(s, at-days*day-before, at-days*day+after)
			if !whole {
				return 0, missingBefore
			}
			v = max(v, standIn)
		}
		load = max(load, v)
	}
	return load, ""
}

// Calendar knows the time zones and the holidays of services.
type Calendar interface {
	Zone(service string) *time.Location
	HasEvent(service string, from, to time.Time) bool
}

// LoadByCalendar returns the highest load that [Load] misses because the last seven days were unlike today. It takes this
// time by the clocks of the users, which may have changed since, and the week before in place of a holiday.
func LoadByCalendar(s *schemas.Series, ahead time.Duration, calendar Calendar, service string) (load float64) {
	now := s.End().In(calendar.Zone(service))
	for back := 1; back <= days; back++ {
		times := []time.Time{now.AddDate(0, 0, -back)}
		if calendar.HasEvent(service, times[0].Add(-around), times[0].Add(ahead)) {
			times = append(times, now.AddDate(0, 0, -back-days))
		}
		for _, at := range times {
			v, _ := highest(s, s.Index(at)-buckets(s, around), s.Index(at)+bucketsAhead(s, ahead))
			load = max(load, v)
		}
	}
	return load
}

func bucketsAhead(s *schemas.Series, ahead time.Duration) int {
	return int((ahead + s.Step/2) / s.Step)
}

func buckets(s *schemas.Series, d time.Duration) int { return int((d + s.Step - 1) / s.Step) }

// highest returns the highest reading of some buckets, and whether all of them are known.
func highest(s *schemas.Series, from, to int) (load float64, whole bool) {
	whole = 0 <= from && to <= s.Len()
	for i := max(0, from); i < min(to, s.Len()); i++ {
		if math.IsNaN(s.Mean[i]) {
			whole = false
			continue
		}
		load = max(load, s.Mean[i])
		if s.Max != nil && s.Max[i] > load {
			load = s.Max[i]
		}
	}
	return load, whole
}

// Replicas returns the minimum for a load, which is at least the lowest one that is allowed.
func Replicas(load, margin, perPod float64, lowest int32) int32 {
	return max(lowest, replicas.Ceil(margin*load, perPod))
}
