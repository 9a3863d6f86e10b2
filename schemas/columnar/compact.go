package columnar

import (
	"math/bits"
	"slices"
)

// keptBits is the precision of the quantiles in a compact file. With so few different values, a dictionary
// takes about half the room of their differences, and every reader of Parquet knows it.
const keptBits = 8

// NewCompactForecastsWriter returns a writer that rounds the quantiles of a large file by less than 0.8 %.
// The median of the mean stays exact, because accuracy is judged on it. So does all of a small file, which a
// dictionary would not make smaller.
func NewCompactForecastsWriter() *ForecastsWriter {
	w := NewForecastsWriter()
	w.compact = true
	return w
}

// coarsen rounds the quantiles of a group of rows, and keeps their order. The first group decides for the file.
func (w *ForecastsWriter) coarsen(f Frame) {
	median, n := slices.Index(w.levels, .5), len(w.levels)
	if w.compact = w.compact && median >= 0 && (w.file.rows > 0 || f.Rows(w.file.schema) >= fewRows); !w.compact {
		return
	}
	for r := range w.resources {
		first := keys + r*(1+2*n) + 1
		exact := f[first+median].Ints
		for k := range 2 * n {
			if k == median {
				continue
			}
			w.file.schema.Columns[first+k].Repeats = true
			limit := Units(w.resources[r], w.resources[r].Limit())
			for i, x := range f[first+k].Ints {
				if x == Unknown {
					continue
				}
				unit := int64(1) << max(0, bits.Len64(uint64(x))-keptBits)
				x = (x + unit/2) &^ (unit - 1)
				if k < median && x > exact[i] {
					x -= unit
				} else if median < k && k < n && x < exact[i] {
					x += unit
				}
				f[first+k].Ints[i] = min(x, limit)
			}
		}
	}
}
