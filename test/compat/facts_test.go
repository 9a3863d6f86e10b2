//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// facts are things that programs can rely on, each with its value.
type facts map[string]string

const (
	// about begins the size of a computed number. A better computation may change it, but not by the
	// factor otherUnit: seconds become minutes by 60, and shares percent by 100.
	about     = "about "
	otherUnit = 30
	// atLeast and atMost begin the limits of an input, which may widen.
	atLeast, atMost = "at least ", "at most "
	// anything is the value of a fact that only has to exist.
	anything = ""
)

// breaks names the facts that today lacks or contradicts.
func (f facts) breaks(today facts) (out []string) {
	for _, key := range slices.Sorted(maps.Keys(f)) {
		switch now, ok := today[key]; {
		case !ok:
			out = append(out, key+": is gone")
		case !agree(f[key], now):
			out = append(out, fmt.Sprintf("%s: was %s, but is %s", key, f[key], now))
		}
	}
	return out
}

func agree(was, is string) bool {
	for prefix, holds := range map[string]func(was, is float64) bool{
		about:   func(was, is float64) bool { return was == 0 || is == 0 || max(was/is, is/was) < otherUnit },
		atLeast: func(was, is float64) bool { return is <= was },
		atMost:  func(was, is float64) bool { return is >= was },
	} {
		if strings.HasPrefix(was, prefix) && strings.HasPrefix(is, prefix) {
			return holds(must(strconv.ParseFloat(was[len(prefix):], 64)), must(strconv.ParseFloat(is[len(prefix):], 64)))
		}
	}
	return was == anything || was == is
}

// add adds a fact for each path of a JSON document. The items of a list have one path.
func (f facts) add(t *testing.T, prefix string, document []byte, describe func([]any) string) {
	t.Helper()
	if document == nil {
		return
	}
	var root any
	if err := json.Unmarshal(document, &root); err != nil {
		t.Fatalf("%s: %v", prefix, err)
	}
	leaves := map[string][]any{}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case nil:
		case map[string]any:
			for key, member := range v {
				walk(path+"."+key, member)
			}
		case []any:
			for _, item := range v {
				walk(path+"[]", item)
			}
		default:
			leaves[path] = append(leaves[path], v)
		}
	}
	walk(prefix+" ", root)
	for path, values := range leaves {
		f[path] = describe(values)
	}
}

// exactly describes values so that any other ones differ.
func exactly(values []any) string {
	var words []string
	for _, v := range values {
		if n, ok := v.(float64); ok {
			words = append(words, strconv.FormatFloat(n, 'g', 9, 64)) // processors differ in the last digits
		} else {
			words = append(words, fmt.Sprintf("%#v", v))
		}
	}
	all := strings.Join(words, " ")
	if len(words) <= 4 {
		return all
	}
	return fmt.Sprintf("%s and %d more with the checksum %08x", words[0], len(words)-1, crc32.ChecksumIEEE([]byte(all)))
}

// butSentences is [exactly] for all but sentences, which are for people.
func butSentences(values []any) string {
	if slices.ContainsFunc(values, func(v any) bool { s, _ := v.(string); return strings.Contains(s, " ") }) {
		return "sentences"
	}
	return exactly(values)
}

// roughly describes values by their type, and numbers by their size.
func roughly(values []any) string {
	largest := 0.0
	for _, v := range values {
		n, ok := v.(float64)
		if !ok {
			return fmt.Sprintf("%T", v)
		}
		largest = max(largest, math.Abs(n))
	}
	return about + strconv.FormatFloat(largest, 'g', 2, 64)
}

func TestBreaksAreFoundAndAdditionsPass(t *testing.T) {
	for _, tt := range []struct {
		was, is  string
		describe func([]any) string
		broken   bool
	}{
		{`{"a":1}`, `{"a":1,"b":2}`, exactly, false},
		{`{"a":1}`, `{"b":1}`, roughly, true},
		{`{"a":1}`, `{"a":"1"}`, exactly, true},
		{`{"a":1}`, `{"a":"1"}`, roughly, true},
		{`{"a":0.7}`, `{"a":70}`, roughly, true},
		{`{"a":120}`, `{"a":2}`, roughly, true},
		{`{"a":70}`, `{"a":55}`, roughly, false},
		{`[1]`, `{"items":[1]}`, roughly, true},
		{`[1,2,3,4,5]`, `[1,2,3,4,6]`, exactly, true},
		{`["it is up"]`, `["it has risen"]`, butSentences, false},
		{`["FloorKept"]`, `["Kept"]`, butSentences, true},
	} {
		was, is := facts{}, facts{}
		was.add(t, "answer", []byte(tt.was), tt.describe)
		is.add(t, "answer", []byte(tt.is), tt.describe)
		if got := was.breaks(is); len(got) > 0 != tt.broken {
			t.Errorf("from %s to %s: breaks are %q", tt.was, tt.is, got)
		}
	}
}
