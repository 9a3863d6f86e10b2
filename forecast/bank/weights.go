package bank

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/forecast/internal/orderstat"
	"github.com/self-scaling/self-scaling/schemas"
)

// BandWeights holds the weights of the candidates in one band of the horizon.
type BandWeights struct {
	Band schemas.Band
	// Error is the mean absolute error of each candidate over the backtest, or NaN if the
	// candidate needs more history.
	Error [Count]float64
	// Weight is the weight of each candidate. The sum is 1.
	Weight [Count]float64
	// Best is the candidate with the smallest error.
	Best Candidate
	// MAE and BaselineMAE are the mean absolute errors of the weighted forecast and of
	// [Yesterday], over the same steps of the backtest.
	MAE, BaselineMAE float64
	// Loss and BaselineLoss are the pinball losses of both at LossLevel. At that level, a
	// forecast that is too low costs more than one that is too high.
	Loss, BaselineLoss float64
	// Residuals holds actual - forecast over the backtest, ascending.
	Residuals []float64
}

// LossLevel is the quantile level for the comparison of the bank with its baseline. It is
// the default level of a floor.
const LossLevel = 0.8

// Exponent is the power of the inverse error that gives a weight.
const Exponent = 12

// tiny is added to errors before a division, because an error may be 0.
const tiny = 1e-12

// LeastWeight is the least weight of a candidate, relative to the best one. Candidates with
// less are left out: their error is more than 1.4 times that of the best one.
const LeastWeight = 0.015

// tryout holds the errors of all candidates on n steps after one earlier origin: the actual
// value less the forecast, candidate after candidate. An error is NaN if the candidate had
// no forecast, or if the step was not measured.
type tryout struct {
	first, n  int
	residuals []float64 // Count x n
	rhythm    bool      // whether [Rhythm] was tested
	// For each candidate, the sum and the number of the known absolute errors: over the
	// steps before edge, and over the others. The bands need these sums.
	edge   int
	errors []float64 // 4 x Count
}

func (t *tryout) of(c int) []float64 { return t.residuals[c*t.n : (c+1)*t.n] }

// before and after return the sums and numbers of both parts.
func (t *tryout) before() (sum, known []float64) { return t.errors[:Count], t.errors[Count : 2*Count] }
func (t *tryout) after() (sum, known []float64) {
	return t.errors[2*Count : 3*Count], t.errors[3*Count : 4*Count]
}

// compare turns forecasts into errors. Errors after the last actual value are unknown.
func (t *tryout) compare(actual []float64) {
	n := len(actual)
	edge := min(t.edge, n)
	sum0, known0 := t.before()
	sum1, known1 := t.after()
	fill(known0, float64(edge))
	fill(known1, float64(n-edge))
	for c := range Count {
		r := t.of(c)
		if c == int(Rhythm) && !t.rhythm || c == int(UsualChange) && t.first >= shortHorizon {
			fill(r, math.NaN())
			sum0[c], known0[c], sum1[c], known1[c] = 0, 0, 0, 0
			continue
		}
		before, after := residuals(actual, r, edge)
		if n < len(r) {
			fill(r[n:], math.NaN())
		}
		if math.IsNaN(before) || math.IsNaN(after) {
			before, known0[c] = absolute(r[:edge])
			after, known1[c] = absolute(r[edge:n])
		}
		sum0[c], sum1[c] = before, after
	}
}

// residuals turns forecasts into the actual values less the forecasts. It returns the sums
// of their absolute values before an edge and after it. A sum is NaN if one of its values
// is unknown.
func residuals(actual, forecasts []float64, edge int) (before, after float64) {
	forecasts = forecasts[:len(actual)]
	return lacking(actual[:edge], forecasts[:edge]), lacking(actual[edge:], forecasts[edge:])
}

// lacking is [residuals] without an edge. It has four sums, because each addition waits for
// the one before.
func lacking(actual, forecasts []float64) float64 {
	f := forecasts[:len(actual)]
	var s0, s1, s2, s3 float64
	for k := 0; k < len(actual)-3; k += 4 {
		r0, r1, r2, r3 := actual[k]-f[k], actual[k+1]-f[k+1], actual[k+2]-f[k+2], actual[k+3]-f[k+3]
		f[k], f[k+1], f[k+2], f[k+3] = r0, r1, r2, r3
		s0 += math.Abs(r0)
		s1 += math.Abs(r1)
		s2 += math.Abs(r2)
		s3 += math.Abs(r3)
	}
	for k := len(actual) &^ 3; k < len(actual); k++ {
		r := actual[k] - f[k]
		f[k] = r
		s0 += math.Abs(r)
	}
	return s0 + s1 + s2 + s3
}

// shortHorizon is the horizon of the frequent origins: the first two bands.
const shortHorizon = 16

// firstBand is the end of the first of these bands.
var firstBand = schemas.Bands(shortHorizon)[0].Last

// weighing keeps tryouts and their memory, because forecasts from neighbouring origins of a
// series use the same tryouts.
type weighing struct {
	tried     []tryout
	near, far []int32 // by origin: 1 + the index of the tryout of the near bands, and of that of the rest
	arena     arena
	parts     [3][]part
	combined  []float64
	baseline  []float64
}

// reset deletes all tryouts, and makes room for those of a series of n steps.
func (w *weighing) reset(n int) {
	w.tried = w.tried[:0]
	for _, v := range []*[]int32{&w.near, &w.far} {
		*v = resize(*v, n)
		clear(*v)
	}
	w.arena.reset()
}

// part is a range of the steps of a tryout.
type part struct {
	tryout
	from, to int
}

// sums returns the sum and the number of the known absolute errors of each candidate. It
// uses the given memory if the tryout does not keep the sums.
func (p *part) sums(memory *[2][Count]float64) (sum, known []float64) {
	switch {
	case p.from == 0 && p.to == p.edge:
		return p.before()
	case p.from == p.edge && p.to == p.n:
		return p.after()
	}
	sum, known = memory[0][:], memory[1][:]
	for c := range sum {
		sum[c], known[c] = absolute(p.of(c)[p.from:p.to])
	}
	return sum, known
}

// try returns the errors in the steps [first, last) after one origin, or in more steps: the
// near bands always come together. [Rhythm] takes part on request.
func (h *History) try(origin, first, last int, rhythm bool) tryout {
	cache, edge := h.weighing.far, 0
	if first < shortHorizon {
		cache, first, last, edge = h.weighing.near, 0, shortHorizon, firstBand
	}
	if at := cache[origin]; at > 0 {
		if kept := h.weighing.tried[at-1]; kept.first <= first && kept.first+kept.n >= last && (kept.rhythm || !rhythm) {
			return kept
		}
	}
	o := h.Origin(origin)
	memory := &h.weighing.arena
	t := tryout{first: first, n: last - first, residuals: memory.take(Count * (last - first)), rhythm: rhythm, edge: edge, errors: memory.take(4 * Count)}
	h.forecast(&o, first, last, rhythm, t.residuals)
	t.compare(h.y[min(origin+first, len(h.y)):min(origin+last, len(h.y))])
	h.weighing.tried = append(h.weighing.tried, t)
	cache[origin] = int32(len(h.weighing.tried))
	return t
}

// arena provides slices of floats, and frees all of them at once.
type arena struct {
	blocks [][]float64
	block  int
	used   int
}

const arenaBlock = 1 << 15

func (a *arena) take(n int) []float64 {
	if n > arenaBlock {
		return make([]float64, n)
	}
	if a.block < len(a.blocks) && a.used+n > arenaBlock {
		a.block, a.used = a.block+1, 0
	}
	if a.block == len(a.blocks) {
		a.blocks = append(a.blocks, make([]float64, arenaBlock))
	}
	out := a.blocks[a.block][a.used : a.used+n : a.used+n]
	a.used += n
	return out
}

func (a *arena) reset() { a.block, a.used = 0, 0 }

// The number of earlier origins for the test of the candidates. The bands of the next hours
// are tested at the same time of day in the last fortnight, and every two hours before the
// forecast, so that there are nearOrigins in all: the best candidate for the morning rise is
// seldom that for the night. The rest of the horizon has one origin a day. Each step of the
// rest is tested on at most seven days. If there is a fortnight of history, one half of the
// steps is tested on one day and the other half on the next, because the errors of a single
// week do not last.
const (
	nearOrigins   = 20
	farOrigins    = 14
	nearPerPeriod = 12
)

// Earliest returns the earliest origin of the tests for a forecast from index t on, or one
// a little earlier. This is the value for [NewHistory] if the caller makes no other
// forecast.
func Earliest(t, period int) int {
	return t - farOrigins*period - max(nearEvery(period), min(period, beforeOrigin))
}

// nearEvery returns the distance between the frequent origins.
func nearEvery(period int) int { return max(1, period/nearPerPeriod) }

// Weigh tests the candidates before origin t, and returns their weights for each band of
// the horizon. The tests start once a day in the last fortnight, at the time of day of the
// forecast. For the bands of the next hours, they also start at the latest hours.
func (h *History) Weigh(t, horizon int) []BandWeights {
	bands := schemas.Bands(horizon)
	parts := &h.weighing.parts
	for b := range parts {
		parts[b] = parts[b][:0]
	}
	short := min(shortHorizon, horizon)
	every := nearEvery(h.period)
	earliest := max(h.tested+min(h.period, t/2), 4)
	// The origins lie on a grid that does not depend on t. So the next forecasts of this
	// series use the same ones.
	newest, today := (t-4)/every*every, t/every*every
	// A rhythm that has ended forecasts nothing, also if it was good before. So the earlier
	// origins need no search for it.
	rhythm := h.rhythm(t) != 0
	// In an outage, nothing can be tested. The days before it then take its place.
	var tests [nearOrigins]int
	near := tests[:0]
	for origin := today - h.period; len(near) < farOrigins && origin >= earliest; origin -= h.period {
		if h.testable(origin, t) {
			near = append(near, origin)
		}
	}
	for origin := newest; len(near) < nearOrigins && origin >= earliest; origin -= every {
		if h.testable(origin, t) && !slices.Contains(near, origin) {
			near = append(near, origin)
		}
	}
	for _, origin := range near {
		tried := h.try(origin, 0, shortHorizon, rhythm)
		for b, band := range bands[:min(2, len(bands))] {
			if last := min(band.Last, short, t-origin); last >= band.First {
				parts[b] = append(parts[b], part{tried, band.First - 1, last})
			}
		}
	}
	var origins [farOrigins]int
	days := 0
	for origin := today - h.period; days < farOrigins && origin >= earliest; origin -= h.period {
		if h.measured(min(t, origin+short), min(t, origin+horizon)) {
			origins[days] = origin
			days++
		}
	}
	for k := 1; k <= days; k++ {
		origin := origins[k-1]
		first, last := short, horizon
		if k > farOrigins-days { // the older days, and all days of a fortnight, have one half of the steps each
			if half := (short + horizon) / 2; k%2 == 1 {
				last = half
			} else {
				first = half
			}
		}
		if last = min(last, t-origin); last > first {
			tried := h.try(origin, first, last, rhythm)
			parts[2] = append(parts[2], part{tried, first - tried.first, last - tried.first})
		}
	}
	var untested []Candidate
	if !rhythm {
		untested = append(untested, Rhythm)
	}
	if !h.weeksTested(t, horizon) {
		untested = append(untested, LastWeek, WeekLevel, WeekDrift, MedianWeek)
	}
	weights := make([]BandWeights, len(bands))
	for b, band := range bands {
		weights[b] = h.weigh(band, parts[b], untested)
	}
	return weights
}

// weeksTested reports whether the tests of the weekly candidates hold for a forecast from origin t.
// From the third week on, two old weeks outvote the last days: see [usualWeek]. So the week before must
// pass a test of its own on the last two days, beside yesterday. The test is strict during the third
// week, when most other tests are from a time at which old weeks could not decide.
func (h *History) weeksTested(t, horizon int) bool {
	if t+horizon <= 2*h.week {
		return true
	}
	worse := 1.4
	if t >= 3*h.week {
		worse = 5
	}
	byWeek, weeks := h.lags.differences(7, t-2*h.period, t)
	byDay, days := h.lags.differences(1, t-2*h.period, t)
	return byWeek*float64(days) <= worse*byDay*float64(weeks)
}

// testable reports whether there is a value in the hour before an origin, and one in the
// hour after it and before t.
func (h *History) testable(origin, t int) bool {
	return !math.IsNaN(h.lastValid(h.y, origin, 4)) && !math.IsNaN(h.lastValid(h.y, min(t, origin+4), min(t, origin+4)-origin))
}

// measured reports whether there is a value in [from, to).
func (h *History) measured(from, to int) bool {
	for _, v := range h.y[from:to] {
		if !math.IsNaN(v) {
			return true
		}
	}
	return false
}

func (h *History) weigh(band schemas.Band, parts []part, untested []Candidate) BandWeights {
	w := BandWeights{Band: band, MAE: math.NaN(), BaselineMAE: math.NaN(), Loss: math.NaN(), BaselineLoss: math.NaN()}
	var count [Count]float64
	var memory [2][Count]float64
	for i := range parts {
		sum, known := parts[i].sums(&memory)
		sum, known = sum[:Count], known[:Count]
		for c := range Count {
			w.Error[c] += sum[c]
			count[c] += known[c]
		}
	}
	for _, c := range untested {
		count[c] = 0
	}
	// A candidate with few tested steps is not comparable with the others.
	most := slices.Max(count[:])
	best := math.Inf(1)
	for c := range w.Error {
		if count[c] == 0 || count[c]*2 < most {
			w.Error[c] = math.NaN()
			continue
		}
		w.Error[c] /= count[c]
		if w.Error[c] < best {
			best, w.Best = w.Error[c], Candidate(c)
		}
	}
	if math.IsInf(best, 1) {
		return w
	}
	sum := 0.0
	for c, e := range w.Error {
		if !math.IsNaN(e) {
			x := (best + tiny) / (e + tiny)
			x *= x * x
			x *= x
			if x *= x; x >= LeastWeight { // to the power of Exponent
				w.Weight[c] = x
			}
		}
		sum += w.Weight[c]
	}
	for c := range w.Weight {
		w.Weight[c] /= sum
	}
	w.Residuals = make([]float64, 0, int(most))
	baseline := h.weighing.baseline[:0]
	mixed := w.mixed()
	for i := range parts {
		p := &parts[i]
		h.weighing.combined = mixed.combine(p.residuals, p.n, p.from, p.to, h.weighing.combined)
		w.Residuals = appendKnown(w.Residuals, h.weighing.combined)
		baseline = appendKnown(baseline, p.of(int(Yesterday))[p.from:p.to])
	}
	h.weighing.baseline = baseline
	orderstat.Sort(w.Residuals)
	w.MAE, w.Loss = judge(w.Residuals, w.Offset(LossLevel))
	if n := len(baseline); n > 0 {
		orderstat.Sort(baseline)
		w.BaselineMAE, w.BaselineLoss = judge(baseline, baseline[int(math.Round(LossLevel*float64(n-1)))])
	}
	return w
}

// appendKnown appends the known values.
func appendKnown(out, values []float64) []float64 {
	from := len(out)
	out = append(out, values...)
	n := from
	for _, v := range out[from:] {
		out[n] = v
		if !math.IsNaN(v) {
			n++
		}
	}
	return out[:n]
}

// absolute returns the sum of the absolute values of the known values, and their number.
func absolute(values []float64) (sum, known float64) {
	for _, x := range values {
		if !math.IsNaN(x) {
			sum += math.Abs(x)
			known++
		}
	}
	return sum, known
}

// judge returns the mean absolute value of residuals and the pinball loss, at
// LossLevel, of their quantile q; both are NaN without residuals.
func judge(residuals []float64, q float64) (mae, loss float64) {
	// The pinball loss of d is .5 |d| + (level - .5) d.
	sum := 0.0
	for _, r := range residuals {
		mae += math.Abs(r)
		loss += math.Abs(r - q)
		sum += r - q
	}
	n := float64(len(residuals))
	return mae / n, (.5*loss + (LossLevel-.5)*sum) / n
}

// Combine returns the weighted means of the forecasts that [History.Forecast] made for n
// steps, for the steps [first, last). Candidates without a forecast are left out. A mean
// without any candidate is NaN. Combine reuses out.
func (w *BandWeights) Combine(values []float64, n, first, last int, out []float64) []float64 {
	m := w.mixed()
	return m.combine(values, n, first, last, out)
}

// mixed holds the candidates of a mixture, and their weights.
type mixed struct {
	candidates [Count]int
	weights    [Count]float64
	n          int
}

func (w *BandWeights) mixed() (m mixed) {
	for c, weight := range w.Weight {
		if weight > 0 {
			m.candidates[m.n], m.weights[m.n] = c, weight
			m.n++
		}
	}
	return m
}

// addRows adds weighted rows to out. Each row starts at its own place in the values.
func addRows(out, all []float64, at []int, weights []float64) {
	for k, w := range weights {
		for i, v := range all[at[k]:][:len(out)] {
			out[i] += w * v
		}
	}
}

// combine is [BandWeights.Combine].
func (m *mixed) combine(values []float64, n, first, last int, out []float64) []float64 {
	out = resize(out, last-first)
	if m.n == 0 {
		fill(out, math.NaN())
		return out
	}
	var at [Count]int
	for i, c := range m.candidates[:m.n] {
		at[i] = c*n + first
	}
	clear(out)
	addRows(out, values, at[:m.n], m.weights[:m.n])
	for k, v := range out {
		if !math.IsNaN(v) {
			continue
		}
		sum, total := 0.0, 0.0
		for i := range m.n {
			if v := values[at[i]+k]; !math.IsNaN(v) {
				sum += m.weights[i] * v
				total += m.weights[i]
			}
		}
		out[k] = math.NaN()
		if total > 0 {
			out[k] = sum / total
		}
	}
	return out
}

// Offset returns the residual of the given quantile level.
func (w *BandWeights) Offset(level float64) float64 {
	return orderstat.Quantile(w.Residuals, level)
}
