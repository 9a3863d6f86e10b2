package history

import (
	"iter"
	"math"
	"slices"
	"sort"

	"github.com/self-scaling/self-scaling/schemas"
)

// timeline numbers the buckets or minutes that have a reading, from 0. Gaps take no memory.
type timeline []stretch

// stretch has the times from first to before end, in steps since 1970. At is the number of the
// first.
type stretch struct{ first, end, at int32 }

// place returns the number of a time that is not before the newest one.
func (t *timeline) place(step int64) int {
	s, at := int32(step), int32(0)
	if n := len(*t); n > 0 {
		last := &(*t)[n-1]
		if s <= last.end {
			last.end = s + 1
			return int(last.at + s - last.first)
		}
		at = last.at + last.end - last.first
	}
	*t = append(*t, stretch{s, s + 1, at})
	return int(at)
}

// between yields the times of [from, to) with their numbers.
func (t timeline) between(from, to int64) iter.Seq2[int64, int] {
	return func(yield func(int64, int) bool) {
		for _, s := range t[sort.Search(len(t), func(i int) bool { return int64(t[i].end) > from }):] {
			for step := max(from, int64(s.first)); step < int64(s.end); step++ {
				if step >= to || !yield(step, int(s.at)+int(step)-int(s.first)) {
					return
				}
			}
		}
	}
}

// minutes has a value for some minutes.
type minutes struct {
	known  timeline
	values []float64
}

const minutesPerDay = 24 * 60

// set sets a minute that is not before the newest one. Within is the number of its readings so
// far, which are averaged.
func (m *minutes) set(minute int64, within int, v float64) {
	if math.IsNaN(v) {
		return
	}
	if i := m.known.place(minute); i < len(m.values) {
		m.values[i] += (v - m.values[i]) / float64(within)
	} else {
		m.values = append(m.values, v)
	}
}

// readings returns n values from a minute on, or nil if there are none.
func (m *minutes) readings(from, n int64) (out schemas.Readings) {
	if m.values == nil {
		return nil
	}
	for minute, i := range m.known.between(from, from+n) {
		if out == nil {
			out = slices.Repeat(schemas.Readings{math.NaN()}, int(n))
		}
		out[minute-from] = m.values[i]
	}
	return out
}
