// Package timetable finds the bursts that come at the same minute of each hour or day, such as those of
// cron jobs. Quarter hours cannot place them. With a timetable, a live floor starts the pods for that
// minute, and no floor holds them in between.
package timetable

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	day    = 24 * 60 // minutes
	allDay = 1<<24 - 1
	// before is the number of readings whose median a rise is measured from.
	before = 7
	// after is the number of minutes after a burst at which that median is back.
	after = 10
	// least is the smallest rise that counts, as a share of the load. Autoscalers have room for less.
	least = .15
	// seldom is the share of ordinary minutes whose rise looks like a burst.
	seldom = .03
	// mostDaily is the largest number of daily bursts in a timetable.
	mostDaily = 96
)

// Rises has the rise of each minute of a load.
type Rises struct {
	start   time.Time
	late    int // minutes until a rise is known
	minutes []rise
}

// rise is NaN if it is not known. Brief is the part of it that is gone some minutes later.
type rise struct{ from, by, brief float64 }

// Measure returns the rises of a load with a reading a minute. Each begins at what was known some
// minutes ahead.
func Measure(start time.Time, readings []float64, ahead int) Rises {
	out := Rises{start, ahead + after, make([]rise, len(readings))}
	for i, v := range readings {
		from := base(readings[:max(0, i+1-ahead)])
		out.minutes[i] = rise{from, v - from, 0}
		if then := i - ahead - after; then >= 0 {
			out.minutes[then].brief = min(out.minutes[then].by, readings[then]-from)
		}
	}
	return out
}

// base returns the median of the known ones of the last readings, or NaN.
func base(readings []float64) float64 {
	known := make([]float64, 0, before)
	for _, v := range readings[max(0, len(readings)-before):] {
		if v >= 0 {
			known = append(known, v)
		}
	}
	slices.Sort(known)
	return quantile(known, .5)
}

// Learn returns the timetable of the week before an instant, or nil if it has no regular bursts.
func (r Rises) Learn(end time.Time) *schemas.Timetable {
	var w week
	last, first := int(end.Sub(r.start)/time.Minute), minuteOf(r.start)
	sum, n := 0., 0.
	memory := make([]rise, 7*day)
	for m := range w.rises {
		w.rises[m] = memory[7*m:][:0]
	}
	for i := max(0, last-7*day); i < min(last-r.late, len(r.minutes)); i++ {
		if x, m := r.minutes[i], (first+i)%day; !math.IsNaN(x.by) {
			w.rises[m] = append(w.rises[m], x)
			sum, n = sum+x.from+x.by, n+1
		}
	}
	if n < day/2 {
		return nil
	}
	w.level = sum / n
	var high []float64
	for minute := range 60 {
		if all := w.at(minute, allDay); len(all) > 0 {
			high = append(high, quantile(sorted(all, 0), 1-seldom))
		}
	}
	slices.Sort(high)
	w.ordinary = quantile(high, .4)
	t := &schemas.Timetable{Bursts: w.hourly()}
	if t.Bursts = append(t.Bursts, w.daily(t)...); len(t.Bursts) == 0 {
		return nil
	}
	t.Quiet = w.quiet(t)
	return t
}

// week has the rises of each minute of the day.
type week struct {
	rises    [day][]rise
	level    float64 // the mean load
	ordinary float64 // the rise that most minutes of the hour seldom exceed
}

func (w *week) at(minute int, hours uint32) []rise {
	out := make([]rise, 0, 7*bits.OnesCount32(hours))
	for hour := range 24 {
		if hours>>hour&1 == 1 {
			out = append(out, w.rises[60*hour+minute]...)
		}
	}
	return out
}

// stands reports whether a rise from a load stands out.
func (w *week) stands(from, by float64) bool {
	return by > w.ordinary && by > least*max(from, w.level/2)
}

func count(rises []rise, counts func(rise) bool) (n int) {
	for _, x := range rises {
		if counts(x) {
			n++
		}
	}
	return n
}

// lossByDay is the [loss] if each rise is forecast by the highest one at its time of the other days.
func (w *week) lossByDay(minute int, hours uint32) (sum float64) {
	for hour := range 24 {
		days := sorted(w.at(minute, hours&(1<<hour)), 0)
		for i, by := range days {
			others := 0.
			if i+1 < len(days) {
				others = days[len(days)-1]
			} else if i > 0 {
				others = days[i-1]
			}
			sum += pinball(by - others)
		}
	}
	return sum
}

// hourly returns the minutes that have far more bursts than chance explains, in many hours of the day.
func (w *week) hourly() (out []schemas.Burst) {
	for minute := range 60 {
		var hours uint32
		hits, chance := 0, 0.
		for hour := range 24 {
			rises := w.rises[60*hour+minute]
			n := count(rises, func(x rise) bool { return w.stands(x.from, x.brief) })
			hits, chance = hits+n, chance+seldom*float64(len(rises))
			hours |= uint32(min(1, n)) << hour
		}
		if float64(hits) < chance+5*math.Sqrt(chance) || bits.OnesCount32(hours) < 9 {
			continue
		}
		if 2*hits < len(w.at(minute, hours)) { // an hour may have had none by chance
			hours = (hours | hours<<1 | hours>>1 | hours<<23 | hours>>23) & allDay
		}
		rises := w.at(minute, hours)
		b := schemas.Burst{Minute: minute, Hours: hours}
		if loss(rises, w.level) < loss(rises, 0) {
			b.From = float32(w.level)
		}
		if w.lossByDay(minute, hours) < .8*loss(rises, float64(b.From)) {
			continue // each hour has a height of its own
		}
		b.Rises = quantiles(sorted(rises, float64(b.From)))
		out = append(out, b)
	}
	return out
}

// daily returns the minutes that have a burst on most days, beyond an hourly one. The highest come first.
func (w *week) daily(hourly *schemas.Timetable) (out []schemas.Burst) {
	for m, rises := range w.rises {
		above := 0.
		for b := range hourly.Due(m) {
			above = float64(b.Rises[2])
		}
		if n := count(rises, func(x rise) bool { return x.by > above && w.stands(x.from, x.by) }); n >= 3 && 5*n >= 3*len(rises) {
			out = append(out, schemas.Burst{Minute: m % 60, Hours: 1 << (m / 60), Rises: quantiles(sorted(rises, 0))})
		}
	}
	slices.SortStableFunc(out, func(a, b schemas.Burst) int { return cmp.Compare(b.Rises[0], a.Rises[0]) })
	return out[:min(len(out), mostDaily)]
}

// quiet returns [schemas.Timetable.Quiet].
func (w *week) quiet(t *schemas.Timetable) float32 {
	high, n := []float64{max(0, w.ordinary)}, 0
	for m, rises := range w.rises {
		if !isDue(t, m) {
			n += len(rises)
			for _, x := range rises {
				if x.by > high[0] {
					high = append(high, x.by)
				}
			}
		}
	}
	slices.Sort(high)
	return float32(high[max(0, len(high)-1-n/1000)])
}

func sorted(rises []rise, from float64) []float64 {
	out := make([]float64, len(rises))
	for i, x := range rises {
		out[i] = x.by / schemas.Burst{From: float32(from)}.Growth(x.from)
	}
	slices.Sort(out)
	return out
}

// loss returns the pinball loss of the 0.9 quantile of some rises.
func loss(rises []rise, from float64) (sum float64) {
	q := quantile(sorted(rises, from), .9)
	for _, x := range rises {
		sum += pinball(x.by - q*schemas.Burst{From: float32(from)}.Growth(x.from))
	}
	return sum
}

func pinball(e float64) float64 { return max(.9*e, -.1*e) }

// quantiles goes on beyond the highest value, for levels that so few values cannot show.
func quantiles(sorted []float64) (out [nowcast.NumLevels]float32) {
	tail := (quantile(sorted, .9) - quantile(sorted, .5)) / 3
	for i, level := range nowcast.Levels() {
		out[i] = float32(max(0, quantile(sorted, level)+tail*max(0, -math.Log((1-level)*float64(len(sorted))))))
	}
	return out
}

func quantile(sorted []float64, level float64) float64 {
	if len(sorted) == 0 {
		return math.NaN()
	}
	return sorted[int(level*float64(len(sorted)))]
}
