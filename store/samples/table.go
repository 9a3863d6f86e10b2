// Package samples stores the usage of every component in every bucket of the last weeks.
// The collector writes this table, and all later steps read it.
//
// # Files
//
// The table is a set of Parquet files. Each file has samples of one UTC day. The current
// head of the pipeline [schemas.SamplesHead] lists the files. Each component and bucket
// is in only one of them. The metrics of the samples are in separate files, for which
// the same holds. A run of the collector adds a small file. At the end of the day, or
// after [maxDayFiles] files, the files of the day are joined to one. When a day is older
// than the retention, the head no longer lists its file, and the store's sweep deletes
// it.
//
// # Runs
//
// A run first commits its samples under its own manifest ([Table.Stage]), and then
// merges them into the table ([Table.Merge]). If it is killed between the two and
// started again, it merges the staged samples and does not read its source again. Every
// run-id therefore has one set of samples.
//
// [columnar.Join] joins samples that come late, twice, or from two sources. The table
// does not depend on the order of the runs.
package samples

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// DefaultRetention is the default time for which samples are kept.
const DefaultRetention = 28 * 24 * time.Hour

// MinutesRetention is the time for which values by the minute are shown. The table keeps them for
// [LearningRetention].
const MinutesRetention = 8 * 24 * time.Hour

// StepName is the step that stages samples.
const StepName = "collector"

const (
	kind = "samples"
	ext  = "parquet"
	// maxDayFiles is the number of files of a day after which they are joined.
	// With a larger number, joins are rarer and reads slower.
	maxDayFiles = 16
)

// Table is the table of samples in one store.
type Table struct {
	store *artifact.Store
	opts  Options
}

// Options configure a [Table]. The zero value works.
type Options struct {
	// Step is the length of a bucket. The default is [schemas.DefaultStep]. It
	// cannot change after the table is created.
	Step time.Duration
	// Retention is the time for which samples are kept. The default is
	// [DefaultRetention].
	Retention time.Duration
	// Writer is the version of the program, for manifests.
	Writer string
}

// New returns the table in a store.
func New(store *artifact.Store, opts Options) *Table {
	opts.Step = cmp.Or(opts.Step, schemas.DefaultStep)
	opts.Retention = cmp.Or(opts.Retention, DefaultRetention)
	return &Table{store, opts}
}

// Step returns the length of a bucket.
func (t *Table) Step() time.Duration { return t.opts.Step }

// Retention returns the time for which samples are kept.
func (t *Table) Retention() time.Duration { return t.opts.Retention }

// Stage collects the samples of one run and commits them under the run's manifest.
type Stage struct {
	table *Table
	run   string
	files []artifact.File
	rows  int64
	// duplicates and conflicts are the numbers of repeated samples from the
	// source.
	duplicates, conflicts int
}

// Stage starts the samples of a run.
func (t *Table) Stage(run string) *Stage { return &Stage{table: t, run: run} }

// Staged returns the manifest of the samples that a run has staged, or false if there is
// none.
func (t *Table) Staged(ctx context.Context, run string) (artifact.Manifest, bool, error) {
	m, err := t.store.ReadManifest(ctx, schemas.ManifestKey(run, StepName, ""))
	if errors.Is(err, artifact.ErrNotFound) {
		return artifact.Manifest{}, false, nil
	}
	return m, err == nil, err
}

// Add stores samples, with one file for each day. It may be called several times, with
// days in any order.
func (s *Stage) Add(ctx context.Context, set *columnar.Samples) error {
	if set.Step != s.table.opts.Step {
		return schemas.Errorf(schemas.CodeInvalidData, "samples: step must be that of the table, %s, but is %s", s.table.opts.Step, set.Step)
	}
	duplicates, conflicts := set.Normalize()
	s.duplicates += duplicates
	s.conflicts += conflicts
	days := byDay(set)
	for _, day := range slices.Sorted(maps.Keys(days)) {
		files, err := s.table.put(ctx, columnar.Time(day), days[day])
		if err != nil {
			return err
		}
		s.files = append(s.files, files...)
		s.rows += rows(files)
	}
	return nil
}

// Commit commits the added samples. The error wraps [artifact.ErrConflict] if the run
// has staged other samples before, see [Table.Staged].
func (s *Stage) Commit(ctx context.Context) (artifact.Manifest, error) {
	m := artifact.Manifest{
		Kind: kind, Run: s.run, Step: StepName, Writer: s.table.opts.Writer, Files: s.files,
		Labels: map[string]string{
			"step":       s.table.opts.Step.String(),
			"rows":       strconv.FormatInt(s.rows, 10),
			"duplicates": strconv.Itoa(s.duplicates),
			"conflicts":  strconv.Itoa(s.conflicts),
		},
	}
	m.From, m.To = bounds(s.files)
	return s.table.store.CommitManifest(ctx, m.Key(), m)
}

// Report describes the changes of a run to the table.
type Report struct {
	Outcome artifact.Outcome
	// Rows is the number of rows in the table, and Added the change of that
	// number. Added may be negative after the retention of a day has ended.
	Rows, Added int64
	// Duplicates is the number of rows that the table already had or that
	// completed an existing row. Conflicts is the number of rows that differed
	// from an existing one.
	Duplicates, Conflicts int
	// Expired is the number of files that were removed because of the
	// retention, and Lost the number of damaged or missing files.
	Expired, Lost int
	From, To      time.Time
}

// Merge merges a run's staged samples into the table. Now determines which days are over
// and which are older than the retention. A second call with the same run changes
// nothing and returns the same report.
func (t *Table) Merge(ctx context.Context, m artifact.Manifest, now time.Time) (Report, error) {
	input, err := m.Input()
	if err != nil {
		return Report{}, err
	}
	head, outcome, err := t.store.Advance(ctx, schemas.SamplesHead, m.Run, func(prev *artifact.Head) (artifact.Manifest, error) {
		var live []artifact.File
		if prev != nil {
			live = prev.Manifest.Files
			if step := prev.Manifest.Labels["step"]; step != t.opts.Step.String() {
				return artifact.Manifest{}, schemas.Errorf(schemas.CodeInvalidConfig, "samples: step must be that of the table, %s, but is %s", step, t.opts.Step)
			}
		}
		return t.next(ctx, live, m, input, now)
	})
	if err != nil {
		return Report{}, err
	}
	return report(head, outcome)
}

// next returns the manifest of the next head. Live are the files of the current one.
func (t *Table) next(ctx context.Context, live []artifact.File, staged artifact.Manifest, input artifact.Input, now time.Time) (artifact.Manifest, error) {
	var r Report
	before := rows(live)
	oldest := dayOf(now.Add(-t.opts.Retention))
	days := map[dayTable]*dayFiles{}
	for i, files := range [][]artifact.File{live, staged.Files} {
		for _, f := range files {
			key := dayTable{dayOf(f.From), f.Schema}
			if key.day < oldest || columnar.ByMinute(key.schema) && key.day < dayOf(now.Add(-LearningRetention)) {
				r.Expired++
				continue
			}
			d := days[key]
			if d == nil {
				d = &dayFiles{}
				days[key] = d
			}
			if i == 0 {
				d.live = append(d.live, f)
			} else {
				d.added = append(d.added, f)
			}
		}
	}
	next := artifact.Manifest{Kind: kind, Run: staged.Run, Writer: t.opts.Writer, Inputs: []artifact.Input{input}}
	for _, key := range slices.SortedFunc(maps.Keys(days), dayTable.compare) {
		files := days[key].all()
		if days[key].mustJoin(key.day < dayOf(now)) {
			f, err := t.join(ctx, key.day, files, &r)
			if err != nil {
				return artifact.Manifest{}, err
			}
			files = f
		}
		next.Files = append(next.Files, files...)
	}
	next.From, next.To = bounds(next.Files)
	r.Rows = rows(next.Files)
	next.Labels = map[string]string{
		"step":       t.opts.Step.String(),
		"rows":       strconv.FormatInt(r.Rows, 10),
		"added":      strconv.FormatInt(r.Rows-before, 10),
		"duplicates": strconv.Itoa(r.Duplicates),
		"conflicts":  strconv.Itoa(r.Conflicts),
		"expired":    strconv.Itoa(r.Expired),
		"lost":       strconv.Itoa(r.Lost),
	}
	return next, nil
}

// report returns the report that [Table.next] has stored in a head, so that a repeated
// run returns the same report.
func report(h artifact.Head, outcome artifact.Outcome) (Report, error) {
	r := Report{Outcome: outcome, From: h.Manifest.From, To: h.Manifest.To}
	var errs []error
	number := func(label string) int64 {
		n, err := strconv.ParseInt(h.Manifest.Labels[label], 10, 64)
		if err != nil {
			errs = append(errs, schemas.Errorf(schemas.CodeCorrupt, "head %s: label %s must be a number, but is %q", h.Key(), label, h.Manifest.Labels[label]))
		}
		return n
	}
	r.Rows, r.Added = number("rows"), number("added")
	r.Duplicates, r.Conflicts = int(number("duplicates")), int(number("conflicts"))
	r.Expired, r.Lost = int(number("expired")), int(number("lost"))
	return r, errors.Join(errs...)
}

// dayTable identifies the files of one day with the same columns.
type dayTable struct {
	day    int64
	schema string
}

func (a dayTable) compare(b dayTable) int {
	return cmp.Or(cmp.Compare(a.day, b.day), cmp.Compare(a.schema, b.schema))
}

// dayFiles has such files: those in the table and those of the merged run.
type dayFiles struct{ live, added []artifact.File }

func (d *dayFiles) all() []artifact.File { return slices.Concat(d.live, d.added) }

// mustJoin reports whether the day's files must be joined, because two of them may have
// the same bucket, because there are many, or because the day is over.
func (d *dayFiles) mustJoin(over bool) bool {
	all := d.all()
	if len(all) > 1 && over || len(all) > maxDayFiles {
		return true
	}
	for i, f := range all {
		for _, g := range all[:i] {
			if f.From.Before(g.To) && g.From.Before(f.To) {
				return true
			}
		}
	}
	return false
}

// join joins the files of a day. It skips damaged and missing files, because a gap in
// the past must not block new samples.
func (t *Table) join(ctx context.Context, day int64, files []artifact.File, r *Report) ([]artifact.File, error) {
	joined := columnar.NewSamples(t.opts.Step)
	for _, f := range files {
		set, err := t.read(ctx, f)
		if damaged(err) {
			r.Lost++
			continue
		}
		if err != nil {
			return nil, err
		}
		for id, rows := range set.Rows {
			joined.Rows[id] = append(joined.Rows[id], rows...)
		}
	}
	if joined.Len() == 0 {
		return nil, nil
	}
	duplicates, conflicts := joined.Normalize()
	r.Duplicates += duplicates
	r.Conflicts += conflicts
	return t.put(ctx, columnar.Time(day), joined)
}

// damaged reports whether err means that a file is permanently unreadable, and not only
// temporarily.
func damaged(err error) bool {
	switch schemas.CodeOf(err) {
	case schemas.CodeNotFound, schemas.CodeCorrupt, schemas.CodeInvalidData:
		return true
	}
	return false
}

// read returns the content of one file.
func (t *Table) read(ctx context.Context, f artifact.File) (*columnar.Samples, error) {
	data, err := t.store.GetFile(ctx, f)
	if err != nil {
		return nil, err
	}
	return columnar.DecodeSamples(f.Key, data)
}

// put stores the samples of one day, and their metrics.
func (t *Table) put(ctx context.Context, day time.Time, set *columnar.Samples) ([]artifact.File, error) {
	var out []artifact.File
	for _, table := range columnar.Tables() {
		data, n, err := set.EncodeTable(table)
		if err != nil {
			return nil, fmt.Errorf("samples of %s: %w", day.Format(time.DateOnly), err)
		}
		if n == 0 {
			continue
		}
		meta := artifact.FileMeta{Rows: int64(n), Schema: table.String()}
		meta.From, meta.To = set.Bounds()
		f, err := t.store.PutFile(ctx, kind, day, ext, data, meta)
		if err != nil {
			return nil, err
		}
		out = append(out, f)
	}
	return out, nil
}

// dayOf returns the start of the UTC day of a time, in milliseconds.
func dayOf(at time.Time) int64 { return at.UTC().Truncate(24 * time.Hour).UnixMilli() }

// byDay divides a set by days.
func byDay(set *columnar.Samples) map[int64]*columnar.Samples {
	const day = int64(24 * time.Hour / time.Millisecond)
	out := map[int64]*columnar.Samples{}
	for id, rows := range set.Rows {
		for len(rows) > 0 {
			start := rows[0].Start - rows[0].Start%day
			n := 1
			for n < len(rows) && rows[n].Start < start+day {
				n++
			}
			d := out[start]
			if d == nil {
				d = columnar.NewSamples(set.Step)
				out[start] = d
			}
			d.Rows[id] = rows[:n:n]
			rows = rows[n:]
		}
	}
	return out
}

func bounds(files []artifact.File) (from, to time.Time) {
	for i, f := range files {
		if i == 0 || f.From.Before(from) {
			from = f.From
		}
		if f.To.After(to) {
			to = f.To
		}
	}
	return from, to
}

// rows returns the number of samples in files. It ignores the files with a value for each
// minute, which belong to the same samples.
func rows(files []artifact.File) int64 {
	n := int64(0)
	for _, f := range files {
		if !columnar.ByMinute(f.Schema) {
			n += f.Rows
		}
	}
	return n
}
