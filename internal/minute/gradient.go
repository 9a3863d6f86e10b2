package minute

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
)

// Example is the features of an [Input], and the load that followed as that input encodes it.
type Example struct {
	Features [NumFeatures]float32
	Actual   float32
}

// BatchSize is the number of examples in a step of training.
const BatchSize = 256

// Gradient computes the gradient of the [Loss] at some weights. Features has a row for each of
// [BatchSize] examples, and actual a value. It need not be safe for concurrent use.
type Gradient func(weights, features, actual, gradient []float32) error

// levels has the level of each quantile, and levelWeights its weight in the loss. The loss of a high level
// is small, but floors are made from these levels.
var levels, levelWeights = func() (levels, weights [numLevels]float32) {
	for i, l := range nowcast.Levels() {
		levels[i], weights[i] = float32(l), float32(1/math.Sqrt(1-l))
	}
	return levels, weights
}()

// Loss returns the mean of the weighted pinball loss over some examples and all levels.
func Loss(w *Weights, examples []*Example) float64 {
	var features [together * NumFeatures]float32
	var first, second [together * units]float32
	var out [together * numLevels]float32
	sum := 0.
	for some := range slices.Chunk(examples, together) {
		for k, e := range some {
			copy(features[k*NumFeatures:], e.Features[:])
		}
		w.forward(features[:], first[:], second[:], out[:])
		for k, e := range some {
			for i, q := range quantilesOf((*[numLevels]float32)(out[k*numLevels:])) {
				miss := e.Actual - q
				sum += float64(levelWeights[i] * max(levels[i]*miss, (levels[i]-1)*miss))
			}
		}
	}
	return sum / float64(len(examples)*numLevels)
}

// Backpropagation returns a [Gradient] that is written out by hand. Replays use it, because they learn
// hundreds of nights. A test holds it to the result of Gorgonia.
func Backpropagation() Gradient { return new(backpropagation).compute }

// backpropagation has the values of each layer for a batch, and the derivatives of the loss by them.
type backpropagation struct {
	first, second, byFirst, bySecond [BatchSize * units]float32
	output, byOutput                 [BatchSize * numLevels]float32
}

func (b *backpropagation) compute(weights, features, actual, gradient []float32) error {
	w := (*Weights)(weights)
	w.forward(features, b.first[:], b.second[:], b.output[:])
	for k, y := range actual {
		out := (*[numLevels]float32)(b.output[k*numLevels:])
		quantiles, sum := quantilesOf(out), float32(0)
		for i := numLevels - 1; i >= 0; i-- {
			slope := -levels[i]
			if y < quantiles[i] {
				slope++
			}
			sum += slope * levelWeights[i] / (BatchSize * numLevels)
			b.byOutput[k*numLevels+i] = sum
			if i > 0 && out[i] < 0 {
				b.byOutput[k*numLevels+i] = -sum
			}
		}
	}
	passBack(w[outputLayer:], b.second[:], b.byOutput[:], b.bySecond[:])
	passBack(w[secondLayer:outputLayer], b.first[:], b.bySecond[:], b.byFirst[:])
	clear(gradient)
	addGradient(gradient[:secondLayer], features, b.byFirst[:])
	addGradient(gradient[secondLayer:outputLayer], b.first[:], b.bySecond[:])
	addGradient(gradient[outputLayer:], b.second[:], b.byOutput[:])
	return nil
}

// passBack computes the derivatives by the rectified inputs of a layer from those by its outputs.
func passBack(layer, inputs, byOutputs, byInputs []float32) {
	var transposed [units * units]float32
	width := len(byOutputs) / BatchSize
	for i := range units {
		for j := range width {
			transposed[j*units+i] = layer[i*width+j]
		}
	}
	clear(byInputs)
	multiplyRows(byInputs, units, byOutputs, width, 1, transposed[:], width)
	keepPositive(byInputs, inputs)
}

// addGradient adds the derivatives by the weights and the bias of a layer.
func addGradient(layer, inputs, byOutputs []float32) {
	rows, width := len(inputs)/BatchSize, len(byOutputs)/BatchSize
	const part = BatchSize / 4 // which fits into the fastest cache
	for k := 0; k < BatchSize; k += part {
		multiplyRows(layer[:rows*width], width, inputs[k*rows:], 1, rows, byOutputs[k*width:], part)
	}
	multiply(layer[rows*width:], []float32{1}, 0, byOutputs, width, BatchSize)
}

// Schedule says how long and how fast weights are trained.
type Schedule struct {
	Steps int
	// Rate is the highest learning rate. It is reached after a short warm-up, and then falls to 0.
	Rate float64
	// Decay moves the weights towards 0, by this share of the learning rate in each step.
	Decay float64
	// Seed determines the examples that are drawn.
	Seed uint64
}

// Train changes weights with Adam, on batches that are drawn at random from some examples.
func Train(w *Weights, examples []*Example, s Schedule, compute Gradient) error {
	const keptMean, keptSquare, epsilon = .9, .99, 1e-7
	random := rand.New(rand.NewPCG(s.Seed, 0x6d696e757465))
	features, actual := make([]float32, BatchSize*NumFeatures), make([]float32, BatchSize)
	var gradient, mean, square Weights
	for step := range s.Steps {
		for k := range actual {
			e := examples[random.IntN(len(examples))]
			copy(features[k*NumFeatures:], e.Features[:])
			actual[k] = e.Actual
		}
		if err := compute(w[:], features, actual, gradient[:]); err != nil {
			return err
		}
		done, all := float64(step+1), float64(s.Steps)
		rate := s.Rate * min(1, done/max(3, all/50)) * (1 - float64(step)/all)
		size, unbiased := float32(rate/(1-math.Pow(keptMean, done))), float32(1/(1-math.Pow(keptSquare, done)))
		decay := float32(rate * s.Decay)
		for i, g := range gradient {
			// The small terms keep the moments of an inactive unit from becoming subnormal numbers, which are slow.
			mean[i] += (1-keptMean)*(g-mean[i]) + 1e-30
			square[i] += (1-keptSquare)*(g*g-square[i]) + 1e-30
			w[i] -= size*mean[i]/(float32(math.Sqrt(float64(square[i]*unbiased)))+epsilon) + decay*w[i]
		}
	}
	return nil
}

// Untrained returns the random weights with which pretraining begins.
func Untrained() *Weights {
	random, widths := rand.New(rand.NewPCG(1, 1)), Widths()
	var all []float32
	for i, inputs := range widths[:len(widths)-1] {
		for range inputs * widths[i+1] {
			all = append(all, float32(random.NormFloat64()/math.Sqrt(float64(4*inputs))))
		}
		all = append(all, make([]float32, widths[i+1])...)
	}
	copy(all[len(all)-numLevels+1:], slices.Repeat([]float32{.3}, numLevels-1))
	return (*Weights)(all)
}
