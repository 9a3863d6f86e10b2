package samples

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// This file keeps the usage of the times that a calendar marks for longer than the rest, because the last
// month's end or last year's sale is older than the table. These samples are a second table of the same form,
// without the values by the minute. The heads of [schemas.OccurrencesHead] list its files.

// OccurrencesRetention is the time for which the usage of marked times is kept: 13 months.
const OccurrencesRetention = 397 * 24 * time.Hour

// Period is a time from From to before To.
type Period struct{ From, To time.Time }

// Occurrences returns the table of marked times. The error wraps [artifact.ErrNotFound] if there is none.
func (s *Snapshot) Occurrences(ctx context.Context) (*Snapshot, error) {
	head, err := s.table.store.Latest(ctx, schemas.OccurrencesHead)
	if err != nil {
		return nil, err
	}
	return s.table.At(head)
}

// KeepOccurrences copies the samples of some periods of each component to the table of marked times, as far as
// their days are over. It copies all of them again once a day, so that a new calendar also keeps what has
// happened before, and it does nothing on further calls of that day.
func (s *Snapshot) KeepOccurrences(ctx context.Context, run string, marked map[schemas.ComponentID][]Period, now time.Time) error {
	today := columnar.Time(dayOf(now))
	kept, err := s.Occurrences(ctx)
	switch {
	case errors.Is(err, artifact.ErrNotFound) && len(marked) == 0:
		return nil
	case errors.Is(err, artifact.ErrNotFound):
	case err != nil:
		return err
	case kept.Head.Manifest.Labels["day"] >= today.Format(time.DateOnly):
		return nil
	}
	var files []artifact.File
	for _, f := range s.Head.Manifest.Files {
		if !columnar.ByMinute(f.Schema) && f.From.Before(today) {
			copied, err := s.copyMarked(ctx, f, marked)
			if err != nil {
				return err
			}
			files = append(files, copied...)
		}
	}
	_, _, err = s.table.store.Advance(ctx, schemas.OccurrencesHead, run, func(before *artifact.Head) (artifact.Manifest, error) {
		next := artifact.Manifest{
			Kind: kind, Run: run, Writer: s.table.opts.Writer, Files: slices.Clone(files),
			Labels: map[string]string{"step": s.step.String(), "day": today.Format(time.DateOnly)},
		}
		if before != nil {
			for _, f := range before.Manifest.Files {
				replaced := slices.ContainsFunc(files, func(g artifact.File) bool { return dayOf(g.From) == dayOf(f.From) && g.Schema == f.Schema })
				if !replaced && now.Sub(f.To) < OccurrencesRetention {
					next.Files = append(next.Files, f)
				}
			}
		}
		next.From, next.To = bounds(next.Files)
		return next, nil
	})
	return err
}

// copyMarked stores the marked samples of a file. A damaged file has none.
func (s *Snapshot) copyMarked(ctx context.Context, f artifact.File, marked map[schemas.ComponentID][]Period) ([]artifact.File, error) {
	overlap := func(periods []Period, from, to time.Time) bool {
		return slices.ContainsFunc(periods, func(p Period) bool { return p.From.Before(to) && from.Before(p.To) })
	}
	concerned := false
	for _, periods := range marked {
		concerned = concerned || overlap(periods, f.From, f.To)
	}
	if !concerned {
		return nil, nil
	}
	all, err := s.table.read(ctx, f)
	if damaged(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	part := columnar.NewSamples(s.step)
	for id, rows := range all.Rows {
		rows = slices.DeleteFunc(rows, func(row columnar.Row) bool {
			return !overlap(marked[id], columnar.Time(row.Start), columnar.Time(row.Start).Add(s.step))
		})
		if len(rows) > 0 {
			part.Rows[id] = rows
		}
	}
	return s.table.put(ctx, columnar.Time(dayOf(f.From)), part)
}
