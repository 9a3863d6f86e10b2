// Package learned connects package minute with the store. It trains each workload on its stored minutes, keeps
// the accepted weights with the models, and gives a decision what its real-time floors need of both.
package learned

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

const (
	// A file of weights has a component's name and then its encoded weights, again and again. Each of them
	// follows its length, which is a little-endian 32-bit number.
	schema = "weights." + minute.Version
	// perFile is the largest number of components in a file, so that the weights of one are cheap to read.
	perFile = 64
)

// Weights has the encoded weights of the components that have some of their own.
type Weights map[schemas.ComponentID]string

// Put stores the weights, and returns their files for the manifest of a model whose data ends at a time.
func (w Weights) Put(ctx context.Context, store *artifact.Store, end time.Time) ([]artifact.File, error) {
	var files []artifact.File
	for ids := range slices.Chunk(slices.SortedFunc(maps.Keys(w), schemas.ComponentID.Compare), perFile) {
		var data []byte
		for _, id := range ids {
			for _, field := range []string{id.String(), w[id]} {
				data = append(binary.LittleEndian.AppendUint32(data, uint32(len(field))), field...)
			}
		}
		f, err := store.PutFile(ctx, "models", end, "weights", data, artifact.FileMeta{Rows: int64(len(ids)), Schema: schema, First: ids[0], Last: ids[len(ids)-1]})
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

// Read returns the weights that an entry of the models has for the components of a span.
func Read(ctx context.Context, store *artifact.Store, entry artifact.Head, span artifact.Span) (Weights, error) {
	out := Weights{}
	for _, f := range entry.Manifest.Files {
		if f.Schema != schema || !span.Meets(f.First, f.Last) {
			continue
		}
		data, err := store.GetFile(ctx, f)
		if err != nil {
			return nil, err
		}
		for len(data) > 0 {
			name, rest := cutField(data)
			weights, rest := cutField(rest)
			id, err := schemas.ParseComponentID(string(name))
			if err != nil || len(weights) == 0 {
				return nil, fmt.Errorf("%s must have the names and weights of components, but has %.63q: %w", f.Key, name, artifact.ErrCorrupt)
			}
			if data = rest; span.Has(id) {
				out[id] = string(weights)
			}
		}
	}
	return out, nil
}

// cutField returns the first field of some data and the rest, or nothing if the data ends too early.
func cutField(data []byte) (field, rest []byte) {
	if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
		return nil, nil
	}
	end := 4 + int(binary.LittleEndian.Uint32(data))
	return data[4:end], data[end:]
}

// Only returns the span of one component.
func Only(id schemas.ComponentID) artifact.Span {
	next := id
	next.Component += "\x00"
	return artifact.Span{From: id, Before: next}
}

// Cache holds the weights of the entry of the models that was last asked for. The zero value is ready for use.
// It is not safe for concurrent use.
type Cache struct {
	number  uint64
	weights Weights
}

// Attach gives the real-time floors of a decision the weights that it names, if the component is in the span of
// the store. Live may be nil. If these weights are gone or damaged, the pretrained ones forecast. Attach
// returns an error only if the store does not answer.
func (c *Cache) Attach(ctx context.Context, store *artifact.Store, id schemas.ComponentID, live *schemas.Live) error {
	if live == nil || live.Models == 0 {
		return nil
	}
	if live.Models != c.number {
		*c = Cache{}
		entry, err := store.ReadHead(ctx, schemas.ModelsHead, live.Models)
		if err == nil {
			c.weights, err = Read(ctx, store, entry, store.Span())
		}
		if schemas.CodeOf(err) == schemas.CodeUnavailable || ctx.Err() != nil && err != nil {
			return fmt.Errorf("read the weights of the models with the number %d: %w", live.Models, err)
		}
		c.number = live.Models
	}
	live.Weights = c.weights[id]
	return nil
}
