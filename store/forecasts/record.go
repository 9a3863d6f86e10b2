package forecasts

import (
	"context"
	"errors"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Record has the decisions of a run before they are applied. It has no forecasts.
type Record struct {
	Set
	head artifact.Head
}

// LatestRecord returns the newest record. Without one, it returns a record without a
// run. It skips damaged records.
func LatestRecord(ctx context.Context, store *artifact.Store) (r Record, err error) {
	_, err = store.LatestValid(ctx, schemas.DecisionsHead, func(ctx context.Context, h artifact.Head) (err error) {
		r, err = readRecord(ctx, store, h)
		return err
	})
	if errors.Is(err, artifact.ErrNotFound) {
		return Record{}, nil
	}
	return r, err
}

func readRecord(ctx context.Context, store *artifact.Store, head artifact.Head) (Record, error) {
	s, err := read(ctx, store, head, decisionsSchema)
	return Record{s, head}, err
}

// Follows reports whether a run has written one of the records before r.
func (r *Record) Follows(run string) bool {
	return slices.ContainsFunc(r.head.Recent, func(before artifact.RecentRun) bool { return before.Run == run })
}

// errSuperseded means that the decisions are too late.
var errSuperseded = errors.New("superseded")

// Record completes the set with its decisions and commits it. Newest is the record
// that the caller had read before it decided. If another run has committed a record
// since, and this set does not supersede it, Record commits nothing and the outcome is
// [artifact.Superseded]. If the run itself has committed a record before, Record
// returns that one and ignores the given decisions. The outcome is then
// [artifact.Repeated].
func (w *Writer) Record(ctx context.Context, newest *Record, decisions []schemas.Decision, inputs []artifact.Input) (Record, artifact.Outcome, error) {
	m, err := w.finish(ctx, decisions, inputs)
	if err != nil {
		return Record{}, 0, err
	}
	set := Set{Now: w.now, DataUntil: m.To}
	head, outcome, err := w.store.Advance(ctx, schemas.DecisionsHead, m.Run, func(prev *artifact.Head) (artifact.Manifest, error) {
		if prev == nil || prev.Number == newest.head.Number {
			return m, nil
		}
		other, err := Describe(*prev)
		if err == nil && (!set.Supersedes(&other) || set.DataUntil.Before(other.DataUntil)) { // older data could not be published
			err = errSuperseded
		}
		return m, err
	})
	if errors.Is(err, errSuperseded) {
		return Record{}, artifact.Superseded, nil
	}
	if err != nil {
		return Record{}, 0, err
	}
	r, err := readRecord(ctx, w.store, head)
	return r, outcome, err
}

// Publish makes the set the current one, like [Write], with the outcomes of its
// decisions.
func (r *Record) Publish(ctx context.Context, store *artifact.Store, decisions []schemas.Decision) (artifact.Outcome, error) {
	m := r.head.Manifest
	m.Files = slices.DeleteFunc(slices.Clone(m.Files), func(f artifact.File) bool { return f.Schema == decisionsSchema || f.Schema == patternsSchema })
	if err := putDecisions(ctx, store, &m, r.Now, decisions); err != nil {
		return 0, err
	}
	_, outcome, err := publish(ctx, store, m)
	return outcome, err
}
