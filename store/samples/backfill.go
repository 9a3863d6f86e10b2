package samples

import (
	"context"
	"errors"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// backfillHead is the line of heads that says how far a backfill is. They have no files.
const backfillHead schemas.Pipeline = "backfill"

// Backfill is the reading of the history from From to To, the newest day first. The time from Reached on
// is in the table.
type Backfill struct{ From, Reached, To time.Time }

// Unfinished reports whether days are still to be read.
func (b Backfill) Unfinished() bool { return b.Reached.After(b.From) }

// Backfill returns the state of the newest backfill, or the zero one.
func (t *Table) Backfill(ctx context.Context) (Backfill, error) {
	head, err := t.store.Latest(ctx, backfillHead)
	if errors.Is(err, artifact.ErrNotFound) {
		return Backfill{}, nil
	}
	if err != nil {
		return Backfill{}, err
	}
	m := head.Manifest
	reached, err := time.Parse(time.RFC3339, m.Labels["reached"])
	if err != nil {
		return Backfill{}, schemas.Errorf(schemas.CodeCorrupt, "head %s: label reached must be an RFC 3339 time, but is %q", head.Key(), m.Labels["reached"])
	}
	return Backfill{m.From, reached, m.To}, nil
}

// NoteBackfill stores the state of a backfill. A second call with the same run changes nothing.
func (t *Table) NoteBackfill(ctx context.Context, run string, b Backfill) error {
	_, _, err := t.store.Advance(ctx, backfillHead, run, func(*artifact.Head) (artifact.Manifest, error) {
		return artifact.Manifest{Kind: kind, Writer: t.opts.Writer, From: b.From, To: b.To, Labels: map[string]string{"reached": b.Reached.UTC().Format(time.RFC3339)}}, nil
	})
	return err
}
