package minute

import (
	_ "embed"
	"encoding/binary"
	"math"
	"sync"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

// Version names the meaning of the features and the shape of the network. Stored weights of another
// version are not used, and their workload learns again from the pretrained ones.
const Version = "minute-1"

const (
	// NumFeatures is the length of the network's input.
	NumFeatures = 72
	units       = 48
	numLevels   = nowcast.NumLevels

	secondLayer = (NumFeatures + 1) * units
	outputLayer = secondLayer + (units+1)*units
	numWeights  = outputLayer + (units+1)*numLevels
)

// Widths returns the lengths of the input, the two hidden layers and the output.
func Widths() []int { return []int{NumFeatures, units, units, numLevels} }

// Weights are the three layers of the network, with rectified units between them. A layer is a matrix with a
// row for each of its inputs, and one more for the bias. The first output is the median. The absolute value
// of each further one is the distance to the next quantile, so that quantiles never cross.
type Weights [numWeights]float32

//go:generate go run ./generate

//go:embed pretrained.weights
var pretrainedFile string

// Pretrained returns the weights that ship with the program. They must not be changed.
var Pretrained = sync.OnceValue(func() *Weights {
	var w Weights
	if err := w.Decode(pretrainedFile); err != nil {
		panic(err) // the file is part of the program, and the tests read it
	}
	return &w
})

// Forecast returns the quantiles of the load for an input.
func (w *Weights) Forecast(in *Input) (q nowcast.Quantiles) {
	var first, second [units]float32
	var out [numLevels]float32
	w.forward(in.Features[:], first[:], second[:], out[:])
	for i, v := range quantilesOf(&out) {
		q[i] = in.decode(v)
	}
	return q
}

// forward computes the hidden layers and the output, each with a row for each row of the features.
func (w *Weights) forward(features, first, second, out []float32) {
	apply(w[:secondLayer], features, first, units)
	keepPositive(first, first)
	apply(w[secondLayer:outputLayer], first, second, units)
	keepPositive(second, second)
	apply(w[outputLayer:], second, out, numLevels)
}

// apply computes a layer of some width for each row of x.
func apply(layer, x, out []float32, width int) {
	inputs := len(layer)/width - 1
	for filled := copy(out, layer[inputs*width:]); filled < len(out); { // the bias
		filled += copy(out[filled:], out[:filled])
	}
	multiplyRows(out, width, x, inputs, 1, layer, inputs)
}

func quantilesOf(out *[numLevels]float32) (q [numLevels]float32) {
	q[0] = out[0]
	for i := 1; i < numLevels; i++ {
		q[i] = q[i-1] + math.Float32frombits(math.Float32bits(out[i])&^(1<<31))
	}
	return q
}

// resolution is the number of steps from one whole number to the next in an encoded weight.
const resolution = 4096

// Encode returns the weights as little-endian 16-bit multiples of 1/4096. That halves what the store and
// the controller hold for each workload.
func (w *Weights) Encode() string {
	out := make([]byte, 0, 2*numWeights)
	for _, v := range w {
		steps := max(math.MinInt16, min(math.MaxInt16, math.Round(float64(v)*resolution)))
		out = binary.LittleEndian.AppendUint16(out, uint16(int16(steps)))
	}
	return string(out)
}

// Decode reads the result of [Weights.Encode].
func (w *Weights) Decode(data string) error {
	if len(data) != 2*numWeights {
		return schemas.Errorf(schemas.CodeInvalidData, "weights of %s must have %d bytes, but have %d", Version, 2*numWeights, len(data))
	}
	for i := range w {
		w[i] = float32(int16(data[2*i])|int16(data[2*i+1])<<8) / resolution
	}
	return nil
}
