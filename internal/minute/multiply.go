package minute

import "math"

// lanes is the number of columns that are multiplied together. Each width of the network is a multiple of it.
const lanes = 8

// multiply adds the product of a row vector and a matrix to out, whose length is a multiple of [lanes]:
//
//	out[j] += x[i*xStride] * m[i*mStride+j]   for each i below n
//
// Forecasts and training spend nearly all their time here. The version for AVX adds in the same order
// as the portable one, so both give the same bits.
func multiply(out, x []float32, xStride int, m []float32, mStride, n int) {
	if n == 0 {
		return
	}
	_, _ = x[(n-1)*xStride], m[(n-1)*mStride+len(out)-1] // assembly checks no bounds
	if accelerated {
		multiplyAVX(&out[0], len(out), &x[0], xStride, &m[0], mStride, n)
	} else {
		multiplyPortable(out, x, xStride, m, mStride, n)
	}
}

// together is the number of rows that [multiplyRows] computes at a time.
const together = 4

// multiplyRows is [multiply] for each row of out. The rows of out and of m have a width, and those of x begin xRow
// apart. It gives the same bits, but is faster, because several rows share each value that it reads of m.
func multiplyRows(out []float32, width int, x []float32, xRow, xStride int, m []float32, n int) {
	row, rows := 0, len(out)/width
	for ; row+together <= rows && accelerated; row += together {
		_, _ = x[(row+together-1)*xRow+(n-1)*xStride], m[n*width-1] // assembly checks no bounds
		multiplyFourAVX(&out[row*width], width, &x[row*xRow], xRow, xStride, &m[0], n)
	}
	for ; row < rows; row++ {
		multiply(out[row*width:][:width], x[row*xRow:], xStride, m, width, n)
	}
}

// keepPositive sets each value to 0 whose counterpart is not above 0. Their number is a multiple of [lanes].
func keepPositive(values, counterparts []float32) {
	counterparts = counterparts[:len(values)]
	if accelerated {
		keepPositiveAVX(&values[0], &counterparts[0], len(values))
		return
	}
	for i, v := range counterparts {
		positive := uint32(-int64(int32(math.Float32bits(v))) >> 63) // a branch would be mispredicted half of the time
		values[i] = math.Float32frombits(math.Float32bits(values[i]) & positive)
	}
}

// The race detector would make it many times slower.
//
//go:norace
func multiplyPortable(out, x []float32, xStride int, m []float32, mStride, n int) {
	for j := 0; j+lanes <= len(out); j += lanes {
		sums := (*[lanes]float32)(out[j:])
		a, b, c, d, e, f, g, h := sums[0], sums[1], sums[2], sums[3], sums[4], sums[5], sums[6], sums[7]
		for i := range n {
			v, row := x[i*xStride], (*[lanes]float32)(m[i*mStride+j:])
			a, b, c, d = a+v*row[0], b+v*row[1], c+v*row[2], d+v*row[3]
			e, f, g, h = e+v*row[4], f+v*row[5], g+v*row[6], h+v*row[7]
		}
		*sums = [lanes]float32{a, b, c, d, e, f, g, h}
	}
}
