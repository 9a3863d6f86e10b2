package models

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// The labels of a head that a rollback writes.
const (
	trainedLabel = "trained"        // the run of the current models
	fromLabel    = "rolledBackFrom" // the run of the previous models
	reasonLabel  = "reason"
	atLabel      = "at"   // the time of the request
	holdLabel    = "hold" // "true" prevents later trainings from replacing it
)

// Record is an entry in the history of the current models. A training or a
// rollback has written it.
type Record struct {
	Head artifact.Head
	// Run is the run that trained the models.
	Run string
	// RolledBackFrom is the run whose models the rollback replaced. Reason and At
	// are the reason and the time of the rollback. They are empty after a training.
	RolledBackFrom string
	Reason         string
	At             time.Time
	// Hold means that the models of later trainings are stored, but do not become
	// the current ones.
	Hold bool
}

// RecordOf reads the head of the pipeline [schemas.ModelsHead].
func RecordOf(h artifact.Head) Record {
	l := h.Manifest.Labels
	r := Record{Head: h, Run: h.Run, RolledBackFrom: l[fromLabel], Reason: l[reasonLabel], Hold: l[holdLabel] == "true"}
	if run := l[trainedLabel]; run != "" {
		r.Run = run
	}
	r.At, _ = time.Parse(time.RFC3339, l[atLabel]) // absent after a training
	return r
}

// Note describes a rollback in a sentence for the next training. It is "" after
// a training.
func (r Record) Note() string {
	if r.RolledBackFrom == "" {
		return ""
	}
	note := fmt.Sprintf("goes on from run %s, to which the models were rolled back from run %s", r.Run, r.RolledBackFrom)
	if r.Reason != "" {
		note += " (" + r.Reason + ")"
	}
	return note
}

// Line yields the entries from the newest to the oldest. It skips damaged heads,
// see [artifact.Store.Heads].
func Line(ctx context.Context, store *artifact.Store) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		for h, err := range store.Heads(ctx, schemas.ModelsHead) {
			if !yield(RecordOf(h), err) || err != nil {
				return
			}
		}
	}
}

// Current is the name of the newest entry.
const Current = "current"

// Find returns the newest entry with a name: [Current], a run-id or the number
// of an entry. It returns an error with [schemas.CodeInvalidConfig] if there is
// none.
func Find(ctx context.Context, store *artifact.Store, name string) (Record, error) {
	number, isNumber := uint64(0), false
	if n, err := strconv.ParseUint(name, 10, 64); err == nil {
		number, isNumber = n, true
	}
	for r, err := range Line(ctx, store) {
		if err != nil {
			return Record{}, err
		}
		if name == Current || r.Run == name || isNumber && r.Head.Number == number {
			return r, nil
		}
	}
	return Record{}, schemas.Errorf(schemas.CodeInvalidConfig, "model must be current, or the run or number of one that 'models list' shows, but is %q", name)
}

// Rollback is a request for a rollback.
type Rollback struct {
	To     Record // the entry with the new current models
	Reason string // optional
	At     time.Time
	// Hold prevents later trainings from replacing the models.
	Hold bool
	// From is the number of the entry that the user believes to be the current one.
	// 0 skips the check.
	From uint64
	// DryRun returns the result without writing anything.
	DryRun bool
}

// Rolled is the result of a rollback.
type Rolled struct {
	// Before is the previous entry, and After the current one. They are the same if
	// nothing changed.
	Before, After Record
	Changed       bool
}

// Roll makes the models of an earlier entry the current ones again. It writes a
// new entry and deletes nothing, so a rollback can be rolled back. The next run
// of inference uses the models, and the next training continues from them. Roll
// first reads the models, and returns an error if they are damaged. If they are
// already the current ones and Hold does not change, it writes nothing. It
// returns an error with [schemas.CodeConflict] if From is not the current entry.
func Roll(ctx context.Context, store *artifact.Store, version string, r Rollback) (Rolled, error) {
	current, err := store.Latest(ctx, schemas.ModelsHead)
	if err != nil {
		return Rolled{}, err
	}
	if r.From != 0 && r.From != current.Number {
		return Rolled{}, schemas.Errorf(schemas.CodeConflict, "record %d of the models must be the newest, but %d is: look at it and ask again", r.From, current.Number)
	}
	now := RecordOf(current)
	// A hold can always be lifted, so that the next training replaces models that nobody can read.
	if lifts := now.Hold && !r.Hold && now.Run == r.To.Run; !lifts {
		if _, err := Read(ctx, store, r.To.Head); err != nil {
			return Rolled{}, fmt.Errorf("read the models of run %s: %w", r.To.Run, err)
		}
	}
	if now.Run == r.To.Run && now.Hold == r.Hold {
		return Rolled{Before: now, After: now}, nil
	}
	if r.DryRun {
		after := r.To
		after.Head.Number, after.Hold = current.Number+1, r.Hold
		return Rolled{now, after, true}, nil
	}
	// The run-id depends on both entries, so a repeated command finds its own
	// result.
	run := fmt.Sprintf("rollback-%d-to-%d", current.Number, r.To.Head.Number)
	head, outcome, err := store.Advance(ctx, schemas.ModelsHead, run, func(prev *artifact.Head) (artifact.Manifest, error) {
		if prev == nil || prev.Number != current.Number {
			return artifact.Manifest{}, schemas.Errorf(schemas.CodeUnavailable, "the models have changed meanwhile: look at them and ask again")
		}
		to := r.To.Head.Manifest
		m := artifact.Manifest{Kind: modelKind, Writer: version, Inputs: to.Inputs, Files: to.Files, From: to.From, To: to.To, Labels: map[string]string{
			trainedLabel: r.To.Run, fromLabel: now.Run, atLabel: r.At.UTC().Format(time.RFC3339), holdLabel: strconv.FormatBool(r.Hold),
		}}
		if shards := to.Labels[shardsLabel]; shards != "" {
			m.Labels[shardsLabel] = shards
		}
		if r.Reason != "" {
			m.Labels[reasonLabel] = r.Reason
		}
		return m, nil
	})
	if err != nil {
		return Rolled{}, err
	}
	return Rolled{now, RecordOf(head), outcome == artifact.Committed}, nil
}
