// Package hedge mixes the forecasts of the network, of the bank and of seasonal naive.
// Each counts for less the larger its latest errors on the series were, in each band of
// the horizon. The quantiles are widened or narrowed until they cover as many values as
// they promise.
//
// The errors are kept in a record. [Begin] makes it from the last days of a series, and
// [Learn] adds a day to it.
package hedge

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// The names of the mixed forecasters, in the order of [Trial].
var names = [...]string{schemas.SeasonalNaive, schemas.Bank, schemas.Network}

const (
	ofNaive = iota
	ofBank
	ofNetwork
	count
)

const (
	// memory is the weight of yesterday's errors, relative to that of today's.
	memory = 0.8
	// eagerness is the speed at which the better forecaster gains weight: a forecaster
	// whose loss is higher by one mean loss has exp(-eagerness) times the weight. With a
	// greater value, the mixture follows forecasters that were right by chance (Freund and
	// Schapire, "A Decision-Theoretic Generalization of On-Line Learning and an Application
	// to Boosting", 1997).
	eagerness = 0.7
	// patience is the number of days in a row on which the network may be worse than the
	// others before it is left out. The next hour has few values a day, so that the best of
	// two others wins three days in a row by chance.
	patience = 7
	// margin is the share by which the loss of the network must exceed that of the best
	// other forecaster to count as worse. With a smaller share, the best of two others is
	// better by chance on every second day.
	margin = 0.05
	// exact is the share of usage below which errors are equal. Without it, the record of a
	// service that hardly ever changes follows differences that nobody can see, and the
	// forecaster that is exact loses its weight.
	exact = 0.001
	// negligible is the least weight of a forecaster. Smaller weights count as 0.
	// Otherwise, one hundredth of a wrong forecast spoils an exact one, as for usage that
	// never changes.
	negligible = 0.1
	// adaption is the change of the logarithm of a spread factor after a day with twice as
	// many misses as promised. After a day without misses, the change is the opposite.
	adaption = 0.06
	// doubt is the logarithm of the factor that widens the spread before the first day with
	// a known coverage. Each such day multiplies doubt by fading. A history of few days
	// holds few of the errors to come. Both values were chosen on histories of five days.
	doubt  = 0.4
	fading = 0.75
)

// confidence holds the weights of the forecasters for a series without a record.
var confidence = [count]float64{.005, .025, .97}

// Trial holds the forecasts from one origin, and the values that followed.
type Trial struct {
	Naive, Bank, Network *schemas.Forecast // nil for a forecaster without a forecast
	// Actual holds the values that followed, NaN if they were not measured. It may be
	// shorter than the forecasts.
	Actual []float64
}

func (t *Trial) made() [count]*schemas.Forecast {
	return [count]*schemas.Forecast{t.Naive, t.Bank, t.Network}
}

// Learn adds a day of trials to a record, and returns the new record. The old one stays
// unchanged, and is nil in the beginning. Bands are those of the horizon of the forecasts.
func Learn(record []schemas.BandRecord, bands []schemas.Band, day []Trial) []schemas.BandRecord {
	out := make([]schemas.BandRecord, len(bands))
	for b, band := range bands {
		if b < len(record) {
			out[b] = record[b].Clone()
		}
		learn(&out[b], band, day)
	}
	return out
}

func learn(r *schemas.BandRecord, band schemas.Band, day []Trial) {
	var loss [count]float64
	var served tally
	n := 0
	for i := range day {
		t := &day[i]
		made := t.made()
		if slices.Contains(made[:], nil) {
			continue // the comparison needs all forecasts
		}
		levels := t.Bank.Levels
		row := make([]float64, len(levels))
		m := newMixture(r, made)
		for step := band.First - 1; step < min(band.Last, len(t.Actual), t.Bank.Steps()); step++ {
			y := t.Actual[step]
			if math.IsNaN(y) {
				continue
			}
			for f, forecast := range made {
				loss[f] += pinball(levels, forecast.Row(step), y) + exact*math.Abs(y)*float64(len(levels))
			}
			m.row(made, step, row)
			m.spread(levels, row)
			served.add(levels, row, y)
			n++
		}
	}
	if n == 0 {
		return
	}
	mean := (loss[ofNaive] + loss[ofBank] + loss[ofNetwork]) / count
	if r.Loss == nil {
		r.Loss = map[string]float64{}
	}
	for f, name := range names {
		today := 1.0 // all forecasts are exact
		if mean > 0 {
			today = loss[f] / mean
		}
		r.Loss[name] = memory*r.Loss[name] + today
	}
	r.Days++
	switch least := min(loss[ofNaive], loss[ofBank]); {
	case loss[ofNetwork] > (1+margin)*least:
		r.Lost++
	case loss[ofNetwork] < least || r.Lost < patience:
		r.Lost = 0
	}
	served.adapt(r)
}

// Weights returns the weights of seasonal naive, the bank and the network in a band of the
// record, for the case that all of them have a forecast. The weights add up to 1.
func Weights(r *schemas.BandRecord) (weights [count]float64) {
	return weigh(r, [count]bool{true, true, true})
}

// weigh returns the weights of the forecasters that have a forecast.
func weigh(r *schemas.BandRecord, there [count]bool) (weights [count]float64) {
	for f, name := range names {
		if !there[f] {
			continue
		}
		weights[f] = confidence[f]
		if r != nil {
			weights[f] *= math.Exp(-eagerness * r.Loss[name])
		}
		if f == ofNetwork && r != nil && r.Lost >= patience {
			weights[f] = 0
		}
	}
	normalise(&weights)
	for f, w := range weights {
		if w < negligible {
			weights[f] = 0
		}
	}
	normalise(&weights)
	return weights
}

func normalise(weights *[count]float64) {
	sum := 0.0
	for _, w := range weights {
		sum += w
	}
	for f := range weights {
		weights[f] /= sum
	}
}

// Describe returns the weights of the forecasters in the next hour. The record may be nil.
func Describe(record []schemas.BandRecord, r schemas.Resource, of schemas.Statistic) schemas.Mixture {
	m := schemas.Mixture{Resource: r, Statistic: of, Weights: map[string]float64{}}
	var first *schemas.BandRecord
	if len(record) > 0 {
		first = &record[0]
		m.Days, m.Lost = first.Days, first.Lost
	}
	for f, w := range Weights(first) {
		m.Weights[names[f]] = w
	}
	return m
}

// Mix returns the mixture of the forecasts. The forecast of the network and the record may
// be nil. Values and peaks have records of their own.
func Mix(t Trial, values, peaks []schemas.BandRecord) *schemas.Forecast {
	out := *t.Bank
	out.Values = mixAll(t.made(), values, t.Bank.Steps())
	out.Peaks = nil
	steps := t.Bank.PeakSteps()
	var made [count]*schemas.Forecast
	for f, forecast := range t.made() {
		if forecast != nil {
			if forecast.PeakSteps() < steps {
				continue
			}
			of := *forecast
			of.Values = forecast.Peaks[:steps*len(forecast.Levels)]
			made[f] = &of
		}
	}
	if steps > 0 {
		out.Peaks = mixAll(made, peaks, steps)
	}
	return &out
}

func mixAll(made [count]*schemas.Forecast, record []schemas.BandRecord, steps int) []float64 {
	levels, limit := made[ofBank].Levels, made[ofBank].Resource.Limit()
	values := make([]float64, 0, steps*len(levels))
	for b, band := range schemas.Bands(steps) {
		var r *schemas.BandRecord
		if b < len(record) {
			r = &record[b]
		}
		m := newMixture(r, made)
		for step := band.First - 1; step < band.Last; step++ {
			values = values[:len(values)+len(levels)]
			row := values[len(values)-len(levels):]
			m.row(made, step, row)
			m.spread(levels, row)
			for j, v := range row {
				row[j] = min(max(0, v), limit)
			}
			if !slices.IsSorted(row) { // seldom
				slices.Sort(row)
			}
		}
	}
	return values
}

// mixture holds the weights and the spread that follow from a record.
type mixture struct {
	weights      [count]float64
	lower, upper float64
	median       int // its level's index
}

func newMixture(r *schemas.BandRecord, made [count]*schemas.Forecast) mixture {
	var there [count]bool
	for f := range made {
		there[f] = made[f] != nil
	}
	lower, upper, days := 0.0, 0.0, 0
	if r != nil {
		lower, upper, days = r.Lower, r.Upper, r.Days
	}
	more := doubt * math.Pow(fading, float64(days))
	return mixture{weigh(r, there), math.Exp(lower + more), math.Exp(upper + more), middle(made[ofBank].Levels)}
}

// row fills row with the weighted means of the quantiles of a step.
func (m *mixture) row(made [count]*schemas.Forecast, step int, row []float64) {
	clear(row)
	for f, w := range m.weights {
		if w == 0 {
			continue
		}
		for j, v := range made[f].Row(step) {
			row[j] += w * v
		}
	}
}

// spread moves quantiles away from their median, or towards it.
func (m *mixture) spread(levels, row []float64) {
	median := row[m.median]
	for j, l := range levels {
		switch {
		case l < .5:
			row[j] = median + m.lower*(row[j]-median)
		case l > .5:
			row[j] = median + m.upper*(row[j]-median)
		}
	}
}

// middle returns the index of the level nearest to one half.
func middle(levels []float64) int {
	best := 0
	for j, l := range levels {
		if math.Abs(l-.5) < math.Abs(levels[best]-.5) {
			best = j
		}
	}
	return best
}

func pinball(levels, row []float64, y float64) float64 {
	sum := 0.0
	for j, l := range levels {
		e := y - row[j]
		sum += max(l*e, (l-1)*e)
	}
	return sum
}

// tally counts the misses of the mixture on one day.
type tally struct {
	n            int
	lower, upper int    // below the quantile of 10 %, and above that of 90 %, as served
	below        [3]int // at or below the quantiles of 80, 90 and 95 %
}

var coverLevels = [3]float64{.8, .9, .95}

func (t *tally) add(levels, row []float64, y float64) {
	t.n++
	if low, ok := slices.BinarySearch(levels, .1); ok && y < row[low] {
		t.lower++
	}
	if high, ok := slices.BinarySearch(levels, .9); ok && y > row[high] {
		t.upper++
	}
	for k, l := range coverLevels {
		if j, ok := slices.BinarySearch(levels, l); ok && y <= row[j] {
			t.below[k]++
		}
	}
}

// adapt changes the factors of the spread: wider after a day with more misses than
// promised, narrower after a day with fewer (Gibbs and Candes, "Adaptive Conformal
// Inference Under Distribution Shift", 2021, on the scale of the spread instead of the
// level). It also records the coverage.
func (t *tally) adapt(r *schemas.BandRecord) {
	r.Lower = adapted(r.Lower, float64(t.lower)/float64(t.n))
	r.Upper = adapted(r.Upper, float64(t.upper)/float64(t.n))
	for k := range r.Covered {
		r.Covered[k] = memory*r.Covered[k] + float64(t.below[k])
	}
	r.Steps = memory*r.Steps + float64(t.n)
}

// The bounds of the logarithm of a factor, and of its change on one day.
const (
	leastFactor = -1
	mostFactor  = 1.5
	mostMove    = 0.12
)

func adapted(factor, missed float64) float64 {
	const promised = 0.05 // half of the nominal 0.1, because drift causes further misses
	return max(leastFactor, min(mostFactor, factor+min(mostMove, adaption*(missed/promised-1))))
}
