package bank

import (
	"math"

	"github.com/self-scaling/self-scaling/forecast/internal/orderstat"
	"github.com/self-scaling/self-scaling/schemas"
)

// The data that [SeasonalNaive] uses and needs.
const (
	spreadPeriods  = 7    // periods of differences for the quantiles
	minDifferences = 24   // fewer say nothing about the tails
	minPhases      = 0.25 // least share of known phases
	peakSteps      = 16   // steps with a forecast of peaks: the bands of the first hours
)

// SeasonalNaive forecasts the steps of a series from index at on. Its forecast is the usage
// of one period before. The quantiles follow from the earlier differences between usage and
// the usage of one period before:
//
//	q(t, level) = y(t - period) + quantile(level of all y(s) - y(s - period))
//
// where s covers the last seven periods. Quantiles are at least 0. If the value of one
// period before is missing, that of the period before it counts, and so on. On the first
// days there are too few differences. The quantiles then follow from the distances of all
// values from their median, and are wide. If the highest readings are known, the peaks of
// the first hours are forecast in the same way.
//
// This is the baseline for all other forecasters. It reports false if the series is shorter
// than a period, or if less than a quarter of the phases is known.
func SeasonalNaive(s *schemas.Series, period, at, steps int, levels []float64) (*schemas.Forecast, bool) {
	past := s.Slice(0, at)
	if past.Len() < period {
		return nil, false
	}
	f := schemas.NewForecast(&past, steps, levels)
	if !repeat(past.Mean, period, levels, f.Values, s.Resource.Limit()) {
		return nil, false
	}
	if past.Max != nil {
		peaks := make([]float64, min(steps, peakSteps)*len(levels))
		if repeat(past.Max, period, levels, peaks, s.Resource.Limit()) {
			f.Peaks = peaks
		}
	}
	return f, true
}

// repeat fills values from usage, with one row of levels for each step. It reports whether
// enough phases of the period are known.
func repeat(usage []float64, period int, levels, values []float64, limit float64) bool {
	season, known := lastSeason(usage, period)
	if known == 0 || float64(known) < minPhases*float64(period) {
		return false
	}
	spread := differences(usage, period)
	if len(spread) < minDifferences {
		spread = deviations(usage)
	}
	for j, level := range levels {
		offset := orderstat.Quantile(spread, level)
		phase := 0
		for i := j; i < len(values); i += len(levels) {
			values[i] = min(max(0, season[phase]+offset), limit)
			if phase++; phase == period {
				phase = 0
			}
		}
	}
	return true
}

// lastSeason returns the newest known value of each phase, and the number of known phases.
// The first phase is that of the bucket after the series. An unknown phase has the median
// of the known ones.
func lastSeason(usage []float64, period int) (season []float64, known int) {
	memory := make([]float64, 2*period)
	season, values := memory[:period:period], memory[period:period]
	for i := range season {
		season[i] = math.NaN()
		for j := len(usage) - period + i; j >= 0; j -= period {
			if v := usage[j]; !math.IsNaN(v) {
				season[i] = v
				values = append(values, v)
				break
			}
		}
	}
	known = len(values)
	if known == 0 || known == period {
		return season, known
	}
	median := orderstat.Median(values)
	for i, v := range season {
		if math.IsNaN(v) {
			season[i] = median
		}
	}
	return season, known
}

// differences returns y(s) - y(s-period) of the last periods, sorted.
func differences(usage []float64, period int) []float64 {
	first := max(period, len(usage)-spreadPeriods*period)
	out := make([]float64, 0, max(0, len(usage)-first))
	for i := first; i < len(usage); i++ {
		if d := usage[i] - usage[i-period]; !math.IsNaN(d) {
			out = append(out, d)
		}
	}
	orderstat.Sort(out)
	return out
}

// deviations returns the differences of all values from their median, sorted.
func deviations(usage []float64) []float64 {
	var out []float64
	for _, v := range usage {
		if !math.IsNaN(v) {
			out = append(out, v)
		}
	}
	orderstat.Sort(out)
	median := orderstat.Quantile(out, .5)
	for i := range out {
		out[i] -= median
	}
	return out
}
