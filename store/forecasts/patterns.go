package forecasts

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// The pattern of a decision's real-time floors is large, and can be computed again from the usage.
// So patterns have files of their own, which expire with the forecasts. Such a file is a JSON
// array of [storedPattern], compressed with gzip.
const (
	patternsSchema = "patterns.v1"
	patternsExt    = "json.gz"
)

// storedPattern is the pattern of the decision about a component.
type storedPattern struct {
	Component schemas.ComponentID `json:"component"`
	Pattern   *schemas.Pattern    `json:"pattern"`
}

// splitPatterns returns a copy of some decisions without their patterns, and those patterns, sorted by component.
func splitPatterns(decisions []schemas.Decision) ([]schemas.Decision, []storedPattern) {
	decisions = slices.Clone(decisions)
	var patterns []storedPattern
	for i := range decisions {
		d := &decisions[i]
		if d.Live == nil || d.Live.Rhythm.Pattern == nil {
			continue
		}
		patterns = append(patterns, storedPattern{d.Component, d.Live.Rhythm.Pattern})
		live := *d.Live
		live.Rhythm.Pattern = nil
		d.Live = &live
	}
	slices.SortStableFunc(patterns, func(a, b storedPattern) int { return a.Component.Compare(b.Component) })
	return decisions, patterns
}

// putPatterns stores sorted patterns, and adds their files to the manifest of a set.
func putPatterns(ctx context.Context, store *artifact.Store, m *artifact.Manifest, now time.Time, patterns []storedPattern) error {
	for some := range slices.Chunk(patterns, fileComponents) {
		var data bytes.Buffer
		zip := gzip.NewWriter(&data)
		if err := errors.Join(json.NewEncoder(zip).Encode(some), zip.Close()); err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "patterns of real-time floors: %w", err)
		}
		meta := artifact.FileMeta{Schema: patternsSchema, Rows: int64(len(some)), First: some[0].Component, Last: some[len(some)-1].Component}
		if err := put(ctx, store, m, now, patternsExt, meta, data.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

// Patterns returns the patterns that the decisions of [ScanDecisions] lack. Those of a file that has expired or
// is damaged are missing, because real-time floors also work without them.
func Patterns(ctx context.Context, store *artifact.Store, head artifact.Head) (map[schemas.ComponentID]*schemas.Pattern, error) {
	out := map[schemas.ComponentID]*schemas.Pattern{}
	for _, f := range head.Manifest.Files {
		if f.Schema != patternsSchema || !store.Span().Meets(f.First, f.Last) {
			continue
		}
		patterns, err := readPatterns(ctx, store, f)
		if err != nil && !errors.Is(err, artifact.ErrNotFound) && !errors.Is(err, artifact.ErrCorrupt) {
			return nil, err
		}
		for _, p := range patterns {
			if store.Span().Has(p.Component) {
				out[p.Component] = p.Pattern
			}
		}
	}
	return out, nil
}

// attachPatterns gives the decisions of a head their patterns.
func attachPatterns(ctx context.Context, store *artifact.Store, head artifact.Head, decisions []schemas.Decision) error {
	patterns, err := Patterns(ctx, store, head)
	for i := range decisions {
		if d := &decisions[i]; d.Live != nil && d.Live.Rhythm.Pattern == nil {
			d.Live.Rhythm.Pattern = patterns[d.Component]
		}
	}
	return err
}

func readPatterns(ctx context.Context, store *artifact.Store, f artifact.File) ([]storedPattern, error) {
	data, err := store.GetFile(ctx, f)
	if err != nil {
		return nil, err
	}
	var patterns []storedPattern
	zip, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = json.NewDecoder(zip).Decode(&patterns)
	}
	if err != nil {
		return nil, fmt.Errorf("%s must be JSON that is compressed with gzip: %w: %w", f.Key, err, artifact.ErrCorrupt)
	}
	return patterns, nil
}
