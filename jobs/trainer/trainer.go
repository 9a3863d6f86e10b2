// Package trainer is the step that trains. For each component of one shard of a dataset, it trains the network
// for real-time floors on the component's own minutes. It then tests the forecasters of quarter hours, and
// stores the model. With Commit, it makes the models of all shards the current ones.
package trainer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/forecast/calendar"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/datasets"
	"github.com/self-scaling/self-scaling/store/models"
)

// Config configures the trainer step.
type Config struct {
	Options train.Options
	// Commit makes the models of all shards of the run the current ones, instead
	// of training a shard.
	Commit bool
	// QuarterHours trains the network that forecasts quarter hours in any case. By default, that is done only
	// for a shard in which most components are not measured by the minute.
	QuarterHours bool
	// Calendars exclude days from the training, and have the time zones of
	// services. Nil excludes nothing, and the time zone is UTC.
	Calendars *calendar.Calendars
}

// New returns the step. It trains the shard of its environment and stores the model
// under the run. With Commit, it accepts the models of all shards.
func New(c Config) jobs.Func {
	if c.Commit {
		return accept
	}
	return func(ctx context.Context, env jobs.Env) error { return c.train(ctx, env) }
}

func (c Config) train(ctx context.Context, env jobs.Env) error {
	if written, err := models.Written(ctx, env.Store, env.Run, env.Shard); err != nil || written {
		return err
	}
	data, err := datasets.Manifest(ctx, env.Store, env.Run, env.Shard)
	if err != nil {
		return fmt.Errorf("read shard %s of the dataset: %w", env.Shard, err)
	}
	histories, err := datasets.Read(ctx, env.Store, env.Run, env.Shard)
	if err != nil {
		return fmt.Errorf("read shard %s of the dataset: %w", env.Shard, err)
	}
	input, err := data.Input()
	if err != nil {
		return err
	}
	inputs := []artifact.Input{input}
	o := c.Options
	o.CodeVersion = env.Version
	before, err := previousModels(ctx, env)
	if err != nil {
		return err
	}
	if own := before.of(env.Shard); own != nil {
		o.Initial, o.Before = own.Weights, own.Model
	}
	if len(before.shards) > 0 {
		in, err := before.head.Input()
		if err != nil {
			return err
		}
		inputs = append(inputs, in)
	}
	byMinute, err := learnMinutes(ctx, env, histories, before)
	if err != nil {
		return fmt.Errorf("learn from the minutes: %w", err)
	}
	o.ScoreOnly = o.ScoreOnly || byMinute.measured() && !c.QuarterHours && !o.Scratch
	done := len(byMinute.learning)
	o.Fit.Progress = func(epoch, epochs int, _ float64) { env.Report(done+epoch, done+epochs) }
	from, to := span(histories)
	for i := range histories {
		view(&histories[i], c.Calendars)
	}
	m, weights, err := train.Train(ctx, histories, o)
	if err != nil {
		return err
	}
	m.DatasetSum, m.CalendarSum, m.Learning = data.Sum, c.Calendars.Sum(), byMinute.learning
	if c.Calendars != nil {
		m.From, m.To = from, to // in UTC, not in local time
	}
	if note := models.RecordOf(before.head).Note(); note != "" {
		m.Verdict += "; " + note
	}
	if m.To.IsZero() { // there are no measurements
		m.From, m.To = data.From, data.To
	}
	files, err := byMinute.weights.Put(ctx, env.Store, m.To)
	if err != nil {
		return fmt.Errorf("keep the weights: %w", err)
	}
	if _, err := models.WriteWith(ctx, env.Store, env.Run, env.Version, models.Trained{Shard: env.Shard, Model: m, Weights: weights}, inputs, files); err != nil {
		return fmt.Errorf("keep the model: %w", err)
	}
	env.Log.InfoContext(ctx, "trained", "shard", env.Shard, "components", len(histories), "ownWeights", len(byMinute.weights), "examples", m.Examples, "steps", m.Steps, "verdict", m.Verdict)
	return nil
}

// view replaces the series of a history by those for the training.
func view(h *schemas.History, c *calendar.Calendars) {
	of := c.Of(h.Component.Service)
	for r, s := range h.Series {
		h.Series[r] = of.WithoutEvents(s)
	}
}

// span returns the first and the last time with a measurement.
func span(histories []schemas.History) (from, to time.Time) {
	for i := range histories {
		for _, s := range histories[i].Series {
			m := s.Measured()
			if m.Len() == 0 {
				continue
			}
			if from.IsZero() || m.Start.Before(from) {
				from = m.Start
			}
			if m.End().After(to) {
				to = m.End()
			}
		}
	}
	return from, to
}

// previous is the entry of the models that a training goes on from. The zero value is none.
type previous struct {
	head   artifact.Head
	shards []models.Trained
}

// previousModels returns the current models. There are none if they cannot be read. The training then starts
// from the beginning.
func previousModels(ctx context.Context, env jobs.Env) (*previous, error) {
	trained, head, err := models.Latest(ctx, env.Store)
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		return nil, fmt.Errorf("read the model before: %w", err)
	}
	if err != nil && !errors.Is(err, artifact.ErrNotFound) {
		env.Log.WarnContext(ctx, "the model before cannot be used", "error", err.Error())
	}
	return &previous{head, trained}, nil
}

// of returns the model of a shard, or nil if it has no network that can be trained further.
func (p *previous) of(shard string) *models.Trained {
	for _, t := range p.shards {
		if t.Shard == shard && t.Weights != nil {
			return &t
		}
	}
	return nil
}

// accept makes the models of a run the current ones.
func accept(ctx context.Context, env jobs.Env) error {
	shards, err := datasets.Shards(ctx, env.Store, env.Run)
	if err != nil {
		return fmt.Errorf("read the dataset's shards: %w", err)
	}
	if len(shards) == 0 {
		env.Log.InfoContext(ctx, "nothing to accept: the dataset has no component")
		return nil
	}
	head, outcome, err := models.Accept(ctx, env.Store, env.Run, env.Version, shards)
	if err != nil {
		return fmt.Errorf("accept the models: %w", err)
	}
	if r := models.RecordOf(head); r.Hold {
		env.Log.WarnContext(ctx, "kept under their run, not used: a person holds older models", "holds", r.Run, "instead of", r.RolledBackFrom, "reason", r.Reason)
		return nil
	}
	env.Log.InfoContext(ctx, "accepted", "head", head.Number, "shards", len(shards), "outcome", outcome.String())
	return nil
}
