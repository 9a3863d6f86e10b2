package history

import (
	"bytes"
	"math"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// row is one row of a file. Its byte slices are valid until the next row.
type row struct {
	file  string
	where string // "line", "row" or "series"
	at    int64  // number of the line, row or series, from 1

	instant
	names
	quantities
}

// quantities are the numbers of a row. NaN is unknown.
type quantities struct {
	cpu, memory, replicas, cpuRequest, memoryRequest, cpuLimit        float64
	load, loadTarget, backlog, memoryPeak, oomKills, sloMissed, value float64
}

var unknown = func() (q quantities) {
	for _, v := range q.fields() {
		*v = math.NaN()
	}
	return q
}()

// fields returns the quantities in the order of their columns.
func (q *quantities) fields() [13]*float64 {
	return [...]*float64{&q.cpu, &q.memory, &q.replicas, &q.cpuRequest, &q.memoryRequest, &q.cpuLimit, &q.load, &q.loadTarget, &q.backlog, &q.memoryPeak, &q.oomKills, &q.sloMissed, &q.value}
}

// in returns the quantity of a column.
func (q *quantities) in(column int) *float64 { return q.fields()[column-cpuColumn] }

// merge adds what another row knows, and reports whether both agree. If not, the higher value
// counts.
func (q *quantities) merge(o *quantities) (agree bool) {
	agree = true
	from := o.fields()
	for i, v := range q.fields() {
		if other := *from[i]; math.IsNaN(*v) {
			*v = other
		} else if !math.IsNaN(other) && other != *v {
			*v, agree = max(*v, other), false
		}
	}
	return agree
}

// set sets one field from text.
func (f *file) set(r *row, c *column, field []byte) (err error) {
	if c.kind == timeColumn {
		r.instant, err = f.clock.parse(field)
		return err
	}
	if name := r.names.of(c.kind); name != nil {
		if *name = bytes.TrimSpace(field); *name == nil {
			*name = []byte{} // it is empty, and not absent
		}
		return nil
	}
	if c.kind == tagColumn {
		r.tags = append(r.tags, tag{c.header, bytes.TrimSpace(field)})
		return nil
	}
	v, err := number(field, f.comma)
	if err != nil && c.kind == sloMissedColumn {
		if truth, ok := truths[strings.ToLower(string(bytes.TrimSpace(field)))]; ok {
			v, err = truth, nil
		}
	}
	if err != nil && optional(c.kind) && !bytes.ContainsAny(field, "0123456789") { // such as <none>
		v, err = math.NaN(), nil
	}
	if err != nil {
		return err
	}
	return f.setNumber(r, c, v)
}

// truths are the words that spreadsheets and data frames write for 0 and 1.
var truths = map[string]float64{"false": 0, "no": 0, "true": 1, "yes": 1}

func (f *file) setNumber(r *row, c *column, v float64) error {
	if c.scale != 1 {
		v = scaled(v, c.scale)
	}
	if c.kind == cpuLimitColumn && v <= 0 { // there is none
		v = math.NaN()
	}
	if err := check(c.kind, v, f.any); err != nil {
		return err
	}
	*r.in(c.kind) = v
	return nil
}

func (r *row) time() string { return time.Unix(r.second, 0).UTC().Format(time.RFC3339) }

func (r *row) id() schemas.ComponentID {
	return schemas.ComponentID{Namespace: string(r.namespace), Service: string(r.service), Component: string(r.component)}
}

// errorf returns an error that begins with the row and the column.
func (r *row) errorf(column, format string, args ...any) error {
	return schemas.Errorf(schemas.CodeInvalidData, "%s: %s %d, column %s: "+format, append([]any{r.file, r.where, r.at, column}, args...)...)
}
