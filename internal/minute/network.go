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
	out := w.forward(&in.Features, first[:], second[:])
	for i, v := range quantilesOf(&out) {
		q[i] = in.decode(v)
	}
	return q
}

// forward returns the output, and leaves the values of the hidden layers in first and second.
func (w *Weights) forward(features *[NumFeatures]float32, first, second []float32) (out [numLevels]float32) {
	apply(w[:secondLayer], features[:], first)
	apply(w[secondLayer:outputLayer], rectify(first), second)
	apply(w[outputLayer:], rectify(second), out[:])
	return out
}

func apply(layer, x, out []float32) {
	copy(out, layer[len(x)*len(out):])
	multiply(out, x, 1, layer, len(out), len(x))
}

// rectify sets the negative values to 0. A branch here would be mispredicted half of the time.
func rectify(x []float32) []float32 {
	for i, v := range x {
		bits := math.Float32bits(v)
		x[i] = math.Float32frombits(bits &^ uint32(int32(bits)>>31))
	}
	return x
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
