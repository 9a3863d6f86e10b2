package learned

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Workload is a component that is trained.
type Workload struct {
	// Load says what its load is. Its values are read by the training.
	samples.Load
	// Series has the buckets of its metric, if that is the load.
	Series   *schemas.Series
	LeadTime time.Duration
	Ignored  schemas.IgnoredPeriods
	// Model is what it has learned. The training replaces it.
	Model minute.Model
}

// LoadOf returns the load of a component, without some cores for each pod. What pods use by themselves must not
// be learned, because our own floors move it.
func LoadOf(h *schemas.History, idleCPU float64) samples.Load {
	return samples.Load{Component: h.Component, Metric: h.Series[schemas.Custom] != nil, IdleCPU: idleCPU}
}

// WorkloadOf returns the workload of a history under its newest decision, which may be nil. It reports false if
// the component can have no real-time floors.
func WorkloadOf(h *schemas.History, d *schemas.Decision) (Workload, bool) {
	if d == nil {
		d = &schemas.Decision{Policy: schemas.DefaultPolicy()}
	}
	w := Workload{Load: LoadOf(h, d.IdleCPU), Series: h.Series[schemas.Custom], LeadTime: d.Policy.LeadTime, Ignored: d.Ignored()}
	return w, d.Policy.Mode != schemas.Off && d.Formula != schemas.FormulaClassic && minute.Ahead(w.LeadTime) <= minute.MaxAhead
}

// Training is one night of learning.
type Training struct {
	Snapshot *samples.Snapshot
	// From and To bound the minutes that are read. More than [minute.Span] is never needed.
	From, To time.Time
	// NewGradient returns a gradient for one goroutine, and what frees it.
	NewGradient func() (minute.Gradient, func(), error)
	// Progress is called with the number of workloads that are done. It may be nil.
	Progress func(done int)
}

// atOnce is the number of workloads whose minutes are in memory at the same time.
const atOnce = 256

// Run trains some workloads, which must be sorted by component.
func (t Training) Run(ctx context.Context, workloads []Workload) error {
	if earliest := t.To.Add(-minute.Span); t.From.Before(earliest) {
		t.From = earliest
	}
	done := 0
	for some := range slices.Chunk(workloads, atOnce) {
		loads := make([]samples.Load, len(some))
		for i := range some {
			loads[i] = some[i].Load
		}
		if err := t.Snapshot.Loads(ctx, loads, t.From, t.To); err != nil {
			return fmt.Errorf("read the usage by the minute: %w", err)
		}
		var next atomic.Int64
		group, ctx := errgroup.WithContext(ctx)
		for range min(runtime.GOMAXPROCS(0), mostWorkers, len(some)) {
			group.Go(func() error { return t.work(ctx, some, loads, &next) })
		}
		if err := group.Wait(); err != nil {
			return err
		}
		if done += len(some); t.Progress != nil {
			t.Progress(done)
		}
	}
	return nil
}

// mostWorkers bounds the memory of a training on a large node: each one holds a graph and a week of examples.
const mostWorkers = 4

// work trains the workloads that no other worker has taken.
func (t Training) work(ctx context.Context, workloads []Workload, loads []samples.Load, next *atomic.Int64) error {
	gradient, free, err := t.NewGradient()
	if err != nil {
		return err
	}
	defer free()
	for i := int(next.Add(1)) - 1; i < len(workloads); i = int(next.Add(1)) - 1 {
		if err := ctx.Err(); err != nil {
			return err
		}
		w := &workloads[i]
		history := minute.NewHistory(t.From, Readings(&loads[i], t.From, w.Ignored, w.Series), minute.Ahead(w.LeadTime))
		if w.Model, err = minute.NewLearner(history, gradient).Night(w.start(), t.To); err != nil {
			return fmt.Errorf("train %s: %w", w.Component, err)
		}
	}
	return nil
}

// start returns the model that the training goes on from. That is the pretrained one if the workload's own has
// learned another load, or a period that is ignored now, or if its weights are lost.
func (w *Workload) start() minute.Model {
	m, metric := w.Model, ""
	if w.Metric {
		metric = w.Series.Metric
	}
	learnedFrom := func(p schemas.IgnoredPeriod) bool {
		from, _ := p.Times()
		return from.Before(m.Until) && !slices.ContainsFunc(m.Ignored, func(old schemas.IgnoredPeriod) bool { return old.From == p.From && old.To == p.To })
	}
	if m.Metric != metric || slices.ContainsFunc(w.Ignored, learnedFrom) || m.Trained() && m.Weights == "" {
		m = minute.Model{}
	}
	m.Component, m.Metric, m.Ignored = w.Component, metric, w.Ignored
	return m
}
