// Package orderstat computes medians and quantiles.
package orderstat

import (
	"math"
	"slices"
)

// Median returns the median of values, which it reorders, and NaN for none. The
// values must not contain NaN.
func Median(values []float64) float64 {
	n := len(values)
	switch {
	case n == 0:
		return math.NaN()
	case n <= 8:
		return medianOf8(values)
	case n <= 16:
		return medianOf16(values)
	}
	slices.Sort(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}

// Sort puts values in order, which must not contain NaN. It spreads them over about as many bins as
// there are values, which leaves next to nothing to compare: of the few hundred residuals of a
// backtest, that takes a fraction of the time of [slices.Sort].
func Sort(values []float64) {
	switch n := len(values); {
	case n <= 256:
		spread(values, make([]float64, 256), make([]uint16, 2*256+1), 3)
	case n <= 1024:
		spread(values, make([]float64, 1024), make([]uint16, 2*1024+1), 3)
	default:
		slices.Sort(values)
	}
}

// spread sorts values with the given memory. Crowded bins are spread again, up to a depth.
func spread(values, moved []float64, places []uint16, depth int) {
	const crowded = 24
	low, high := math.Inf(1), math.Inf(-1)
	for _, v := range values {
		if v < low {
			low = v
		}
		if v > high {
			high = v
		}
	}
	scale := float64(2*len(values)) / (high - low)
	if depth == 0 || !(scale > 0) || math.IsInf(scale, 0) {
		slices.Sort(values)
		return
	}
	places, moved = places[:2*len(values)+1], moved[:len(values)]
	clear(places)
	copy(moved, values)
	for _, v := range moved {
		places[int((v-low)*scale)]++
	}
	crowds, sum := make([][2]uint16, 0, 1024/crowded), uint16(0)
	for bin, n := range places {
		if n > crowded {
			crowds = append(crowds, [2]uint16{sum, sum + n})
		}
		places[bin], sum = sum, sum+n
	}
	for _, v := range moved {
		place := &places[int((v-low)*scale)]
		values[*place] = v
		*place++
	}
	for _, c := range crowds {
		spread(values[c[0]:c[1]], moved, places, depth-1)
	}
	for i, v := range values {
		for ; i > 0 && values[i-1] > v; i-- {
			values[i] = values[i-1]
		}
		values[i] = v
	}
}

// Quantile returns the quantile of level p of sorted values by linear
// interpolation between the two nearest ranks (type 7 of Hyndman and Fan,
// "Sample Quantiles in Statistical Packages", 1996), and NaN for none.
func Quantile(sorted []float64, p float64) float64 {
	n := len(sorted)
	if n == 0 {
		return math.NaN()
	}
	pos := p * float64(n-1)
	i := int(pos)
	if i >= n-1 {
		return sorted[n-1]
	}
	return sorted[i] + (pos-float64(i))*(sorted[i+1]-sorted[i])
}
