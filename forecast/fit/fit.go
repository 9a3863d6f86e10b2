// Package fit trains the weights of forecast/network and forecast/nowcast with Gorgonia, and
// computes the gradients of the nightly training. It is the only package that links Gorgonia.
package fit

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"

	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// Rows are examples. Each has a feature vector, the forecasts of the candidates, the
// residual quantiles of the bank, and the actual value. All of these are differences from
// the forecast of the bank in units of [network.Window.Scale]. Each example also has a
// weight.
type Rows struct {
	Features    []float32 // n x network.NumFeatures
	Differences []float32 // n x bank.Count, NaN where a candidate has no forecast
	Offsets     []float32 // n x levels
	Actual      []float32 // n
	Weight      []float32 // n, each above 0
}

// Len returns the number of examples.
func (r *Rows) Len() int { return len(r.Actual) }

// Append adds the examples of other rows.
func (r *Rows) Append(other *Rows) {
	r.Features = append(r.Features, other.Features...)
	r.Differences = append(r.Differences, other.Differences...)
	r.Offsets = append(r.Offsets, other.Offsets...)
	r.Actual = append(r.Actual, other.Actual...)
	r.Weight = append(r.Weight, other.Weight...)
}

// Grow makes room for n more examples at once.
func (r *Rows) Grow(n, levels int) {
	r.Features = slices.Grow(r.Features, n*network.NumFeatures)
	r.Differences = slices.Grow(r.Differences, n*bank.Count)
	r.Offsets = slices.Grow(r.Offsets, n*levels)
	r.Actual = slices.Grow(r.Actual, n)
	r.Weight = slices.Grow(r.Weight, n)
}

// Reset removes the examples, and keeps their memory.
func (r *Rows) Reset() {
	r.Features, r.Differences, r.Offsets, r.Actual, r.Weight = r.Features[:0], r.Differences[:0], r.Offsets[:0], r.Actual[:0], r.Weight[:0]
}

// Options are the options of a training. [DefaultOptions] returns values that work.
type Options struct {
	Hidden int // units of the hidden layer
	Batch  int // examples of one optimiser step
	Epochs int // passes over the examples, at most
	// LearningRate is the learning rate of Adam for a new network, and TuningRate that for
	// an existing one. Both fall to zero as a cosine.
	LearningRate, TuningRate float64
	Seeds                    int    // number of trained networks, of which the result is the mean
	Seed                     uint64 // of the first of them
	// Progress, if not nil, is called after each epoch of each network with the
	// validation loss, by one goroutine at a time.
	Progress func(epoch, epochs int, loss float64)
}

// DefaultOptions returns the options that production uses.
func DefaultOptions() Options {
	return Options{Hidden: 8, Batch: 512, Epochs: 2, LearningRate: 3e-3, TuningRate: 1e-3, Seeds: 3, Seed: 1}
}

// Result is a trained network, with its losses.
type Result struct {
	Weights *network.Weights
	// Loss is the weighted mean of the pinball loss on the validation examples, in units of
	// the mean absolute error of the bank. InitialLoss is the loss of the initial network,
	// and BankLoss that of the quantiles of the bank, on the same examples.
	Loss, InitialLoss, BankLoss float64
	Steps                       int // optimiser steps
}

// Train fits a network to the examples train. It minimises the pinball loss of the
// quantiles (Koenker and Bassett, "Regression Quantiles", 1978) with Adam, and returns the
// weights of the epoch with the least loss on the examples validate. It does so for several
// seeds, and returns the mean of their networks. New networks stand side by side in it.
// Networks from the same initial weights are near enough to each other for the mean of
// their weights. The start is the network initial or, if that is nil, one that gives the
// forecasts of the bank. Train returns the start if no epoch has a smaller loss.
//
// The same examples, options and initial weights give the same weights.
func Train(ctx context.Context, train, validate *Rows, levels []float64, initial *network.Weights, o Options) (*Result, error) {
	if train.Len() == 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "training needs at least 1 example, but has none")
	}
	res := &Result{BankLoss: Loss(nil, levels, validate), InitialLoss: Loss(initial, levels, validate)}
	seeds := max(1, o.Seeds)
	trained, steps := make([]*network.Weights, seeds), make([]int, seeds)
	var mu sync.Mutex
	epochs := 0
	done := func(loss float64) {
		mu.Lock()
		defer mu.Unlock()
		if epochs++; o.Progress != nil {
			o.Progress(epochs, seeds*o.Epochs, loss)
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for k := range seeds {
		g.Go(func() (err error) {
			trained[k], steps[k], err = train1(ctx, train, validate, levels, initial, res.InitialLoss, o, k, done)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	for _, n := range steps {
		res.Steps += n
	}
	if initial == nil {
		res.Weights = network.Join(trained...)
	} else {
		res.Weights = network.Mean(trained...)
	}
	res.Loss, res.Weights = shrink(res.Weights, initial, levels, validate)
	return res, nil
}

// train1 trains the k-th network, and returns the weights of its best epoch. These may be
// the initial ones.
func train1(ctx context.Context, train, validate *Rows, levels []float64, initial *network.Weights, least float64, o Options, k int, done func(loss float64)) (*network.Weights, int, error) {
	rng := rand.New(rand.NewPCG(o.Seed+uint64(k), 0x5e1f5ca1e))
	w, highest := initial, o.TuningRate
	if w == nil {
		w, highest = network.New(levels, o.Hidden, rng.NormFloat64), o.LearningRate
	}
	w = w.Clone()
	m, err := newMachine(w, min(o.Batch, train.Len()))
	if err != nil {
		return nil, 0, fmt.Errorf("build the training graph: %w", err)
	}
	defer m.close()
	perEpoch := train.Len() / m.batch
	order := make([]int, train.Len())
	for i := range order {
		order[i] = i
	}
	best := w.Clone()
	total, steps := perEpoch*o.Epochs, 0
	for range o.Epochs {
		rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		for b := range perEpoch {
			if err := ctx.Err(); err != nil {
				return nil, 0, err
			}
			rate := falling(highest, steps, total)
			m.load(train, order[b*m.batch:(b+1)*m.batch])
			if err := m.step(rate); err != nil {
				return nil, 0, fmt.Errorf("training step %d: %w", steps, err)
			}
			steps++
		}
		m.save(w.Parts())
		loss := Loss(w, levels, validate)
		if loss < least {
			least, best = loss, w.Clone()
		}
		done(loss)
	}
	return best, steps, nil
}

// falling returns the learning rate of a step. It falls to zero as a cosine.
func falling(highest float64, step, steps int) float64 {
	return highest * .5 * (1 + math.Cos(math.Pi*float64(step)/float64(steps)))
}

// shrink returns a network between the trained one and its start, or the bank, and its
// loss. It tries a few shares, and takes the one with the least loss on the validation
// examples. This keeps a network that has learned the right direction, but the wrong size
// of a step from too few series.
func shrink(w, initial *network.Weights, levels []float64, validate *Rows) (float64, *network.Weights) {
	if validate.Len() == 0 {
		return math.NaN(), w
	}
	if initial == nil {
		initial = w.Clone()
		for _, part := range []*network.Matrix{&initial.Direct, &initial.Bias, &initial.Output} {
			clear(part.Data)
		}
	}
	least, best := math.Inf(1), w
	for _, share := range []float32{1, .75, .5, .25, 0} {
		c := w.Clone()
		parts, towards := c.Parts(), initial.Parts()
		for i := range parts {
			for j, v := range towards[i].Data {
				parts[i].Data[j] = v + share*(parts[i].Data[j]-v)
			}
		}
		if loss := Loss(c, levels, validate); loss < least {
			least, best = loss, c
		}
	}
	return least, best
}

// lossBlock is the number of examples with a sum of their own, so that the total does not
// depend on the number of processors.
const lossBlock = 2048

// Loss is the weighted mean of the pinball loss over the examples and the levels, for the
// quantiles of a network or, if w is nil, of the bank. It is NaN without examples.
func Loss(w *network.Weights, levels []float64, r *Rows) float64 {
	n, q := r.Len(), len(levels)
	if n == 0 {
		return math.NaN()
	}
	sums := make([]float64, (n+lossBlock-1)/lossBlock)
	workers := min(runtime.GOMAXPROCS(0), len(sums))
	var wg sync.WaitGroup
	for k := range workers {
		wg.Go(func() {
			for b := k; b < len(sums); b += workers {
				sums[b] = lossOf(w, levels, r, b*lossBlock, min(n, (b+1)*lossBlock))
			}
		})
	}
	wg.Wait()
	sum, weight := 0.0, 0.0
	for _, s := range sums {
		sum += s
	}
	for _, v := range r.Weight {
		weight += float64(v)
	}
	return sum / weight / float64(q)
}

// lossOf is the weighted sum of the loss over the examples [first, last) and the levels.
func lossOf(w *network.Weights, levels []float64, r *Rows, first, last int) float64 {
	q := len(levels)
	row, offsets := make([]float64, q), make([]float64, q)
	var pass network.Pass
	if w != nil {
		pass.Load(w)
	}
	sum := 0.0
	for i := first; i < last; i++ {
		for j, v := range r.Offsets[i*q : (i+1)*q] {
			offsets[j] = float64(v)
		}
		copy(row, offsets)
		if w != nil {
			x := r.Features[i*network.NumFeatures : (i+1)*network.NumFeatures]
			network.Quantiles(pass.Forward(x), x, r.Differences[i*bank.Count:(i+1)*bank.Count], levels, offsets, row)
		}
		y, loss := float64(r.Actual[i]), 0.0
		for j, l := range levels {
			e := y - row[j]
			loss += max(l*e, (l-1)*e)
		}
		sum += float64(r.Weight[i]) * loss
	}
	return sum
}

// weightDecay moves the weights towards zero, or towards the initial ones, by this share of
// the learning rate in each step (Loshchilov and Hutter, "Decoupled Weight Decay
// Regularization", 2019). So weights change only if the examples need it.
const weightDecay = 0.1

// machine is the static graph of one training step: the network, its loss and
// its gradients, for a fixed number of examples. An example is a column, and all
// matrices of the network are transposed, so that the innermost loop of each product
// goes over the examples, not over the few outputs.
type machine struct {
	batch, q int
	levels   []float64
	graph    *gorgonia.ExprGraph
	results  gorgonia.Nodes // the nodes that a step uses
	vm       gorgonia.VM
	output   *gorgonia.Node
	inputs   []input
	weights  gorgonia.Nodes
	home     [][]float32 // the target of the weight decay
	decay    float64     // see weightDecay
	clips    bool        // whether a gradient is cut at four times its usual size
	adam     []moments
	steps    int
	offsets  []float64 // of one example
}

// input is a matrix with new values for each step. Each example is a column.
type input struct {
	node  *gorgonia.Node
	value *tensor.Dense
	data  []float32
}

// The inputs, by index.
const (
	inFeatures = iota
	inPrior    // logarithms of the bank's weights
	inDifferences
	inLower // offsets from the median's, of the levels below it
	inUpper // of the others
	inSpread
	inActual
	inWeight
)

// builder makes nodes and remembers the first error.
type builder struct {
	graph *gorgonia.ExprGraph
	err   error
}

func (b *builder) keep(n *gorgonia.Node, err error) *gorgonia.Node {
	if b.err == nil {
		b.err = err
	}
	return n
}

func (b *builder) two(op func(a, b *gorgonia.Node) (*gorgonia.Node, error), x, y *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	return b.keep(op(x, y))
}

func (b *builder) one(op func(*gorgonia.Node) (*gorgonia.Node, error), x *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	return b.keep(op(x))
}

func (b *builder) mul(x, y *gorgonia.Node) *gorgonia.Node { return b.two(gorgonia.Mul, x, y) }
func (b *builder) add(x, y *gorgonia.Node) *gorgonia.Node { return b.two(gorgonia.Add, x, y) }
func (b *builder) times(x, y *gorgonia.Node) *gorgonia.Node {
	return b.two(func(x, y *gorgonia.Node) (*gorgonia.Node, error) { return gorgonia.HadamardProd(x, y) }, x, y)
}
func (b *builder) over(x, y *gorgonia.Node) *gorgonia.Node {
	return b.two(func(x, y *gorgonia.Node) (*gorgonia.Node, error) { return gorgonia.HadamardDiv(x, y) }, x, y)
}

// matrix makes a node with the values given.
func (b *builder) matrix(name string, rows, cols int, data []float32) (*gorgonia.Node, *tensor.Dense) {
	value := tensor.New(tensor.WithShape(rows, cols), tensor.WithBacking(data))
	return gorgonia.NewMatrix(b.graph, tensor.Float32, gorgonia.WithShape(rows, cols), gorgonia.WithName(name), gorgonia.WithValue(value)), value
}

func (b *builder) constant(name string, rows, cols int, value func(i, j int) float32) *gorgonia.Node {
	data := make([]float32, rows*cols)
	for i := range rows {
		for j := range cols {
			data[i*cols+j] = value(i, j)
		}
	}
	n, _ := b.matrix(name, rows, cols, data)
	return n
}

func one(int, int) float32 { return 1 }

func oneIf(b bool) float32 {
	if b {
		return 1
	}
	return 0
}

// building is locked while a graph is built, because all graphs share the constants of
// Gorgonia, and the differentiation writes to them.
var building sync.Mutex

func newMachine(w *network.Weights, batch int) (*machine, error) {
	building.Lock()
	defer building.Unlock()
	q := len(w.Levels)
	m := &machine{batch: batch, q: q, levels: w.Levels, graph: gorgonia.NewGraph(), offsets: make([]float64, q), decay: weightDecay}
	b := &builder{graph: m.graph}
	for _, in := range []struct {
		name string
		rows int
	}{
		{"features", network.NumFeatures}, {"prior", bank.Count}, {"differences", bank.Count},
		{"lower", q}, {"upper", q}, {"spread", 1}, {"actual", q}, {"weight", q},
	} {
		m.input(b, in.name, in.rows)
	}
	in := func(k int) *gorgonia.Node { return m.inputs[k].node }
	parts := map[string]*gorgonia.Node{}
	for _, p := range w.Parts() {
		parts[p.Name] = m.learn(b, p)
	}

	// A bias is a product with a row of ones, and a row becomes a matrix as a product with
	// a column of ones. These are plain matrix products in both directions, and need no
	// broadcast. Rows are selected in the same way, with a matrix of zeros and ones.
	ones := b.constant("ones", 1, batch, one)
	overCandidates, overLevels := b.constant("over candidates", 1, bank.Count, one), b.constant("over levels", q, 1, one)
	pick := func(name string, rows, first int) *gorgonia.Node {
		return b.constant(name, rows, network.NumOutputs, func(i, j int) float32 { return oneIf(j == first+i) })
	}
	hidden := b.one(gorgonia.Rectify, b.add(b.mul(parts["hidden"], in(inFeatures)), b.mul(parts["hidden-bias"], ones)))
	z := b.add(b.add(b.mul(parts["direct"], in(inFeatures)), b.mul(parts["bias"], ones)), b.mul(parts["output"], hidden))
	// The weighted mean of the candidates: weights are proportional to these powers.
	power := b.one(gorgonia.Exp, b.add(b.mul(pick("gates", bank.Count, 0), z), in(inPrior)))
	point := b.over(b.mul(overCandidates, b.times(power, in(inDifferences))), b.mul(overCandidates, power))
	point = b.add(point, b.times(in(inSpread), b.mul(pick("shift", 1, bank.Count+2), z)))
	lower := b.mul(overLevels, b.one(gorgonia.Exp, b.mul(pick("below", 1, bank.Count), z)))
	upper := b.mul(overLevels, b.one(gorgonia.Exp, b.mul(pick("above", 1, bank.Count+1), z)))
	m.output = b.add(b.mul(overLevels, point), b.add(b.times(in(inLower), lower), b.times(in(inUpper), upper)))
	return m, m.minimize(b, in(inActual), in(inWeight))
}

// input adds an input with a number of values for each example.
func (m *machine) input(b *builder, name string, rows int) *gorgonia.Node {
	data := make([]float32, rows*m.batch)
	node, value := b.matrix(name, rows, m.batch, data)
	m.inputs = append(m.inputs, input{node, value, data})
	return node
}

// learn adds a matrix that the steps change.
func (m *machine) learn(b *builder, p network.Part) *gorgonia.Node {
	data := make([]float32, len(p.Data))
	transpose(data, p.Data, p.Rows, p.Cols)
	n, _ := b.matrix(p.Name, p.Cols, p.Rows, data)
	m.weights = append(m.weights, n)
	m.home = append(m.home, slices.Clone(data))
	return n
}

// minimize completes the graph with the weighted loss of the output, and its gradients.
func (m *machine) minimize(b *builder, actual, weight *gorgonia.Node) error {
	// Pinball loss of e = actual - quantile: 0.5|e| + (tau-0.5) e.
	tau := b.constant("tau", m.q, m.batch, func(i, _ int) float32 { return float32(m.levels[i] - .5) })
	half := b.constant("half", m.q, m.batch, func(int, int) float32 { return .5 })
	e := b.two(gorgonia.Sub, actual, m.output)
	loss := b.times(weight, b.add(b.times(half, b.one(gorgonia.Abs, e)), b.times(tau, e)))
	mean := b.one(func(n *gorgonia.Node) (*gorgonia.Node, error) { return gorgonia.Mean(n) }, loss)
	if b.err != nil {
		return b.err
	}
	gradients, err := gorgonia.Grad(mean, m.weights...)
	if err != nil {
		return err
	}
	m.results = append(gradients, mean)
	m.restart()
	for _, h := range m.home {
		m.adam = append(m.adam, moments{make([]float32, len(h)), make([]float32, len(h))})
	}
	return nil
}

// restart makes the machine for the current graph, with only those nodes that the results
// need. Gorgonia also differentiates with respect to inputs such as the features, and the
// machine leaves that out.
func (m *machine) restart() {
	m.vm = gorgonia.NewTapeMachine(m.graph.SubgraphRoots(m.results...), gorgonia.BindDualValues(m.weights...))
}

// transpose writes a matrix of rows by cols to a matrix of cols by rows.
func transpose(to, from []float32, rows, cols int) {
	for i := range rows {
		for j := range cols {
			to[j*rows+i] = from[i*cols+j]
		}
	}
}

// The bound keeps a single outlier from dominating the gradient of its batch.
const farOut = 30

// tile is the number of examples that are copied together. Their part of a row fills one
// cache line.
const tile = 16

// load copies the examples of the given indices into the graph's inputs.
func (m *machine) load(r *Rows, index []int) {
	for first := 0; first < len(index); first += tile {
		m.loadTile(r, first, index[first:min(len(index), first+tile)])
	}
}

// loadTile is load for the columns from the first on.
func (m *machine) loadTile(r *Rows, first int, index []int) {
	f, c, q := network.NumFeatures, bank.Count, m.q
	row := func(input, j int) []float32 { return m.inputs[input].data[j*m.batch+first:][:len(index)] }
	for j := range f {
		to := row(inFeatures, j)
		for i, k := range index {
			to[i] = r.Features[k*f+j]
		}
	}
	for j := range c {
		prior, difference := row(inPrior, j), row(inDifferences, j)
		for i, k := range index {
			d, p := r.Differences[k*c+j], network.Prior(r.Features[k*f+j])
			if d != d { // without a weight
				d, p = 0, network.Excluded
			}
			prior[i], difference[i] = p, max(-farOut, min(farOut, d))
		}
	}
	var middles [tile]float64
	spread := row(inSpread, 0)
	for i, k := range index {
		for j, v := range r.Offsets[k*q : (k+1)*q] {
			m.offsets[j] = float64(v)
		}
		middle, s := network.Center(m.levels, m.offsets)
		middles[i], spread[i] = middle, float32(s)
	}
	for j, l := range m.levels {
		side, other := row(inLower, j), row(inUpper, j)
		if l >= .5 {
			side, other = other, side
		}
		clear(other)
		actual, weight := row(inActual, j), row(inWeight, j)
		for i, k := range index {
			side[i] = float32(float64(r.Offsets[k*q+j]) - middles[i])
			actual[i] = max(-farOut, min(farOut, r.Actual[k]-float32(middles[i])))
			weight[i] = r.Weight[k]
		}
	}
}

// run computes the graph for the loaded examples, forwards and backwards.
func (m *machine) run() error {
	for _, in := range m.inputs {
		if err := gorgonia.Let(in.node, in.value); err != nil {
			return err
		}
	}
	return m.vm.RunAll()
}

// moments are Adam's running means of a gradient and of its square.
type moments struct{ mean, square []float32 }

// step runs the graph and applies Adam (Kingma and Ba, "Adam: A Method for
// Stochastic Optimization", 2015).
func (m *machine) step(rate float64) error {
	if err := m.run(); err != nil {
		return err
	}
	m.steps++
	const beta1, beta2, epsilon = .9, .999, 1e-8
	c1, c2 := 1-math.Pow(beta1, float64(m.steps)), 1-math.Pow(beta2, float64(m.steps))
	scale, root := float32(rate/c1), float32(1/c2)
	for k, n := range m.weights {
		value, err := n.Grad()
		if err != nil {
			return err
		}
		grad, w, a := value.Data().([]float32), n.Value().Data().([]float32), m.adam[k]
		for i, g := range grad {
			if g-g != 0 {
				return schemas.Errorf(schemas.CodeInvalidData, "gradient %d of %s must be finite, but is %v", i, n.Name(), g)
			}
			if most := 16*a.square[i]*root + epsilon; m.clips && g*g > most {
				g = float32(math.Copysign(math.Sqrt(float64(most)), float64(g)))
			}
			a.mean[i] += (1 - beta1) * (g - a.mean[i])
			a.square[i] += (1 - beta2) * (g*g - a.square[i])
			w[i] -= scale*a.mean[i]/(float32(math.Sqrt(float64(a.square[i]*root)))+epsilon) + float32(rate*m.decay)*(w[i]-m.home[k][i])
			grad[i] = 0
		}
	}
	m.vm.Reset()
	return nil
}

// save copies the weights of the graph into the matrices of a network.
func (m *machine) save(parts []network.Part) {
	for i, p := range parts {
		transpose(p.Data, m.weights[i].Value().Data().([]float32), p.Cols, p.Rows)
	}
}

func (m *machine) close() { _ = m.vm.Close() }
