package history

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"regexp"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/self-scaling/self-scaling/schemas"
)

// input is the content of a file. Some files need a second pass over it.
type input interface {
	io.Reader
	io.ReaderAt
	io.Seeker
}

// file reads the rows of a file in any form.
type file struct {
	load bool // see [Options]
	name string
	in   input
	// any means that the file has series of any kind, with the columns series, time and
	// value. Its names and values are free.
	any   bool
	clock clock
	comma bool // numbers have decimal commas
	// sort means that the rows are not in the order of time.
	sort bool
	// sorted has the rows then, once they are read.
	sorted *sorted
	// labels select rows, see [Options.Labels].
	labels  map[string]string
	account account
	// itself is the name of a component that is called as the file.
	itself []byte
}

func newFile(name string, in input, zone *time.Location) *file {
	return &file{name: name, in: in, clock: clock{zone: zone}, itself: nameOf(name)}
}

// errUsage means that a file has no series of any kind, but usage.
var errUsage = errors.New("the file has no columns series, time and value")

// errUnordered means that the rows of a component are not in the order of time.
var errUnordered = errors.New("rows are not in the order of time")

// each calls a function for each row. Until a whole pass succeeds, it begins again with
// another function from begin: dates may turn out to have another order, and rows may have to
// be sorted.
func (f *file) each(ctx context.Context, begin func() func(*row) error) error {
	for {
		add := begin()
		err := f.pass(ctx, add)
		switch {
		case errors.Is(err, errUnordered) && !f.sort:
			f.sort = true
		case errors.Is(err, errDayFirst) && !f.clock.dayFirst:
			f.clock.dayFirst = true
		default:
			return err
		}
	}
}

// pass calls add once for each row.
func (f *file) pass(ctx context.Context, add func(*row) error) (err error) {
	if !f.sort {
		return f.scan(ctx, add)
	}
	if f.sorted == nil {
		if f.sorted, err = f.sortRows(ctx); err != nil {
			return err
		}
	}
	return f.sorted.each(ctx, add)
}

// scan calls yield for each row, in the order of the file.
func (f *file) scan(ctx context.Context, yield func(*row) error) error {
	if _, err := f.in.Seek(0, io.SeekStart); err != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "%s: %w", f.name, err)
	}
	f.account, yield = account{}, f.sifted(yield)
	head := make([]byte, 4)
	n, err := f.in.ReadAt(head, 0)
	switch head = head[:n]; {
	case err != nil && !errors.Is(err, io.EOF):
		return schemas.Errorf(schemas.CodeUnavailable, "%s: %w", f.name, err)
	case n == 0:
		return f.errorf("must have a header and rows, but is empty")
	case string(head) == "PAR1":
		return f.scanParquet(ctx, yield)
	case string(head) == "PK\x03\x04":
		return f.errorf("must be text or Parquet, but is a workbook or a zip file: save the sheet as CSV, or unpack the file")
	}
	return f.scanText(ctx, yield)
}

// headSize is how much of a text shows its form. A header must fit into it.
const headSize = maxLine

func (f *file) scanText(ctx context.Context, yield func(*row) error) error {
	plain, done, err := f.decompress()
	if err != nil {
		return err
	}
	defer done()
	text := bufio.NewReaderSize(plain, headSize)
	switch mark, _ := text.Peek(3); {
	case bytes.HasPrefix(mark, []byte("\xff\xfe")), bytes.HasPrefix(mark, []byte("\xfe\xff")): // as Excel's "Unicode text"
		utf16 := unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder()
		text = bufio.NewReaderSize(transform.NewReader(text, utf16), headSize)
	case string(mark) == "\xef\xbb\xbf":
		text.Discard(len(mark))
	}
	// An error appears again where the text is read.
	peeked, _ := text.Peek(headSize)
	head := bytes.Clone(peeked)
	if first := bytes.TrimSpace(head); len(first) > 0 && (first[0] == '{' || first[0] == '[') {
		return f.scanJSON(ctx, text, yield)
	}
	lines := &lineReader{name: f.name, r: text, cr: !bytes.Contains(head, []byte("\n"))}
	t, err := f.table(head, lines.cr)
	switch {
	case err == nil:
		f.comma = t.delimiter != ',' && decimalCommas(head[:min(len(head), headSize/4)])
		return f.scanCSV(ctx, lines, t, yield)
	case isTop(head):
		if f.any {
			return errUsage
		}
		return f.scanTop(ctx, lines, yield)
	}
	// Whoever reads an error about the header must know if the text ended early.
	if _, readErr := lines.next(); readErr != nil {
		return readErr
	}
	return err
}

// Numbers between separators other than commas: 0,25 has a decimal comma for certain, 1,234 may
// have one, and 0.25 has none.
var (
	decimalComma = regexp.MustCompile(`[;\t|]\s*"?-?(?:0,\d+|[\d.]+,(?:\d{1,2}|\d{4,}))"?\s*(?:[;\t|\r\n]|$)`)
	maybeComma   = regexp.MustCompile(`[;\t|]\s*"?-?\d{1,3},\d{3}"?\s*(?:[;\t|\r\n]|$)`)
	decimalPoint = regexp.MustCompile(`[;\t|]\s*"?-?\d+\.\d+"?\s*(?:[;\t|\r\n]|$)`)
)

// decimalCommas reports whether the numbers of a text have decimal commas.
func decimalCommas(head []byte) bool {
	return decimalComma.Match(head) || maybeComma.Match(head) && !decimalPoint.Match(head)
}

// decompress returns the text of a file that may be compressed.
func (f *file) decompress() (plain io.Reader, done func(), err error) {
	head := make([]byte, 4)
	n, _ := f.in.ReadAt(head, 0)
	packed := &meter{Reader: f.in}
	switch head = head[:n]; {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		z, err := gzip.NewReader(packed)
		if err != nil {
			return nil, nil, f.errorf("must be whole: gzip: %w", err)
		}
		return &unpacking{meter{Reader: z}, packed}, func() { z.Close() }, nil
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(packed, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(256<<20))
		if err != nil {
			return nil, nil, f.errorf("must be whole: zstd: %w", err)
		}
		return &unpacking{meter{Reader: z}, packed}, z.Close, nil
	}
	return f.in, func() {}, nil
}

// readError distinguishes files that cannot be read from those that cannot be decompressed.
func readError(name string, err error) error {
	var limit exceeded
	if errors.As(err, &limit) {
		return schemas.Errorf(schemas.CodeInvalidData, "%s: %w", name, limit)
	}
	var path interface{ Timeout() bool } // the method of an error of the operating system
	if errors.As(err, &path) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return schemas.Errorf(schemas.CodeUnavailable, "%s: %w", name, err)
	}
	return schemas.Errorf(schemas.CodeInvalidData, "%s: must be whole, but cannot be unpacked: %w", name, err)
}
