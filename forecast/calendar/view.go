package calendar

import (
	"iter"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/forecast/internal/orderstat"
	"github.com/self-scaling/self-scaling/schemas"
)

// view is a series for the arithmetic of forecasters: by local time, so that all days have
// the same number of steps, and without the buckets that the calendar marks.
//
// The hour that local time skips in spring is missing. The hour that occurs twice in autumn
// is there once, as the mean of both.
type view struct {
	calendar Calendar
	series   *schemas.Series // as measured
	local    *schemas.Series // by local time
	unmarked *schemas.Series // the same without marked buckets
	marked   []Occurrence
	kept     []*schemas.Series // the usage of occurrences before the series
}

// View returns a series for forecasters: by local time, written as if it were UTC, and
// without the hours that the calendar marks. It also returns the number of steps that their
// forecast needs to cover the given number. Restore turns that forecast into one of the
// original series. It is nil if forecasters can use the series as it is.
func (c Calendar) View(s *schemas.Series, steps int) (seen *schemas.Series, ahead int, restore func(*schemas.Forecast) *schemas.Forecast) {
	return c.ViewAfter(nil, s, steps)
}

// ViewAfter is [Calendar.View] with the usage of occurrences that began before the series: see
// [Calendar.Earlier].
func (c Calendar) ViewAfter(earlier []*schemas.Series, s *schemas.Series, steps int) (seen *schemas.Series, ahead int, restore func(*schemas.Forecast) *schemas.Forecast) {
	if c.plain() || s.Len() == 0 {
		return s, steps, nil
	}
	v := c.view(s, steps)
	seen = v.bridged()
	if len(earlier) > 0 {
		oldest := slices.MinFunc(earlier, func(a, b *schemas.Series) int { return a.Start.Compare(b.Start) })
		v.kept, v.marked = earlier, c.Between(oldest.Start, s.Time(s.Len()+steps))
	}
	return seen, v.steps(steps), func(f *schemas.Forecast) *schemas.Forecast { return v.restore(f, steps) }
}

// Earlier returns the occurrences, from oldest on, by which the events within [from, to) are forecast.
func (c Calendar) Earlier(oldest, from, to time.Time) []Occurrence {
	left := map[string]int{}
	for _, o := range c.Between(from, to) {
		left[o.Key] = mostOccurrences
	}
	if len(left) == 0 {
		return nil
	}
	var out []Occurrence
	for _, o := range slices.Backward(c.Between(oldest, from)) {
		if left[o.Key] > 0 && !o.End.After(from) {
			left[o.Key]--
			out = append(out, o)
		}
	}
	return out
}

// WithoutEvents returns the values of a series for training: by local time, and without the
// hours that the calendar marks.
func (c Calendar) WithoutEvents(s *schemas.Series) *schemas.Series {
	if c.plain() || s.Len() == 0 {
		return s
	}
	return c.view(s, 0).unmarked
}

func (c Calendar) view(s *schemas.Series, steps int) *view {
	v := &view{calendar: c, series: s, marked: c.Between(s.Start, s.Time(s.Len()+steps))}
	v.local = v.byLocalTime()
	v.unmarked = v.local
	if len(v.marked) > 0 {
		v.unmarked = clone(v.local)
		for _, o := range v.marked {
			for k := range v.buckets(o) {
				v.unmarked.Mean[k] = math.NaN()
				if v.unmarked.Max != nil {
					v.unmarked.Max[k] = math.NaN()
				}
			}
		}
	}
	return v
}

func clone(s *schemas.Series) *schemas.Series {
	out := *s
	out.Mean, out.Max = slices.Clone(s.Mean), slices.Clone(s.Max)
	return &out
}

// index returns the bucket of an instant by local time.
func (v *view) index(t time.Time) int { return v.local.Index(wallClock(t, v.calendar.Zone())) }

// buckets yields the buckets by local time that overlap an occurrence.
func (v *view) buckets(o Occurrence) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := max(0, v.series.Index(o.Start)); i < v.series.Len() && v.series.Time(i).Before(o.End); i++ {
			if k := v.index(v.series.Time(i)); k >= 0 && k < v.local.Len() && !yield(k) {
				return
			}
		}
	}
}

// byLocalTime returns the series by local time. It ends at the same instant as the
// original. Later local times, which the hour that occurs twice can have, are left out.
func (v *view) byLocalTime() *schemas.Series {
	s, zone := v.series, v.calendar.Zone()
	start := wallClock(s.Start, zone)
	out := &schemas.Series{Component: s.Component, Resource: s.Resource, Start: start, Step: s.Step}
	if !v.clockChanges() {
		out.Mean, out.Max = s.Mean, s.Max
		return out
	}
	// The offset is rounded to whole steps.
	n := max(0, int(math.Round(float64(wallClock(s.End(), zone).Sub(start))/float64(s.Step))))
	counts := make([]int, n)
	out.Mean = missing(n)
	if s.Max != nil {
		out.Max = missing(n)
	}
	for i, value := range s.Mean {
		k := int(math.Round(float64(wallClock(s.Time(i), zone).Sub(start)) / float64(s.Step)))
		if k < 0 || k >= n || math.IsNaN(value) {
			continue
		}
		counts[k]++
		if counts[k] == 1 {
			out.Mean[k] = value
		} else {
			out.Mean[k] += (value - out.Mean[k]) / float64(counts[k])
		}
		if s.Max != nil && !(out.Max[k] >= s.Max[i]) {
			out.Max[k] = s.Max[i]
		}
	}
	return out
}

// clockChanges reports whether the offset of local time changes within the series.
func (v *view) clockChanges() bool {
	zone := v.calendar.Zone()
	day := max(1, schemas.StepsPerDay(v.series.Step))
	_, before := v.series.Start.In(zone).Zone()
	for i := day; ; i += day {
		_, offset := v.series.Time(min(i, v.series.Len())).In(zone).Zone()
		if offset != before {
			return true
		}
		if i >= v.series.Len() {
			return false
		}
	}
}

// longEvent is the length from which on other values replace an event. Forecasters can
// bridge a day or two. After a week of holidays, they would have no day to start from.
const longEvent = 36 * time.Hour

// bridged returns the series without marked buckets. Long events have the usage of a week
// before.
func (v *view) bridged() *schemas.Series {
	if !slices.ContainsFunc(v.marked, Occurrence.long) {
		return v.unmarked
	}
	out := clone(v.unmarked)
	week := 7 * schemas.StepsPerDay(out.Step)
	for _, o := range v.marked {
		if !o.long() {
			continue
		}
		for k := range v.buckets(o) {
			if k < week {
				continue
			}
			out.Mean[k] = out.Mean[k-week]
			if out.Max != nil {
				out.Max[k] = out.Max[k-week]
			}
		}
	}
	return out
}

func (o Occurrence) long() bool { return o.End.Sub(o.Start) > longEvent }

func missing(n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = math.NaN()
	}
	return out
}

// steps returns the number of steps that forecasters need to cover the given steps by local
// time. This is more if local time skips an hour.
func (v *view) steps(steps int) int {
	most := steps
	for k := range steps {
		most = max(most, v.ahead(k)+1)
	}
	return most
}

// ahead returns the step by local time for the k-th step of the series, counted from the
// end. It is at least 0, also if an hour repeats right after the end.
func (v *view) ahead(k int) int {
	d := wallClock(v.series.Time(v.series.Len()+k), v.calendar.Zone()).Sub(v.local.End())
	return max(0, int(math.Round(float64(d)/float64(v.series.Step))))
}

// restore turns a forecast by local time into one of the original series. Events get the
// usage of their earlier occurrences. An event without any keeps the forecast.
func (v *view) restore(f *schemas.Forecast, steps int) *schemas.Forecast {
	made := *f
	made.Origin = v.series.End()
	if bands := len(schemas.Bands(steps)); len(made.Forecasters) > bands {
		made.Forecasters = made.Forecasters[:bands]
	}
	n := len(f.Levels)
	made.Values = make([]float64, 0, steps*n)
	made.Peaks = nil
	peaks := 0
	for k := range steps {
		i := min(v.ahead(k), f.Steps()-1)
		made.Values = append(made.Values, f.Row(i)...)
		if peaks == k && i < f.PeakSteps() {
			made.Peaks = append(made.Peaks, f.PeakRow(i)...)
			peaks++
		}
	}
	for k := range steps {
		t := made.Time(k)
		for _, o := range v.at(t) {
			mean, ok := v.earlier(o, t, means)
			if !ok {
				continue
			}
			v.put(made.Row(k), made.Levels, mean+v.residual(o, k, means))
			if k < peaks {
				if peak, ok := v.earlier(o, t, peaksOf); ok {
					v.put(made.PeakRow(k), made.Levels, peak+v.residual(o, k, peaksOf))
				}
			}
			break
		}
	}
	return &made
}

// at returns the occurrences at an instant, the shortest first, because an event of an hour
// says more about that hour than one of a whole day.
func (v *view) at(t time.Time) []Occurrence {
	var out []Occurrence
	end := t.Add(v.series.Step)
	for _, o := range v.marked {
		if o.Start.Before(end) && t.Before(o.End) {
			out = append(out, o)
		}
	}
	slices.SortStableFunc(out, func(a, b Occurrence) int { return int(a.End.Sub(a.Start) - b.End.Sub(b.Start)) })
	return out
}

// mostOccurrences is the number of earlier occurrences that count. These are the newest
// ones.
const mostOccurrences = 5

// earlier returns the median usage of the newest earlier occurrences, at the same time
// since their start. A holiday without any has the usage of the newest Sundays, or else
// Saturdays, at that time of day.
func (v *view) earlier(o Occurrence, t time.Time, of statistic) (float64, bool) {
	values := of(v.local)
	if values == nil {
		return 0, false
	}
	zone := v.calendar.Zone()
	into := wallClock(t, zone).Sub(wallClock(o.Start, zone))
	var known []float64
	for _, e := range slices.Backward(v.marked) {
		if e.Key != o.Key || !e.Start.Before(o.Start) || into >= wallClock(e.End, zone).Sub(wallClock(e.Start, zone)) {
			continue
		}
		value := valueAt(v.local, wallClock(e.Start, zone).Add(into), of)
		for _, s := range v.kept {
			if math.IsNaN(value) {
				value = valueAt(s, e.Start.Add(into), of)
			}
		}
		if math.IsNaN(value) {
			continue
		}
		if known = append(known, value); len(known) == mostOccurrences {
			break
		}
	}
	if len(known) == 0 && o.Holiday {
		known = v.weekend(wallClock(t, zone), values)
	}
	if len(known) == 0 {
		return 0, false
	}
	return orderstat.Median(known), true
}

// statistic selects the means or the peaks of a series.
type statistic func(*schemas.Series) []float64

func means(s *schemas.Series) []float64   { return s.Mean }
func peaksOf(s *schemas.Series) []float64 { return s.Max }

// valueAt returns the value of a series at an instant, or NaN.
func valueAt(s *schemas.Series, at time.Time, of statistic) float64 {
	if k := s.Index(at); k >= 0 && k < len(of(s)) {
		return of(s)[k]
	}
	return math.NaN()
}

// weekend returns the usage at a time of day on the newest unmarked Sundays or, if there
// are none, Saturdays.
func (v *view) weekend(local time.Time, values []float64) []float64 {
	for _, day := range []time.Weekday{time.Sunday, time.Saturday} {
		var known []float64
		for back := 1; len(known) < mostOccurrences; back++ {
			at := local.AddDate(0, 0, -back)
			k := v.local.Index(at)
			if k < 0 {
				break
			}
			if at.Weekday() != day || k >= v.local.Len() {
				continue
			}
			if !math.IsNaN(v.unmarked.Mean[k]) && !math.IsNaN(values[k]) {
				known = append(known, values[k])
			}
		}
		if len(known) > 0 {
			return known
		}
	}
	return nil
}

// residual returns, for the k-th step ahead, the difference between a current occurrence
// and its earlier ones. It is measured on the last four buckets, and decays like the
// residuals of the bank.
func (v *view) residual(o Occurrence, k int, of statistic) float64 {
	values, end := of(v.local), v.series.End()
	if !o.Start.Before(end) {
		return 0
	}
	var known []float64
	for back := 1; back <= 4; back++ {
		t := end.Add(-time.Duration(back) * v.series.Step)
		if t.Before(o.Start) {
			break
		}
		i := v.index(t)
		if i < 0 || i >= v.local.Len() || math.IsNaN(values[i]) {
			continue
		}
		if was, ok := v.earlier(o, t, of); ok {
			known = append(known, values[i]-was)
		}
	}
	if len(known) == 0 {
		return 0
	}
	return orderstat.Median(known) * math.Exp(-float64(k)/8)
}

// put moves the quantiles of one step to the median of an occurrence. If that is above the
// regular median, their spread grows in proportion.
func (v *view) put(row, levels []float64, median float64) {
	regular := atMedian(row, levels)
	grow := 1.0
	if regular > 0 && median > regular {
		grow = median / regular
	}
	limit := v.series.Resource.Limit()
	for i, v := range row {
		row[i] = min(max(0, median+grow*(v-regular)), limit)
	}
}

// atMedian returns the value of the level that is nearest to one half.
func atMedian(row, levels []float64) float64 {
	best := 0
	for i, level := range levels {
		if math.Abs(level-.5) < math.Abs(levels[best]-.5) {
			best = i
		}
	}
	return row[best]
}
