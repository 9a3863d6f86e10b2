package minute

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	hour = 60
	day  = 24 * hour
	// patternDays is the number of earlier days that a pattern looks at.
	patternDays = 7
	// baseMinutes is the number of readings whose median a rise is measured from.
	baseMinutes = 7

	// PatternSpan is the time before a pattern whose readings can change it, or the rest of its rhythm.
	PatternSpan = (patternDays*day + 2*hour) * time.Minute
)

// History has the readings of a load, one a minute. It is not safe for concurrent use.
type History struct {
	start    time.Time
	readings []float64
	ahead    int
	rises    []float32 // of the minutes that have been asked for; 0 stands for the others
	periods  map[int]period
	quarters map[int]*quarter // by their first minutes
}

// NewHistory returns the history of some readings, of which an unknown one is NaN. Its patterns are for
// forecasts that look some minutes ahead.
func NewHistory(start time.Time, readings []float64, ahead int) *History {
	return &History{start: start, readings: readings, ahead: ahead, rises: make([]float32, len(readings)), periods: map[int]period{}, quarters: map[int]*quarter{}}
}

// reading returns that of a minute, or NaN.
func (h *History) reading(minute int) float32 {
	if minute < 0 || minute >= len(h.readings) || !(h.readings[minute] >= 0 && h.readings[minute] < math.MaxFloat32) {
		return float32(math.NaN())
	}
	return float32(h.readings[minute])
}

// rise returns how far the load of a minute was above the median of the readings from which it would
// have been forecast, or NaN.
func (h *History) rise(minute int) float32 {
	if minute < 0 || minute >= len(h.rises) {
		return float32(math.NaN())
	}
	if h.rises[minute] == 0 {
		var before few
		for age := range baseMinutes {
			before.add(h.reading(minute - h.ahead - age))
		}
		h.rises[minute] = h.reading(minute) - before.median()
		if h.rises[minute] == 0 {
			h.rises[minute] = 1e-18 // as good as 0, but marked as computed
		}
	}
	return h.rises[minute]
}

// few holds up to seven known values in ascending order.
type few struct {
	values [max(baseMinutes, patternDays)]float32
	n      int
}

func (f *few) add(v float32) {
	if v != v {
		return
	}
	i := f.n
	for ; i > 0 && f.values[i-1] > v; i-- {
		f.values[i] = f.values[i-1]
	}
	f.values[i] = v
	f.n++
}

// at returns the value with an index, or the first one if that is negative. Without values, it is NaN.
func (f *few) at(index int) float32 {
	if f.n == 0 {
		return float32(math.NaN())
	}
	return f.values[max(0, index)]
}

func (f *few) median() float32 { return f.at(f.n / 2) }

// Pattern returns what the readings before an instant say about each minute of the hour after it.
func (h *History) Pattern(end time.Time) *schemas.Pattern {
	now := int(end.Sub(h.start) / time.Minute)
	cycle := h.periodAt(int(end.Truncate(day*time.Minute).Sub(h.start) / time.Minute))
	var rows [numRows][hour]float32
	days := 0
	for i := 0; i < hour; i += quarterMinutes {
		q := h.quarterAt(now + i)
		for row := range rows {
			copy(rows[row][i:], q.rows[row][:])
		}
		days += q.days
	}
	for i := range hour {
		var cycles few
		last := now + i - (i/cycle.minutes+1)*cycle.minutes
		for k := range 3 {
			cycles.add(h.rise(last - k*cycle.minutes))
		}
		rows[lastCycle][i], rows[medianCycle][i] = h.rise(last), cycles.median()
	}
	// The load is stored as its distance from the hour's mean, which needs fewer digits.
	sum, known := float32(0), float32(0)
	for _, v := range rows[medianLoad] {
		if v == v {
			sum, known = sum+v, known+1
		}
	}
	for i := range hour {
		rows[medianLoad][i] -= sum / known
	}
	p := &schemas.Pattern{Version: Version, Days: (days + hour/2) / hour, Period: cycle.minutes, Correlation: cycle.correlation, Load: or(sum/known, 0)}
	for i := range rows {
		p.Rows = append(p.Rows, encodeRow(&rows[i]))
	}
	return p
}

const quarterMinutes = hour / 4

// quarter has the rows about earlier hours and days for a quarter of an hour. They are the same in each
// pattern that has these minutes, so a replay computes them once.
type quarter struct {
	rows [numRows][quarterMinutes]float32
	days int // the earlier days that are known, added up over the minutes
}

// quarterAt returns the quarter that begins in a minute.
func (h *History) quarterAt(first int) *quarter {
	if q := h.quarters[first]; q != nil {
		return q
	}
	q := &quarter{}
	rows := &q.rows
	for i := range quarterMinutes {
		now := first + i
		rows[recentMean][i], rows[recentSize][i], rows[longMean][i], rows[longSize][i] = h.earlierHours(now)

		var rises, loads few
		for d := 1; d <= patternDays; d++ {
			rises.add(h.rise(now - d*day))
			loads.add(h.reading(now - d*day))
		}
		rows[medianDay][i], rows[secondDay][i], rows[highestDay][i] = rises.median(), rises.at(rises.n-2), rises.at(rises.n-1)
		rows[yesterday][i], rows[lastWeek][i] = or(h.rise(now-day), rises.median()), or(h.rise(now-patternDays*day), rises.median())
		rows[medianLoad][i] = loads.median()
		q.days += rises.n
	}
	h.quarters[first] = q
	return q
}

func or(v, other float32) float32 {
	if v != v {
		return other
	}
	return v
}

// earlierHours sums up the rises at the same minute of the earlier hours: their mean, and the root mean
// square of those above 0. The first pair remembers about five hours, and the second about two days.
func (h *History) earlierHours(minute int) (mean, size, meanOfDays, sizeOfDays float32) {
	var recent, long moments
	recentWeight, longWeight := float32(1), float32(1)
	for hours := 1; hours <= 72; hours++ {
		if v := h.rise(minute - hours*hour); v == v {
			square := (v + float32(math.Abs(float64(v)))) * v / 2
			recent.add(v, square, recentWeight)
			long.add(v, square, longWeight)
		}
		recentWeight, longWeight = .8*recentWeight, .98*longWeight
	}
	return recent.sum / recent.weight, sqrt(recent.squares / recent.weight), long.sum / long.weight, sqrt(long.squares / long.weight)
}

type moments struct{ sum, squares, weight float32 }

func (m *moments) add(v, square, weight float32) {
	m.sum, m.squares, m.weight = m.sum+weight*v, m.squares+weight*square, m.weight+weight
}

func sqrt(v float32) float32 { return float32(math.Sqrt(float64(v))) }

// period is the time after which rises repeat best, with their autocorrelation at that lag.
type period struct {
	minutes     int
	correlation float32
}

// periodAt returns the period of the three days before a minute, from 13 minutes to 12 hours. A shorter
// cycle shows as a multiple of itself.
func (h *History) periodAt(end int) period {
	const length, shortest, lags = 3 * day, 13, day / 2
	if p, ok := h.periods[end]; ok {
		return p
	}
	values, sum, squares := make([]float32, length+lags+1), 0., 0.
	for i := range length {
		v := or(h.rise(end-length+i), 0)
		values[i], sum, squares = v, sum+float64(v), squares+float64(v)*float64(v)
	}
	mean := sum / length
	spread, total := math.Sqrt(squares/length-mean*mean), float32(0)
	p := period{minutes: hour}
	if spread > 1e-15 {
		for i, v := range values[:length] {
			values[i] = squash((float64(v) - mean) / spread) // so that two outliers make no period
			total += values[i] * values[i]
		}
		var products [lags]float32 // from a lag of 1 on
		multiply(products[:], values, 1, values[1:], 1, length)
		best := slices.Max(products[shortest-1:])
		p = period{shortest + slices.Index(products[shortest-1:], best), float32(math.Round(100*float64(best/total)) / 100)}
	}
	h.periods[end] = p
	return p
}
