package samples

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Snapshot is the table at one time. Later runs do not change it. Only one
// goroutine may use it at a time.
type Snapshot struct {
	// Head is the head of the snapshot, for the inputs of later manifests.
	Head artifact.Head

	table *Table
	step  time.Duration
	lost  []artifact.File
}

// Snapshot returns the current table. The error wraps [artifact.ErrNotFound] if
// there are no samples yet.
func (t *Table) Snapshot(ctx context.Context) (*Snapshot, error) {
	head, err := t.store.Latest(ctx, schemas.SamplesHead)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil, fmt.Errorf("the store has no usage yet; a run of the pipeline cycle or collect measures it: %w", err)
	}
	if err != nil {
		return nil, err
	}
	return t.At(head)
}

// At returns the table of a head.
func (t *Table) At(head artifact.Head) (*Snapshot, error) {
	step, err := time.ParseDuration(head.Manifest.Labels["step"])
	if err == nil {
		err = schemas.ValidateStep(step)
	}
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeCorrupt, "head %s: label step must be 1 to 60 whole minutes that divide a day, but is %q", head.Key(), head.Manifest.Labels["step"])
	}
	return &Snapshot{Head: head, table: t, step: step}, nil
}

// Step returns the length of a bucket.
func (s *Snapshot) Step() time.Duration { return s.step }

// Lost returns the damaged and missing files that reads have skipped so far. Their
// samples are missing in the results. Callers report them, and the next run of the
// collector removes them from the table.
func (s *Snapshot) Lost() []artifact.File { return s.lost }

// Range selects samples: those of buckets that start within [From, To), of the
// components from First to Last, both included. A zero ComponentID means no limit.
type Range struct {
	From, To    time.Time
	First, Last schemas.ComponentID
}

// readAhead is the number of files that are fetched at the same time. A slow store then
// delays a run by a few requests instead of one for each day.
const readAhead = 4

// readAheadBytes limits the size of those files together, unless it is only one.
const readAheadBytes = 64 << 20

// files calls yield for each file of a table that may contain samples of [from,
// to), the oldest first. One file is decoded at a time.
func (s *Snapshot) files(ctx context.Context, table *columnar.Schema, from, to time.Time, yield func(*columnar.SamplesReader) error) error {
	files := slices.DeleteFunc(slices.Clone(s.Head.Manifest.Files), func(f artifact.File) bool {
		return !f.From.Before(to) || !from.Before(f.To) || columnar.TableOf(f.Schema) != table
	})
	slices.SortStableFunc(files, func(a, b artifact.File) int { return a.From.Compare(b.From) })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var ahead []<-chan fetched
	var bytes int64 // of the files in ahead
	for i, f := range files {
		for next := i + len(ahead); next < len(files) && len(ahead) < readAhead; next++ {
			if len(ahead) > 0 && bytes+files[next].Bytes > readAheadBytes {
				break
			}
			ahead, bytes = append(ahead, s.fetch(ctx, files[next])), bytes+files[next].Bytes
		}
		got := <-ahead[0]
		ahead, bytes = ahead[1:], bytes-f.Bytes
		err := got.err
		if err == nil {
			err = decode(f, got.data, yield)
		}
		var stopped stop
		if errors.As(err, &stopped) {
			return stopped.error
		}
		if damaged(err) {
			if !slices.Contains(s.lost, f) {
				s.lost = append(s.lost, f)
			}
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetched is the content of a file, or an error.
type fetched struct {
	data []byte
	err  error
}

func (s *Snapshot) fetch(ctx context.Context, f artifact.File) <-chan fetched {
	out := make(chan fetched, 1) // nobody may wait for it
	go func() {
		data, err := s.table.store.GetFile(ctx, f)
		out <- fetched{data, err}
	}()
	return out
}

// stop wraps an error of the caller, because an error of the reader means that a
// file is damaged.
type stop struct{ error }

func decode(f artifact.File, data []byte, yield func(*columnar.SamplesReader) error) error {
	r, err := columnar.OpenSamples(f.Key, data)
	if err != nil {
		return err
	}
	return yield(r)
}

// Scan calls yield with the samples of a range: file by file, the oldest first,
// within a file by component, and within a component by time. Each sample occurs
// once, without its metric. Rows are valid only during the call.
func (s *Snapshot) Scan(ctx context.Context, r Range, yield func(schemas.ComponentID, []columnar.Row) error) error {
	return s.scan(ctx, columnar.SamplesSchema, r, yield)
}

// ScanMetrics is [Snapshot.Scan] for the samples that have a metric. The rows have
// only the metric.
func (s *Snapshot) ScanMetrics(ctx context.Context, r Range, yield func(schemas.ComponentID, []columnar.Row) error) error {
	return s.scan(ctx, columnar.MetricsSchema, r, yield)
}

func (s *Snapshot) scan(ctx context.Context, table *columnar.Schema, r Range, yield func(schemas.ComponentID, []columnar.Row) error) error {
	from, to := r.From.UnixMilli(), r.To.UnixMilli()
	return s.files(ctx, table, r.From, r.To, func(file *columnar.SamplesReader) error {
		return file.Scan(r.First, r.Last, func(id schemas.ComponentID, rows []columnar.Row) error {
			for len(rows) > 0 && rows[0].Start < from {
				rows = rows[1:]
			}
			for len(rows) > 0 && rows[len(rows)-1].Start >= to {
				rows = rows[:len(rows)-1]
			}
			if len(rows) == 0 {
				return nil
			}
			if err := yield(id, rows); err != nil {
				return stop{err}
			}
			return nil
		})
	})
}

// Components returns the components with samples in files of [from, to), sorted.
// The result may include components with samples on the same days, but outside the
// range.
func (s *Snapshot) Components(ctx context.Context, from, to time.Time) ([]schemas.ComponentID, error) {
	var all []schemas.ComponentID
	add := func(file *columnar.SamplesReader) error {
		ids, err := file.Components()
		if err != nil {
			return err
		}
		// The ids are merged at once, because most files have the same components.
		all = append(all, ids...)
		slices.SortFunc(all, schemas.ComponentID.Compare)
		all = slices.Compact(all)
		return nil
	}
	// A component from a file may have nothing but a load.
	for _, table := range []*columnar.Schema{columnar.SamplesSchema, columnar.MetricsSchema} {
		if err := s.files(ctx, table, from, to, add); err != nil {
			return all, err
		}
	}
	return all, nil
}

// Window returns the newest n days of complete buckets that end at or before now.
// It is limited to the buckets from the first to the last one with a measurement.
func (s *Snapshot) Window(now time.Time, days int) (from, to time.Time) {
	to = now.UTC().Truncate(s.step)
	if last := s.Head.Manifest.To; last.Before(to) {
		to = last
	}
	from = to.Add(-time.Duration(days) * 24 * time.Hour)
	if first := s.Head.Manifest.From.UTC().Truncate(s.step); from.Before(first) && first.Before(to) {
		from = first
	}
	return from, to
}

// Histories returns the histories of the given components, which must be sorted,
// over the buckets of [from, to). All series cover the whole window, and a missing
// value is NaN. Requests and replicas are the last known ones in the window. A
// resource without measurements has no series. A metric has one if the autoscaler
// scaled on it in the newest known bucket. The result needs 40 bytes for each
// bucket and component. In addition, one file is in memory at a time.
func (s *Snapshot) Histories(ctx context.Context, ids []schemas.ComponentID, from, to time.Time) ([]schemas.History, error) {
	n := int(to.Sub(from) / s.step)
	if n < 1 || !from.Equal(from.Truncate(s.step)) || !to.Equal(from.Add(time.Duration(n)*s.step)) {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "samples: window must be whole buckets of %s, but is %s to %s", s.step, from.Format(time.RFC3339), to.Format(time.RFC3339))
	}
	if len(ids) == 0 {
		return nil, nil
	}
	out := make([]schemas.History, len(ids))
	index := make(map[schemas.ComponentID]int, len(ids))
	for i, id := range ids {
		if i > 0 && id.Compare(ids[i-1]) <= 0 {
			return nil, schemas.Errorf(schemas.CodeInternal, "samples: components must ascend, but %s comes after %s", id, ids[i-1])
		}
		out[i] = schemas.History{Component: id, Series: map[schemas.Resource]*schemas.Series{}, Requests: schemas.Requests{}}
		index[id] = i
	}
	first, step := from.UnixMilli(), s.step.Milliseconds()
	bucket := func(row *columnar.Row) int { return int((row.Start - first) / step) }
	last := make([]int64, len(ids)) // the newest bucket of each component
	r := Range{From: from, To: to, First: ids[0], Last: ids[len(ids)-1]}
	err := s.Scan(ctx, r, func(id schemas.ComponentID, rows []columnar.Row) error {
		i, ok := index[id]
		if !ok {
			return nil
		}
		h := &out[i]
		for _, res := range schemas.PodResources() {
			fill(h, res, rows, from, s.step, n, bucket)
		}
		newest(h, rows)
		for k := range rows {
			if rows[k].Replicas == columnar.Unknown {
				continue
			}
			if h.Pods == nil {
				h.Pods = missing(n)
			}
			h.Pods[bucket(&rows[k])] = float64(rows[k].Replicas)
		}
		last[i] = rows[len(rows)-1].Start
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = s.ScanMetrics(ctx, r, func(id schemas.ComponentID, rows []columnar.Row) error {
		i, ok := index[id]
		if !ok {
			return nil
		}
		h, newest := &out[i], &rows[len(rows)-1]
		// The values of another metric do not belong to this series.
		same := len(rows) - 1
		for same > 0 && rows[same-1].Custom.Name == newest.Custom.Name {
			same--
		}
		if before := h.Series[schemas.Custom]; same > 0 || before != nil && before.Metric != newest.Custom.Name {
			delete(h.Series, schemas.Custom)
		}
		fill(h, schemas.Custom, rows[same:], from, s.step, n, bucket)
		delete(h.Requests, schemas.Custom)
		if newest.Start >= last[i] {
			request(h, schemas.Custom, newest.Custom.Target)
		}
		return nil
	})
	for i := range out {
		if _, ok := out[i].Requests[schemas.Custom]; !ok {
			delete(out[i].Series, schemas.Custom)
		}
	}
	return out, err
}

// Minutes has the usage of a component for each minute. An unknown value is NaN.
type Minutes struct {
	Component   schemas.ComponentID
	CPU, Memory []float64
	// Load and Backlog are the metric and the length of the queue. They are nil without a metric.
	Load, Backlog []float64
}

// Minutes returns the single readings of the given components, which must be
// sorted, over the complete buckets of [from, to). It omits components without
// readings.
func (s *Snapshot) Minutes(ctx context.Context, ids []schemas.ComponentID, from, to time.Time) ([]Minutes, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	found := make([]Minutes, len(ids))
	n := int(to.Sub(from) / time.Minute)
	for _, table := range []*columnar.Schema{columnar.ReadingsSchema, columnar.LoadsSchema} {
		err := s.scan(ctx, table, Range{From: from, To: to, First: ids[0], Last: ids[len(ids)-1]}, func(id schemas.ComponentID, rows []columnar.Row) error {
			i, ok := slices.BinarySearchFunc(ids, id, schemas.ComponentID.Compare)
			if !ok {
				return nil
			}
			if found[i].CPU == nil {
				found[i] = Minutes{Component: id, CPU: missing(n), Memory: missing(n)}
			}
			for j := range rows {
				found[i].set(int(columnar.Time(rows[j].Start).Sub(from)/time.Minute), &rows[j])
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(found, func(m Minutes) bool { return m.CPU == nil }), nil
}

// set takes the readings of a row that begins with a minute.
func (m *Minutes) set(first int, row *columnar.Row) {
	put := func(to *[]float64, r schemas.Resource, units []int64) {
		if *to == nil {
			*to = missing(len(m.CPU))
		}
		for k, v := range units {
			(*to)[first+k] = columnar.Quantity(r, v)
		}
	}
	if x := row.Readings; x != nil {
		put(&m.CPU, schemas.CPU, x.CPU[:])
		put(&m.Memory, schemas.Memory, x.Memory[:])
	}
	if x := row.Loads; x != nil {
		put(&m.Load, schemas.Custom, x.Load[:])
		put(&m.Backlog, schemas.Custom, x.Backlog[:])
	}
}

// Scaled is how a component was scaled in each minute. An unknown number is -1.
type Scaled struct {
	Component          schemas.ComponentID
	Pods, Ready, Floor []int32
	// Setups has the setup of each minute. It is nil if the setup is unknown. Minutes with
	// the same setup have the same pointer.
	Setups []*schemas.Setup
	// Missed is [schemas.Sample.Missed] for the newest SLO, whose name is SLO. It is nil if there was none.
	Missed []float64
	SLO    string
}

// MissedOf returns Missed if that is about the SLO of a policy, and otherwise nil.
func (c *Scaled) MissedOf(p *schemas.Policy) []float64 {
	if c.SLO != p.SLOName() {
		return nil
	}
	return c.Missed
}

// setMisses takes those of a bucket that begins with a minute. The minutes of an earlier SLO become unknown.
func (c *Scaled) setMisses(first int, m columnar.Misses) {
	if m.SLO == "" {
		return
	}
	if m.SLO != c.SLO {
		c.SLO, c.Missed = m.SLO, missing(len(c.Pods))
	}
	for k := range len(m.Minutes) {
		c.Missed[first+k] = m.At(k)
	}
}

// Setup returns the newest setup, or nil if none is known.
func (c *Scaled) Setup() *schemas.Setup {
	for _, s := range slices.Backward(c.Setups) {
		if s != nil {
			return s
		}
	}
	return nil
}

// Scaled returns how the given components, which must be sorted, were scaled over the
// complete buckets of [from, to). It omits components of which that is not known.
func (s *Snapshot) Scaled(ctx context.Context, ids []schemas.ComponentID, from, to time.Time) ([]Scaled, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	found := make([]Scaled, len(ids))
	setups := map[string]*schemas.Setup{}
	err := s.scan(ctx, columnar.ScalingSchema, Range{From: from, To: to, First: ids[0], Last: ids[len(ids)-1]}, func(id schemas.ComponentID, rows []columnar.Row) error {
		i, ok := slices.BinarySearchFunc(ids, id, schemas.ComponentID.Compare)
		if !ok {
			return nil
		}
		c := &found[i]
		if c.Pods == nil {
			n := int(to.Sub(from) / time.Minute)
			unknown := slices.Repeat([]int32{columnar.Unknown}, 3*n)
			*c = Scaled{Component: id, Pods: unknown[:n:n], Ready: unknown[n : 2*n : 2*n], Floor: unknown[2*n:], Setups: make([]*schemas.Setup, n)}
		}
		for j := range rows {
			row := rows[j].Scaling
			setup, ok := setups[row.Setup]
			if !ok {
				var err error
				if setup, err = schemas.ParseSetup(row.Setup); err != nil {
					return fmt.Errorf("%s: %w", id, err)
				}
				setups[row.Setup] = setup
			}
			at := int(columnar.Time(rows[j].Start).Sub(from) / time.Minute)
			copy(c.Pods[at:], row.Pods[:])
			copy(c.Ready[at:], row.Ready[:])
			copy(c.Floor[at:], row.Floor[:])
			c.setMisses(at, row.Misses)
			for k := range row.Pods {
				c.Setups[at+k] = setup
			}
		}
		return nil
	})
	return slices.DeleteFunc(found, func(c Scaled) bool { return c.Pods == nil }), err
}

// fill adds the readings of one resource to its series. The first readings create
// the series.
func fill(h *schemas.History, r schemas.Resource, rows []columnar.Row, from time.Time, step time.Duration, n int, bucket func(*columnar.Row) int) {
	series := h.Series[r]
	for i := range rows {
		reading, metric := rows[i].CPU, ""
		switch r {
		case schemas.Memory:
			reading = rows[i].Memory
		case schemas.Custom:
			reading, metric = rows[i].Custom.Reading, rows[i].Custom.Name
		}
		if reading.Count == columnar.Unknown {
			continue
		}
		if series == nil {
			series = &schemas.Series{Component: h.Component, Resource: r, Metric: metric, Start: from.UTC(), Step: step, Mean: missing(n), Max: missing(n)}
			h.Series[r] = series
		}
		k := bucket(&rows[i])
		series.Mean[k] = columnar.Quantity(r, reading.Mean)
		series.Max[k] = columnar.Quantity(r, reading.Max)
	}
}

// newest sets the requests and replicas of the newest rows that have them. The
// rows are newer than those of earlier calls.
func newest(h *schemas.History, rows []columnar.Row) {
	var replicas, cpu, memory bool
	for i := len(rows) - 1; i >= 0 && !(replicas && cpu && memory); i-- {
		row := &rows[i]
		if !replicas && row.Replicas != columnar.Unknown {
			n := int32(row.Replicas)
			h.Replicas, replicas = &n, true
		}
		if !cpu && row.CPURequest != columnar.Unknown {
			request(h, schemas.CPU, row.CPURequest)
			cpu = true
		}
		if !memory && row.MemoryRequest != columnar.Unknown {
			request(h, schemas.Memory, row.MemoryRequest)
			memory = true
		}
	}
}

// request sets the newest request. A request of 0 counts as none, because no usage
// can be a share of it.
func request(h *schemas.History, r schemas.Resource, units int64) {
	if units == 0 {
		delete(h.Requests, r)
		return
	}
	h.Requests[r] = columnar.Quantity(r, units)
}

// missing returns n buckets without a measurement.
func missing(n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = math.NaN()
	}
	return out
}
