// Package train trains a network on the histories of many series. The network learns to
// correct the forecasts of the bank. The newest days are not part of the training: all
// forecasters are tested on them. The new network replaces the one before only if its
// forecasts are better on each of these days, and for enough series. Where trainings find
// nothing better, there are nights without one.
package train

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/forecast/fit"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
)

// Options are the options of a training. [DefaultOptions] returns values that work.
type Options struct {
	Horizon int // steps of a forecast
	// Season is the number of steps in a season; 0 means a day.
	Season int
	// Windows is the greatest number of training windows of one series, and TotalWindows
	// that of the whole shard. If these windows have more than Examples examples, each of
	// them gives fewer.
	Windows, TotalWindows, Examples int
	// Validation is the greatest number of validation examples of the shard.
	Validation int
	Fit        fit.Options
	// Initial is the network at the start of the training; nil means the one that ships
	// with the program.
	Initial *network.Weights
	// Scratch starts the training from the bank instead.
	Scratch bool
	// ScoreOnly keeps the initial network, and only tests the forecasters.
	ScoreOnly bool
	// Before is the model of the training before, whose records continue; nil if there is
	// none.
	Before *schemas.Model
	// CodeVersion is recorded in the model.
	CodeVersion string
}

// DefaultOptions returns the options that production uses.
func DefaultOptions() Options {
	return Options{
		Horizon:      schemas.DefaultHorizon,
		Windows:      24,
		TotalWindows: 8_192,
		Examples:     1 << 16,
		Validation:   1 << 15,
		Fit:          fit.DefaultOptions(),
	}
}

// Train trains on the histories of a shard. It returns the model, and the weights of its
// network, or nil if no network was accepted. The same histories and options give the same
// bytes.
func Train(ctx context.Context, histories []schemas.History, o Options) (*schemas.Model, *network.Weights, error) {
	levels := schemas.DefaultLevels()
	if o.Initial == nil && !o.Scratch {
		o.Initial = pretrained.Weights()
	}
	m := &schemas.Model{CodeVersion: o.CodeVersion, Horizon: o.Horizon, Levels: levels, Seed: o.Fit.Seed}
	var targets []target
	for i := range histories {
		for _, r := range schemas.Resources() {
			known := histories[i].Series[r]
			if known == nil {
				continue
			}
			measured := known.Measured()
			s := &measured
			if s.Len() == 0 {
				continue
			}
			if m.Step == 0 {
				m.Step = s.Step
			}
			if s.Step != m.Step {
				return nil, nil, schemas.Errorf(schemas.CodeInvalidData, "%s %s must have the step of the other series, %s, but has %s", s.Component, r, m.Step, s.Step)
			}
			if m.From.IsZero() || s.Start.Before(m.From) {
				m.From = s.Start
			}
			if s.End().After(m.To) {
				m.To = s.End()
			}
			targets = append(targets, target{s, schemas.Mean, o.Horizon})
			if p, ok := network.Peaks(s); ok {
				targets = append(targets, target{p, schemas.Peak, min(o.Horizon, network.PeakHorizon)})
			}
		}
	}
	if len(targets) == 0 {
		m.Verdict = "no workload has measured usage"
		return m, nil, nil
	}
	m.Period = o.Season
	if m.Period == 0 {
		m.Period = schemas.StepsPerDay(m.Step)
	}
	sm := &sampler{
		period: m.Period, levels: levels, holdout: m.Period,
		tries:   max(4, min(12, totalTries/len(targets))),
		windows: max(4, min(o.Windows, o.TotalWindows/len(targets))), validation: max(16, min(max(perSeries/2, 1<<12/len(targets)), o.Validation/len(targets))), seed: o.Fit.Seed,
	}
	all := sm.windows * len(targets) * (stepsPerBand[0] + stepsPerBand[1] + stepsPerBand[2])
	sm.thin = max(1, min(fewestSteps, all/max(1, min(o.Examples, max(1<<12, perSeries*len(targets))))))
	// If the training finds nothing better, the weights before stay. They were accepted
	// once, and the record of each series knows their errors.
	weights := o.Initial
	if o.ScoreOnly {
		m.Verdict = "not trained: the models for 15-minute forecasts were only tested"
	} else if nights := rest(o.Before, m, targets); nights > 0 && !o.Scratch {
		m.Fruitless, m.Rested = o.Before.Fruitless, o.Before.Rested+1
		next := m.To.Add(time.Duration(nights*m.Period) * m.Step)
		m.Verdict = fmt.Sprintf("not trained: after trainings that found nothing better (%d in a row), the next one is on %s", m.Fruitless, next.Format(time.DateOnly))
	} else {
		var err error
		if weights, err = sm.learn(ctx, m, targets, o); err != nil {
			return nil, nil, err
		}
	}
	served := o.Initial
	if served == nil {
		served = weights // as if it were the network before
	}
	var err error
	if m.Scores, err = sm.score(ctx, targets, weights, served, o.Before); err != nil {
		return nil, nil, err
	}
	if weights != nil {
		data, err := weights.Encode()
		if err != nil {
			return nil, nil, fmt.Errorf("encode the network's weights: %w", err)
		}
		sum := sha256.Sum256(data)
		m.WeightsSum = hex.EncodeToString(sum[:])
	}
	return m, weights, nil
}

// learn trains a network. It returns the accepted weights, or the initial ones, and writes
// the reason into the model.
func (s *sampler) learn(ctx context.Context, m *schemas.Model, targets []target, o Options) (*network.Weights, error) {
	// The trainer needs three days: one for the choice of the best epoch, one for the
	// training, and one before that as history. A network that exists is judged on further
	// days.
	days := 3
	if !o.Scratch {
		days += judgedDays
		s.judged = judgedDays * s.period
		s.holdout += s.judged
	}
	learnable := slices.DeleteFunc(slices.Clone(targets), func(t target) bool {
		return t.series.Valid() < t.series.Len()/2 || t.series.Len() < days*m.Period
	})
	train, err := s.train(ctx, learnable)
	if err != nil {
		return nil, err
	}
	validate, err := s.validate(ctx, learnable)
	if err != nil {
		return nil, err
	}
	m.Examples = train.Len()
	if train.Len() < minExamples || validate.Len() == 0 {
		m.Verdict = fmt.Sprintf("the network needs %d examples to learn from, but the histories of %d days and more give %d", minExamples, days, train.Len())
		return o.Initial, nil
	}
	res, err := fit.Train(ctx, train, validate, s.levels, o.Initial, o.Fit)
	if err != nil {
		return nil, err
	}
	m.Steps, m.Loss, m.BankLoss = res.Steps, &res.Loss, &res.BankLoss
	if o.Scratch {
		if res.Loss < acceptBelow*res.BankLoss && !(res.Loss >= acceptGain*res.InitialLoss) {
			m.Verdict = fmt.Sprintf("accepted: the pinball loss on the newest day is %.4f, and that of the statistical models alone is %.4f", res.Loss, res.BankLoss)
			return res.Weights, nil
		}
		m.Verdict = fmt.Sprintf("not accepted: the pinball loss on the newest day, %.4f, is not clearly below that of the statistical models alone, %.4f", res.Loss, res.BankLoss)
		return o.Initial, nil
	}
	c := &comparison{}
	if res.Loss < res.InitialLoss {
		if c, err = s.compare(ctx, learnable, o.Initial, res.Weights); err != nil {
			return nil, err
		}
	}
	rule := c.broken()
	switch {
	case rule == "":
		m.Verdict = "accepted: " + c.String()
		return res.Weights, nil
	case c.series == 0:
		m.Verdict = "not accepted: no epoch of the training is better than the weights before"
	default:
		m.Verdict = fmt.Sprintf("not accepted: %s; %s", c, rule)
	}
	m.Fruitless = 1
	if o.Before != nil {
		m.Fruitless += o.Before.Fruitless
	}
	return o.Initial, nil
}

// acceptBelow bounds the loss of a first network as a share of that of the bank, and
// acceptGain as a share of that of the initial weights, if there are any. Both are below 1,
// because one day is a small sample.
const (
	acceptBelow = 0.995
	acceptGain  = 0.999
)

// perSeries is the number of examples from one series, if there are others. More examples
// from the same series teach little.
const perSeries = 192

// totalTries is the greatest number of origins on the newest day for the validation of a
// shard.
const totalTries = 2048

// minExamples is the least number of examples that makes the training of a few thousand
// weights useful.
const minExamples = 384

// pinball returns the mean pinball loss of the quantiles from the median upwards.
func pinball(levels, row []float64, actual float64) float64 {
	sum, n := 0.0, 0
	for i, l := range levels {
		if l < .5 {
			continue
		}
		e := actual - row[i]
		sum += max(l*e, (l-1)*e)
		n++
	}
	return sum / float64(n)
}

// tally sums the errors of one forecaster over one band.
type tally struct {
	mae, loss float64
	n         int
}

func (t *tally) add(levels, row []float64, actual float64) {
	t.mae += math.Abs(actual - row[slices.Index(levels, .5)])
	t.loss += pinball(levels, row, actual)
	t.n++
}

func (t *tally) bandError() *schemas.BandError {
	if t.n == 0 {
		return nil
	}
	return &schemas.BandError{MAE: t.mae / float64(t.n), Loss: t.loss / float64(t.n), Count: t.n}
}
