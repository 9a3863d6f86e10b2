package live

import (
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// escapes is the usage, as a multiple of the target, from which the autoscaler adds pods fast enough
// by itself.
const escapes = 1.25

// flats are the ways to be flat. For some minutes, the readings differ by at most a share, or by a
// part of what is usual for these pods. A smooth load stays within 1 % for minutes on most days, so
// the shorter the time, the flatter it must be.
var flats = [...]struct {
	minutes        int
	share, ofUsual float64
}{{6, .0005, .05}, {10, .003, .2}, {30, .01, .5}}

// roughest is the share by which the readings of any plateau differ at most.
const roughest = .03

// Plateau reports whether the usage of pods has gone flat under a raised target, and at which share
// of their request. They may be unable to use more, and the autoscaler then misses what the user's
// own target would show it. The readings are shares of the request, a minute apart, and an unknown
// one is NaN.
func Plateau(p *schemas.Policy, readings []float64) (float64, bool) {
	for _, f := range flats {
		first := len(readings) - f.minutes
		if first < 0 {
			break
		}
		last := readings[first:]
		if !(slices.Min(last) > p.CPUUtilization && slices.Max(last) < escapes*p.TunedTarget && spread(last) <= roughest) {
			break
		}
		if spread(last) <= max(f.share, f.ofUsual*usual(readings[max(0, len(readings)-60):first])) {
			return slices.Max(last), true
		}
	}
	return 0, false
}

func spread(readings []float64) float64 { return slices.Max(readings)/slices.Min(readings) - 1 }

// usual returns the median spread of five minutes, 0 if it is unknown.
func usual(readings []float64) float64 {
	all := []float64{0}
	for some := range slices.Chunk(readings, 5) {
		if s := spread(some); s >= 0 && len(some) == 5 {
			all = append(all, s)
		}
	}
	slices.Sort(all)
	return all[len(all)/2]
}
