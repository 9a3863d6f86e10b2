package datasets

import (
	"context"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// The manifest of a run that says what its dataset is made from, and its labels with the numbers of heads.
const (
	planShard      = "plan"
	samplesLabel   = "head"
	decisionsLabel = "decisions"
)

// Source is what a dataset is made from. The step fixes it before it writes anything, so that a run which is
// repeated reads the same.
type Source struct {
	// Samples is the head of the table, of which the dataset has [From, To).
	Samples  artifact.Head
	From, To time.Time
	// Decisions is the number of the head of [schemas.ForecastsHead] that says what is ignored. It is 0 if
	// nothing had been decided yet.
	Decisions uint64
}

// Plan makes a manifest of the step the one that records a source.
func (s *Source) Plan(m *artifact.Manifest) {
	m.Shard, m.From, m.To = planShard, s.From, s.To
	m.Labels[samplesLabel] = strconv.FormatUint(s.Samples.Number, 10)
	if s.Decisions != 0 {
		m.Labels[decisionsLabel] = strconv.FormatUint(s.Decisions, 10)
	}
}

// SourceOf returns the source of a run's dataset. The error wraps [artifact.ErrNotFound] if the run has not
// begun one.
func SourceOf(ctx context.Context, store *artifact.Store, run string) (Source, error) {
	m, err := store.ReadManifest(ctx, schemas.ManifestKey(run, StepName, planShard))
	if err != nil {
		return Source{}, err
	}
	number := func(label string) (uint64, error) {
		n, err := strconv.ParseUint(m.Labels[label], 10, 64)
		if err != nil {
			return 0, schemas.Errorf(schemas.CodeCorrupt, "manifest %s: label %s must be a number, but is %q", m.Key(), label, m.Labels[label])
		}
		return n, nil
	}
	s := Source{From: m.From, To: m.To}
	if m.Labels[decisionsLabel] != "" {
		if s.Decisions, err = number(decisionsLabel); err != nil {
			return Source{}, err
		}
	}
	head, err := number(samplesLabel)
	if err != nil {
		return Source{}, err
	}
	s.Samples, err = store.ReadHead(ctx, schemas.SamplesHead, head)
	return s, err
}
