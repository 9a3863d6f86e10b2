// Package vector has the products in which forecasts spend most of their time, so that the
// library needs no package for linear algebra. The race detector would make them many times slower.
package vector

// Multiply adds the product of a row vector and a matrix to out, eight rows at a time. The
// order of the additions determines the rounding, and so the last bits of all forecasts.
//
//go:norace
func Multiply(x, matrix, out []float32) {
	n := len(out)
	for ; len(x) >= 8; x, matrix = x[8:], matrix[8*n:] {
		a, b, c, d, e, f, g, h := x[0], x[1], x[2], x[3], x[4], x[5], x[6], x[7]
		m0, m1, m2, m3 := matrix[:n], matrix[n:][:n], matrix[2*n:][:n], matrix[3*n:][:n]
		m4, m5, m6, m7 := matrix[4*n:][:n], matrix[5*n:][:n], matrix[6*n:][:n], matrix[7*n:][:n]
		for j := range out {
			out[j] += ((a*m0[j] + b*m1[j]) + (c*m2[j] + d*m3[j])) + ((e*m4[j] + f*m5[j]) + (g*m6[j] + h*m7[j]))
		}
	}
	for i, v := range x {
		for j := range out {
			out[j] += v * matrix[i*n+j]
		}
	}
}

// Dot returns the sum of the products of two slices of the same length.
//
//go:norace
func Dot(a, b []float64) float64 {
	// Four sums, because each addition waits for the one before.
	var s0, s1, s2, s3 float64
	b = b[:len(a)]
	for i := 0; i < len(a)-3; i += 4 {
		s0 += a[i] * b[i]
		s1 += a[i+1] * b[i+1]
		s2 += a[i+2] * b[i+2]
		s3 += a[i+3] * b[i+3]
	}
	for i := len(a) &^ 3; i < len(a); i++ {
		s0 += a[i] * b[i]
	}
	return s0 + s1 + s2 + s3
}

// Slide fills out with the [Dot] of a and the part of b that begins at each index.
//
//go:norace
func Slide(a, b, out []float64) {
	for ; len(out) >= 6; b, out = b[6:], out[6:] {
		var s0, s1, s2, s3, s4, s5 float64
		b0, b1, b2, b3, b4, b5 := b[:len(a)], b[1:][:len(a)], b[2:][:len(a)], b[3:][:len(a)], b[4:][:len(a)], b[5:][:len(a)]
		for i, v := range a {
			s0, s1, s2, s3, s4, s5 = s0+v*b0[i], s1+v*b1[i], s2+v*b2[i], s3+v*b3[i], s4+v*b4[i], s5+v*b5[i]
		}
		out[0], out[1], out[2], out[3], out[4], out[5] = s0, s1, s2, s3, s4, s5
	}
	for i := range out {
		out[i] = Dot(a, b[i:])
	}
}
