package reader

import (
	"cmp"
	_ "embed"
	"math"
	"sync"

	"github.com/self-scaling/self-scaling/forecast/internal/vector"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// featureSet names the meaning of the inputs and outputs.
const featureSet = "reader-1"

// The widths of the hidden layers.
const firstUnits, secondUnits = 48, 32

// The layers: two hidden ones, and the outputs, which all follow the second.
const (
	First  = iota
	Second // of rectified units, like the first
	Trust  // the logarithm of the weight of each choice
	Heed   // what each mark adds to that
	Keep   // the share of each shift
	Widen  // the logarithm of each distance between two quantiles
	numLayers
)

// Weights has a matrix for each layer, with a row for each input and a last one for the bias.
type Weights [numLayers]network.Matrix

// New returns weights that are drawn from a source of normally distributed numbers.
func New(normal func() float64) *Weights {
	var w Weights
	inputs := NumFeatures
	for l, outputs := range [numLayers]int{firstUnits, secondUnits, NumChoices, NumMarks, NumShifts, NumLevels - 1} {
		if w[l] = network.NewMatrix(inputs+1, outputs); l <= Second {
			for i := range inputs * outputs {
				w[l].Data[i] = float32(normal() / math.Sqrt(float64(2*inputs)))
			}
			inputs = outputs
		}
	}
	bias(&w[Trust])[numGuides] = 2 // training begins near the draft
	copy(bias(&w[Heed]), []float32{-1, -.5, -1, -.5})
	return &w
}

func bias(m *network.Matrix) []float32 { return m.Data[len(m.Data)-m.Cols:] }

// Parts returns the weights and the bias of each layer. They share the memory of w.
func (w *Weights) Parts() []network.Part {
	var out []network.Part
	for l, name := range names {
		m := &w[l]
		out = append(out,
			network.Part{Name: name, Matrix: &network.Matrix{Rows: m.Rows - 1, Cols: m.Cols, Data: m.Data[:len(m.Data)-m.Cols]}},
			network.Part{Name: name + "-bias", Matrix: &network.Matrix{Rows: 1, Cols: m.Cols, Data: bias(m)}})
	}
	return out
}

var names = [numLayers]string{"first", "second", "trust", "heed", "keep", "widen"}

// Forecast returns the quantiles of an input, in the form of [Reading.Encode].
func (w *Weights) Forecast(in *Input) [NumLevels]float32 {
	return w.finish(w.begin(in.Features[:numOfSeries]), in)
}

// begin computes the part of the first layer that all steps share.
func (w *Weights) begin(ofSeries []float32) (first [firstUnits]float32) {
	w.apply(First, ofSeries, first[:])
	return first
}

func (w *Weights) finish(first [firstUnits]float32, in *Input) (q [NumLevels]float32) {
	var (
		second [secondUnits]float32
		trust  [NumChoices]float32
		heed   [NumMarks]float32
		keep   [NumShifts]float32
		widen  [NumLevels - 1]float32
	)
	vector.Multiply(in.Features[numOfSeries:], w[First].Data[numOfSeries*firstUnits:], first[:])
	w.apply(Second, rectify(first[:]), second[:])
	rectify(second[:])
	for l, out := range [...][]float32{trust[:], heed[:], keep[:], widen[:]} {
		w.apply(Trust+l, second[:], out)
	}
	var sum, total float64
	for c, v := range in.Choices {
		for m, by := range heed {
			trust[c] += by * (in.Marks[m][c] - in.Marks[m][numGuides])
		}
		for s, share := range keep {
			v += share * in.Shifts[s][c]
		}
		weight := power(trust[c], MostTrust)
		sum, total = sum+weight*float64(v), total+weight
	}
	q[Median] = float32(sum / total)
	gap := func(j int) float32 { return in.Gap * float32(power(widen[j], MostWiden)) }
	for j := Median; j < len(widen); j++ {
		q[j+1] = q[j] + gap(j)
	}
	for j := Median - 1; j >= 0; j-- {
		q[j] = q[j+1] - gap(j)
	}
	return q
}

// The bounds of the logarithms of a weight, and of a distance between quantiles.
const MostTrust, MostWiden = 25, 12

// power returns e to the power of a number, which is bent so that it stays within a bound.
func power(z float32, bound float64) float64 {
	return math.Exp(float64(z) / (1 + math.Abs(float64(z))/bound))
}

func (w *Weights) apply(layer int, x, out []float32) {
	copy(out, bias(&w[layer]))
	vector.Multiply(x, w[layer].Data, out)
}

func rectify(x []float32) []float32 {
	for i, v := range x {
		x[i] = max(v, 0)
	}
	return x
}

// Encode writes the weights as a safetensors file.
func (w *Weights) Encode() ([]byte, error) {
	return network.EncodeParts(featureSet, schemas.DefaultLevels(), w.Parts())
}

//go:embed reader.safetensors
var file []byte

// Shipped returns the weights that ship, which must not be changed. The README of package pretrained says
// how they are made.
var Shipped = sync.OnceValue(func() *Weights {
	w := New(func() float64 { return 0 })
	read := w.Parts()
	_, err := network.DecodeParts(file, featureSet, read)
	for i, p := range w.Parts() {
		if err := cmp.Or(err, read[i].Validate(p.Rows, p.Cols)); err != nil {
			panic(err) // the file is part of the program, and the tests read it
		}
		copy(p.Data, read[i].Data)
	}
	return w
})
