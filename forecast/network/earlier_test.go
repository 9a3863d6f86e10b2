package network_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/self-scaling/self-scaling/forecast/network"
)

func TestWeightsOfTheFirstReleaseGiveTheSameOutputs(t *testing.T) {
	const features, outputs, units = 59, 25, 6
	r := rand.New(rand.NewPCG(3, 4))
	random := func(rows, cols int) network.Matrix {
		m := network.NewMatrix(rows, cols)
		for i := range m.Data {
			m.Data[i] = float32(r.NormFloat64())
		}
		return m
	}
	old := network.Weights{Direct: random(features, outputs), Bias: random(1, outputs), Hidden: random(features, units), HiddenBias: random(1, units), Output: random(units, outputs)}
	decode := func() (*network.Weights, error) {
		data, err := network.EncodeParts("bank-gate-2", []float64{.5}, old.Parts())
		if err != nil {
			t.Fatal(err)
		}
		return network.Decode(data)
	}
	w, err := decode()
	if err != nil {
		t.Fatal(err)
	}
	layer := func(x []float32, m network.Matrix, bias []float32) []float32 {
		out := slices.Clone(bias)
		for i, v := range m.Data {
			out[i%m.Cols] += x[i/m.Cols] * v
		}
		return out
	}
	x := random(1, features).Data
	hidden := layer(x, old.Hidden, old.HiddenBias.Data)
	for i := range hidden {
		hidden[i] = max(0, hidden[i])
	}
	// There were 22 candidates, and 32 features of a band.
	want := slices.Insert(layer(hidden, old.Output, layer(x, old.Direct, old.Bias.Data)), 22, 0)
	var p network.Pass
	p.Load(w)
	got := p.Forward(slices.Concat(x[:22], []float32{7}, x[22:32+22], []float32{-7}, x[32+22:]))
	if !slices.EqualFunc(got, want, func(a, b float32) bool { return math.Abs(float64(a-b)) < 1e-3 }) {
		t.Errorf("outputs are\n%v, want\n%v", got, want)
	}

	old.Direct = random(3, 3)
	if _, err := decode(); err == nil {
		t.Error("weights of another shape are read")
	}
}
