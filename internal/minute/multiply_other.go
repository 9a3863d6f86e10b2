//go:build !amd64

package minute

// accelerated says that the versions for AVX can run. The functions below are never called.
var accelerated = false

func multiplyAVX(*float32, int, *float32, int, *float32, int, int)     {}
func multiplyFourAVX(*float32, int, *float32, int, int, *float32, int) {}
func keepPositiveAVX(*float32, *float32, int)                          {}
