package minute

import "golang.org/x/sys/cpu"

func multiplyFastest(out, x []float32, xStride int, m []float32, mStride, n int) {
	if cpu.X86.HasAVX {
		multiplyAVX(&out[0], len(out), &x[0], xStride, &m[0], mStride, n)
	} else {
		multiplyPortable(out, x, xStride, m, mStride, n)
	}
}

//go:noescape
func multiplyAVX(out *float32, columns int, x *float32, xStride int, m *float32, mStride, n int)
