// Package flatness finds out whether the newest readings of a usage are flat.
package flatness

import "slices"

// flats are the ways to be flat. For some minutes, the readings differ by at most a share, or by a
// part of what is usual for these pods. A smooth load stays within 1 % for minutes on most days, so
// the shorter the time, the flatter it must be.
var flats = [...]struct {
	minutes        int
	share, ofUsual float64
}{{6, .0005, .05}, {10, .003, .2}, {30, .01, .5}}

// roughest is the share by which the readings of any plateau differ at most.
const roughest = .03

// Last returns the fewest of the newest readings that are flat, or nil. The readings are a minute apart, and an
// unknown one is NaN.
func Last(readings []float64) []float64 {
	for _, f := range flats {
		first := len(readings) - f.minutes
		if first < 0 || !(spread(readings[first:]) <= roughest) {
			break
		}
		if spread(readings[first:]) <= max(f.share, f.ofUsual*usual(readings[max(0, len(readings)-60):first])) {
			return readings[first:]
		}
	}
	return nil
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
