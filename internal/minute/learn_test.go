package minute

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// echoing returns a load in which each random burst comes again four minutes later. The pretrained network
// does not expect that.
func echoing(days int) []float64 {
	random, load := rand.New(rand.NewPCG(1, 1)), make([]float64, days*day)
	for i := range load {
		if load[i] += 4 + .1*random.NormFloat64(); random.IntN(25) == 0 && i+ahead < len(load) {
			load[i]++
			load[i+ahead] += 3
		}
	}
	return load
}

func night(t *testing.T, l *Learner, before Model, days int) Model {
	t.Helper()
	m, err := l.Night(before, after(days*day))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func learnerOf(load []float64) *Learner {
	return NewLearner(NewHistory(start, load, ahead), Backpropagation())
}

func TestNightsLearnWhatThePretrainedNetworkDoesNotKnow(t *testing.T) {
	l := learnerOf(echoing(9))
	var m Model
	for d := 1; d <= 8; d++ {
		m = night(t, l, m, d)
	}
	var w Weights
	if err := w.Decode(m.Weights); err != nil || !m.Trained() {
		t.Fatalf("%+v has no weights: %v", m.Learning, err)
	}
	var next []*Example
	for minute := 8 * day; minute < 9*day; minute += 30 {
		for _, e := range l.examplesFrom(after(minute)) {
			next = append(next, &e.Example)
		}
	}
	if gain := 1 - Loss(&w, next)/Loss(Pretrained(), next); gain < .1 || m.Gain < gain/2 || m.Gain > 2*gain {
		t.Errorf("the next day has a loss that is lower by %.2f, and the model says %.2f; want at least 0.1, and about the same", gain, m.Gain)
	}
}

func TestWeightsThatAreNotBetterAreNeverUsed(t *testing.T) {
	load, good := echoing(5), Backpropagation()
	uphill := NewLearner(NewHistory(start, load, ahead), func(weights, features, actual, gradient []float32) error {
		err := good(weights, features, actual, gradient)
		for i := range gradient {
			gradient[i] *= -1
		}
		return err
	})
	if m := night(t, uphill, Model{}, 4); m.Weights != "" || m.Trained() || m.Result != schemas.TrainingRejected || m.Gain != 0 {
		t.Errorf("a first training that makes it worse gives %+v, want the pretrained weights", m.Learning)
	}
	trained := night(t, learnerOf(load), Model{}, 4)
	if m := night(t, uphill, trained, 5); m.Weights == "" || m.Weights != trained.Weights || m.Accepted != trained.Accepted || m.Result != schemas.TrainingRejected {
		t.Errorf("a later one gives %+v, want the weights of %+v", m.Learning, trained.Learning)
	}
	trained.Weights = Untrained().Encode()
	if m := night(t, uphill, trained, 5); m.Weights != "" || m.Trained() {
		t.Errorf("weights that have become worse than the pretrained ones stay: %+v", m.Learning)
	}
}

func TestNoTrainingSeesTheHoursOfATest(t *testing.T) {
	l, trained := learnerOf(echoing(10)), map[Example]bool{}
	for d := 1; d <= 10; d++ {
		training, tests := l.week(after(d * day))
		for _, e := range training {
			trained[*e] = true
		}
		if slices.ContainsFunc(tests, func(e *Example) bool { return trained[*e] }) || len(tests) < len(training)/10 {
			t.Fatalf("night %d is tested on %d minutes, some of which were trained on", d, len(tests))
		}
	}
}

// An installation has only the readings of a span, and a replay has all of them, also those of the future.
func TestANightDependsOnlyOnTheSpanBeforeIt(t *testing.T) {
	load := echoing(18)
	const end = 16 * day
	first := end - int(Span/time.Minute)
	installed := NewLearner(NewHistory(after(first), load[first:end], ahead), Backpropagation())
	if want, got := night(t, learnerOf(load), Model{}, 16), night(t, installed, Model{}, 16); got.Weights == "" || got.Weights != want.Weights || got.Gain != want.Gain {
		t.Errorf("an installation learns %+v, and a replay %+v", got.Learning, want.Learning)
	}
}

func TestNothingIsLearnedFromTooFewMinutesOrFromTheSameOnesAgain(t *testing.T) {
	for _, load := range [][]float64{nil, echoing(1)[:12*hour], make([]float64, 3*day)} {
		if m := night(t, learnerOf(load), Model{}, 3); m.Weights != "" || m.Result != schemas.TooFewMinutes {
			t.Errorf("%d minutes give %+v", len(load), m.Learning)
		}
	}
	l := learnerOf(echoing(3))
	if first := night(t, l, Model{}, 3); first.Weights == "" || night(t, l, first, 3).Weights != first.Weights {
		t.Error("a second training on the same minutes has changed the weights")
	}
}
