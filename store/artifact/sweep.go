package artifact

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/schemas"
)

// MinGrace is the smallest value of [SweepOptions.Grace]. A sweep must not delete the files of a
// writer that has not committed its manifest yet.
const MinGrace = time.Hour

// SweepOptions configure what a sweep keeps. See [DefaultSweepOptions].
type SweepOptions struct {
	// Heads is the number of valid heads to keep, by pipeline. Other pipelines keep all heads.
	Heads map[schemas.Pipeline]int
	// Runs is the age up to which the sweep keeps the manifests of runs, and their files. 0
	// keeps all.
	Runs time.Duration
	// Grace is the age up to which the sweep keeps any object, at least [MinGrace].
	Grace time.Duration
	// Expiry limits the age of forecasts, decisions and balances. The zero value keeps them.
	Expiry Expiry
}

// DefaultSweepOptions keeps a week of sample heads, a month of nightly models, a day of decisions in
// the form before they were applied, every forecast, and a fortnight of run manifests. It deletes
// nothing younger than two days.
func DefaultSweepOptions() SweepOptions {
	return SweepOptions{
		Heads: map[schemas.Pipeline]int{
			schemas.SamplesHead:     7 * 96,
			schemas.ModelsHead:      31,
			schemas.DecisionsHead:   96,
			schemas.TodayHead:       4,
			schemas.OccurrencesHead: 4,
		},
		Runs:  14 * 24 * time.Hour,
		Grace: 48 * time.Hour,
	}
}

// Validate returns an error for the first option that is not valid.
func (o SweepOptions) Validate() error {
	for p, n := range o.Heads {
		if n < 1 {
			return schemas.Errorf(schemas.CodeInvalidConfig, "heads of %s to keep must be at least 1, but are %d", p, n)
		}
	}
	if o.Runs < 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "age of runs to keep must not be negative, but is %s", o.Runs)
	}
	if o.Grace < MinGrace {
		return schemas.Errorf(schemas.CodeInvalidConfig, "grace must be at least %s, but is %s", MinGrace, o.Grace)
	}
	return o.Expiry.validate()
}

// SweepReport is the result of a sweep.
type SweepReport struct {
	Kept         int   // objects in use
	KeptBytes    int64 // their size
	Young        int   // objects not in use, but too young to delete
	Deleted      []string
	DeletedBytes int64
	// Invalid names damaged heads and manifests. The sweep does not keep their files.
	Invalid []string
	// Spared means that no result has expired because the store is an old one, see [Expiry.OldStore].
	Spared bool
}

// Sweep deletes old heads, old manifests of runs, the data files that no remaining head or manifest
// names, and what probes left behind. It always keeps the newest head of a pipeline, and the manifests
// that a head names as inputs. It leaves objects with unknown keys alone.
//
// A sweep may run beside writers and readers, and may stop at any moment. If the store does not
// answer, it returns an error and the report so far. Before it deletes anything, it has read all heads
// and manifests that it keeps.
func (s *Store) Sweep(ctx context.Context, o SweepOptions) (SweepReport, error) {
	if err := o.Validate(); err != nil {
		return SweepReport{}, err
	}
	if err := s.checkWritable(); err != nil {
		return SweepReport{}, err
	}
	w := sweep{store: s, options: o, now: s.opts.Clock.Now(), keep: make(map[string]bool)}
	if err := w.spareOldStore(ctx); err != nil {
		return w.report, err
	}
	// List the objects before reading the references. A file that a new manifest commits in
	// between is then not listed, or it is marked.
	if err := w.list(ctx); err != nil {
		return w.report, err
	}
	if err := w.mark(ctx); err != nil {
		return w.report, err
	}
	err := w.delete(ctx)
	return w.report, err
}

type sweep struct {
	store   *Store
	options SweepOptions
	now     time.Time
	objects []ObjectInfo
	keep    map[string]bool // by key
	report  SweepReport
}

func (w *sweep) list(ctx context.Context) error {
	// This is the order of deletion: heads go before their files, so that a sweep that stops
	// leaves no head without files.
	for _, prefix := range []string{"heads/", "runs/", "probe/", "data/"} {
		err := w.store.bucket.List(ctx, prefix, func(o ObjectInfo) bool {
			w.objects = append(w.objects, o)
			return true
		})
		if err != nil {
			return fmt.Errorf("sweep: list %s: %w", prefix, err)
		}
	}
	return nil
}

// mark sets the objects to keep.
func (w *sweep) mark(ctx context.Context) error {
	// This lists the references again, because w.objects may lack the newest.
	heads := make(map[schemas.Pipeline][]ObjectInfo)
	err := w.store.bucket.List(ctx, "heads/", func(o ObjectInfo) bool {
		p, _, ok := splitHeadKey(o.Key)
		if !ok {
			w.keep[o.Key] = true // an unknown key
			return true
		}
		heads[p] = append(heads[p], o)
		return true
	})
	if err != nil {
		return fmt.Errorf("sweep: list heads: %w", err)
	}
	for _, p := range slices.Sorted(maps.Keys(heads)) {
		slices.Reverse(heads[p])
		if err := w.markHeads(ctx, p, heads[p]); err != nil {
			return err
		}
	}
	return w.markRuns(ctx)
}

// sweepParallel is the number of heads or manifests that are read at the same time.
const sweepParallel = 8

// markHeads keeps the newest valid heads of a pipeline, and those within the grace, which a reader may
// still use. The newest head comes first.
func (w *sweep) markHeads(ctx context.Context, p schemas.Pipeline, heads []ObjectInfo) error {
	w.keep[heads[0].Key] = true // the next number depends on it
	limit := w.options.Heads[p]
	if limit == 0 {
		limit = len(heads)
	}
	valid := 0
	for chunk := range slices.Chunk(heads, 4*sweepParallel) {
		read := make([]Head, len(chunk))
		errs := make([]error, len(chunk))
		each(len(chunk), func(i int) {
			_, number, _ := splitHeadKey(chunk[i].Key)
			read[i], errs[i] = w.store.ReadHead(ctx, p, number)
		})
		for i, o := range chunk {
			age := w.age(o)
			if valid == 0 {
				age = 0 // nothing of the current head expires
			}
			if (valid >= limit || w.options.Expiry.endsHead(p, age)) && age > w.options.Grace {
				return nil
			}
			switch {
			case errs[i] == nil:
				valid++
				w.keep[o.Key] = true
				w.keepFiles(read[i].Manifest, age)
				w.keepRuns(read[i].Manifest)
			case errors.Is(errs[i], ErrNotFound):
			case invalid(errs[i]):
				w.report.Invalid = append(w.report.Invalid, o.Key)
			default:
				return fmt.Errorf("sweep: %w", errs[i])
			}
		}
	}
	return nil
}

func (w *sweep) markRuns(ctx context.Context) error {
	var keys []string
	var ages []time.Duration
	err := w.store.bucket.List(ctx, "runs/", func(o ObjectInfo) bool {
		if !strings.HasSuffix(o.Key, "/manifest.json") {
			w.keep[o.Key] = true // an unknown key
			return true
		}
		if w.options.Runs == 0 || w.age(o) <= max(w.options.Runs, w.options.Grace) {
			keys, ages = append(keys, o.Key), append(ages, w.age(o))
		}
		return true
	})
	if err != nil {
		return fmt.Errorf("sweep: list runs: %w", err)
	}
	read := make([]Manifest, len(keys))
	errs := make([]error, len(keys))
	each(len(keys), func(i int) { read[i], errs[i] = w.store.ReadManifest(ctx, keys[i]) })
	for i, key := range keys {
		w.keep[key] = true
		switch {
		case errs[i] == nil:
			w.keepFiles(read[i], ages[i])
		case errors.Is(errs[i], ErrNotFound):
		case invalid(errs[i]):
			w.report.Invalid = append(w.report.Invalid, key)
		default:
			return fmt.Errorf("sweep: %w", errs[i])
		}
	}
	return nil
}

func (w *sweep) keepFiles(m Manifest, age time.Duration) {
	for _, f := range m.Files {
		if !w.options.Expiry.endsFile(f, age) {
			w.keep[f.Key] = true
		}
	}
}

// keepRuns keeps the manifests of runs that a head has as inputs, since readers may follow them.
func (w *sweep) keepRuns(m Manifest) {
	for _, in := range m.Inputs {
		if strings.HasPrefix(in.Key, "runs/") {
			w.keep[in.Key] = true
		}
	}
}

func (w *sweep) delete(ctx context.Context) error {
	for _, o := range w.objects {
		switch {
		case w.keep[o.Key]:
			w.report.Kept++
			w.report.KeptBytes += o.Size
			continue
		case w.age(o) <= w.options.Grace:
			w.report.Young++
			continue
		}
		// A writer may have stored the same content again since the listing.
		old, err := w.stillOld(ctx, o.Key)
		if err != nil {
			return fmt.Errorf("sweep: %w", err)
		}
		if !old {
			w.report.Young++
			continue
		}
		if err := w.store.bucket.Delete(ctx, o.Key); err != nil {
			return fmt.Errorf("sweep: %w", err)
		}
		w.report.Deleted = append(w.report.Deleted, o.Key)
		w.report.DeletedBytes += o.Size
	}
	return nil
}

func (w *sweep) stillOld(ctx context.Context, key string) (bool, error) {
	old := false
	err := w.store.bucket.List(ctx, key, func(o ObjectInfo) bool {
		old = o.Key == key && w.age(o) > w.options.Grace
		return false
	})
	return old, err
}

func (w *sweep) age(o ObjectInfo) time.Duration { return w.now.Sub(o.Modified) }

// each calls f for 0 to n-1, several at the same time.
func each(n int, f func(i int)) {
	var g errgroup.Group
	g.SetLimit(sweepParallel)
	for i := range n {
		g.Go(func() error { f(i); return nil })
	}
	g.Wait() // f reports its own errors
}

func splitHeadKey(key string) (schemas.Pipeline, uint64, bool) {
	p, _, ok := strings.Cut(strings.TrimPrefix(key, "heads/"), "/")
	if !ok {
		return "", 0, false
	}
	n, ok := schemas.HeadNumber(schemas.Pipeline(p), key)
	return schemas.Pipeline(p), n, ok
}
