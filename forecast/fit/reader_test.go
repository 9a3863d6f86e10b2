package fit

import (
	"bytes"
	"math"
	"testing"

	"gorgonia.org/gorgonia"

	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/internal/reader"
	"github.com/self-scaling/self-scaling/forecast/pretrained/madeup"
	"github.com/self-scaling/self-scaling/schemas"
)

func someLessons() *Lessons {
	const at = 9 * reader.Day
	var l Lessons
	y := madeup.Usage(1, 10)
	draft, _ := bank.SeasonalNaive(&schemas.Series{Resource: schemas.Memory, Step: schemas.DefaultStep, Mean: y}, reader.Day, at, reader.Day, schemas.DefaultLevels())
	l.Add(y, at, draft)
	return &l
}

func TestTheReaderIsTrainedAsItIsServed(t *testing.T) {
	group := someLessons().groups[1]
	m, err := newReaderMachine(reader.Shipped(), len(group))
	if err != nil {
		t.Fatal(err)
	}
	defer m.close()
	var output gorgonia.Value
	m.results = append(m.results, gorgonia.Read(m.output, &output))
	m.restart()
	for i := range group {
		m.loadLesson(i, &group[i])
	}
	if err := m.run(); err != nil {
		t.Fatal(err)
	}
	for i := range group {
		for j, served := range reader.Shipped().Forecast(&group[i].Input) {
			if trained := output.Data().([]float32)[j*len(group)+i]; !(math.Abs(float64(trained-served)) < 1e-3) {
				t.Errorf("quantile %d of lesson %d is %v in the graph, but %v is served", j, i, trained, served)
			}
		}
	}
}

func TestTheSameLessonsGiveTheSameReader(t *testing.T) {
	train := func(steps int) []byte {
		data, err := someLessons().Train(t.Context(), steps)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	if first := train(3); !bytes.Equal(first, train(3)) || bytes.Equal(first, train(0)) {
		t.Error("the weights must change with the steps, and with nothing else")
	}
}
