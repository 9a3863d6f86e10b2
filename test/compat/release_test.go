//go:build compat

package compat

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// release is the folder of a release.
type release string

// eachRelease runs a test for all releases, or for the one that is recorded.
func eachRelease(t *testing.T, test func(*testing.T, release)) {
	folders := must(filepath.Glob("testdata/releases/*"))
	if *record != "" {
		folders = []string{filepath.Join("testdata/releases", *record)}
		check(t, os.MkdirAll(folders[0], 0o777))
	}
	if len(folders) == 0 {
		t.Fatal("testdata/releases has no release")
	}
	for _, folder := range folders {
		t.Run(filepath.Base(folder), func(t *testing.T) { test(t, release(folder)) })
	}
}

func (r release) path(name string) string { return filepath.Join(string(r), name) }

// recorded returns a compressed file of the release. A recording first writes what today returns.
func (r release) recorded(t *testing.T, name string, today func() []byte) []byte {
	t.Helper()
	if *record != "" {
		var b bytes.Buffer
		w := must(gzip.NewWriterLevel(&b, gzip.BestCompression))
		must(w.Write(today()))
		check(t, w.Close())
		check(t, os.WriteFile(r.path(name+".gz"), b.Bytes(), 0o666))
	}
	data, err := os.ReadFile(r.path(name + ".gz"))
	check(t, err)
	return must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(data)))))
}

// holds fails for each recorded fact that is no longer true.
func (r release) holds(t *testing.T, name string, today facts) {
	t.Helper()
	text := r.recorded(t, name+".txt", func() (b []byte) {
		for _, key := range slices.Sorted(maps.Keys(today)) {
			b = fmt.Appendf(b, "%s\t%s\n", key, today[key])
		}
		return b
	})
	released := facts{}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		released[key] = value
	}
	if len(released) == 0 {
		t.Fatalf("no fact about %s is recorded", name)
	}
	t.Logf("%d facts", len(released))
	r.forbids(t, released.breaks(today))
}

// forbids fails for each break that is not among the exceptions of the release.
func (r release) forbids(t *testing.T, breaks []string) {
	t.Helper()
	text, err := os.ReadFile(r.path("exceptions.txt"))
	if !errors.Is(err, fs.ErrNotExist) {
		check(t, err)
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			breaks = slices.DeleteFunc(breaks, regexp.MustCompile("^(?:"+line+")").MatchString)
		}
	}
	if len(breaks) > 0 {
		t.Errorf("the release has promised otherwise:\n%s", strings.Join(breaks, "\n"))
	}
}
