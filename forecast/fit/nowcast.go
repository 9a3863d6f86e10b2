package fit

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	"gorgonia.org/gorgonia"

	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

// Minute is an example for a nowcast: the features of a [nowcast.Input], and the usage that
// followed, encoded by the same input.
type Minute struct {
	Features [nowcast.NumFeatures]float32
	Actual   float32
}

// Nowcast trains a new network of package nowcast for a number of steps, each with examples that
// are drawn at random. The same examples and steps give the same weights.
func Nowcast(ctx context.Context, examples []Minute, steps int) (*nowcast.Weights, error) {
	const batch, highestRate = 512, 4e-3
	if len(examples) == 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "training needs at least 1 example, but has none")
	}
	rng := rand.New(rand.NewPCG(1, 0x5e1f5ca1e))
	w := nowcast.New(rng.NormFloat64)
	m, err := newNowcastMachine(w.Parts(), batch)
	if err != nil {
		return nil, fmt.Errorf("build the training graph: %w", err)
	}
	defer m.close()
	features, actual := m.inputs[0].data, m.inputs[1].data
	for step := range steps {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		for i := range batch {
			e := &examples[rng.IntN(len(examples))]
			for j, v := range e.Features {
				features[j*batch+i] = v
			}
			for j := range nowcast.NumLevels {
				actual[j*batch+i] = e.Actual
			}
		}
		if err := m.step(falling(highestRate, step, steps)); err != nil {
			return nil, fmt.Errorf("training step %d: %w", step, err)
		}
	}
	m.save(w.Parts())
	return w, nil
}

// newNowcastMachine takes the weights and the bias of each layer.
func newNowcastMachine(parts []network.Part, batch int) (*machine, error) {
	building.Lock()
	defer building.Unlock()
	const q = nowcast.NumLevels
	levels := nowcast.Levels()
	m := &machine{batch: batch, q: q, levels: levels[:], graph: gorgonia.NewGraph(), decay: weightDecay / 5}
	b := &builder{graph: m.graph}
	z, actual := m.input(b, "features", parts[0].Rows), m.input(b, "actual", q)
	ones := b.constant("ones", 1, batch, one)
	for i := range len(parts) / 2 {
		if i > 0 {
			z = b.one(gorgonia.Rectify, z)
		}
		z = b.add(b.mul(m.learn(b, parts[2*i]), z), b.mul(m.learn(b, parts[2*i+1]), ones))
	}
	median := b.constant("median", q, q, func(_, j int) float32 { return oneIf(j == 0) })
	distances := b.constant("distances", q, q, func(i, j int) float32 { return oneIf(0 < j && j <= i) })
	m.output = b.add(b.mul(median, z), b.mul(distances, b.one(gorgonia.Abs, z)))
	// The loss of a high level is small, but floors are made from these levels.
	weight := b.constant("weight", q, batch, func(i, _ int) float32 { return float32(1 / math.Sqrt(1-levels[i])) })
	return m, m.minimize(b, actual, weight)
}
