// Package incident finds the hours of a series that are far above all days around them, such as a busy
// loop or a load test. A forecast that learns from them expects them again on the next days, and the
// nightly tuning then finds that floors cost more than they are worth.
//
// The rule is narrow, because real growth must be learned: a peak is no incident while it lasts, if
// the usage stays higher after it, or as soon as it comes a second time.
package incident

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// farAbove is the multiple of the highest usage of the other days from which a peak is an incident.
	// It must be that high for fewestBuckets.
	farAbove      = 2.5
	fewestBuckets = 2
	// raised is the multiple of the usual from which the usage is not back to normal.
	raised = 1.5
	// around is the number of days before and after a peak that it is compared with, so that a weekly one
	// meets the next. Of these, fewestDays must be known.
	around, fewestDays = 8, 3
)

// Find returns the incidents of a series, the oldest first.
func Find(s *schemas.Series) (found schemas.IgnoredPeriods) {
	day := schemas.StepsPerDay(s.Step)
	for start := 0; start < s.Len(); start += day / 2 {
		peak := start + highest(s.Mean[start:min(start+day/2, s.Len())])
		if first, last, ok := extent(s, peak); ok && !mayBeWeekly(s, first) {
			from, to := s.Time(first).UTC(), s.Time(last+1).UTC()
			found = append(found, schemas.IgnoredPeriod{Name: "incident", From: from.Format(time.RFC3339), To: to.Format(time.RFC3339)})
		}
	}
	return slices.Compact(found)
}

// FarAbove reports whether a peak is high enough for an incident, beside the highest usage of some other days.
func FarAbove(peak, usual float64, days int) bool { return days >= fewestDays && peak > farAbove*usual }

// highest returns the index of the first highest value, or 0 if none is known.
func highest(values []float64) (index int) {
	top := math.Inf(-1)
	for i, v := range values {
		if v > top {
			index, top = i, v
		}
	}
	return index
}

// extent returns the first and the last bucket of the incident around a peak, if it is one.
func extent(s *schemas.Series, peak int) (first, last int, ok bool) {
	day := schemas.StepsPerDay(s.Step)
	from, to := max(0, peak-day/2), min(peak+day/2, s.Len())
	usual, known := 0., 0
	for _, others := range [][]float64{s.Mean[max(0, peak-around*day):from], s.Mean[to:min(peak+around*day, s.Len())]} {
		for _, v := range others {
			if math.IsNaN(v) {
				continue
			}
			usual, known = max(usual, v), known+1
			if !(s.Mean[peak] > farAbove*usual) {
				return 0, 0, false
			}
		}
	}
	if known < fewestDays*day || from+highest(s.Mean[from:to]) != peak {
		return 0, 0, false
	}
	first, last = peak, peak
	high := 0
	for i := from; i < to; i++ {
		if s.Mean[i] > raised*usual {
			first, last = min(first, i), max(last, i)
		}
		if s.Mean[i] > farAbove*usual {
			high++
		}
	}
	// It began and ended in the buckets beside these, whose peaks are part of it.
	first, last = max(0, first-1), last+1
	return first, last, high >= fewestBuckets && backToNormal(s, last+1)
}

// backToNormal reports whether the usage of the six hours from a bucket on, as far as it is known, is
// like that of the same hours on one of the days before.
func backToNormal(s *schemas.Series, from int) bool {
	day := schemas.StepsPerDay(s.Step)
	to := min(from+day/4, s.Len())
	if from >= to {
		return false // it may still last
	}
	after, compared := mean(s.Mean[from:to]), false
	for back := day; back <= min(from, 7*day); back += day {
		before := mean(s.Mean[from-back : to-back])
		if after <= raised*before {
			return true
		}
		compared = compared || !math.IsNaN(before)
	}
	return !compared && !math.IsNaN(after)
}

// mean returns that of the known values, or NaN.
func mean(values []float64) float64 {
	sum, n := 0., 0.
	for _, v := range values {
		if !math.IsNaN(v) {
			sum, n = sum+v, n+1
		}
	}
	return sum / n
}

// mayBeWeekly reports whether a peak is about to be a week old, and nothing is known of the week before it.
// It may then be the first one of a weekly pattern.
func mayBeWeekly(s *schemas.Series, first int) bool {
	day := schemas.StepsPerDay(s.Step)
	age := s.Len() - first
	return 6*day <= age && age < 7*day+day/2 && (first < 7*day || math.IsNaN(s.Mean[first-7*day]))
}
