// Package forecasts stores the forecasts and decisions of inference. Each run adds one
// head to the pipeline [schemas.ForecastsHead], with the forecasts and the decisions as
// Parquet. The forecasts of metrics are in files of their own. Nothing is overwritten, so
// that each forecast can later be compared with the usage. A sweep deletes the forecasts of
// a head long before its decisions, see [artifact.Expiry]. The patterns of real-time
// floors go with the forecasts: see [Patterns].
//
// Before a run applies its decisions, [Writer.Record] commits them to the pipeline
// [schemas.DecisionsHead]. That pipeline accepts no run that is older than the newest
// one. Afterwards [Record.Publish] commits the set with the outcome of each decision, and
// makes it the current one.
package forecasts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// StepName is the step that commits forecasts.
const StepName = "inference"

const (
	kind            = "forecasts"
	ext             = "parquet"
	forecastsSchema = "forecasts.v1"
	metricsSchema   = "metricforecasts.v1"
	decisionsSchema = "decisions.v1"
)

// Set has the results of one run of inference.
type Set struct {
	Run       string
	Now       time.Time // the time of the run
	DataUntil time.Time // end of the newest bucket that the run has read
	Forecasts []*schemas.Forecast
	Decisions []schemas.Decision
}

// Supersedes reports whether a set is from newer data than another one or, with the
// same data, for a later time. A set that is late supersedes none, whatever its data.
func (s *Set) Supersedes(other *Set) bool {
	if s.lateFor(other) || other.lateFor(s) {
		return other.lateFor(s)
	}
	if !s.DataUntil.Equal(other.DataUntil) {
		return s.DataUntil.After(other.DataUntil)
	}
	return s.Now.Truncate(time.Second).After(other.Now.Truncate(time.Second)) // manifests have whole seconds
}

// lateFor reports whether a set is for a time that has passed by that of another one. A run that has waited for
// that long may have collected newer data, but its floors are planned for the past, and expire sooner.
func (s *Set) lateFor(other *Set) bool { return other.Now.Sub(s.Now) >= schemas.DefaultStep }

// Write publishes a set whose decisions are not applied. It makes the set the current
// one, unless the current one is from newer data or for a much later time. The set is then
// stored only under its run, and the outcome is [artifact.Superseded].
func Write(ctx context.Context, store *artifact.Store, version string, s Set, inputs []artifact.Input) (artifact.Head, artifact.Outcome, error) {
	w := NewWriter(store, version, s)
	w.newFile = columnar.NewForecastsWriter
	for _, f := range slices.SortedStableFunc(slices.Values(s.Forecasts), func(a, b *schemas.Forecast) int { return a.Component.Compare(b.Component) }) {
		w.Add(ctx, f)
	}
	m, err := w.finish(ctx, s.Decisions, inputs)
	if err != nil {
		return artifact.Head{}, 0, err
	}
	return publish(ctx, store, m)
}

// publish commits the manifest of a run and makes its set the current one. If another
// attempt of the run was faster, publish uses the set of that attempt.
func publish(ctx context.Context, store *artifact.Store, m artifact.Manifest) (artifact.Head, artifact.Outcome, error) {
	m, err := store.CommitManifest(ctx, m.Key(), m)
	if err != nil && !errors.Is(err, artifact.ErrConflict) {
		return artifact.Head{}, 0, err
	}
	var current artifact.Head
	head, outcome, err := store.Advance(ctx, schemas.ForecastsHead, m.Run, func(prev *artifact.Head) (artifact.Manifest, error) {
		if prev != nil && late(m, *prev) {
			current = *prev
			return m, errSuperseded
		}
		return m, nil
	}, artifact.Monotonic())
	if errors.Is(err, errSuperseded) {
		return current, artifact.Superseded, nil
	}
	return head, outcome, err
}

// late reports whether the set of a manifest is late for that of a head.
func late(m artifact.Manifest, head artifact.Head) bool {
	current, err := Describe(head)
	next, nextErr := Describe(artifact.Head{Manifest: m})
	return err == nil && nextErr == nil && next.lateFor(&current)
}

// Writer writes a set one forecast at a time, so that not all of them are in memory at
// once.
type Writer struct {
	store    *artifact.Store
	manifest artifact.Manifest
	now      time.Time
	newFile  func() *columnar.ForecastsWriter
	// resources and metrics are the current files.
	resources, metrics part
	written            int
	err                error
}

// part is a file of forecasts that is not complete yet.
type part struct {
	schema string
	file   *columnar.ForecastsWriter // nil between two files
	// rows and components are the numbers of forecasts and components in the file.
	rows, components int
	first, newest    schemas.ComponentID
}

// fileComponents is the number of components in one file of forecasts. An installation
// of usual size has one file. With ten thousand components, writers and readers have
// only a part of the forecasts in memory.
const fileComponents = 512

// NewWriter returns a writer for a set with the description of s. It does not write
// the forecasts and decisions in s. Unlike [Write], it rounds the quantiles of many
// components, see [columnar.NewCompactForecastsWriter].
func NewWriter(store *artifact.Store, version string, s Set) *Writer {
	m := artifact.Manifest{
		Kind: kind, Run: s.Run, Step: StepName, Writer: version,
		From: s.Now, To: s.DataUntil, Labels: map[string]string{"now": s.Now.UTC().Format(time.RFC3339), artifact.ExpiresLabel: "true"},
	}
	if s.DataUntil.Before(s.Now) {
		m.From = s.DataUntil
	}
	return &Writer{store: store, manifest: m, now: s.Now, newFile: columnar.NewCompactForecastsWriter, resources: part{schema: forecastsSchema}, metrics: part{schema: metricsSchema}}
}

// Add adds a forecast. The forecasts of a component must follow each other, and the
// components must be sorted. [Writer.Record] returns the errors.
func (w *Writer) Add(ctx context.Context, f *schemas.Forecast) {
	if w.err == nil {
		w.err = w.add(ctx, f)
	}
}

func (w *Writer) add(ctx context.Context, f *schemas.Forecast) error {
	p := &w.resources
	if f.Resource == schemas.Custom {
		p = &w.metrics
	}
	if p.file == nil || f.Component != p.newest {
		if p.components == fileComponents {
			if err := w.flush(ctx, p); err != nil {
				return err
			}
		}
		if p.file == nil {
			p.file, p.first = w.newFile(), f.Component
		}
		p.components++
		p.newest = f.Component
	}
	p.rows++
	w.written++
	return p.file.Add(f)
}

// flush stores the file of a part, if there is one.
func (w *Writer) flush(ctx context.Context, p *part) error {
	if p.file == nil {
		return nil
	}
	data, err := p.file.Close()
	if err == nil {
		err = put(ctx, w.store, &w.manifest, w.now, ext, artifact.FileMeta{Schema: p.schema, Rows: int64(p.rows), First: p.first, Last: p.newest}, data)
	}
	*p = part{schema: p.schema}
	return err
}

// put stores a file of a set and adds it to the set's manifest.
func put(ctx context.Context, store *artifact.Store, m *artifact.Manifest, now time.Time, ext string, meta artifact.FileMeta, data []byte) error {
	meta.From, meta.To = m.From, m.To
	f, err := store.PutFile(ctx, kind, now, ext, data, meta)
	m.Files = append(m.Files, f)
	return err
}

func putDecisions(ctx context.Context, store *artifact.Store, m *artifact.Manifest, now time.Time, decisions []schemas.Decision) error {
	if len(decisions) == 0 {
		return nil
	}
	decisions, patterns := splitPatterns(decisions)
	if err := putPatterns(ctx, store, m, now, patterns); err != nil {
		return err
	}
	data, err := columnar.EncodeDecisions(decisions)
	if err != nil {
		return err
	}
	return put(ctx, store, m, now, ext, artifact.FileMeta{Schema: decisionsSchema, Rows: int64(len(decisions))}, data)
}

// Forecasts returns the number of added forecasts.
func (w *Writer) Forecasts() int { return w.written }

// finish stores the rest of the set and returns its manifest.
func (w *Writer) finish(ctx context.Context, decisions []schemas.Decision, inputs []artifact.Input) (artifact.Manifest, error) {
	for _, p := range []*part{&w.resources, &w.metrics} {
		if w.err == nil {
			w.err = w.flush(ctx, p)
		}
	}
	if w.err == nil {
		w.err = putDecisions(ctx, w.store, &w.manifest, w.now, decisions)
	}
	w.manifest.Inputs = inputs
	return w.manifest, w.err
}

// Latest returns the current set. It returns false if there is none yet. It skips
// damaged sets.
func Latest(ctx context.Context, store *artifact.Store) (Set, bool, error) {
	return latest(ctx, store, forecastsSchema, metricsSchema, decisionsSchema)
}

// LatestDecisions is [Latest] without the forecasts, which are many times larger.
func LatestDecisions(ctx context.Context, store *artifact.Store) (Set, bool, error) {
	return latest(ctx, store, decisionsSchema)
}

func latest(ctx context.Context, store *artifact.Store, parts ...string) (s Set, ok bool, err error) {
	_, err = store.LatestValid(ctx, schemas.ForecastsHead, func(ctx context.Context, h artifact.Head) (err error) {
		s, err = read(ctx, store, h, parts...)
		return err
	})
	if errors.Is(err, artifact.ErrNotFound) {
		return Set{}, false, nil
	}
	return s, err == nil, err
}

// read returns the parts of a set whose files have one of the given schemas.
func read(ctx context.Context, store *artifact.Store, head artifact.Head, parts ...string) (Set, error) {
	s, err := Describe(head)
	if err != nil {
		return Set{}, err
	}
	for _, f := range head.Manifest.Files {
		if !slices.Contains(parts, f.Schema) || !store.Span().Meets(f.First, f.Last) {
			continue
		}
		data, err := store.GetFile(ctx, f)
		if err != nil {
			return Set{}, err
		}
		switch f.Schema {
		case forecastsSchema, metricsSchema:
			var part []*schemas.Forecast
			part, err = columnar.DecodeForecasts(f.Key, data)
			s.Forecasts = append(s.Forecasts, slices.DeleteFunc(part, func(f *schemas.Forecast) bool { return !store.Span().Has(f.Component) })...)
		case decisionsSchema:
			s.Decisions, err = columnar.DecodeDecisionsOf(f.Key, data, store.Span().Has)
		}
		if err != nil {
			return Set{}, err
		}
	}
	if err := attachPatterns(ctx, store, head, s.Decisions); err != nil {
		return Set{}, err
	}
	// The files of a manifest are sorted by their keys, which are hashes.
	resources := schemas.Resources()
	slices.SortStableFunc(s.Forecasts, func(a, b *schemas.Forecast) int {
		return cmp.Or(a.Component.Compare(b.Component), cmp.Compare(slices.Index(resources, a.Resource), slices.Index(resources, b.Resource)))
	})
	return s, nil
}

// Describe returns the set of a head without the forecasts and the decisions.
func Describe(head artifact.Head) (Set, error) {
	now, err := time.Parse(time.RFC3339, head.Manifest.Labels["now"])
	if err != nil {
		return Set{}, schemas.Errorf(schemas.CodeCorrupt, "head %s: label now must be an RFC 3339 time, but is %q", head.Key(), head.Manifest.Labels["now"])
	}
	return Set{Run: head.Run, Now: now, DataUntil: head.Manifest.To}, nil
}

// Scan calls yield with each forecast in the set of a head, without holding all of
// them in memory. It ends with yield's first error.
func Scan(ctx context.Context, store *artifact.Store, head artifact.Head, yield func(*schemas.Forecast) error) error {
	return scanWith(ctx, store, head, columnar.ScanForecasts, yield)
}

// ScanMedians is a faster [Scan] for readers that need only the level 0.5.
func ScanMedians(ctx context.Context, store *artifact.Store, head artifact.Head, yield func(*schemas.Forecast) error) error {
	return scanWith(ctx, store, head, columnar.ScanMedians, yield)
}

func scanWith(ctx context.Context, store *artifact.Store, head artifact.Head, decode func(string, []byte, func(*schemas.Forecast) error) error, yield func(*schemas.Forecast) error) error {
	return scan(ctx, store, head, []string{forecastsSchema, metricsSchema}, func(name string, data []byte) error {
		return decode(name, data, func(f *schemas.Forecast) error {
			if !store.Span().Has(f.Component) {
				return nil
			}
			return yield(f)
		})
	})
}

// ScanDecisions calls yield with each decision in the set of a head, in its stored
// form, sorted by component. It ends with yield's first error.
func ScanDecisions(ctx context.Context, store *artifact.Store, head artifact.Head, yield func(columnar.DecisionRow) error) error {
	return scan(ctx, store, head, []string{decisionsSchema}, func(name string, data []byte) error {
		return columnar.ScanDecisionsOf(name, data, store.Span().Has, yield)
	})
}

func scan(ctx context.Context, store *artifact.Store, head artifact.Head, parts []string, decode func(string, []byte) error) error {
	for _, f := range head.Manifest.Files {
		if !slices.Contains(parts, f.Schema) || !store.Span().Meets(f.First, f.Last) {
			continue
		}
		data, err := store.GetFile(ctx, f)
		if err != nil {
			return err
		}
		if err := decode(f.Key, data); err != nil {
			return err
		}
	}
	return nil
}

// File returns the current forecasts as one Parquet file, without those of metrics. It
// returns false if there are none.
func File(ctx context.Context, store *artifact.Store) ([]byte, bool, error) {
	head, err := store.Latest(ctx, schemas.ForecastsHead)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	var files []artifact.File
	for _, f := range head.Manifest.Files {
		if f.Schema == forecastsSchema {
			files = append(files, f)
		}
	}
	switch len(files) {
	case 0:
		return nil, false, nil
	case 1:
		data, err := store.GetFile(ctx, files[0])
		return data, err == nil, err
	}
	data, err := join(ctx, store, files)
	return data, err == nil, err
}

// join combines the forecasts of several files in one. It has one of the files in
// memory at a time.
func join(ctx context.Context, store *artifact.Store, files []artifact.File) ([]byte, error) {
	scan := func(f artifact.File, yield func(*schemas.Forecast) error) error {
		data, err := store.GetFile(ctx, f)
		if err != nil {
			return err
		}
		return columnar.ScanForecasts(f.Key, data, yield)
	}
	// The files of a manifest are sorted by their keys, which are hashes.
	first := map[string]schemas.ComponentID{}
	for _, f := range files {
		err := scan(f, func(of *schemas.Forecast) error {
			first[f.Key] = of.Component
			return errEnough
		})
		if err != nil && !errors.Is(err, errEnough) {
			return nil, err
		}
	}
	slices.SortFunc(files, func(a, b artifact.File) int { return first[a.Key].Compare(first[b.Key]) })
	w := columnar.NewForecastsWriter()
	for _, f := range files {
		if err := scan(f, w.Add); err != nil {
			return nil, err
		}
	}
	return w.Close()
}

// errEnough ends a scan that needs no more data.
var errEnough = errors.New("enough")
