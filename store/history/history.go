// Package history reads recorded usage from the files that people have.
//
// The usual form is CSV or Parquet with one row for each component and time:
//
//	time,service,component,cpu,memory,replicas,cpu_request,memory_request
//	2024-03-09T00:00:00Z,shop,cart,0.83,268435456,3,0.5,134217728
//
// Only the time and one of cpu and memory are required. cpu is in cores and memory in bytes,
// both summed over the component's pods. Requests, and the optional cpu_limit, are those of one
// pod. An empty field means unknown, but the usage of a component with 0 replicas is then 0.
//
// Another load, such as requests a second, is in the columns load and load_target. The columns
// backlog, memory_peak, oom_kills and slo_missed are for a report.
//
// # Other forms
//
// A text may have any common separator, decimal commas, a title above its header, other names
// and further columns, UTF-16, and may be compressed with gzip or zstd. Numbers may have units,
// such as 250m, 128Mi or 1.5 GiB, and headers, too, such as "CPU (millicores)". Times may have
// any form that shows one instant, and seconds are cut off.
//
// Rows with a column pod, and perhaps container, are added up round by round. The workload is
// then known by the name of its pods. There are four more types of files:
//
//   - a table with a time and a column for each component, as Grafana exports a panel
//   - the JSON with which Prometheus answers query_range, also as promtool prints it, and
//     exports of VictoriaMetrics
//   - a log of "kubectl top pods", with the time above each output or in each line
//   - series of any kind, see [ReadSeries]
//
// Values without a name are CPU if they are small, and memory otherwise: nothing uses 100,000
// cores or fewer than 100,000 bytes.
//
// What may have two meanings is refused until [Options] say which: times without a time zone,
// for example. A text and a Parquet file follow the same rules.
//
// # Time
//
// Rows may have any order. Those of one component are at most an hour apart. Missing rows are
// gaps, even if other components have rows. If rows are a minute apart, samples also have the
// reading of each minute.
//
// [Read] returns a [File], which has the series and is also a source for the collector. A series
// that is no usage of a workload is left out, and [File.Notes] say so. If a time or a number
// breaks a rule, Read returns no data. The error names the file, the line or row, the column,
// the rule and the value.
package history

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Options configure [Read]. The zero value works.
type Options struct {
	// Step is the length of the buckets. The default is [schemas.DefaultStep]. If the
	// distance of the rows is longer, the buckets have that length.
	Step time.Duration
	// Zone is the time zone of times without one. If it is nil, such times are refused. See
	// [ParseZone].
	Zone *time.Location
	// Requests is what one pod requests, where the file does not say it.
	Requests schemas.Requests
	// Labels select the rows with these values in their columns or labels, such as those of one
	// cluster.
	Labels map[string]string
	// Load says that the column load counts also without load_target, because the caller knows the autoscaler.
	Load bool
}

// File is the content of a history file.
type File struct {
	Name string
	Rows int64
	Step time.Duration // the length of the buckets
	// From is the start of the oldest bucket and To the end of the newest.
	From, To time.Time
	// Notes say how the file was understood, and what was left out. Warnings say what is
	// implausible. Both are sentences for people.
	Notes, Warnings []string

	components []*component // sorted
	requests   schemas.Requests
	load       bool
}

// Histories returns the components, sorted. The series of a component begin with
// its own first row. All series end with To, so that all can be forecast from
// there.
func (f *File) Histories() []schemas.History {
	minutes := int64(f.Step / time.Minute)
	out := make([]schemas.History, 0, len(f.components))
	for _, c := range f.components {
		out = append(out, c.history(minutes, f.To.Unix()/60/minutes, f.requests))
	}
	return out
}

// Summary is what a file says about a component, without its series.
type Summary struct {
	Component schemas.ComponentID
	// Requests and CPULimit are the newest ones of a pod. A limit of 0 means none.
	Requests schemas.Requests
	CPULimit float64
	// Known is the length of all buckets with a row.
	Known time.Duration
	// CPU says that a row has its CPU, and Load that samples have another load.
	CPU, Load bool
	// MemoryPeak is the highest memory of a single pod, 0 if it is unknown. EarlierPeak is the same without the
	// last three days of the file.
	MemoryPeak, EarlierPeak float64
	// Watched says that the file has peaks and counts OOM kills up to its end, and Killed that there was one.
	Watched, Killed bool
	// Container is the only one that the rows name, or "".
	Container string
	// Resized is the time since which the pods have these requests. It is zero if they never had others.
	Resized time.Time
}

// Summaries returns the components, sorted.
func (f *File) Summaries() []Summary {
	out := make([]Summary, len(f.components))
	for i, c := range f.components {
		last := c.buckets[len(c.buckets)-1]
		out[i] = Summary{
			Component: c.id, Requests: c.requests(f.requests), CPULimit: orZero(c.cpuLimit.newest()), Known: time.Duration(last.at+last.end-last.first) * f.Step,
			CPU: c.cpu.count != nil, Load: f.carries(c), Container: strings.TrimPrefix(c.container, several),
			MemoryPeak: c.peak(), EarlierPeak: c.peakBefore(f.To.Add(-72 * time.Hour)), Watched: f.To.Sub(time.Unix(c.watched, 0)) <= f.Step+time.Hour, Killed: c.oomKills > 0,
		}
		if bucket := max(c.cpuRequest.changed(), c.memoryRequest.changed()); bucket > 0 {
			out[i].Resized = minuteTime(bucket * int64(f.Step/time.Minute))
		}
	}
	return out
}

// Release frees the memory of the series. The other fields stay.
func (f *File) Release() { f.components = nil }

// Read reads a whole file. The memory depends on the number of readings, and not on the
// gaps between them. If the file breaks a rule,
// the error has [schemas.CodeInvalidData]. If it cannot be opened, the error has
// [schemas.CodeInvalidConfig].
func Read(ctx context.Context, path string, opts Options) (*File, error) {
	f, err := open("history file", path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return parse(ctx, filepath.Base(path), f, opts)
}

// open opens a file for reading. What describes the file in errors.
func open(what, path string) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		var pathErr *fs.PathError
		if errors.As(err, &pathErr) {
			err = pathErr.Err
		}
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "%s %s: %w", what, path, err)
	}
	if info, err := f.Stat(); err == nil && info.IsDir() {
		f.Close()
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "%s %s: must be a file, but is a folder", what, path)
	}
	return f, nil
}

func parse(ctx context.Context, name string, in input, opts Options) (*File, error) {
	if opts.Step == 0 {
		opts.Step = schemas.DefaultStep
	}
	if err := schemas.ValidateStep(opts.Step); err != nil {
		return nil, err
	}
	f := newFile(name, in, opts.Zone)
	f.labels, f.load = opts.Labels, opts.Load
	period := int64(0)
	for step := int64(opts.Step / time.Minute); ; {
		var g *gatherer
		begin := func() func(*row) error {
			g = newGatherer(f, step, period)
			return g.add
		}
		if err := f.each(ctx, begin); err != nil {
			return nil, err
		}
		if period == 0 {
			if period = g.pace.staggered(); period > 0 {
				continue
			}
		}
		needed, err := g.step()
		switch {
		case err != nil:
			return nil, err
		case needed > step:
			step = needed // known only now, so that the file is read again
			continue
		}
		if again, err := f.clock.undecided(time.Duration(g.end-g.first) * time.Second); err != nil {
			return nil, f.errorf("%w", err)
		} else if again {
			f.sorted = nil
			continue
		}
		out := g.file(opts.Requests)
		out.load = opts.Load
		return out, nil
	}
}
