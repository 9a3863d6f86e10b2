package report

import (
	"crypto/sha256"
	"encoding/gob"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
)

// kept is a folder with the usage that was read from a server, one file for each day. A report
// that was interrupted goes on from there, and the next one reads only the days since. It is ""
// if the user has no folder for such files.
type kept string

// maxAge is the age of a day from which on no report reads it.
const maxAge = 100 * day

// keptDay has the [comparison.Subject.Series] of all workloads on a day, and what was found about them.
type keptDay struct {
	Series   [][8][]float32
	Starts   [][]comparison.Start
	Findings prometheus.Findings
}

// keptForm changes with the content of the files, so that older ones are read again from the server.
const keptForm = 5

// keptOf returns the folder for the workloads of an input.
func keptOf(in *input) kept {
	root, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	sum := sha256.New()
	fmt.Fprintf(sum, "%d %q\n", keptForm, in.Origin)
	for _, w := range in.Workloads {
		fmt.Fprintln(sum, w.ID, w.wantsMemory(), w.Container, w.Policy().Load, w.Policy().SLO, w.Triggers)
	}
	return kept(filepath.Join(root, "selfscale", "report", hex.EncodeToString(sum.Sum(nil))[:16]))
}

func (k kept) file(at time.Time) string {
	return filepath.Join(string(k), at.Format(time.DateOnly))
}

// load adds the usage of a day, and reports whether it was there.
func (k kept) load(in *input, at time.Time, findings prometheus.Findings) bool {
	f, err := os.Open(k.file(at))
	if err != nil {
		return false
	}
	defer f.Close()
	var d keptDay
	if gob.NewDecoder(f).Decode(&d) != nil || len(d.Series) != len(in.Workloads) || len(d.Starts) != len(in.Workloads) {
		return false // a damaged file is read again from the server
	}
	first := int(at.Sub(in.From) / time.Minute)
	for i, w := range in.Workloads {
		for k, to := range w.Series() {
			if from := d.Series[i][k]; len(from) > 0 {
				copy(in.known(to)[first:], from)
			}
		}
		for _, s := range d.Starts[i] {
			w.Starts = append(w.Starts, comparison.Start{Minute: first + s.Minute, Setup: s.Setup})
		}
	}
	maps.Copy(findings, d.Findings)
	return true
}

// save writes the usage of a day. Without it, the next report only takes longer, so that errors
// do not matter. A day without any usage is not kept: the reason may be a wrong label, or a server
// that is new.
func (k kept) save(in *input, at time.Time, findings prometheus.Findings) {
	if k == "" || os.MkdirAll(string(k), 0o700) != nil {
		return
	}
	first := int(at.Sub(in.From) / time.Minute)
	d, known := keptDay{make([][8][]float32, len(in.Workloads)), make([][]comparison.Start, len(in.Workloads)), findings}, false
	for i, w := range in.Workloads {
		for k, values := range w.Series() {
			if *values != nil {
				d.Series[i][k] = (*values)[first : first+int(day/time.Minute)]
			}
		}
		d.Starts[i] = w.startsOn(first)
		if w.problem != "" || w.SLOFailed() {
			return // the next report tries its query again
		}
		known = known || slices.ContainsFunc(d.Series[i][0], func(v float32) bool { return v == v }) // not NaN
	}
	if !known {
		return
	}
	_ = output.File("usage", k.file(at), func(w io.Writer) error { return gob.NewEncoder(w).Encode(d) })
}

// tidy removes the files of days that no report reads any more.
func (k kept) tidy(now time.Time) {
	old, err := filepath.Glob(filepath.Join(filepath.Dir(string(k)), "*", "????-??-??"))
	if k == "" || err != nil {
		return
	}
	for _, name := range old {
		if at, err := time.Parse(time.DateOnly, filepath.Base(name)); err == nil && now.Sub(at) > maxAge {
			os.Remove(name)
			os.Remove(filepath.Dir(name)) // if it is empty
		}
	}
}
