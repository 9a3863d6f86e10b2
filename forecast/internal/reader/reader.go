// Package reader revises a forecast of quarter hours with a network that reads the series itself.
//
// The bank weighs its candidates by their errors of a fortnight. So it is slow to see a new level,
// a calm hour or a rhythm that slips, and it needs weeks to trust a weekend. The reader draws a dozen
// guides through the last day and on through the next. For each step, its network says which of them
// to follow beside the draft, how much of their latest errors will last, and how far apart the
// quantiles are.
//
// The same weights serve all series. Installations train the network that makes the draft.
package reader

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// Day is the number of steps in a season, and of those that are revised.
	Day  = 96
	week = 7 * Day

	// NumChoices is the number of courses that a forecast is mixed from: the guides, then the draft.
	NumChoices = numGuides + 1
	// NumMarks is the number of figures that say how good a choice is.
	NumMarks = 4
	// NumShifts is the number of corrections of a choice.
	NumShifts = 6
	// NumLevels is the number of [schemas.DefaultLevels], and Median the index of 0.5.
	NumLevels, Median = 11, 4

	numOfSeries = 2*numGuides + 34
	numOfStep   = numGuides + 20
	// NumFeatures is the length of the input of the network.
	NumFeatures = numOfSeries + numOfStep
)

// Reading is what a series says about the day after it.
type Reading struct {
	guides       [numGuides]guide
	errors       [numGuides]errors
	marks        [NumMarks][NumChoices]float32
	above, below [Day]float64 // mean distances of earlier days from their median
	unlike       [Day]float64 // distance between the last two weeks
	risen        bool         // usage has just stepped up, and stays there
	twoWeeks     bool
	newest, unit float64
	features     [numOfSeries]float32
}

// errors says how far usage was above a guide: in the last step, and in the median of the last hour,
// of four hours and of the day. The shares are of the guide itself.
type errors struct{ step, hour, hours, day, hourShare, dayShare float64 }

// Read reads a series for a forecast of some steps. A missing value is NaN. It returns nil if the season is
// not [Day] steps, if less than three days are known, or if the last days have large gaps.
func Read(values []float64, season, steps int) *Reading {
	if season != Day {
		return nil
	}
	y := filled(last(values, 3*week+Day))
	if len(y) < 3*Day || missing(last(values, 1)) > 0 || missing(last(values, Day)) > Day/6 || missing(last(values, 3*Day)) > Day {
		return nil
	}
	level, daily := mean(last(y, week)), change(y, Day, week)
	if !(level > 0) {
		return nil
	}
	r := &Reading{newest: y[len(y)-1], twoWeeks: len(y) >= 2*week}
	r.byDays(y)
	clarity := r.byRhythms(y, min(Day, steps))
	today := last(y, Day)
	r.test(today, .05*daily+1e-4*level)

	x := append(append(r.features[:0], r.marks[0][:numGuides]...), r.marks[1][:numGuides]...)
	for _, g := range [...]int{flat, lastDays, likeDays} {
		e := &r.errors[g]
		x = append(x, r.distance(e.step), r.distance(e.hour), r.distance(e.hours), r.distance(e.day))
	}
	x = append(x, r.distance(r.newest-today[Day-2]), r.distance(r.errors[yesterday].day), r.distance(r.errors[lastWeek].day))
	middle := r.guides[flat][0]
	for _, v := range [...]float64{
		change(y, 1, 4), change(y, 1, 16), change(y, 1, Day), change(y, 1, week), change(y, 4, week), daily,
		slices.Max(today) - middle, middle - slices.Min(today), around(last(y, week), level),
	} {
		x = append(x, r.size(v))
	}
	for _, v := range clarity {
		x = append(x, float32(3*v-1.5))
	}
	// Whether a week repeats itself better than other numbers of days do.
	var weekly [3]float32
	if n := min(week, len(y)-week); n >= Day {
		same := r.size(change(y, week, n))
		weekly = [...]float32{1, 3 * (same - r.size(change(y, Day, n))), 3 * (same - r.size(change(y, 5*Day, n)))}
	}
	still := 0
	for i, v := range today[1:] {
		if v == today[i] {
			still++
		}
	}
	_ = append(x, weekly[0], weekly[1], weekly[2], float32(len(y))/week-2, 2*float32(still)/Day, 4*r.distance(mean(today)-middle)/3)
	return r
}

// test compares the guides with the last day. The unit is the error of the best one, plus a least one.
func (r *Reading) test(today []float64, least float64) {
	var marks [numGuides][3]float64
	best, level := math.Inf(1), mean(today)
	for g := range r.guides {
		var off [Day]float64
		was := r.guides[g][:Day]
		for k, v := range today {
			off[k] = v - was[k]
		}
		var parts [Day / 8]float64
		for k := range parts {
			parts[k] = median(off[8*k:][:8])
		}
		e := errors{step: off[Day-1], hour: median(off[Day-4:]), hours: median(off[Day-16:]), day: median(parts[:])}
		share := func(off, of float64) float64 { return max(-1, min(1, off/(math.Abs(of)+level/50+least))) }
		e.hourShare, e.dayShare = share((e.step+e.hour)/2, mean(was[Day-2:])), share(mean(parts[:]), mean(was))
		r.errors[g], marks[g] = e, [...]float64{around(off[:], e.day), around(off[Day-12:], 0), change(off[:], 1, Day/2)}
		if g == lastDays {
			r.risen = e.hour-e.day > 20*change(off[:], 1, 7)+10*least
		}
		best = min(best, marks[g][0])
	}
	r.unit = best + least
	for g := range marks {
		for m, v := range marks[g] {
			r.marks[m][g] = r.size(v)
			r.marks[m][numGuides] += r.marks[m][g] / numGuides
		}
	}
}

// distance and size return a difference, and an amount that is not negative, as the network sees them.
func (r *Reading) distance(v float64) float32 {
	return float32(math.Copysign(float64(log(1+math.Abs(v)/r.unit)), v))
}

func (r *Reading) size(v float64) float32 { return log(.03 + v/r.unit) }

// log is close to the natural logarithm, up to 5. It reads the exponent from the bits of the number.
func log(v float64) float32 {
	bits := math.Float32bits(float32(v))
	part := float32(bits&(1<<23-1)) / (1 << 23)
	return min(5, math.Ln2*(float32(bits>>23)-127+part*(1.3466-.3466*part)))
}

func missing(y []float64) (n int) {
	for _, v := range y {
		if math.IsNaN(v) {
			n++
		}
	}
	return n
}

// filled returns a series from its first value on. The first hour of a gap repeats the value before it,
// and the rest the day before.
func filled(y []float64) []float64 {
	for len(y) > 0 && math.IsNaN(y[0]) {
		y = y[1:]
	}
	if missing(y) == 0 {
		return y
	}
	out, known := slices.Clone(y), 0
	for i, v := range y {
		switch {
		case !math.IsNaN(v):
			known = i
		case i-known <= 4 || i < Day:
			out[i] = out[known]
		default:
			out[i] = out[i-Day]
		}
	}
	return out
}

// Input is what the network has for one step. Usage is in the form of [Reading.Encode].
type Input struct {
	Features [NumFeatures]float32
	Choices  [NumChoices]float32
	Marks    [NumMarks][NumChoices]float32
	Shifts   [NumShifts][NumChoices]float32
	// Gap is the unit of the distance between two quantiles.
	Gap float32
}

// Encode returns the distance of a usage from the median of a draft, in the unit of the reading.
func (r *Reading) Encode(usage float64, draft []float64) float32 {
	return float32((usage - draft[Median]) / r.unit)
}

// Load fills the input of a step. Draft has its quantiles so far.
func (r *Reading) Load(in *Input, step int, draft []float64) {
	k, middle, ahead := Day+step, draft[Median], float64(step)
	soon, later, per := math.Exp(-ahead/8), math.Exp(-ahead/24), 1/r.unit
	in.Marks = r.marks
	x, disagree := append(in.Features[:0], r.features[:]...), 0.
	for g := range r.guides {
		v, e := r.guides[g][k], &r.errors[g]
		in.Choices[g] = r.Encode(v, draft)
		for s, by := range [NumShifts]float64{soon * e.step, later * e.hour, e.hours, e.day, later * e.hourShare * v, e.dayShare * v} {
			in.Shifts[s][g] = float32(by * per)
		}
		off := v + soon*e.hour - middle
		d := r.distance(off)
		x, in.Marks[NumMarks-1][g] = append(x, d), max(d, -d)
		disagree += math.Abs(off) / numGuides
	}
	lower, upper := middle-draft[0], draft[2*Median]-middle
	from, to := max(0, step-2), min(Day, step+3)
	usual := &r.guides[likeDays]
	// A day that was special in two weeks will be so again.
	early, late := max(0, step-6), min(Day, step+7)
	special := r.size(apart(r.guides[weeks][Day+early:Day+late], r.guides[lastDays][Day+early:]))
	if r.twoWeeks {
		x = append(x, 1, 2*(special-r.size(mean(r.unlike[early:late]))))
	} else {
		x = append(x, 0, 0)
	}
	x = append(x, special, r.size(apart(r.guides[yesterday][Day+early:Day+late], usual[early:])))
	_ = append(x, float32(2/(1+ahead)), float32(2*soon-1), float32(2*later-1), float32(ahead/Day),
		r.size(lower), r.size(upper), r.size(draft[NumLevels-1]-middle), r.size(disagree), r.size(middle/10),
		r.size(r.above[step]), r.size(mean(r.above[from:to])), r.size(mean(r.below[from:to])),
		r.size(apart(r.guides[lastWeek][Day+from:Day+to], usual[Day+from:])), r.size(math.Abs(r.guides[nearEcho][k]-r.guides[farEcho][k])),
		r.distance(r.newest-middle), r.distance(usual[k]-usual[k-1]))
	in.Gap = float32(math.Sqrt(.02+(lower+upper)*per) / 5)
}

// caution widens the quantiles. Training gives less weight to the windows with a surprise.
const caution = 1.15

// Revise changes the first day of a forecast in [schemas.DefaultLevels]. It leaves steps of which the
// draft is certain, as it is of usage that has always repeated itself exactly. The reading may be nil.
func (r *Reading) Revise(f *schemas.Forecast, w *Weights) {
	if r == nil || f == nil || !slices.Equal(f.Levels, schemas.DefaultLevels()) {
		return
	}
	var in Input
	shared := w.begin(r.features[:])
	for step := range min(Day, f.Steps()) {
		row := f.Row(step)
		if Certain(row) {
			continue
		}
		r.Load(&in, step, row)
		middle, q := row[Median], w.finish(shared, &in)
		if width := q[NumLevels-1] - q[0]; width < math.MaxFloat32 { // false for NaN
			for j, v := range q {
				least := 0.
				if r.risen && step < schemas.NearSteps { // the network takes too many such steps for incidents
					least = row[j]
				}
				row[j] = min(max(least, middle+r.unit*float64(q[Median]+caution*(v-q[Median]))), f.Resource.Limit())
			}
		}
	}
}

// Certain reports whether the quantiles of a draft from 0.1 to 0.9 are the same.
func Certain(draft []float64) bool { return draft[2*Median]-draft[0] <= 1e-9*draft[Median] }
