package history

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
)

// sorted has the rows of a file that is not in the order of time.
type sorted struct {
	rows []kept
	// values has the quantities of each row that any row has, and used their places in
	// [quantities.fields].
	values      []float64
	used        []int
	names       []names
	file, where string
}

type kept struct {
	instant
	at           int64
	names, index int32
}

// sortRows reads the file twice. The first pass checks the limits, and finds how much memory the
// rows need.
func (f *file) sortRows(ctx context.Context) (*sorted, error) {
	s := &sorted{file: f.name}
	var key []byte
	index, rows, bytesOfNames := map[string]int32{}, 0, 0
	keyOf := func(r *row) []byte {
		key = joined(key[:0], r.namespace, r.service, r.component, r.pod, r.container, r.processor)
		return key
	}
	err := f.scan(ctx, func(r *row) error {
		if rows++; rows > maxUnsorted {
			return r.errorf("time", "a file of more than %d rows must be in the order of time: sort it first", maxUnsorted)
		}
		if _, ok := index[string(keyOf(r))]; !ok {
			if bytesOfNames += len(key); len(index) == maxParts || bytesOfNames > freelyUnpacked {
				return r.errorf("time", "a file of more than %d series, or %d MiB of names, must be in the order of time: sort it first", maxParts, freelyUnpacked>>20)
			}
			index[string(key)] = int32(len(index))
		}
		for i, v := range r.fields() {
			if !math.IsNaN(*v) && !slices.Contains(s.used, i) {
				s.used = append(s.used, i)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.rows, s.values, s.names = make([]kept, 0, rows), make([]float64, 0, rows*len(s.used)), make([]names, 0, len(index))
	err = f.scan(ctx, func(r *row) error {
		n, ok := index[string(keyOf(r))]
		if !ok || int(n) > len(s.names) || len(s.rows) == rows {
			return nil // a log has grown since
		}
		if int(n) == len(s.names) {
			s.names = append(s.names, names{
				namespace: bytes.Clone(r.namespace), service: bytes.Clone(r.service), component: bytes.Clone(r.component),
				pod: bytes.Clone(r.pod), container: bytes.Clone(r.container), processor: bytes.Clone(r.processor), naming: r.naming,
			})
		}
		s.where, s.rows = r.where, append(s.rows, kept{r.instant, r.at, n, int32(len(s.rows))})
		fields := r.fields()
		for _, i := range s.used {
			s.values = append(s.values, *fields[i])
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(s.rows, func(a, b kept) int { return cmp.Or(cmp.Compare(a.second, b.second), cmp.Compare(a.index, b.index)) })
	return s, nil
}

// each calls add for the rows.
func (s *sorted) each(ctx context.Context, add func(*row) error) error {
	r := &row{file: s.file, where: s.where}
	fields := r.fields()
	for i, k := range s.rows {
		if i%cancelRows == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		r.at, r.instant, r.names, r.quantities = k.at, k.instant, s.names[k.names], unknown
		for j, field := range s.used {
			*fields[field] = s.values[int(k.index)*len(s.used)+j]
		}
		if err := add(r); err != nil {
			return err
		}
	}
	return nil
}
