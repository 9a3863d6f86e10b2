package history

import (
	"context"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/schemas/columnar"
)

// scanParquet calls yield for each row.
func (f *file) scanParquet(ctx context.Context, yield func(*row) error) error {
	foreign, err := columnar.OpenForeign(f.name, f.in)
	if err != nil {
		return err
	}
	header := make([]string, len(foreign.Columns()))
	numeric := make([]bool, len(header))
	for i, c := range foreign.Columns() {
		header[i], numeric[i] = c.Name, c.Kind == columnar.Real
	}
	columns, err := f.layout(header, numeric)
	if err != nil {
		return err
	}
	f.account.describe(columns)
	t := &table{}
	var read []int   // places in the file
	var zoned []bool // timestamps have a time zone
	for i, c := range columns {
		got := foreign.Columns()[i]
		if c.kind == ignored || c.kind == tagColumn && got.Kind != columnar.Text && !(numeric[i] && f.isTag(c.header, false)) {
			continue
		}
		if want := wanted(c.kind, got.Kind); want != "" {
			return f.errorf("column %s must be %s, but is %s", columnNames[c.kind], want, kindNames[got.Kind])
		}
		t.add(c)
		read, zoned = append(read, i), append(zoned, got.Zoned)
	}
	r := &row{file: f.name, where: "row", quantities: unknown}
	return foreign.Scan(read, func(b *columnar.ForeignBatch) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		for i := range b.Rows {
			r.at = b.First + int64(i) + 1
			err := f.emit(r, t, func(c *column, k int) error {
				return f.take(r, c, &b.Columns[k], i, zoned[k])
			}, yield)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

var kindNames = map[columnar.Kind]string{columnar.Text: "text", columnar.Instant: "a timestamp", columnar.Real: "a number"}

// wanted returns what a column must be if it cannot be read from a kind of Parquet column, or
// "". Times and numbers may be text.
func wanted(column int, kind columnar.Kind) string {
	switch {
	case kind == columnar.Text || column == timeColumn:
		return ""
	case (&names{}).of(column) != nil:
		return "text"
	case kind == columnar.Instant:
		return "a number"
	}
	return ""
}

// take sets one column from row i.
func (f *file) take(r *row, c *column, v *columnar.ForeignVector, i int, zoned bool) (err error) {
	switch {
	case v.Instants != nil:
		ms := v.Instants[i]
		if ms == columnar.Unknown {
			return fmt.Errorf("must be there, but is null")
		}
		at := time.UnixMilli(ms).UTC()
		if !believable(at) {
			return fmt.Errorf("must be of the years 1970 to 2199")
		}
		if zoned {
			r.instant = instant{second: at.Unix()}
			return nil
		}
		r.instant, err = local(at, f.clock.zone, []byte(at.Format(time.DateTime)))
		return err
	case v.Texts != nil:
		text := v.Texts[i]
		if text == nil {
			text = []byte{} // not absent, but empty
		}
		return f.set(r, c, text)
	case c.kind == tagColumn:
		return f.set(r, c, fmt.Append(nil, v.Reals[i]))
	case c.kind == timeColumn:
		r.instant, err = f.clock.number(v.Reals[i], fmt.Append(nil, v.Reals[i]))
		return err
	}
	return f.setNumber(r, c, v.Reals[i])
}
