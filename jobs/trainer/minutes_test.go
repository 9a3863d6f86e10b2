package trainer_test

import (
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/forecast/fit"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/dataset"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
	"github.com/self-scaling/self-scaling/store/samples"
)

const (
	minutesADay = 24 * 60
	measured    = 4 // days
)

var (
	begin = end.AddDate(0, 0, -measured)
	web   = schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}
)

// echoing returns a load in which each random burst comes again four minutes later.
func echoing() []float64 {
	random, load := rand.New(rand.NewPCG(1, 1)), make([]float64, measured*minutesADay)
	for i := range load {
		if load[i] += 4 + math.Round(8*random.Float64())/8; random.IntN(25) == 0 && i+4 < len(load) {
			load[i] += 2
			load[i+4] += 5
		}
	}
	return load
}

// measure stores the CPU usage of web by the minute. Each Ready pod adds a quarter of a core, if pods is not nil.
func (n *nightly) measure(load []float64, pods func(minute int) int32) {
	table := samples.New(n.store, samples.Options{})
	stage, set := table.Stage("collect"), columnar.NewSamples(schemas.DefaultStep)
	for first := 0; first < len(load); first += 15 {
		s := &schemas.Sample{Component: web, Start: begin.Add(time.Duration(first) * time.Minute), CPU: &schemas.Usage{Count: 15}}
		readings := slices.Clone(load[first : first+15])
		if pods != nil {
			s.Scaling = &schemas.Scaling{Setup: schemas.Setup{MinReplicas: 1, MaxReplicas: 50}}
			for i := range readings {
				s.Scaling.Ready = append(s.Scaling.Ready, pods(first+i))
				readings[i] += .25 * float64(pods(first+i))
			}
			s.Scaling.Pods, s.Scaling.Floor = s.Scaling.Ready, s.Scaling.Ready
		}
		bucket := schemas.SeriesOfMinutes(s.Start, readings)
		s.Minutes, s.CPU.Mean, s.CPU.Max = map[schemas.Resource]schemas.Readings{schemas.CPU: readings}, bucket.Mean[0], bucket.Max[0]
		n.check(set.Add(s))
	}
	n.check(stage.Add(n.Context(), set))
	m, err := stage.Commit(n.Context())
	n.check(err)
	_, err = table.Merge(n.Context(), m, end)
	n.check(err)
}

func usual() schemas.Decision {
	return schemas.Decision{Component: web, Policy: schemas.DefaultPolicy(), Reason: schemas.FloorKept, MinReplicas: 2, MaxReplicas: 50}
}

// learn stores a decision about web, and runs the pipeline train after some days. It returns the model and
// the weights that a decision then gets.
func (n *nightly) learn(days int, d schemas.Decision) (*schemas.Model, string) {
	now := begin.AddDate(0, 0, days)
	env := jobs.Env{Store: n.store, Log: slog.New(slog.DiscardHandler), Run: "train-" + now.Format(time.DateOnly), Now: now, Version: "v1"}
	d.Time, d.From, d.To, d.Expires = now, now, now.Add(time.Hour), now.Add(time.Hour)
	_, _, err := forecasts.Write(n.Context(), n.store, "v1", forecasts.Set{Run: "infer-" + now.Format(time.DateOnly), Now: now, DataUntil: now, Decisions: []schemas.Decision{d}}, nil)
	n.check(err)
	n.check(dataset.New(dataset.Options{})(n.Context(), env))
	env.Shard = schemas.ShardID(0)
	n.check(trainer.New(trainer.Config{Options: train.DefaultOptions()})(n.Context(), env))
	n.check(trainer.New(trainer.Config{Commit: true})(n.Context(), env))
	return n.current()
}

func (n *nightly) current() (*schemas.Model, string) {
	trained, head, err := models.Latest(n.Context(), n.store)
	n.check(err)
	var live schemas.Live
	learned.CurrentOf(head.Number, trained).Complete(web, &live, 0, begin, nil)
	n.check(new(learned.Cache).Attach(n.Context(), n.store.Within(learned.Only(web)), web, &live))
	return trained[0].Model, live.Weights
}

// distance adds up the differences between two sets of weights.
func (n *nightly) distance(first, second string) (sum float64) {
	var a, b minute.Weights
	n.check(a.Decode(first))
	n.check(b.Decode(second))
	for i := range a {
		sum += math.Abs(float64(a[i] - b[i]))
	}
	return sum
}

func weightsAfter(t *testing.T, load []float64, pods func(int) int32, d schemas.Decision) string {
	n := newNightly(t)
	n.measure(load, pods)
	_, weights := n.learn(measured, d)
	if weights == "" {
		t.Fatal("no weights were accepted")
	}
	return weights
}

func TestReplaysHaveTheGradientOfGorgonia(t *testing.T) {
	g, err := fit.NewGradient(minute.Widths(), minute.BatchSize)
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	random := rand.New(rand.NewPCG(1, 1))
	for _, w := range []*minute.Weights{minute.Pretrained(), minute.Untrained(), minute.Pretrained()} {
		features, actual := make([]float32, minute.BatchSize*minute.NumFeatures), make([]float32, minute.BatchSize)
		for _, values := range [][]float32{features, actual} {
			for i := range values {
				values[i] = float32(random.NormFloat64())
			}
		}
		var want, got minute.Weights
		if g.Compute(w[:], features, actual, want[:]) != nil || minute.Backpropagation()(w[:], features, actual, got[:]) != nil {
			t.Fatal("a gradient has failed")
		}
		largest := float64(slices.Max(want[:]))
		for i := range want {
			if !(largest > 0 && math.Abs(float64(want[i]-got[i])) < 1e-4*largest) {
				t.Fatalf("derivative %d is %g, and %g with Gorgonia", i, got[i], want[i])
			}
		}
	}
}

func TestThePipelineLearnsWhatAReplayLearns(t *testing.T) {
	n, p := newNightly(t), usual()
	n.measure(echoing(), nil)
	replay := minute.NewLearner(minute.NewHistory(begin, echoing(), minute.Ahead(p.Policy.LeadTime)), minute.Backpropagation())
	var want minute.Model
	for days := 2; days <= measured; days++ {
		var err error
		want, err = replay.Night(want, begin.AddDate(0, 0, days))
		n.check(err)
		m, encoded := n.learn(days, p)
		apart, moved := n.distance(encoded, want.Weights), n.distance(encoded, minute.Pretrained().Encode())
		if l := m.Learning[0]; l.Result != want.Result || l.Accepted != want.Accepted || math.Abs(l.Gain-want.Gain) > .005 || apart > moved/10 {
			t.Errorf("after %d days: %+v, and in a replay %+v; the weights have moved by %.2f and are %.2f apart", days, l, want.Learning, moved, apart)
		}
		if m.Steps != 0 || !strings.HasPrefix(m.Verdict, "not trained") || len(m.Scores) == 0 {
			t.Errorf("quarter hours had %d steps and %d scores (%s), want only scores", m.Steps, len(m.Scores), m.Verdict)
		}
	}
}

// BenchmarkANight measures a night of one workload as the pipeline computes it, with all the minutes that it reads.
func BenchmarkANight(b *testing.B) {
	g, err := fit.NewGradient(minute.Widths(), minute.BatchSize)
	if err != nil {
		b.Fatal(err)
	}
	defer g.Close()
	load := slices.Repeat(echoing(), 4)
	night := begin.Add(time.Duration(len(load)) * time.Minute)
	before := minute.Model{Weights: minute.Pretrained().Encode(), Learning: schemas.Learning{Until: night.AddDate(0, 0, -1)}}
	for b.Loop() {
		if m, err := minute.NewLearner(minute.NewHistory(begin, load, 4), g.Compute).Night(before, night); err != nil || m.Result != schemas.TrainingAccepted {
			b.Fatal(m.Result, err)
		}
	}
}

func ignoring(fromMinute, toMinute int) schemas.Decision {
	p := usual()
	at := func(m int) string { return begin.Add(time.Duration(m) * time.Minute).Format(time.RFC3339) }
	p.Policy.Ignored = schemas.IgnoredPeriods{{Name: "load test", From: at(fromMinute), To: at(toMinute)}}
	return p
}

func TestAnIgnoredPeriodTeachesNothingEvenIfItIsMarkedLater(t *testing.T) {
	const from, to = 2000, 2300
	odd := echoing()
	for i := from; i < to; i++ {
		odd[i] *= 2
	}
	want := weightsAfter(t, echoing(), nil, ignoring(from, to))
	n := newNightly(t)
	n.measure(odd, nil)
	if _, weights := n.learn(measured-1, usual()); weights == "" {
		t.Fatal("nothing was learned before the period was marked")
	}
	if _, got := n.learn(measured, ignoring(from, to)); got != want {
		t.Error("the weights depend on the usage of the ignored period")
	}
}

func TestOurOwnPodsTeachNothing(t *testing.T) {
	apart := func(p schemas.Decision) float64 {
		few := weightsAfter(t, echoing(), func(int) int32 { return 4 }, p)
		return newNightly(t).distance(few, weightsAfter(t, echoing(), func(minute int) int32 { return int32(4 + minute/7%9) }, p))
	}
	knowing := usual()
	knowing.IdleCPU = .25
	// The store rounds the readings, so the weights are not exactly the same.
	if got, unknowing := apart(knowing), apart(usual()); got > unknowing/5 {
		t.Errorf("at the same load, other pods move the weights by %.2f, and by %.2f if their idle CPU is not known", got, unknowing)
	}
}

func TestARollbackBringsBackTheWeightsOfAWorkload(t *testing.T) {
	n := newNightly(t)
	n.measure(echoing(), nil)
	_, first := n.learn(2, usual())
	if _, second := n.learn(3, usual()); first == "" || second == first {
		t.Fatal("two nights have not given two sets of weights")
	}
	to, err := models.Find(t.Context(), n.store, "1")
	n.check(err)
	_, err = models.Roll(t.Context(), n.store, "v1", models.Rollback{To: to, At: end})
	n.check(err)
	if _, got := n.current(); got != first {
		t.Error("the weights of the first night are not in use")
	}
	gone := schemas.Live{Models: 99}
	if err := new(learned.Cache).Attach(t.Context(), n.store.Within(artifact.Span{}), web, &gone); err != nil || gone.Weights != "" {
		t.Errorf("models that are gone give the error %v, want the pretrained weights", err)
	}
}
