// Package network corrects the weights of package bank with a small neural network, which
// is the same for all series. Its inputs are the forecasts of the candidates, their latest
// errors and the shape of the last days. Its outputs are the weights of the candidates,
// which add up to 1, two factors for the spread of the quantiles, and a shift. So its
// forecast always lies among those of the candidates (Montero-Manso et al., "FFORMA:
// Feature-based forecast model averaging", 2020, weigh whole methods in this manner). A
// network of zeros gives the forecast of the bank itself.
//
// This package holds the features and the forward pass and needs no tensor library.
// Package fit trains the weights with Gorgonia.
package network

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/nlpodyssey/safetensors"

	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/internal/vector"
	"github.com/self-scaling/self-scaling/schemas"
)

// FeatureSet names the meaning of the inputs and outputs. [Decode] converts the weights of
// the feature sets that were released before.
const FeatureSet = "bank-gate-3"

// NumOutputs is the length of an output. It holds, for each candidate, an addition to the
// logarithm of the weight from the bank, then the logarithms of the factors for the spread
// below and above the median, and the shift.
const NumOutputs = bank.Count + 3

// Matrix is row-major.
type Matrix struct {
	Rows, Cols int
	Data       []float32
}

// NewMatrix returns a matrix of zeros.
func NewMatrix(rows, cols int) Matrix { return Matrix{rows, cols, make([]float32, rows*cols)} }

// Weights are the weights of a trained network. The inputs lead to the outputs both
// directly and through a layer of rectified units:
//
//	output = x Direct + Bias + rectify(x Hidden + HiddenBias) Output
type Weights struct {
	Levels     []float64
	Direct     Matrix // NumFeatures x NumOutputs
	Bias       Matrix // 1 x NumOutputs
	Hidden     Matrix // NumFeatures x units
	HiddenBias Matrix // 1 x units
	Output     Matrix // units x NumOutputs
}

// New returns weights of zeros, with the given number of hidden units. The weights into
// these units are drawn from a seeded source (He et al., "Delving Deep into Rectifiers",
// 2015). Those out of them are 0.
func New(levels []float64, hidden int, normal func() float64) *Weights {
	w := &Weights{
		Levels: slices.Clone(levels), Direct: NewMatrix(NumFeatures, NumOutputs), Bias: NewMatrix(1, NumOutputs),
		Hidden: NewMatrix(NumFeatures, hidden), HiddenBias: NewMatrix(1, hidden), Output: NewMatrix(hidden, NumOutputs),
	}
	for i := range w.Hidden.Data {
		w.Hidden.Data[i] = float32(normal() * math.Sqrt(2/float64(NumFeatures)))
	}
	return w
}

// Parts returns the matrices by name, in a fixed order.
func (w *Weights) Parts() []Part {
	return []Part{
		{"direct", &w.Direct}, {"bias", &w.Bias}, {"hidden", &w.Hidden}, {"hidden-bias", &w.HiddenBias}, {"output", &w.Output},
	}
}

// Part is one matrix of a network.
type Part struct {
	Name string
	*Matrix
}

// Clone returns a deep copy.
func (w *Weights) Clone() *Weights {
	out := *w
	out.Levels = slices.Clone(w.Levels)
	for _, p := range out.Parts() {
		p.Data = slices.Clone(p.Data)
	}
	return &out
}

// Join returns the network whose output is the mean of the outputs of the given ones, which
// must have the same levels. It has the mean of the direct weights, and all hidden units
// side by side.
func Join(all ...*Weights) *Weights {
	units := 0
	for _, w := range all {
		units += w.Hidden.Cols
	}
	share := 1 / float32(len(all))
	out := New(all[0].Levels, units, func() float64 { return 0 })
	first := 0
	for _, w := range all {
		for i, v := range w.Direct.Data {
			out.Direct.Data[i] += share * v
		}
		for i, v := range w.Bias.Data {
			out.Bias.Data[i] += share * v
		}
		n := w.Hidden.Cols
		for i := range NumFeatures {
			copy(out.Hidden.Data[i*units+first:], w.Hidden.Data[i*n:(i+1)*n])
		}
		copy(out.HiddenBias.Data[first:], w.HiddenBias.Data)
		for i, v := range w.Output.Data {
			out.Output.Data[first*NumOutputs+i] = share * v
		}
		first += n
	}
	return out
}

// Mean returns the network whose weights are the means of those of the given ones, which
// must have the same shape.
func Mean(all ...*Weights) *Weights {
	out := all[0].Clone()
	for i, p := range out.Parts() {
		for j := range p.Data {
			sum := 0.0
			for _, w := range all {
				sum += float64(w.Parts()[i].Data[j])
			}
			p.Data[j] = float32(sum / float64(len(all)))
		}
	}
	return out
}

// Pass computes the outputs of a network, and reuses its memory for the next network.
type Pass struct {
	weights     *Weights
	shared, sum []float32 // of the outputs, and behind them of the hidden units
	active      []int     // hidden units above 0
}

// Load sets the network. The caller must not change it while outputs are computed.
func (p *Pass) Load(w *Weights) {
	units := NumOutputs + w.Hidden.Cols
	p.weights = w
	p.shared = slices.Grow(p.shared[:0], units)[:units]
	p.sum = slices.Grow(p.sum[:0], units)[:units]
}

// Forward computes the output (NumOutputs values) of one feature vector. The next
// call overwrites it.
func (p *Pass) Forward(x []float32) []float32 {
	p.begin(x[:numOfBand])
	return p.finish(x[numOfBand:])
}

// begin computes the part that the steps of a band share.
func (p *Pass) begin(x []float32) {
	copy(p.shared, p.weights.Bias.Data)
	copy(p.shared[NumOutputs:], p.weights.HiddenBias.Data)
	vector.Multiply(x, p.weights.Direct.Data, p.shared[:NumOutputs])
	vector.Multiply(x, p.weights.Hidden.Data, p.shared[NumOutputs:])
}

// finish computes the output from the shared part and the features of a step.
func (p *Pass) finish(x []float32) []float32 {
	copy(p.sum, p.shared)
	out, hidden := p.sum[:NumOutputs], p.sum[NumOutputs:]
	vector.Multiply(x, p.weights.Direct.Data[numOfBand*len(out):], out)
	vector.Multiply(x, p.weights.Hidden.Data[numOfBand*len(hidden):], hidden)
	p.active = p.active[:0]
	for i, v := range hidden {
		if !(v <= 0) {
			p.active = append(p.active, i)
		}
	}
	active, m, n := p.active, p.weights.Output.Data, len(out)
	for ; len(active) >= 4; active = active[4:] {
		a, b, c, d := active[0], active[1], active[2], active[3]
		for j := range out {
			out[j] += (hidden[a]*m[a*n+j] + hidden[b]*m[b*n+j]) + (hidden[c]*m[c*n+j] + hidden[d]*m[d*n+j])
		}
	}
	for _, i := range active {
		for j := range out {
			out[j] += hidden[i] * m[i*n+j]
		}
	}
	return out
}

// Validate returns an error if the weights have another shape or are not finite.
func (w *Weights) Validate() error { return w.validate(NumFeatures, NumOutputs) }

func (w *Weights) validate(features, outputs int) error {
	units := w.Hidden.Cols
	for i, shape := range [][2]int{{features, outputs}, {1, outputs}, {features, units}, {1, units}, {units, outputs}} {
		if err := w.Parts()[i].Validate(shape[0], shape[1]); err != nil {
			return err
		}
	}
	return nil
}

// Validate returns an error if the matrix has another shape or is not finite.
func (p Part) Validate(rows, cols int) error {
	if p.Rows != rows || p.Cols != cols || len(p.Data) != p.Rows*p.Cols {
		return schemas.Errorf(schemas.CodeInvalidData, "network part %q must be %d x %d, but is %d x %d with %d values", p.Name, rows, cols, p.Rows, p.Cols, len(p.Data))
	}
	for _, v := range p.Data {
		if v-v != 0 {
			return schemas.Errorf(schemas.CodeInvalidData, "network part %q must have finite weights, but has %v", p.Name, v)
		}
	}
	return nil
}

// tensor is one array of a safetensors file.
type tensor struct {
	shape []uint64
	data  []byte
}

func (t tensor) DType() safetensors.DType { return safetensors.F32 }
func (t tensor) Shape() []uint64          { return t.shape }
func (t tensor) Data() []byte             { return t.data }
func (t tensor) DataLen() uint64          { return uint64(len(t.data)) }

func float32Bytes(v []float32) []byte {
	var b bytes.Buffer
	b.Grow(4 * len(v))
	_ = binary.Write(&b, binary.LittleEndian, v) // a bytes.Buffer takes every write
	return b.Bytes()
}

// Encode writes the weights as a safetensors file. Equal weights give equal
// bytes.
func (w *Weights) Encode() ([]byte, error) { return EncodeParts(FeatureSet, w.Levels, w.Parts()) }

// EncodeParts writes the matrices of any network as a safetensors file, with the name of its
// features and the levels of its quantiles.
func EncodeParts(featureSet string, of []float64, parts []Part) ([]byte, error) {
	data := map[string]tensor{}
	for _, p := range parts {
		data[p.Name] = tensor{[]uint64{uint64(p.Rows), uint64(p.Cols)}, float32Bytes(p.Data)}
	}
	levels := make([]string, len(of))
	for i, l := range of {
		levels[i] = strconv.FormatFloat(l, 'g', -1, 64)
	}
	// There is one entry only, because the library writes the entries in the order of a
	// map.
	return safetensors.Serialize(data, map[string]string{"self-scaling": featureSet + ";" + strings.Join(levels, ",")})
}

// Decode reads the output of [Weights.Encode]. For other data, it returns an error with the
// code invalid_data.
func Decode(data []byte) (*Weights, error) {
	w := &Weights{}
	var err error
	if w.Levels, err = DecodeParts(data, FeatureSet, w.Parts()); err != nil {
		if earlier, ok := decodeEarlier(data); ok {
			return earlier, nil
		}
		return nil, err
	}
	return w, w.Validate()
}

// DecodeParts reads the output of [EncodeParts] into matrices, and returns the levels.
func DecodeParts(data []byte, featureSet string, parts []Part) (levels []float64, err error) {
	n, meta, err := safetensors.ReadMetadata(data)
	if err != nil || n > uint64(len(data)) {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "network weights must be a safetensors file: %v", err)
	}
	file, err := safetensors.Deserialize(data)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "network weights must be a safetensors file: %w", err)
	}
	set, list, _ := strings.Cut(meta.Metadata()["self-scaling"], ";")
	if set != featureSet {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "network weights must be for the features %q, but are for %q", featureSet, set)
	}
	for _, s := range strings.Split(list, ",") {
		l, err := strconv.ParseFloat(s, 64)
		if err != nil || !(l > 0 && l < 1) {
			return nil, schemas.Errorf(schemas.CodeInvalidData, "network weights: levels must be between 0 and 1, but one is %q", s)
		}
		levels = append(levels, l)
	}
	for _, p := range parts {
		t, ok := file.Tensor(p.Name)
		if !ok || t.DType() != safetensors.F32 || len(t.Shape()) != 2 || t.Shape()[0] > maxSide || t.Shape()[1] > maxSide {
			return nil, schemas.Errorf(schemas.CodeInvalidData, "network weights: %q must be a float32 matrix of at most %d x %d", p.Name, maxSide, maxSide)
		}
		p.Rows, p.Cols, p.Data = int(t.Shape()[0]), int(t.Shape()[1]), floats(t.Data())
	}
	return levels, nil
}

// maxSide is the largest side of a matrix in a file.
const maxSide = 1 << 12

func floats(b []byte) []float32 {
	v := make([]float32, len(b)/4)
	for i := range v {
		v[i] = math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:]))
	}
	return v
}
