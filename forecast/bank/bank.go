// Package bank forecasts with simple candidates: yesterday, medians over days, the last
// value, last week, the days that started like this one, and others. The candidates need no
// training. The bank tests each one on the newest days of the series itself, for each band
// of the horizon. The weight of a candidate follows from its errors there.
//
// The candidates use medians instead of means, because usage has spikes. Each band has its
// own weights, because the candidate that forecasts the next hour best (the last value and
// its residual) is not the one that forecasts tomorrow best (the profile of the last days).
package bank

import (
	"math"

	"github.com/self-scaling/self-scaling/forecast/internal/orderstat"
)

// Candidate is one simple forecaster.
type Candidate int

// The candidates. P is the period (a day), W the week, and r the difference of a value from
// the median of the five days before it (its residual). An analog is a day of the last
// three weeks. Its weight is higher if the period before it resembles the last period.
const (
	Yesterday      Candidate = iota // y[i-P]
	Median5                         // median over 5 days
	Level                           // Median5 + today's level + last residuals, decaying
	MedianResidual                  // Median5 + last residual, decaying within the hour
	LastFour                        // median of the last 4 values, flat
	LastDay                         // median of the last P values, flat
	LastValue                       // the last value, flat
	Revert                          // from the last value to the median of the last P values, within hours
	YesterdayDrift                  // y[i-P] + last difference to yesterday, decaying
	YesterdayLevel                  // y[i-P] + the median difference to yesterday over the last hours
	Increment                       // last value + the step of Median5 since then
	LastWeek                        // median of y[i-W], y[i-2W] (or Yesterday, while that is not known) and Median5
	WeekLevel                       // LastWeek + level of the last day against the week before, + decaying residual
	WeekDrift                       // LastWeek + last difference to last week, decaying
	Median14                        // median over 14 days
	MedianWeek                      // mean of Median5 and LastWeek
	Smooth14                        // Median14, smoothed over 5 steps
	SmoothLevel                     // Median5, smoothed over 7 steps, + most of today's level + last residuals, decaying
	Analog                          // weighted mean of the values after the analogs
	AnalogDrift                     // the same + last residuals against them, decaying
	AnalogMedian                    // median of the values after the five nearest analogs, smoothed over 3 steps
	Rhythm                          // Median5 + the median residual over the last cycles of a rhythm that is shorter than a day
	UsualChange                     // last value + the median change from that time of day on, over 14 days; for the next hours only
	numCandidates
)

var candidateNames = [numCandidates]string{
	"yesterday", "median5", "level", "median-residual", "last-four", "last-day", "last-value", "revert",
	"yesterday-drift", "yesterday-level", "increment", "last-week", "week-level", "week-drift", "median14", "median-week",
	"smooth14", "smooth-level", "analog", "analog-drift", "analog-median", "rhythm", "usual-change",
}

// String returns the candidate's name.
func (c Candidate) String() string { return candidateNames[c] }

// Count is the number of candidates.
const Count = int(numCandidates)

// History holds the data that all origins of one series share. It is not safe for
// concurrent use.
type History struct {
	y        []float64 // NaN is missing
	period   int
	week     int
	negative bool      // whether any value is below 0
	from     int       // first index for which the profiles and differences below are filled
	tested   int       // first index that tests of candidates look at
	median5  []float64 // profile value for index i, made from the days before i; len(y)+period values
	median14 []float64
	smooth5  []float64 // the same, each value the mean of itself and its neighbours
	smooth14 []float64
	resid    []float64 // y - median5, len(y) values
	rough    []float64 // y - smooth5, len(y) values
	ahead    []float64 // y[i] - median5[i+P]: against the profile that forecasts the next period
	daily    []float64 // y[i] - y[i-P], len(y) values
	usual    []float64 // usual value at that time of the week, from the days before i; len(y)+period values
	weekly   []float64 // y - usual, len(y) values
	lags     lags
	rhythms  rhythms
	scratch  []float64
	weighing weighing

	phase phase
}

// phase is a buffer for the values of one phase, on consecutive days.
type phase struct {
	order   orderstat.Order
	column  [64]float64
	medians [64 + 1]float64
}

// NewHistory prepares a series for forecasts from origins at or after the index earliest.
// Period is the number of steps in a season, which is usually a day. Missing values are
// NaN.
func NewHistory(y []float64, period, earliest int) *History {
	h := &History{scratch: make([]float64, 0, max(period, 16))}
	h.Reset(y, period, earliest)
	return h
}

// The half widths of the windows for smoothing profiles.
const (
	half5  = 3
	half14 = 2
)

// beforeOrigin is the number of steps before an origin for which its profile is needed:
// half a window for smoothing, and the longest bridge over a gap.
const beforeOrigin = 16

// Reset prepares for another series, reusing memory.
func (h *History) Reset(y []float64, period, earliest int) {
	n := len(y)
	h.y, h.period, h.week = y, period, 7*period
	h.weighing.reset(n)
	signs := uint64(0)
	for _, v := range y {
		signs |= math.Float64bits(v)
	}
	h.negative = signs>>63 != 0
	h.rhythms.reset()
	// A level looks back one period from the origin.
	h.from = max(0, earliest-period)
	h.tested = h.from
	for _, v := range []*[]float64{&h.median5, &h.median14, &h.smooth5, &h.smooth14, &h.usual} {
		*v = resize(*v, n+period)
	}
	for _, v := range []*[]float64{&h.resid, &h.rough, &h.ahead, &h.daily, &h.weekly} {
		*v = resize(*v, n)
	}
	for first := h.from; first < min(h.from+period, n+period); first++ {
		h.profile(first)
	}
	// After an outage of five days, the fortnight counts.
	for i := h.from; i < len(h.median5); i++ {
		if math.IsNaN(h.median5[i]) {
			h.median5[i] = h.median14[i]
		}
	}
	bridge(h.median5[h.from:])
	bridge(h.median14[h.from:])
	h.smooth(h.median5, h.smooth5, half5)
	h.smooth(h.median14, h.smooth14, half14)
	subtract(h.resid, y, h.median5, h.from)
	subtract(h.rough, y, h.smooth5, h.from)
	subtract(h.ahead, y, h.median5[period:], h.from)
	h.yesterdays()
	h.weeks()
	subtract(h.weekly, y, h.usual, h.from)
	h.lags.reset(y, period, h.from)
}

// Forget makes [History.Weigh] test no older origins than in a history with a later earliest one.
func (h *History) Forget(earliest int) { h.tested = max(h.from, earliest-h.period) }

// profile fills the medians of one phase from index first on. Each is a median over the
// days before its index.
func (h *History) profile(first int) {
	n, p := len(h.y), h.period
	column, medians, order := &h.phase.column, &h.phase.medians, &h.phase.order
	for i := first; i < n+p; {
		before := min(14, i/p)
		days := column[:0]
		for j := i - before*p; j < n && len(days) < len(column); j += p {
			days = append(days, h.y[j])
		}
		order.Reset(days)
		// The last median belongs to the day after the column. The next column starts with
		// that day.
		rows := medians[:len(days)-before+1]
		order.Medians(5, before, rows)
		for k, v := range rows {
			if j := i + k*p; j < n+p {
				h.median5[j] = v
			}
		}
		order.Medians(14, before, rows)
		for k, v := range rows {
			if j := i + k*p; j < n+p {
				h.median14[j] = v
			}
		}
		i += len(rows) * p
	}
}

func resize[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n)
	}
	return s[:n]
}

// bridge fills gaps of a profile, which are times of day without any measurement, with the
// value before the gap, for up to four steps. It does not use the value after the gap,
// because that could come from a day after an earlier origin.
func bridge(profile []float64) {
	last, age := math.NaN(), 0
	for i, v := range profile {
		if !math.IsNaN(v) {
			last, age = v, 0
			continue
		}
		if age++; age <= 4 {
			profile[i] = last
		}
	}
}

// smoothed returns the mean of the known values of a profile around index i and before end.
// It is NaN if the value at i is NaN.
func (h *History) smoothed(profile []float64, i, half, end int) float64 {
	if math.IsNaN(profile[i]) {
		return math.NaN()
	}
	sum, n := 0.0, 0
	for _, v := range profile[max(h.from, i-half):min(end, i+half+1)] {
		if !math.IsNaN(v) {
			sum += v
			n++
		}
	}
	return sum / float64(n)
}

// smooth fills out with the result of [History.smoothed] for each index of a profile.
func (h *History) smooth(profile, out []float64, half int) {
	width := 2*half + 1
	for i := h.from; i < len(profile); i++ {
		sum := math.NaN()
		if first := i - half; first >= h.from && first+width <= len(profile) {
			sum = 0
			for _, v := range profile[first : first+width] {
				sum += v
			}
		}
		if out[i] = sum / float64(width); math.IsNaN(sum) { // a gap, or a window that is cut short
			out[i] = h.smoothed(profile, i, half, len(profile))
		}
	}
}

// yesterdays fills h.daily. A value without a day before it is NaN.
func (h *History) yesterdays() {
	first := min(max(h.from, h.period), len(h.y))
	fill(h.daily[min(h.from, first):first], math.NaN())
	subtract(h.daily[first:], h.y[first:], h.y[first-min(first, h.period):], 0)
}

// weeks fills h.usual.
func (h *History) weeks() {
	w, end := h.week, len(h.usual)
	one := min(max(h.from, w), end)   // from this index on, one week before is known
	two := min(max(h.from, 2*w), end) // and two weeks before
	fill(h.usual[min(h.from, one):one], math.NaN())
	orderstat.MediansOf3(h.y[one-min(one, w):], h.y[one-min(one, h.period):], h.median5[one:], h.usual[one:two])
	orderstat.MediansOf3(h.y[two-min(two, w):], h.y[two-min(two, 2*w):], h.median5[two:], h.usual[two:])
	for i := one; i < end; i++ {
		if math.IsNaN(h.usual[i]) {
			yesterday := h.at(i - h.period)
			if math.IsNaN(yesterday) {
				yesterday = h.median5[i]
			}
			h.usual[i] = usualWeek(h.at(i-w), h.at(i-2*w), yesterday, h.median5[i])
		}
	}
}

// subtract fills out with a - b from an index on.
func subtract(out, a, b []float64, from int) {
	out, a, b = out[from:], a[from:], b[from:]
	a, b = a[:len(out)], b[:len(out)]
	for i := range out {
		out[i] = a[i] - b[i]
	}
}

// medianOf returns the median of the known values.
func (h *History) medianOf(values []float64) float64 { return h.thinned(values, 1) }

// thinned returns the median of the known ones among every stride-th value, counted from
// the last.
func (h *History) thinned(values []float64, stride int) float64 {
	s := h.scratch[:0]
	for i := len(values) - 1; i >= 0; i -= stride {
		if v := values[i]; !math.IsNaN(v) {
			s = append(s, v)
		}
	}
	h.scratch = s
	return orderstat.Median(s)
}

// lastValid returns the newest known value of the last back steps before t, or NaN if there
// is none.
func (h *History) lastValid(v []float64, t, back int) float64 {
	for i := t - 1; i >= 0 && i >= t-back && i >= h.from; i-- {
		if !math.IsNaN(v[i]) {
			return v[i]
		}
	}
	return math.NaN()
}

// Origin holds the data of one origin t, which is the index of the first step of the
// forecast. It uses only values before t.
type Origin struct {
	t         int
	last      float64 // newest value of the last 4 steps
	lastAt    int     // its index
	lastFour  float64
	lastDay   float64
	level     float64 // median difference of the last period to the profile of the next one
	resid1    float64 // newest residual of the last 4 steps
	resid4    float64 // median residual of the last 4 steps
	rough8    float64 // median residual against the smoothed profile, of the last 8 steps
	daily1    float64 // newest difference to yesterday
	dailyFew  float64 // median difference to yesterday over the last 8 steps
	week1     float64 // newest difference to last week
	weekLevel float64 // median difference to last week over the last period
	median5   float64 // at the newest value, the profile that forecasts the next period
	analogs   analogs
	// If the newest values are outside of the range of the last period, burst is their
	// distance from the newest usual value: that of the newest, of the median of the last
	// four, and of the last eight.
	burst, burst4, burst8 float64
}

// levelSamples is the number of values that give the level of a period.
const levelSamples = 16

// Origin computes the values that the candidates need at origin t.
func (h *History) Origin(t int) Origin {
	o := Origin{t: t}
	from4, from8, fromP := max(h.from, t-4), max(h.from, t-8), max(h.from, t-h.period)
	stride := max(1, h.period/levelSamples)
	o.last = h.lastValid(h.y, t, 4)
	for o.lastAt = t - 1; o.lastAt > from4 && math.IsNaN(h.y[o.lastAt]); {
		o.lastAt--
	}
	o.lastFour = h.medianOf(h.y[from4:t])
	o.lastDay = h.thinned(h.y[fromP:t], stride)
	o.level = orZero(h.thinned(h.ahead[fromP:t], stride))
	o.resid1 = orZero(h.lastValid(h.resid, t, 4))
	o.resid4 = orZero(h.medianOf(h.resid[from4:t]))
	o.rough8 = orZero(h.medianOf(h.rough[from8:t]))
	o.week1 = orZero(h.lastValid(h.weekly, t, 4))
	o.weekLevel = orZero(h.thinned(h.weekly[fromP:t], stride))
	o.daily1 = orZero(h.lastValid(h.daily, t, 4))
	o.dailyFew = orZero(h.medianOf(h.daily[from8:t]))
	o.median5 = o.last - orZero(h.lastValid(h.ahead, t, 4))
	h.findAnalogs(&o)
	h.findBurst(&o)
	return o
}

// findBurst compares the newest values with those of the period before them. A spike and a
// new level begin in the same way. The next hours may go on like that, but tomorrow is more
// likely to be as usual. So the far band begins at the newest usual value, until the new
// level has lasted for two hours.
func (h *History) findBurst(o *Origin) {
	const newest = 8
	lowest, highest := math.Inf(1), math.Inf(-1)
	for _, v := range h.y[max(h.from, o.t-h.period-newest):max(h.from, o.t-newest)] {
		if v < lowest { // false for NaN
			lowest = v
		}
		if v > highest {
			highest = v
		}
	}
	if lowest > highest { // nothing is known
		return
	}
	margin := (highest-lowest)/2 + .2*math.Abs(highest)
	lowest, highest = lowest-margin, highest+margin
	if !(o.last < lowest || o.last > highest) {
		return
	}
	i := o.t - 1
	for !(h.y[i] >= lowest && h.y[i] <= highest) {
		i--
	}
	distance := func(v float64) float64 {
		if v < lowest || v > highest {
			return v - h.y[i]
		}
		return 0
	}
	o.burst, o.burst4 = distance(o.last), distance(o.lastFour)
	o.burst8 = distance(h.medianOf(h.y[max(h.from, o.t-newest):o.t]))
}

// settled returns the origin without the burst.
func (o *Origin) settled() *Origin {
	if o.burst == 0 {
		return o
	}
	s := *o
	s.last -= o.burst
	s.resid1 -= o.burst
	s.daily1 -= o.burst
	s.week1 -= o.burst
	s.lastFour -= o.burst4
	s.resid4 -= o.burst4
	s.analogs.resid -= o.burst4
	s.rough8 -= o.burst8
	s.dailyFew -= o.burst8
	return &s
}

func orZero(v float64) float64 {
	if math.IsNaN(v) {
		return 0
	}
	return v
}

// maxDecay is the number of steps after which a decay is 0.
const maxDecay = 256

// decays are factors that fall with each step: by3 for the newest residual, by8 for the
// last few, by16 for those of the last hours, and by24 for the last value itself. The
// number is that of the steps in which a factor falls to 1/e.
type decays struct {
	by3, by8, by16, by24 []float64
	n                    int
}

var allDecays = decays{decayTable(3), decayTable(8), decayTable(16), decayTable(24), maxDecay}

func decayTable(tau float64) []float64 {
	t := make([]float64, maxDecay)
	for i := range t {
		t[i] = math.Exp(-float64(i) / tau)
	}
	return t
}

var nothing [maxDecay]float64

// decaysFrom returns the decays from a step on.
func decaysFrom(step int) decays {
	if step >= maxDecay {
		return decays{nothing[:], nothing[:], nothing[:], nothing[:], maxDecay}
	}
	d := allDecays
	return decays{d.by3[step:], d.by8[step:], d.by16[step:], d.by24[step:], d.n - step}
}

// Forecast fills out with the forecasts of all candidates for the steps [first, last) from
// the origin on: out[c*(last-first)+k] is the forecast of candidate c for step first+k.
// Step 0 is the origin itself. The forecast of a candidate that needs more history is NaN.
func (h *History) Forecast(o *Origin, first, last int, out []float64) {
	h.forecast(o, first, last, true, out)
}

// forecast is [History.Forecast]. It leaves the row of [Rhythm] unchanged if rhythm is
// false.
func (h *History) forecast(o *Origin, first, last int, rhythm bool, out []float64) {
	n, p, y, t := last-first, h.period, h.y, o.t
	row := func(c Candidate) []float64 { return out[int(c)*n : (int(c)+1)*n : (int(c)+1)*n] }
	yesterday, median5, median14 := row(Yesterday), row(Median5), row(Median14)
	smooth5, smooth14 := row(SmoothLevel), row(Smooth14)
	// After one period, the forecast repeats itself, so that it reads nothing at or after
	// the origin.
	for k := 0; k < n; {
		i := t + (first+k)%p
		end := min(t+p, i+n-k)
		copy(median5[k:], h.median5[i:end])
		copy(median14[k:], h.median14[i:end])
		copy(smooth5[k:], h.smooth5[i:end])
		copy(smooth14[k:], h.smooth14[i:end])
		copy(yesterday[k:], median5[k:])
		if i >= p {
			copy(yesterday[k:], y[i-p:end-p])
		}
		for j := max(i, t+p-half5); j < end; j++ {
			smooth5[k+j-i], smooth14[k+j-i] = h.smoothed(h.median5, j, half5, t+p), h.smoothed(h.median14, j, half14, t+p)
		}
		k += end - i
	}
	for k, v := range yesterday {
		if math.IsNaN(v) {
			yesterday[k] = median5[k]
		}
	}
	week, medianWeek := row(LastWeek), row(MedianWeek)
	known := max(0, min(n, h.week-first)) // steps whose value of a week before is known
	within := max(0, min(known, p-first)) // those of them in the first period
	copy(week[:within], h.usual[t+first:])
	for k := within; k < known; k++ {
		i := t + first + k
		week[k] = usualWeek(h.at(i-h.week), h.at(i-2*h.week), yesterday[k], median5[k])
	}
	fill(week[known:], math.NaN())
	for k, v := range week {
		medianWeek[k] = (median5[k] + v) / 2
	}
	analog := row(Analog)
	h.followAnalogs(o, first, analog, row(AnalogMedian))
	if rhythm {
		h.followRhythm(t, first, median5, row(Rhythm))
	}

	near := max(0, min(n, shortHorizon-first))
	change := row(UsualChange)
	h.followUsualChange(o, first, change[:near])
	fill(change[near:], math.NaN())
	h.follow(o, first, 0, near, row)
	h.follow(o.settled(), first, near, n, row)
	if h.negative {
		for i, v := range out[:Count*n] {
			if v < 0 {
				out[i] = 0
			}
		}
	}
}

// follow fills the part [from, to) of the rows of those candidates that follow the newest
// values. Row returns the row of a candidate, which begins with the step first.
func (h *History) follow(o *Origin, first, from, to int, row func(Candidate) []float64) {
	if from == to {
		return
	}
	of := func(c Candidate) []float64 { return row(c)[from:to] }
	yesterday, median5, week, smooth5, analog := of(Yesterday), of(Median5), of(LastWeek), of(SmoothLevel), of(Analog)
	fill(of(LastFour), o.lastFour)
	fill(of(LastDay), o.lastDay)
	fill(of(LastValue), o.last)
	shift(of(Increment), median5, o.last-o.median5)
	shift(of(YesterdayLevel), yesterday, o.dailyFew)
	for k, n := 0, to-from; k < n; {
		d := decaysFrom(first + from + k)
		m := min(n-k, d.n)
		part := func(v []float64) []float64 { return v[k : k+m] }
		relax(part(of(Level)), part(median5), o.resid4, o.level, d.by8)
		relax(part(of(MedianResidual)), part(median5), o.resid1, 0, d.by3)
		relax(part(of(YesterdayDrift)), part(yesterday), o.daily1, 0, d.by3)
		relax(part(of(WeekLevel)), part(week), o.week1, o.weekLevel, d.by8)
		relax(part(of(WeekDrift)), part(week), o.week1, 0, d.by3)
		relax(part(of(Revert)), part(of(LastDay)), o.last-o.lastDay, 0, d.by24)
		relax(part(smooth5), part(smooth5), o.rough8, levelShare*o.level, d.by16)
		relax(part(of(AnalogDrift)), part(analog), o.analogs.resid, 0, d.by8)
		k += m
	}
}

// followUsualChange fills out, for the steps from first on, with the last value plus the median
// change of the last fortnight between the time of day of that value and that of the step.
// This median does not depend on the levels of those days, as the profiles do.
func (h *History) followUsualChange(o *Origin, first int, out []float64) {
	for k := range out {
		var changes [14]float64
		n := 0
		ahead := (first+k)%h.period + o.t - o.lastAt
		for d := 1; d <= len(changes) && o.lastAt-d*h.period >= 0; d++ {
			last := o.lastAt - d*h.period
			if v := h.y[last+ahead] - h.y[last]; !math.IsNaN(v) {
				changes[n] = v
				n++
			}
		}
		out[k] = max(0, o.last+orderstat.Median(changes[:n]))
	}
}

func fill(out []float64, v float64) {
	for i := range out {
		out[i] = v
	}
}

// shift fills out with base plus a constant, and at least with 0.
func shift(out, base []float64, by float64) {
	base = base[:len(out)]
	for i, v := range base {
		if v += by; v < 0 {
			v = 0
		}
		out[i] = v
	}
}

// relax fills out with base plus a difference, and at least with 0. The difference goes
// from one value to another as the decay falls.
func relax(out, base []float64, from, to float64, decay []float64) {
	base, decay = base[:len(out)], decay[:len(out)]
	from -= to
	for i, v := range base {
		if v = v + to + from*decay[i]; v < 0 {
			v = 0
		}
		out[i] = v
	}
}

// at returns the value at an index, or NaN before the first value.
func (h *History) at(i int) float64 {
	if i < 0 {
		return math.NaN()
	}
	return h.y[i]
}

// usualWeek returns the usual value of a time of the week: the median of the values of one
// week before and of two weeks before, and of the last days. So a single event does not
// count as a habit, and a weekend in both weeks does. If only one week is known, the value
// of yesterday replaces that of the other week. So one week alone never decides, because
// the level may have changed since then.
func usualWeek(one, two, yesterday, days float64) float64 {
	switch {
	case math.IsNaN(one) && math.IsNaN(two):
		return two
	case math.IsNaN(one):
		one = yesterday
	case math.IsNaN(two):
		two = yesterday
	}
	switch {
	case math.IsNaN(one):
		return two
	case math.IsNaN(two) || math.IsNaN(days):
		return one
	}
	return max(min(one, two), min(max(one, two), days))
}

// levelShare is the share of the level of the last period that the forecast keeps.
const levelShare = .7

// Residuals returns the residuals of the newest value, of the last four values and of the
// last period, as medians. Unknown ones are 0.
func (o *Origin) Residuals() (newest, lastFour, period float64) {
	return o.resid1, o.resid4, o.level
}

// Volatility fills out, which has the length of a period, with the volatility of each step
// ahead. This is the mean distance of usage from its median at that time of day, divided by
// the mean over all times of day. It is below 1 at quiet times, and 1 if it is unknown.
// Volatility uses the fortnight before origin t. It returns the mean distance, or NaN if
// nothing is known.
func (h *History) Volatility(t int, out []float64) (mean float64) {
	p := h.period
	total, known := 0.0, 0
	// The fast way, for series without gaps.
	clear(out)
	days := min(14, t/p)
	median := h.median14[t:][:len(out)]
	for d := 1; d <= days; d++ {
		day := h.y[t-d*p:][:len(out)]
		for k, v := range day {
			out[k] += math.Abs(v - median[k])
		}
	}
	for k, sum := range out {
		n := days
		if t+k >= (days+1)*p && days < 14 || math.IsNaN(sum) {
			sum, n = 0, 0
			for d := 1; d <= 14 && t+k-d*p >= 0; d++ {
				if r := h.y[t+k-d*p] - median[k]; !math.IsNaN(r) {
					sum += math.Abs(r)
					n++
				}
			}
		}
		out[k] = math.NaN()
		if n > 0 {
			out[k] = sum / float64(n)
			total += out[k]
			known++
		}
	}
	mean = total / float64(known)
	smooth := h.scratch[:0]
	for k := range out {
		sum, n := 0.0, 0
		for _, v := range out[max(0, k-2):min(len(out), k+3)] {
			if !math.IsNaN(v) {
				sum += v
				n++
			}
		}
		v := sum / float64(n) / mean
		if !(v > 0) || math.IsInf(v, 0) {
			v = 1
			if mean > 0 && n > 0 {
				v = minVolatility
			}
		}
		smooth = append(smooth, min(max(v, minVolatility), 1/minVolatility))
	}
	copy(out, smooth)
	h.scratch = smooth
	return mean
}

// minVolatility is the least volatility. Without it, a time of day without any change would
// count as certain.
const minVolatility = .05

// lags holds, for each lag of whole periods, running sums of the absolute difference
// between each value and the value one lag before. So the difference over any range is a
// subtraction. It keeps the sums at the start of blocks, and adds up the values outside of
// whole blocks on request.
type lags struct {
	y      []float64
	period int
	from   int       // index of the first block
	sums   []float64 // at the start of each block, one sum for each lag
	known  []int32   // number of differences in each sum
}

const (
	// maxAnalogs is the greatest age of an analog, in days.
	maxAnalogs = 21
	// lagBlock is the number of differences in a block. Blocks start at its multiples, and
	// so do the origins of backtests on quarters of an hour.
	lagBlock = 8
)

func (l *lags) reset(y []float64, period, from int) {
	l.y, l.period, l.from = y, period, from/lagBlock*lagBlock
	blocks := max(0, len(y)-l.from) / lagBlock
	l.sums = resize(l.sums, (blocks+1)*maxAnalogs)
	if cap(l.known) < len(l.sums) {
		l.known = make([]int32, len(l.sums))
	}
	l.known = l.known[:len(l.sums)]
	for d := range maxAnalogs {
		back := (d + 1) * period
		b, end := l.from, l.from+blocks*lagBlock
		sum, count, at := 0.0, int32(0), d
		for ; b < end && b < back; b += lagBlock {
			l.sums[at], l.known[at] = sum, count
			s, n := l.differences(d+1, b, b+lagBlock)
			sum, count, at = sum+s, count+n, at+maxAnalogs
		}
		x, z := y[b:end], y[b-min(b, back):][:end-b]
		for k := 0; k < len(x)-(lagBlock-1); k += lagBlock {
			l.sums[at], l.known[at] = sum, count
			// In pairs, because each addition waits for the one before.
			s, n := ((math.Abs(x[k]-z[k])+math.Abs(x[k+1]-z[k+1]))+(math.Abs(x[k+2]-z[k+2])+math.Abs(x[k+3]-z[k+3])))+
				((math.Abs(x[k+4]-z[k+4])+math.Abs(x[k+5]-z[k+5]))+(math.Abs(x[k+6]-z[k+6])+math.Abs(x[k+7]-z[k+7]))), int32(lagBlock)
			if math.IsNaN(s) {
				s, n = l.differences(d+1, b+k, b+k+lagBlock)
			}
			sum, count, at = sum+s, count+n, at+maxAnalogs
		}
		l.sums[at], l.known[at] = sum, count
	}
}

// differences returns the sum of the absolute differences between the values in [a, b) and
// those d periods before, and the number of known differences.
func (l *lags) differences(d, a, b int) (sum float64, known int32) {
	back := d * l.period
	for i := max(a, back); i < b; i++ {
		if r := math.Abs(l.y[i] - l.y[i-back]); !math.IsNaN(r) {
			sum += r
			known++
		}
	}
	return sum, known
}

// distances fills out with the mean absolute difference over [a, b), for lags of one period
// and more. It starts at the first block. A mean is NaN if less than a quarter of its
// differences is known.
func (l *lags) distances(a, b int, out []float64) {
	a = max(a, l.from)
	first, last := (a-l.from+lagBlock-1)/lagBlock, (b-l.from)/lagBlock
	begin, end := l.from+first*lagBlock, l.from+last*lagBlock
	if begin > end { // within one block
		first, last, begin, end = 0, 0, b, b
	}
	beside := a < begin || end < b
	sums0, sums1 := l.sums[first*maxAnalogs:][:len(out)], l.sums[last*maxAnalogs:][:len(out)]
	known0, known1 := l.known[first*maxAnalogs:][:len(out)], l.known[last*maxAnalogs:][:len(out)]
	for d := range out {
		sum, n := sums1[d]-sums0[d], known1[d]-known0[d]
		if beside {
			s0, n0 := l.differences(d+1, a, begin)
			s1, n1 := l.differences(d+1, end, b)
			sum, n = sum+s0+s1, n+n0+n1
		}
		out[d] = sum / float64(n)
		if int(n)*4 < b-a {
			out[d] = math.NaN()
		}
	}
}

// analogs are the analogs of one origin.
type analogs struct {
	n       int
	lag     [maxAnalogs]int     // in periods
	weight  [maxAnalogs]float64 // with the sum 1
	nearest [5]int              // lags of the nearest ones
	near    int                 // number of nearest analogs
	resid   float64             // see analogResidual
}

// minAnalogs is the least number of analogs for a forecast.
const minAnalogs = 4

func (h *History) findAnalogs(o *Origin) {
	a := &o.analogs
	var dist [maxAnalogs]float64
	days := min(maxAnalogs, o.t/h.period-1)
	if days < minAnalogs {
		return
	}
	h.lags.distances(o.t-h.period, o.t, dist[:days])
	sum := 0.0
	for d, v := range dist[:days] {
		a.lag[d] = d + 1
		sum += v
	}
	a.n = days
	if math.IsNaN(sum) {
		a.n, sum = 0, 0
		for d, v := range dist[:days] {
			if !math.IsNaN(v) {
				a.lag[a.n], dist[a.n] = d+1, v
				sum += v
				a.n++
			}
		}
	}
	if a.n < minAnalogs {
		a.n = 0
		return
	}
	// Without this addition, a single exact repetition would have all of the weight.
	more := 1e-3 * sum / float64(a.n)
	// Among equal distances, up to rounding, the newest analog comes first. Distances are
	// not negative, so their bits have the same order.
	const none = math.MaxInt64
	least := int64(none)
	n0, n1, n2, n3, n4 := int64(none), int64(none), int64(none), int64(none), int64(none)
	for k, d := range dist[:a.n] {
		least = min(least, int64(math.Float64bits(d)))
		key := int64(math.Float32bits(float32(d)))<<8 | int64(a.lag[k])
		n0, key = min(key, n0), max(key, n0)
		n1, key = min(key, n1), max(key, n1)
		n2, key = min(key, n2), max(key, n2)
		n3, key = min(key, n3), max(key, n3)
		n4 = min(key, n4)
	}
	total := 0.0
	if scale := math.Float64frombits(uint64(least)) + more; scale > 0 {
		for k, d := range dist[:a.n] {
			w := scale / (d + more)
			w *= w
			w *= w
			a.weight[k] = w
			total += w
		}
	} else {
		for k := range a.n {
			a.weight[k] = 1
		}
		total = float64(a.n)
	}
	share := 1 / total
	for k := range a.weight[:a.n] {
		a.weight[k] *= share
	}
	nearest := [len(a.nearest)]int64{n0, n1, n2, n3, n4}
	a.near = min(a.n, len(nearest))
	for i, key := range nearest[:a.near] {
		a.nearest[i] = int(key & 0xff)
	}
	a.resid = h.analogResidual(o)
}

// analogResidual returns the median difference between the last four values and the
// weighted means of the analogs. Unknown differences are left out. Without any, the result
// is 0.
func (h *History) analogResidual(o *Origin) float64 {
	a := &o.analogs
	var r [4]float64
	if from := o.t - len(r); from-a.lag[a.n-1]*h.period >= 0 {
		// The fast way, for series without gaps.
		total := 0.0
		for k, w := range a.weight[:a.n] {
			v := (*[len(r)]float64)(h.y[from-a.lag[k]*h.period:])
			r[0] += w * v[0]
			r[1] += w * v[1]
			r[2] += w * v[2]
			r[3] += w * v[3]
			total += w
		}
		sum := 0.0
		for i, v := range h.y[from:o.t] {
			r[i] = v - r[i]/total
			sum += r[i]
		}
		if !math.IsNaN(sum) {
			return orderstat.Median(r[:])
		}
	}
	n := 0
	for i := max(0, o.t-len(r)); i < o.t; i++ {
		if v := h.y[i] - a.mean(h.y, i, h.period, o.t); !math.IsNaN(v) {
			r[n] = v
			n++
		}
	}
	return orZero(orderstat.Median(r[:n]))
}

// mean returns the weighted mean of the analogs at index i. It leaves out values that are
// unknown or not before t.
func (a *analogs) mean(y []float64, i, period, t int) float64 {
	sum, total := 0.0, 0.0
	for k, lag := range a.lag[:a.n] {
		j := i - lag*period
		if j < 0 || j >= t {
			continue
		}
		if v := y[j]; !math.IsNaN(v) {
			sum += a.weight[k] * v
			total += a.weight[k]
		}
	}
	if total == 0 {
		return math.NaN()
	}
	return sum / total
}

// followAnalogs fills mean and median with the values after the analogs, for the steps from
// first on.
func (h *History) followAnalogs(o *Origin, first int, mean, median []float64) {
	a := &o.analogs
	if a.n == 0 {
		for k := range mean {
			mean[k], median[k] = math.NaN(), math.NaN()
		}
		return
	}
	p := h.period
	// The fast way, for series without gaps.
	clear(mean)
	var at [maxAnalogs]int
	for k, phase := 0, first%p; k < len(mean); phase = 0 {
		out := mean[k:min(len(mean), k+p-phase)]
		for e, lag := range a.lag[:a.n] {
			at[e] = o.t - lag*p + phase
		}
		addRows(out, h.y, at[:a.n], a.weight[:a.n])
		k += len(out)
	}
	for k, v := range mean {
		if math.IsNaN(v) {
			mean[k] = a.mean(h.y, o.t+(first+k)%p, p, o.t)
		}
	}
	// The median includes its neighbours on both sides, within the period.
	for k, phase := 0, first%p; k < len(median); phase = 0 {
		n := min(len(median)-k, p-phase)
		h.smoothMedians(o, phase, median[k:k+n])
		k += n
	}
}

// smoothMedians fills out with the medians of the nearest analogs from a phase on, each
// smoothed with its neighbours. All phases lie within the period.
func (h *History) smoothMedians(o *Origin, phase int, out []float64) {
	medians := resize(h.scratch, len(out)+2) // with one more phase on each side
	h.scratch = medians
	h.nearestMedians(o, phase-1, medians)
	for k := 0; k < len(medians)-2; k++ {
		before, here, after := medians[k], medians[k+1], medians[k+2]
		v := (before + here + after) / 3
		if math.IsNaN(v) {
			sum, n := 0.0, 0.0
			for _, v := range [3]float64{before, here, after} {
				if !math.IsNaN(v) {
					sum += v
					n++
				}
			}
			v = sum / n
		}
		out[k] = v
	}
}

// nearestMedians fills out with the medians of the nearest analogs from a phase on. Medians
// outside of the period are NaN.
func (h *History) nearestMedians(o *Origin, phase int, out []float64) {
	fill(out, math.NaN())
	if phase < 0 {
		phase, out = 0, out[1:]
	}
	out = out[:min(len(out), h.period-phase)]
	var past [len(o.analogs.nearest)][]float64
	if a := &o.analogs; a.near == len(past) {
		for i, lag := range a.nearest {
			past[i] = h.y[o.t+phase-lag*h.period:]
		}
		orderstat.MediansOf5(past[0], past[1], past[2], past[3], past[4], out)
	}
	for k, v := range out {
		if math.IsNaN(v) {
			out[k] = h.nearestMedian(o, phase+k)
		}
	}
}

// nearestMedian returns the median of the nearest analogs at a phase, counted from the
// origin.
func (h *History) nearestMedian(o *Origin, phase int) float64 {
	var values [len(o.analogs.nearest)]float64
	n := 0
	for _, lag := range o.analogs.nearest[:o.analogs.near] {
		if v := h.y[o.t+phase-lag*h.period]; !math.IsNaN(v) {
			values[n] = v
			n++
		}
	}
	return orderstat.Median(values[:n])
}
