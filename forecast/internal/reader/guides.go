package reader

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/forecast/internal/orderstat"
)

// A guide is a course that usage may follow: over the last day, and then over the next one. Both
// halves have the same formula, so the first one shows how far the second can be trusted.
type guide [2 * Day]float64

// The guides.
const (
	flat       = iota // the median of the last day
	yesterday         // the day before
	lastDays          // the median of five days
	smoothDays        // the median of fourteen days, smoothed
	lastWeek          // the same day of the week before
	weeks             // the median of up to three such days, smoothed
	likeDays          // the mean of the days that are like that day
	nearEcho          // the median at the lags after which the series repeats itself best
	farEcho           // the same with lags of a day and more
	restEcho          // smoothDays, plus the echo of what that leaves
	match             // what followed the best match of the last hours
	linear            // smoothDays, plus an autoregression of what that leaves
	numGuides
)

// byDays fills the guides that follow from the same time of earlier days.
func (r *Reading) byDays(y []float64) {
	g, level := &r.guides, median(last(y, Day))
	for k := range 2 * Day {
		var memory [21]float64
		days := memory[:0]
		for i := len(y) - 2*Day + k; i >= 0 && len(days) < cap(days); i -= Day {
			days = append(days, y[i])
		}
		g[flat][k], g[yesterday][k] = level, days[0]
		var same [3]float64
		n := len(days) / 7
		for w := range n {
			same[w] = days[7*w+6]
		}
		days = days[:min(14, len(days))]
		g[lastDays][k] = orderstat.Median(days[:min(5, len(days))])
		usual := orderstat.Median(days)
		if len(y) < week+Day { // last week cannot be tested yet
			same[0], n = usual, 1
		}
		g[smoothDays][k], g[lastWeek][k] = usual, same[0]
		if k >= Day && n > 1 {
			r.unlike[k-Day] = math.Abs(same[0] - same[1])
		}
		g[weeks][k] = orderstat.Median(same[:n])
		if k >= Day {
			for _, v := range days {
				d := (v - usual) / float64(len(days))
				r.above[k-Day] += (math.Abs(d) + d) / 2
				r.below[k-Day] += (math.Abs(d) - d) / 2
			}
		}
	}
	smooth(g[weeks][:])
	for range 3 {
		smooth(g[smoothDays][:])
	}
	r.byLikeDays(y)
}

// byLikeDays weighs each earlier day by how much it is like the same day of earlier weeks, and by how
// much the day before it is like the last one. This keeps a weekend, without the noise of a single one.
func (r *Reading) byLikeDays(y []float64) {
	var distances []float64
	for d := 1; d <= 21 && (d+1)*Day <= len(y); d++ {
		then := last(y, (d+1)*Day)
		distances = append(distances, apart(last(y, Day), then)/2+apart(r.guides[weeks][Day:], then[Day:]))
	}
	second := slices.Sorted(slices.Values(distances))[1]
	out, total := &r.guides[likeDays], 0.
	for d, distance := range distances {
		w := 1.
		if distance > second {
			w = math.Pow(second/distance, 5)
		}
		w /= float64(d + 7)
		total += w
		for k, v := range last(y, (d+2)*Day)[:len(out)] {
			out[k] += w * v
		}
	}
	for k := range out {
		out[k] /= total
	}
}

// byRhythms fills the guides that follow from rhythms of any length. It returns how clear these are.
func (r *Reading) byRhythms(y []float64, steps int) (clarity [4]float64) {
	y = last(y, week)
	g := &r.guides
	all := echoes(y)
	clarity[0] = repeat(y, strongest(all, 2, 5), orderstat.Median, g[nearEcho][:Day+steps])
	clarity[1] = repeat(y, strongest(all, Day, 3), orderstat.Median, g[farEcho][:Day+steps])
	repeat(y, []echo{{lag: bestMatch(y)}}, mean, g[match][:Day+steps])

	usual, rest := g[smoothDays][Day:], make([]float64, len(y), week)
	for i, v := range y {
		rest[i] = v - usual[(i+week-len(y))%Day]
	}
	clarity[2] = repeat(rest, strongest(echoes(rest), 2, 8), orderstat.Median, g[restEcho][:Day+steps])
	clarity[3] = regress(rest, g[linear][:Day+steps])
	for k := range 2 * Day {
		g[restEcho][k] += usual[k%Day]
		g[linear][k] += usual[k%Day]
	}
	return clarity
}

func last(y []float64, n int) []float64 { return y[max(0, len(y)-n):] }

func mean(y []float64) float64 {
	sum := 0.
	for _, v := range y {
		sum += v
	}
	return sum / float64(len(y))
}

// median returns the median, and leaves the values in their order.
func median(y []float64) float64 {
	sorted := append(make([]float64, 0, Day), y...)
	if len(y) <= 16 {
		return orderstat.Median(sorted)
	}
	orderstat.Sort(sorted)
	return orderstat.Quantile(sorted, .5)
}

// apart returns the mean distance between the values of a and the first ones of b.
func apart(a, b []float64) float64 {
	sum := 0.
	for i, v := range b[:len(a)] {
		sum += math.Abs(a[i] - v)
	}
	return sum / float64(len(a))
}

// around returns the mean distance of values from a center.
func around(y []float64, center float64) float64 {
	sum := 0.
	for _, v := range y {
		sum += math.Abs(v - center)
	}
	return sum / float64(len(y))
}

// change returns the mean distance of up to n of the last values from those a lag before, or 0 if
// there are none.
func change(y []float64, lag, n int) float64 {
	if y = last(y, lag+n); len(y) <= lag {
		return 0
	}
	return apart(y[lag:], y)
}

func smooth(y []float64) {
	before := y[0]
	for i := 1; i+1 < len(y); i++ {
		before, y[i] = y[i], (before+2*y[i]+y[i+1])/4
	}
}
