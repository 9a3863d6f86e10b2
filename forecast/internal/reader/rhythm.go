package reader

import (
	"math"
	"slices"

	"github.com/self-scaling/self-scaling/forecast/internal/vector"
)

// echo is a lag after which a series repeats itself, and the correlation at that lag.
//
// A rhythm needs no period here. If its length is no multiple of a step, the strongest echoes are
// those of its multiples that come closest to one. If it drifts, they are the short ones. Of two
// rhythms, they are the common multiples.
type echo struct {
	lag      int
	strength float64
}

// longest returns the longest lag that is tried.
func longest(y []float64) int { return min(5*Day/2, len(y)/2) }

// echoes returns the peaks of the autocorrelation of the last days. Slow changes
// of the level do not count.
func echoes(y []float64) []echo {
	x, level := make([]float64, len(y), week), y[0]
	for i, v := range y {
		x[i] = v - level
		level += x[i] / 4
	}
	tame(x, 0)
	now := last(x[longest(y):], 3*Day)
	from, power := len(x)-len(now), vector.Dot(now, now)
	out := make([]echo, 0, Day)
	before, here, then := 1., 1., power
	products := make([]float64, longest(y), 3*Day) // the longest lag first
	vector.Slide(now, x[from-len(products):], products)
	for lag := 1; lag <= len(products) && power > 0; lag++ {
		then += x[from-lag]*x[from-lag] - x[len(x)-lag]*x[len(x)-lag]
		// Rounded, so that the unit of the series does not decide between equal echoes.
		next := math.RoundToEven(2e6*products[len(products)-lag]/(power+math.Abs(then))) / 1e6
		if here > before && here >= next && here > 0 {
			out = append(out, echo{lag - 1, here})
		}
		before, here = here, next
	}
	return out
}

// tame subtracts a center, and cuts outliers.
func tame(x []float64, center float64) {
	limit := 5 * around(x, center)
	for i, v := range x {
		if x[i] = v - center; math.Abs(x[i]) > limit {
			x[i] = math.Copysign(limit, x[i])
		}
	}
}

// strongest returns up to n echoes from a lag on that are about as strong as the first. A day stands
// in if there are none.
func strongest(all []echo, from, n int) []echo {
	out := make([]echo, 0, n+1)
	for _, e := range all {
		i := len(out)
		for i > 0 && out[i-1].strength < e.strength {
			i--
		}
		if e.lag >= from && i < n {
			out = slices.Insert(out, i, e)[:min(n, len(out)+1)]
		}
	}
	for len(out) > 1 && out[len(out)-1].strength <= 1.2*out[0].strength-.3 {
		out = out[:len(out)-1]
	}
	if len(out) == 0 {
		return append(out, echo{lag: Day})
	}
	return out
}

// repeat fills a guide with the center of the values at some lags. It returns the strength of the first.
func repeat(y []float64, at []echo, center func([]float64) float64, out []float64) float64 {
	values := make([]float64, len(at))
	for k := range out {
		for j, e := range at {
			if i := k - e.lag; i < Day {
				values[j] = y[len(y)-Day+i]
			} else {
				values[j] = out[i]
			}
		}
		out[k] = center(values)
	}
	return at[0].strength
}

// bestMatch returns the lag at which the last hours have happened before. This finds the phase of a
// rhythm that has slipped.
func bestMatch(y []float64) int {
	best, least := Day, math.Inf(1)
	for lag := 8; lag <= longest(y); lag++ {
		if d := change(y, lag, 4) / 2; d < least {
			if d += change(y, lag, 24); d < least {
				best, least = lag, .999*d
			}
		}
	}
	return best
}

// regress fills a guide with an autoregression, by the recursion of Levinson and Durbin. It returns
// the share of the variance that this explains.
func regress(y []float64, out []float64) float64 {
	const order = 32
	center := median(last(y, Day))
	x := append(make([]float64, 0, week), y...)
	tame(x, center)
	var covariance [order + 1]float64
	for lag := range covariance {
		covariance[lag] = vector.Dot(x[lag:], x[:len(x)-lag])
	}
	var factors [order]float64
	left := 1.001 * covariance[0]
	for n := 0; n < order && left > 0; n++ {
		k, before := covariance[n+1], factors
		for j := range n {
			k -= before[j] * covariance[n-j]
		}
		k /= left
		for j := range n {
			factors[j] -= k * before[n-1-j]
		}
		factors[n], left = k, left*(1-k*k)
	}
	slices.Reverse(factors[:])
	x = append(x[:0], last(x, Day+order)...)
	for k := range out {
		v := vector.Dot(factors[:], x[k:k+order])
		if out[k] = center + v; k >= Day {
			x = append(x, v)
		}
	}
	if covariance[0] == 0 {
		return 0
	}
	return 1 - left/covariance[0]
}
