//go:build !amd64

package minute

func multiplyFastest(out, x []float32, xStride int, m []float32, mStride, n int) {
	multiplyPortable(out, x, xStride, m, mStride, n)
}
