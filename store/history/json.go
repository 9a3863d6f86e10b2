package history

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
)

// answers reads responses of Prometheus to range queries, their series as promtool prints them,
// or the lines of an export of VictoriaMetrics. It holds one series at a time.
type answers struct {
	*file
	text    meter // counts from the beginning of the present value
	decoder *json.Decoder
	series  int64
	yield   func(*row) error
}

// Read implements io.Reader for the decoder.
func (a *answers) Read(p []byte) (int, error) {
	if a.text.bytes > maxValue {
		return 0, exceeded(fmt.Sprintf("a series in JSON must be at most %d MiB long, but series %d is longer", maxValue>>20, a.series+1))
	}
	return a.text.Read(p[:min(len(p), maxLine)])
}

// object has the fields of a response, of its data, or of a series.
type object struct {
	status, failure, resultType string
	metric                      map[string]string
	values                      json.RawMessage
	timestamps                  []int64 // in milliseconds, without times in values
}

const mustBeAnswer = "must be the JSON that Prometheus answers to query_range"

// scanJSON reads the series of Prometheus, one after the other.
func (f *file) scanJSON(ctx context.Context, text io.Reader, yield func(*row) error) error {
	if f.any {
		return errUsage
	}
	a := &answers{file: f, text: meter{Reader: text}, yield: yield}
	a.decoder = json.NewDecoder(a)
	for a.decoder.More() {
		if err := a.value(ctx, 0); err != nil {
			return err
		}
	}
	if _, err := a.decoder.Token(); err != nil && !errors.Is(err, io.EOF) {
		return a.malformed(err)
	}
	if a.series == 0 {
		return f.errorf("must have series, but has none")
	}
	f.account.form = fmt.Sprintf("%d series of Prometheus", a.series)
	return nil
}

// malformed returns the error for one of the decoder, or nil.
func (a *answers) malformed(err error) error {
	var limit exceeded
	switch {
	case err == nil:
		return nil
	case errors.As(err, &limit):
		return a.errorf("%w", limit)
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF
	}
	return a.errorf(mustBeAnswer+": %w", err)
}

// value reads an object, or a list of them.
func (a *answers) value(ctx context.Context, depth int) error {
	const deepest = 4 // a series in the result of the data of a response in a list
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	a.text.bytes = 0
	token, err := a.decoder.Token()
	switch {
	case err != nil || token == nil:
		return a.malformed(err)
	case token == json.Delim('{') && depth <= deepest:
		return a.object(ctx, depth)
	case token != json.Delim('[') || depth > deepest:
		return a.errorf(mustBeAnswer + ", but has other values: save rows as CSV")
	}
	for a.decoder.More() {
		if err := a.value(ctx, depth+1); err != nil {
			return err
		}
	}
	_, err = a.decoder.Token()
	return a.malformed(err)
}

// object reads an object after its first brace.
func (a *answers) object(ctx context.Context, depth int) error {
	var o object
	fields := map[json.Token]any{"status": &o.status, "error": &o.failure, "resultType": &o.resultType, "metric": &o.metric, "values": &o.values, "timestamps": &o.timestamps}
	known := false
	for a.decoder.More() {
		key, err := a.decoder.Token()
		switch {
		case err != nil:
			return a.malformed(err)
		case key == "data" || key == "result":
			known, err = true, a.value(ctx, depth+1)
		case fields[key] != nil:
			known, err = true, a.malformed(a.decoder.Decode(fields[key]))
		default:
			err = a.malformed(a.decoder.Decode(new(json.RawMessage)))
		}
		if err != nil {
			return err
		}
		if o.resultType != "" && o.resultType != "matrix" {
			return a.errorf("must be the answer to a range query (query_range), but has a %s", quote([]byte(o.resultType)))
		}
	}
	switch _, err := a.decoder.Token(); {
	case err != nil:
		return a.malformed(err)
	case !known:
		return a.errorf(mustBeAnswer + ", but has other objects: save rows as CSV")
	case o.status != "" && o.status != "success", o.failure != "":
		return a.errorf("must be a successful answer of Prometheus, but has the error %s", quote([]byte(o.failure)))
	case o.values == nil:
		return nil
	}
	a.series++
	return a.matrix(&o)
}

// matrix calls yield for the values of a series.
func (a *answers) matrix(o *object) error {
	c, err := a.labelled(o.metric["__name__"], o.metric)
	if err != nil {
		a.account.refuse(noUsage, o.metric["__name__"], a.errorf("series %d: %w", a.series, err))
		return nil
	}
	r := &row{file: a.name, where: "series", at: a.series, names: *c.series}
	// The decoder has checked the syntax. What is left are numbers, or pairs of them.
	rest := bytes.TrimSpace(bytes.TrimSuffix(bytes.TrimPrefix(o.values, []byte("[")), []byte("]")))
	next := func() (field []byte) {
		field, rest, _ = bytes.Cut(rest, []byte(","))
		return bytes.TrimSpace(field)
	}
	n := 0
	for ; len(rest) > 0 && string(o.values) != "null"; n++ {
		field, second := next(), math.NaN()
		if at, pair := bytes.CutPrefix(field, []byte("[")); pair {
			second, err = strconv.ParseFloat(string(bytes.TrimSpace(at)), 64)
			if field, pair = bytes.CutSuffix(next(), []byte("]")); err != nil || !pair {
				return r.errorf("value", "must have a time and a number, but begins with %s", quote(at))
			}
		}
		if len(o.timestamps) > 0 {
			if n >= len(o.timestamps) {
				continue
			}
			second = float64(o.timestamps[n]) / 1000
		}
		if !(second >= 0 && second < 7.258118400e9) {
			return r.errorf("time", "must be seconds of the years 1970 to 2199, but is %v", second)
		}
		r.instant, r.quantities = instant{second: int64(second)}, unknown
		if err := a.set(r, &c, bytes.Trim(bytes.TrimSpace(field), `"`)); err != nil {
			return r.failed(&c, err)
		}
		if err := a.yield(r); err != nil {
			return err
		}
	}
	if len(o.timestamps) > 0 && len(o.timestamps) != n {
		return a.errorf("series %d: must have a time for each value, but has %d and %d", a.series, len(o.timestamps), n)
	}
	return nil
}
