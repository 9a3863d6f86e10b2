package history

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// maxLine is the longest line of a text, in bytes. Nine columns need a tenth of a percent of
// it.
const maxLine = 1 << 20

// cancelRows is the number of rows between two checks of the context.
const cancelRows = 1 << 14

// table is the form of a text with a header.
type table struct {
	delimiter byte
	columns   []column
	line      int64 // of the header
	times     int   // the column of times
	wide      bool  // columns have series of their own
}

func (t *table) add(c column) {
	if c.kind == timeColumn {
		t.times = len(t.columns)
	}
	t.columns = append(t.columns, c)
	t.wide = t.wide || c.series != nil
}

// maxTitles is how many lines may stand above a header, such as a title.
const maxTitles = 10

// table finds the header at the beginning of a text. If there is none, the error is about the
// line with the most columns.
func (f *file) table(head []byte, cr bool) (*table, error) {
	lines := &lineReader{name: f.name, r: bufio.NewReader(bytes.NewReader(head)), cr: cr}
	var worst error
	most := 0
	for range maxTitles {
		line, err := lines.next()
		if err != nil || line == nil {
			break
		}
		delimiter := byte(',')
		for _, d := range []byte(";\t|") {
			if bytes.Count(line, []byte{d}) > bytes.Count(line, []byte{delimiter}) {
				delimiter = d
			}
		}
		fields, err := split(line, delimiter, nil)
		var columns []column
		if err == nil {
			header := make([]string, len(fields))
			for i, field := range fields {
				header[i] = string(bytes.TrimSpace(field))
			}
			columns, err = f.layout(header, numbersAfter(head, cr, lines.line, delimiter))
		} else {
			err = f.errorf("line %d: %w", lines.line, err)
		}
		if err == nil {
			t := &table{delimiter: delimiter, line: lines.line}
			for _, c := range columns {
				t.add(c)
			}
			f.account.describe(columns)
			return t, nil
		}
		if len(fields) > most {
			worst, most = err, len(fields)
		}
	}
	if worst == nil {
		worst = f.errorf("must have a header and rows, but is empty")
	}
	return nil, worst
}

// numbersAfter reports which fields are numbers, or empty, in the row after a line of a text.
func numbersAfter(head []byte, cr bool, line int64, delimiter byte) []bool {
	lines := &lineReader{r: bufio.NewReader(bytes.NewReader(head)), cr: cr}
	var row []byte
	for lines.line <= line {
		if row, _ = lines.next(); row == nil {
			return nil
		}
	}
	fields, _ := split(row, delimiter, nil) // an error appears again where the row is read
	out := make([]bool, len(fields))
	for i, field := range fields {
		_, err := number(field, bytes.Contains(field, []byte(",")))
		out[i] = err == nil
	}
	return out
}

// scanCSV calls yield for each row.
func (f *file) scanCSV(ctx context.Context, lines *lineReader, t *table, yield func(*row) error) error {
	for lines.line < t.line {
		if line, err := lines.next(); line == nil {
			return err
		}
	}
	if t.columns[t.times].utc {
		f.clock.zone = time.UTC
	}
	r := &row{file: f.name, where: "line", quantities: unknown}
	var fields [][]byte
	take := func(c *column, k int) error { return f.set(r, c, fields[k]) }
	for n := 1; ; n++ {
		if n%cancelRows == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		line, err := lines.next()
		if line == nil || err != nil {
			return err
		}
		r.at = lines.line
		if fields, err = split(line, t.delimiter, fields[:0]); err != nil {
			return f.errorf("line %d: %w", lines.line, err)
		}
		if len(fields) != len(t.columns) {
			if len(bytes.TrimSpace(bytes.Join(fields, nil))) == 0 { // spreadsheets write rows of separators
				continue
			}
			return f.errorf("line %d: must have the %d fields of the header, but has %d", lines.line, len(t.columns), len(fields))
		}
		if len(fields[t.times]) == 0 && len(bytes.Join(fields, nil)) == 0 {
			continue
		}
		if err := f.emit(r, t, take, yield); err != nil {
			return err
		}
	}
}

// emit calls yield for each row that a line has: one, or one for each series of a wide file.
// Take sets the value of column k.
func (f *file) emit(r *row, t *table, take func(c *column, k int) error, yield func(*row) error) error {
	if t.wide {
		if err := take(&t.columns[t.times], t.times); err != nil {
			return r.failed(&t.columns[t.times], err)
		}
	}
	r.names = names{tags: r.tags[:0]}
	for k := range t.columns {
		c := &t.columns[k]
		if c.kind == ignored || t.wide && c.series == nil {
			continue
		}
		if t.wide {
			r.names, r.quantities = *c.series, unknown
		}
		if err := take(c, k); err != nil {
			return r.failed(c, err)
		}
		if t.wide && !math.IsNaN(*r.in(c.kind)) {
			if err := yield(r); err != nil {
				return err
			}
		}
	}
	if t.wide {
		return nil
	}
	if !f.any {
		f.complete(&r.names)
	}
	return yield(r)
}

// failed adds the place to an error about a field.
func (r *row) failed(c *column, err error) error {
	if errors.Is(err, errDayFirst) {
		return err
	}
	name := c.header
	if c.kind != ignored && c.series == nil {
		name = columnNames[c.kind]
	}
	return r.errorf(name, "%w", err)
}

// lineReader reads lines without their line ends, and skips empty ones.
type lineReader struct {
	name string
	r    *bufio.Reader
	cr   bool   // lines end in CR alone
	line int64  // number of the newest line, from 1
	long []byte // a line that is longer than the reader's buffer
}

// next returns the next line, or nil at the end. The line is valid until the
// next call.
func (l *lineReader) next() ([]byte, error) {
	end := byte('\n')
	if l.cr {
		end = '\r'
	}
	for {
		b, err := l.r.ReadSlice(end)
		if errors.Is(err, bufio.ErrBufferFull) {
			l.long = l.long[:0]
			for errors.Is(err, bufio.ErrBufferFull) && len(l.long) <= maxLine {
				l.long = append(l.long, b...)
				b, err = l.r.ReadSlice(end)
			}
			l.long = append(l.long, b...)
			b = l.long
		}
		l.line++
		switch {
		case len(b) > maxLine:
			return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: line %d: must be at most %d bytes long", l.name, l.line, maxLine)
		case err != nil && !errors.Is(err, io.EOF):
			return nil, readError(l.name, err)
		}
		ended := err != nil
		b = bytes.TrimSuffix(b, []byte{end})
		b = bytes.TrimSuffix(b, []byte("\r"))
		if len(b) > 0 {
			return b, nil
		}
		if ended {
			return nil, nil
		}
	}
}

// split appends the fields of a line to fields. They share the line's memory.
func split(line []byte, delimiter byte, fields [][]byte) ([][]byte, error) {
	if bytes.IndexByte(line, '"') >= 0 {
		return splitQuoted(line, delimiter, fields)
	}
	for {
		i := bytes.IndexByte(line, delimiter)
		if i < 0 {
			return append(fields, line), nil
		}
		fields = append(fields, line[:i:i])
		line = line[i+1:]
	}
}

// splitQuoted is split for lines with quotes, according to RFC 4180. A quoted
// field must end on its line, because no column may contain a line break.
func splitQuoted(line []byte, delimiter byte, fields [][]byte) ([][]byte, error) {
	for {
		if len(line) == 0 || line[0] != '"' {
			i := bytes.IndexByte(line, delimiter)
			field := line
			if i >= 0 {
				field = line[:i:i]
			}
			if bytes.IndexByte(field, '"') >= 0 {
				return fields, fmt.Errorf("a quote must stand around a whole field, but stands in %s", quote(field))
			}
			fields = append(fields, field)
			if i < 0 {
				return fields, nil
			}
			line = line[i+1:]
			continue
		}
		var field []byte
		rest := line[1:]
		for {
			i := bytes.IndexByte(rest, '"')
			if i < 0 {
				return fields, fmt.Errorf("a quoted field must end on its line, but %s does not", quote(line))
			}
			field = append(field, rest[:i]...)
			rest = rest[i+1:]
			if len(rest) == 0 || rest[0] != '"' {
				break
			}
			field = append(field, '"')
			rest = rest[1:]
		}
		fields = append(fields, field)
		if len(rest) == 0 {
			return fields, nil
		}
		if rest[0] != delimiter {
			return fields, fmt.Errorf("a quoted field must be followed by %q, but %s follows", delimiter, quote(rest))
		}
		line = rest[1:]
	}
}
