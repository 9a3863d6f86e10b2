package nowcast

import (
	"math"

	"github.com/self-scaling/self-scaling/forecast/network"
)

// featureSet names the meaning of the inputs and outputs.
const featureSet = "nowcast-1"

// units is the width of both hidden layers.
const units = 32

// Layer computes x Weights + Bias.
type Layer struct{ Weights, Bias network.Matrix }

// Weights are the layers of a network, with rectified units between them. The first output is the
// median. The absolute value of each further one is the distance to the next quantile, so that
// quantiles never cross.
type Weights [3]Layer

// New returns weights that are drawn from a source of normally distributed numbers.
func New(normal func() float64) *Weights {
	var w Weights
	widths := [...]int{NumFeatures, units, units, NumLevels}
	for i := range w {
		w[i] = Layer{network.NewMatrix(widths[i], widths[i+1]), network.NewMatrix(1, widths[i+1])}
		for j := range w[i].Weights.Data {
			w[i].Weights.Data[j] = float32(normal() / math.Sqrt(float64(4*widths[i])))
		}
	}
	for j := 1; j < NumLevels; j++ {
		w[2].Bias.Data[j] = .3
	}
	return &w
}

// Parts returns the matrices by name: the weights and the bias of each layer.
func (w *Weights) Parts() []network.Part {
	var out []network.Part
	for i, name := range []string{"first", "second", "output"} {
		out = append(out, network.Part{Name: name, Matrix: &w[i].Weights}, network.Part{Name: name + "-bias", Matrix: &w[i].Bias})
	}
	return out
}

// Forecast returns the quantiles for an input.
func (w *Weights) Forecast(in *Input) Quantiles {
	var first, second [units]float32
	var out [NumLevels]float32
	w[0].apply(in.Features[:], first[:])
	w[1].apply(rectify(first[:]), second[:])
	w[2].apply(rectify(second[:]), out[:])
	q, sum := Quantiles{in.decode(out[0])}, out[0]
	for i := 1; i < NumLevels; i++ {
		sum += max(out[i], -out[i])
		q[i] = in.decode(sum)
	}
	return q
}

// apply computes eight outputs at a time, whose sums stay in registers.
func (l *Layer) apply(x, out []float32) {
	weights := l.Weights.Data
	for j := 0; j < len(out); j += 8 {
		m := (*[8]float32)(l.Bias.Data[j:])
		a, b, c, d, e, f, g, h := m[0], m[1], m[2], m[3], m[4], m[5], m[6], m[7]
		at := j
		for _, v := range x {
			m := weights[at : at+8 : at+8]
			a, b, c, d = a+v*m[0], b+v*m[1], c+v*m[2], d+v*m[3]
			e, f, g, h = e+v*m[4], f+v*m[5], g+v*m[6], h+v*m[7]
			at += len(out)
		}
		*(*[8]float32)(out[j:]) = [8]float32{a, b, c, d, e, f, g, h}
	}
}

func rectify(x []float32) []float32 {
	for i, v := range x {
		x[i] = max(v, 0)
	}
	return x
}

// Encode writes the weights as a safetensors file.
func (w *Weights) Encode() ([]byte, error) {
	levels := Levels()
	return network.EncodeParts(featureSet, levels[:], w.Parts())
}

// Decode reads the output of [Weights.Encode].
func Decode(data []byte) (*Weights, error) {
	var w Weights
	if _, err := network.DecodeParts(data, featureSet, w.Parts()); err != nil {
		return nil, err
	}
	want := New(func() float64 { return 0 }).Parts()
	for i, p := range w.Parts() {
		if err := p.Validate(want[i].Rows, want[i].Cols); err != nil {
			return nil, err
		}
	}
	return &w, nil
}
