package fit

import (
	"fmt"

	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

// Gradient differentiates the loss of a network that has the outputs and the loss of [Nowcast], and layers of
// any width. The caller draws the examples and changes the weights. It is not safe for concurrent use.
type Gradient struct {
	machine  *machine
	parts    []network.Part
	features int
	weights  int
}

// NewGradient builds the graph for batches of some examples. Widths has the lengths of the input, of each
// hidden layer and of the output. Close the result after use.
func NewGradient(widths []int, batch int) (*Gradient, error) {
	if len(widths) < 2 || widths[len(widths)-1] != nowcast.NumLevels || batch < 2 {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "a network needs an input, %d outputs and batches of at least 2, but has the widths %v and batches of %d", nowcast.NumLevels, widths, batch)
	}
	g := &Gradient{features: widths[0]}
	for i, outputs := range widths[1:] {
		weights, bias := network.NewMatrix(widths[i], outputs), network.NewMatrix(1, outputs)
		g.parts = append(g.parts, network.Part{Name: fmt.Sprint("weights-", i), Matrix: &weights}, network.Part{Name: fmt.Sprint("bias-", i), Matrix: &bias})
		g.weights += (widths[i] + 1) * outputs
	}
	var err error
	if g.machine, err = newNowcastMachine(g.parts, batch); err != nil {
		return nil, fmt.Errorf("build the training graph: %w", err)
	}
	return g, nil
}

// Compute fills gradient for some weights. Both have the layers one after the other, each with a row for
// every input and then one for the bias. Features has a row for each example of a batch, and actual a value.
func (g *Gradient) Compute(weights, features, actual, gradient []float32) error {
	m := g.machine
	if len(weights) != g.weights || len(gradient) != g.weights || len(actual) != m.batch || len(features) != m.batch*g.features {
		return schemas.Errorf(schemas.CodeInvalidData, "the graph is for %d weights and %d examples of %d features, but got %d weights, %d derivatives, %d examples and %d features in all",
			g.weights, m.batch, g.features, len(weights), len(gradient), len(actual), len(features))
	}
	for i, p := range g.parts {
		transpose(m.weights[i].Value().Data().([]float32), weights, p.Rows, p.Cols)
		weights = weights[len(p.Data):]
	}
	transpose(m.inputs[0].data, features, m.batch, g.features)
	for level := range m.q {
		copy(m.inputs[1].data[level*m.batch:], actual)
	}
	defer m.vm.Reset()
	if err := m.run(); err != nil {
		return err
	}
	for i, p := range g.parts {
		value, err := m.weights[i].Grad()
		if err != nil {
			return err
		}
		derivatives := value.Data().([]float32)
		transpose(gradient, derivatives, p.Cols, p.Rows)
		clear(derivatives)
		gradient = gradient[len(p.Data):]
	}
	return nil
}

// Close frees the graph.
func (g *Gradient) Close() { g.machine.close() }
