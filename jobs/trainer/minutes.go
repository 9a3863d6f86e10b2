package trainer

import (
	"context"
	"errors"
	"fmt"

	"github.com/self-scaling/self-scaling/forecast/fit"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/datasets"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

// minutes is what the components of a shard have learned from their minutes.
type minutes struct {
	learning []schemas.Learning
	weights  learned.Weights
}

// learnMinutes trains the network for real-time floors on each component of a shard. The minutes come from the
// table of samples as the dataset has seen it, because a nightly copy of them would fill the store.
func learnMinutes(ctx context.Context, env jobs.Env, histories []schemas.History, before *previous) (minutes, error) {
	source, err := datasets.SourceOf(ctx, env.Store, env.Run)
	if errors.Is(err, artifact.ErrNotFound) || len(histories) == 0 { // the dataset was not made from this store's table
		return minutes{}, nil
	}
	if err != nil {
		return minutes{}, err
	}
	snapshot, err := samples.New(env.Store, samples.Options{}).At(source.Samples)
	if err != nil {
		return minutes{}, err
	}
	span := artifact.Span{From: histories[0].Component, Before: learned.Only(histories[len(histories)-1].Component).Before}
	decisions := map[schemas.ComponentID]*schemas.Decision{}
	err = forecasts.EachDecision(ctx, env.Store.Within(span), source.Decisions, func(d *schemas.Decision) { decisions[d.Component] = d })
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		return minutes{}, fmt.Errorf("read the decisions: %w", err)
	}
	if err != nil {
		env.Log.WarnContext(ctx, "no minutes are learned, because the decisions that name the ignored periods cannot be read", "error", err.Error())
		source.From = source.To
	}
	weights, err := learned.Read(ctx, env.Store, before.head, span)
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		return minutes{}, fmt.Errorf("read the weights before: %w", err)
	}
	if err != nil {
		env.Log.WarnContext(ctx, "training starts from the pretrained weights, because the ones before cannot be read", "error", err.Error())
	}
	current := learned.CurrentOf(before.head.Number, before.shards)
	var workloads []learned.Workload
	for i := range histories {
		w, ok := learned.WorkloadOf(&histories[i], decisions[histories[i].Component])
		if !ok {
			continue
		}
		if l := current.Learning[w.Component]; l != nil {
			w.Model = minute.Model{Weights: weights[w.Component], Learning: *l}
		}
		workloads = append(workloads, w)
	}
	training := learned.Training{
		Snapshot: snapshot, From: source.From, To: source.To, NewGradient: gorgoniaGradient,
		Progress: func(done int) { env.Report(done, len(workloads)) },
	}
	if err := training.Run(ctx, workloads); err != nil {
		return minutes{}, err
	}
	out := minutes{weights: learned.Weights{}}
	for _, w := range workloads {
		if out.learning = append(out.learning, w.Model.Learning); w.Model.Weights != "" {
			out.weights[w.Component] = w.Model.Weights
		}
	}
	return out, nil
}

func gorgoniaGradient() (minute.Gradient, func(), error) {
	g, err := fit.NewGradient(minute.Widths(), minute.BatchSize)
	if err != nil {
		return nil, nil, err
	}
	return g.Compute, g.Close, nil
}

// measured reports whether most components are measured by the minute.
func (m *minutes) measured() bool {
	enough := 0
	for _, l := range m.learning {
		if l.Result != schemas.TooFewMinutes {
			enough++
		}
	}
	return 2*enough > len(m.learning)
}
