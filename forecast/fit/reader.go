package fit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"

	"gorgonia.org/gorgonia"

	"github.com/self-scaling/self-scaling/forecast/internal/reader"
	"github.com/self-scaling/self-scaling/schemas"
)

// example is one step of one window.
type example struct {
	reader.Input
	actual, weight float32
}

// Lessons are examples for the network that reads the series itself. The zero value has none.
type Lessons struct {
	// groups has the steps of the next hours of a window, or the later ones.
	groups [][]example
}

// Add adds some steps of the day from an index of a series of quarter hours on. Draft is the forecast of
// that day by package network. A window that cannot be read, or that lacks values, adds nothing.
func (l *Lessons) Add(y []float64, at int, draft *schemas.Forecast) {
	if at < 0 || at+reader.Day > len(y) || draft.Steps() < reader.Day || len(draft.Levels) != reader.NumLevels {
		return
	}
	r := reader.Read(y[:at], reader.Day, reader.Day)
	if r == nil {
		return
	}
	rng := rand.New(rand.NewPCG(1, uint64(len(l.groups))))
	for _, edges := range [][]int{{0, 1, 2, 3, 4, 10}, {8, 20, 35, 50, 65, 80, reader.Day}} {
		group := make([]example, 0, len(edges)-1)
		for i, to := range edges[1:] {
			step := edges[i] + rng.IntN(to-edges[i])
			if row := draft.Row(step); !reader.Certain(row) && y[at+step] >= 0 {
				x := example{actual: r.Encode(y[at+step], row)}
				r.Load(&x.Input, step, row)
				group = append(group, x)
			}
		}
		if len(group) > 0 {
			l.groups = append(l.groups, group)
		}
	}
}

// weigh lets a group count for the less, the larger its loss is. So a tenth less error is worth about
// the same in a calm window as in a wild one.
func (l *Lessons) weigh(w *reader.Weights) {
	levels := schemas.DefaultLevels()
	for _, group := range l.groups {
		var loss, width float32
		for i := range group {
			q := w.Forecast(&group[i].Input)
			for j, level := range levels {
				e := group[i].actual - q[j]
				loss += (max(0, -e) + float32(level)*e) / reader.NumLevels
			}
			width += q[2*reader.Median] - q[0]
		}
		// The width is known beforehand. By the loss alone, surprises would count for too little.
		for i := range group {
			group[i].weight = 1 / (.02 + (loss+width/8)/float32(len(group)))
		}
	}
}

// Train trains a new network for a number of steps, and returns it as a safetensors file. The same
// lessons and steps give the same bytes.
func (l *Lessons) Train(ctx context.Context, steps int) ([]byte, error) {
	const batch, highestRate, warmUp = 240, 4e-3, 200
	if len(l.groups) == 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "training needs at least 1 example, but has none")
	}
	rng := rand.New(rand.NewPCG(1, 0x5e1f5ca1e))
	w := reader.New(rng.NormFloat64)
	m, err := newReaderMachine(w, batch)
	if err != nil {
		return nil, fmt.Errorf("build the training graph: %w", err)
	}
	defer m.close()
	for step := range steps {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if step == 0 || step == steps/8 || step == steps/2 {
			m.save(w.Parts())
			l.weigh(w)
		}
		m.clips = step > warmUp
		for i := range batch {
			group := l.groups[rng.IntN(len(l.groups))]
			m.loadLesson(i, &group[rng.IntN(len(group))])
		}
		if err := m.step(falling(highestRate, step, steps) * min(1, float64(step+1)/warmUp)); err != nil {
			return nil, fmt.Errorf("training step %d: %w", step, err)
		}
	}
	m.save(w.Parts())
	return w.Encode()
}

// loadLesson fills a column of the inputs, in the order in which the machine has made them.
func (m *machine) loadLesson(column int, x *example) {
	inputs := m.inputs
	put := func(less float32, values ...float32) {
		for j, v := range values {
			inputs[0].data[j*m.batch+column] = v - less
		}
		inputs = inputs[1:]
	}
	put(0, x.Features[:]...)
	for k := range x.Marks {
		put(x.Marks[k][reader.NumChoices-1], x.Marks[k][:]...)
	}
	put(0, x.Choices[:]...)
	for k := range x.Shifts {
		put(0, x.Shifts[k][:]...)
	}
	put(0, x.Gap)
	put(0, x.actual)
	put(0, x.weight)
}

func newReaderMachine(w *reader.Weights, batch int) (*machine, error) {
	building.Lock()
	defer building.Unlock()
	const q, choices = reader.NumLevels, reader.NumChoices
	m := &machine{batch: batch, q: q, levels: schemas.DefaultLevels(), graph: gorgonia.NewGraph(), decay: weightDecay / 2}
	b := &builder{graph: m.graph}
	parts, ones := w.Parts(), b.constant("ones", 1, batch, one)
	z := m.input(b, "features", reader.NumFeatures)
	var out [len(w)]*gorgonia.Node
	for l := range w {
		if out[l] = b.add(b.mul(m.learn(b, parts[2*l]), z), b.mul(m.learn(b, parts[2*l+1]), ones)); l <= reader.Second {
			z = b.one(gorgonia.Rectify, out[l])
		}
	}
	// plus adds an input for each output of a layer, times that output.
	plus := func(sum *gorgonia.Node, layer int) *gorgonia.Node {
		for k := range w[layer].Cols {
			name := parts[2*layer].Name + strconv.Itoa(k)
			pick := b.constant("pick "+name, choices, w[layer].Cols, func(_, j int) float32 { return oneIf(j == k) })
			sum = b.add(sum, b.times(m.input(b, name, choices), b.mul(pick, out[layer])))
		}
		return sum
	}
	bounded := func(z *gorgonia.Node, rows int, bound float32) *gorgonia.Node {
		most := b.constant(fmt.Sprint("bound ", bound), rows, batch, func(int, int) float32 { return bound })
		return b.one(gorgonia.Exp, b.over(b.times(most, z), b.add(most, b.one(gorgonia.Abs, z))))
	}
	power := bounded(plus(out[reader.Trust], reader.Heed), choices, reader.MostTrust)
	values := plus(m.input(b, "choices", choices), reader.Keep)
	overChoices, overLevels := b.constant("over choices", 1, choices, one), b.constant("over levels", q, 1, one)
	median := b.over(b.mul(overChoices, b.times(power, values)), b.mul(overChoices, power))
	gaps := b.constant("gaps", q, q-1, func(i, j int) float32 { return oneIf(j < i) - oneIf(j < reader.Median) })
	each := func(name string) *gorgonia.Node { return b.mul(overLevels, m.input(b, name, 1)) }
	m.output = b.add(b.mul(overLevels, median), b.times(each("gap"), b.mul(gaps, bounded(out[reader.Widen], q-1, reader.MostWiden))))
	return m, m.minimize(b, each("actual"), each("weight"))
}
