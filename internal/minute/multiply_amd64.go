package minute

import "golang.org/x/sys/cpu"

// accelerated says that the versions for AVX can run.
var accelerated = cpu.X86.HasAVX

//go:noescape
func multiplyAVX(out *float32, columns int, x *float32, xStride int, m *float32, mStride, n int)

//go:noescape
func multiplyFourAVX(out *float32, width int, x *float32, xRow, xStride int, m *float32, n int)

//go:noescape
func keepPositiveAVX(values, counterparts *float32, n int)
