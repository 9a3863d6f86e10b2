package minute

import (
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/forecast/nowcast"
	"github.com/self-scaling/self-scaling/schemas"
)

const (
	// window is the time before a night from which its examples come.
	window = 7 * day * time.Minute
	// Span is the time before a night whose readings can change what it learns.
	Span = window + PatternSpan
	// Renewal is the time for which examples and replays use one rhythm.
	Renewal = 2 * schemas.DefaultStep

	// Every testEvery-th hour since 1970 is for tests, and no training ever sees it. In a week, that is each
	// hour of the day once.
	testEvery = 7
	// fewestExamples is the number of minutes to train on, and fewestTests to test on, below which nothing is learned.
	fewestExamples, fewestTests = 1000, 150
	// A training has stepsADay for each day that is new to it, up to mostDays.
	stepsADay, mostDays = 30, 3
	// rate is low, because a week has few of the rare minutes that matter. At a higher one, more trainings
	// are rejected, and the accepted ones do no better on the next day.
	rate = 5e-4
)

// Model is what a workload has learned. The zero value has learned nothing.
type Model struct {
	// Weights are the accepted weights, encoded. They are empty while the pretrained ones are in use.
	Weights string
	schemas.Learning
}

// Learner learns from the history of one workload. It is not safe for concurrent use.
type Learner struct {
	history  *History
	series   *schemas.Series
	gradient Gradient
	examples map[int64][]timed // by the Unix time of their rhythm's end
}

// timed is an example with the Unix time of the minute that it forecasts.
type timed struct {
	Example
	at int64
}

// NewLearner returns the learner of a history, in which ignored periods must be unknown.
func NewLearner(h *History, g Gradient) *Learner {
	return &Learner{history: h, series: schemas.SeriesOfMinutes(h.start, h.readings), gradient: g, examples: map[int64][]timed{}}
}

// Night goes on from a model with the readings before an end, and returns the model to use from then on.
// That has the best of three sets of weights on the week's test hours: the pretrained ones, those of the
// model before, and the result of training the better of these two.
func (l *Learner) Night(before Model, end time.Time) (Model, error) {
	if !end.After(before.Until) {
		return before, nil
	}
	training, tests := l.week(end)
	out := before
	if len(training) < fewestExamples || len(tests) < fewestTests {
		out.Result = schemas.TooFewMinutes
		return out, nil
	}
	pretrained := Loss(Pretrained(), tests)
	w, least := *Pretrained(), pretrained
	var own Weights
	if out.Weights = ""; own.Decode(before.Weights) == nil {
		if loss := Loss(&own, tests); loss < least {
			w, least, out.Weights = own, loss, before.Weights
		}
	}
	days := min(mostDays, math.Ceil(end.Sub(before.Until).Hours()/24), math.Ceil(float64(len(training))/day))
	if err := Train(&w, training, Schedule{Steps: stepsADay * int(days), Rate: rate, Seed: uint64(end.Unix())}, l.gradient); err != nil {
		return before, err
	}
	trained := w.Encode()
	if err := w.Decode(trained); err != nil { // the test is of what will be stored
		return before, err
	}
	out.Until, out.Result = end, schemas.TrainingRejected
	if loss := Loss(&w, tests); loss < least {
		least, out.Weights, out.Result, out.Accepted = loss, trained, schemas.TrainingAccepted, end
	}
	if out.Gain = math.Round(1e4*(1-least/pretrained)) / 1e4; out.Weights == "" {
		out.Gain, out.Accepted = 0, time.Time{}
	}
	return out, nil
}

// week returns the examples of the window before an end.
func (l *Learner) week(end time.Time) (training, tests []*Example) {
	from := end.Add(-window).Truncate(Renewal)
	for at := range l.examples {
		if at < from.Unix() {
			delete(l.examples, at)
		}
	}
	for at := from; at.Before(end); at = at.Add(Renewal) {
		some, ok := l.examples[at.Unix()]
		if !ok {
			some = l.examplesFrom(at)
			l.examples[at.Unix()] = some
		}
		for i := range some {
			switch e := &some[i]; {
			case e.at >= end.Unix():
			case e.at/3600%testEvery == 0:
				tests = append(tests, &e.Example)
			default:
				training = append(training, &e.Example)
			}
		}
	}
	return training, tests
}

// examplesFrom returns the examples of the readings that use the rhythm of an instant.
func (l *Learner) examplesFrom(start time.Time) []timed {
	h := l.history
	rhythm, ok := h.Rhythm(l.series, start)
	if !ok {
		return nil
	}
	first, minutes := int(start.Sub(h.start)/time.Minute), int(Renewal/time.Minute)
	out := slices.Grow([]timed(nil), minutes)
	var in Input
	for now := first; now < first+minutes && now+h.ahead < len(h.readings); now++ {
		at, actual := h.start.Add(time.Duration(now)*time.Minute), h.reading(now+h.ahead)
		if actual >= 0 && in.Load(&rhythm, h.readings[:now+1], at, h.ahead) {
			out = append(out, timed{Example{in.Features, in.Encode(float64(actual))}, at.Unix() + 60*int64(h.ahead)})
		}
	}
	return out
}

// Rhythm returns the rhythm, with its pattern, that a decision would have at the end of a bucket. The series
// has the buckets of the history. It reports false if too little is known by then.
func (h *History) Rhythm(series *schemas.Series, end time.Time) (schemas.Rhythm, bool) {
	buckets := int(end.Sub(series.Start) / series.Step)
	if buckets <= 0 || buckets > series.Len() {
		return schemas.Rhythm{}, false
	}
	past := series.Slice(0, buckets)
	rhythm, ok := nowcast.RhythmOf(&past)
	if ok {
		rhythm.Pattern = h.Pattern(end)
	}
	return rhythm, ok
}
