package nowcast

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/forecast/internal/orderstat"
	"github.com/self-scaling/self-scaling/schemas"
)

// Lengths of time, in buckets.
const (
	hours = 16
	day   = 96
	week  = 7 * day
)

// RhythmOf sums up the last week of a series. It reports false if the series has no peaks, another
// step than [schemas.DefaultStep], no usage, or less than four hours of measurements.
func RhythmOf(s *schemas.Series) (schemas.Rhythm, bool) {
	if s.Step != schemas.DefaultStep || len(s.Max) != len(s.Mean) {
		return schemas.Rhythm{}, false
	}
	// The days before reach a little beyond a week.
	means, peaks := last(s.Mean, week+4), last(s.Max, week+4)
	level := spanOf(means).mean
	if !(level > 0) {
		return schemas.Rhythm{}, false
	}
	var memory [2][week + 4]float64
	rises, growth := append(memory[0][:0], math.NaN()), memory[1][:0]
	for i := 1; i < len(means); i++ {
		rises = append(rises, max(0, peaks[i]-means[i-1]))
		if !math.IsNaN(rises[i]) {
			growth = append(growth, rises[i]/size(means[i-1], level))
		}
	}
	if len(growth) < hours {
		return schemas.Rhythm{}, false
	}
	drift := make([]float64, 0, day)
	for i := max(day, len(means)-day); i < len(means); i++ {
		drift = append(drift, math.Abs(means[i]-means[i-day]))
	}
	all := spanOf(peaks)
	r := schemas.Rhythm{
		Start: s.End().Add(-s.Step), Mean: float32(level), WeekPeak: float32(all.high),
		HoursPeak: or(spanOf(last(peaks, hours)).high, all.mean), DayPeak: or(spanOf(last(peaks, day)).high, all.high),
		HoursRise: or(spanOf(last(rises, hours)).mean, all.mean-level), Drift: or(spanOf(drift).mean, level),
	}
	r.Growth[0] = float32(spanOf(last(growth, day)).mean)
	orderstat.Sort(growth)
	for i, p := range []float64{.5, .9, .98} {
		r.Growth[i+1] = float32(orderstat.Quantile(growth, p))
	}
	// The last hours stand in for a time of the day that was never measured.
	lately, rise := float64(or(spanOf(last(means, hours)).mean, level)), float64(r.HoursRise)
	for b := range schemas.RhythmBuckets {
		at, room := len(means)-1+b, drift[:0]
		r.Means[b] = or(orderstat.Median(daysBefore(room, means, at, 0)), lately)
		r.Rises[b] = or(orderstat.Median(daysBefore(room, rises, at, 0)), rise)
		r.NearRises[b] = or(spanOf(daysBefore(room, rises, at, 2)).mean, rise)
		then := daysBefore(room, peaks, at, 0)
		if len(then) == 0 {
			then = append(then, lately+rise)
		}
		r.Newest[b], r.Highest[b] = float32(then[0]), float32(slices.Max(then))
		r.Peaks[b] = float32(orderstat.Median(then))
	}
	return r, true
}

// size is the usage that a rise is compared with. It includes a part of the mean of the week,
// because the usage itself may be 0.
func size(usage, mean float64) float64 { return usage + mean/5 }

// daysBefore appends the known values at and around the same time of earlier days, the newest
// day first.
func daysBefore(to, values []float64, at, around int) []float64 {
	for at -= day; at >= 0; at -= day {
		for _, v := range values[max(0, at-around) : at+around+1] {
			if !math.IsNaN(v) {
				to = append(to, v)
			}
		}
	}
	return to
}

func last(values []float64, n int) []float64 { return values[max(0, len(values)-n):] }

// or returns a value or, if that is unknown, another one.
func or(v, other float64) float32 {
	if math.IsNaN(v) {
		return float32(other)
	}
	return float32(v)
}

// span sums up the known ones of some values. Its fields are NaN if there are none.
type span struct{ mean, high float64 }

func spanOf(values []float64) span {
	sum, high, n := 0., math.NaN(), 0
	for _, v := range values {
		if !math.IsNaN(v) {
			sum, n = sum+v, n+1
			if !(v <= high) {
				high = v
			}
		}
	}
	return span{sum / float64(n), high}
}
