package view

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// Options are the options of a [View]. The zero value works.
type Options struct {
	// Dir is the folder for files without a name, and for copies of data files. "" stands
	// for a new folder in the system's folder for temporary files.
	Dir string
	// Every is the interval between two searches for new heads; 0 means 5 s.
	Every time.Duration
	// DecisionBytes and FileBytes bound the size of earlier decisions and of data files in
	// Dir; 0 means 256 MiB each. The newest forecasts and decisions need further space:
	// about 25 kB for each component.
	DecisionBytes, FileBytes int64
	// Share is the share of time for reading earlier trainings, whose backtests give the
	// accuracy over time. 0 means 5 %, and 1 means all of the time.
	Share float64
	Clock clock.Clock  // nil means the real one
	Log   *slog.Logger // nil means none
}

// View holds the current content of a store. Its methods may be called from several
// goroutines.
type View struct {
	store *artifact.Store
	// asked is the same store for requests of callers. It returns an error at once if the
	// store does not answer.
	asked *artifact.Store
	files *fileCache
	opts  Options

	current   atomic.Pointer[content]
	names     names
	archive   archive
	histories histories
	detailing sync.Mutex // held while all models of a training are in memory

	refreshing sync.Mutex
	skip       map[schemas.Pipeline]uint64 // damaged heads
	rested     time.Time                   // the time for reading the next earlier training
	accuracy   accuracyPoints
	line       modelLine

	mu    sync.Mutex
	since time.Time // time of the first failed request; zero if the store answers
	why   string
	seen  time.Time // time of the last answer
}

// content is the current content at one moment. It is replaced as a whole.
type content struct {
	forecasts *set
	samples   *artifact.Head
	models    *trained
	realised  *realised
	today     *today
	saved     savedDays
}

// State is the age of the data and the state of the store.
type State struct {
	// Since is the time since which the store does not answer, or the zero time if it
	// answers. Message is the error.
	Since   time.Time
	Message string
	// Seen is the time of the last answer of the store.
	Seen time.Time
	// Samples is the end of the newest samples, Forecast the time of the newest forecasts,
	// and Models the end of the training data of the current models. They are zero if there
	// is no such data yet.
	Samples, Forecast, Models time.Time
	// Shipped says that the newest decisions use the network that ships with the program, and no other.
	Shipped bool
	// Heads are the numbers of the current heads.
	Heads map[schemas.Pipeline]uint64
}

// New returns a view of a store. It is empty before the first [View.Refresh]. The caller
// closes it after use.
func New(store *artifact.Store, opts Options) (*View, error) {
	opts.Every = cmp.Or(opts.Every, 5*time.Second)
	opts.DecisionBytes = cmp.Or(opts.DecisionBytes, 256<<20)
	opts.FileBytes = cmp.Or(opts.FileBytes, 256<<20)
	opts.Share = cmp.Or(opts.Share, .05)
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	files, err := newFileCache(opts.Dir, opts.FileBytes)
	if err != nil {
		return nil, err
	}
	v := &View{store: store, files: files, opts: opts, skip: map[schemas.Pipeline]uint64{}}
	v.names.index = map[schemas.ComponentID]uint32{}
	v.archive = archive{dir: opts.Dir, budget: opts.DecisionBytes, sets: map[uint64]*set{}}
	v.asked = store.Through(func(b artifact.Bucket) artifact.Bucket { return &impatient{b, v} })
	v.histories = newHistories(v.asked.Through(func(b artifact.Bucket) artifact.Bucket {
		files.Bucket = b
		return files
	}))
	v.current.Store(&content{})
	return v, nil
}

// Run refreshes the view until ctx ends.
func (v *View) Run(ctx context.Context) {
	timer := v.opts.Clock.NewTimer(v.opts.Every)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C():
		}
		// Refresh has logged the error, and the state has it, too.
		_ = v.Refresh(ctx)
		timer.Reset(v.opts.Every)
	}
}

// Close frees the memory and the files of the view.
func (v *View) Close() error {
	v.refreshing.Lock()
	defer v.refreshing.Unlock()
	if old := v.current.Swap(&content{}); old.forecasts != nil {
		old.forecasts.spool.close()
	}
	v.archive.close()
	return v.files.remove()
}

// Refresh loads new content. It returns an error if the store does not answer. The view
// then keeps its content.
func (v *View) Refresh(ctx context.Context) error {
	v.refreshing.Lock()
	defer v.refreshing.Unlock()
	err := v.refresh(ctx)
	now := v.opts.Clock.Now()
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case err == nil:
		if !v.since.IsZero() {
			v.opts.Log.Info("the store answers again", "after", now.Sub(v.since).String())
		}
		v.since, v.why, v.seen = time.Time{}, "", now
	case ctx.Err() == nil:
		if v.since.IsZero() {
			v.since = now
			v.opts.Log.Warn("the store does not answer; the view keeps its content", "error", err)
		}
		v.why = err.Error()
	}
	return err
}

func (v *View) refresh(ctx context.Context) error {
	old := v.current.Load()
	c := *old
	var errs []error
	for _, part := range []struct {
		pipeline schemas.Pipeline
		shown    uint64
		load     func(context.Context, artifact.Head) error
	}{
		{schemas.ForecastsHead, old.forecasts.Number(), replacing(&c.forecasts, v.loadSet)},
		{schemas.SamplesHead, headNumber(old.samples), replacing(&c.samples, func(_ context.Context, h artifact.Head) (*artifact.Head, error) { return &h, nil })},
		{schemas.ModelsHead, old.models.Number(), replacing(&c.models, v.loadModels)},
		{schemas.DailyHead, old.realised.Number(), replacing(&c.realised, v.loadRealised)},
		{schemas.TodayHead, old.today.Number(), replacing(&c.today, v.loadToday)},
	} {
		head, ok, err := v.newer(ctx, part.pipeline, max(part.shown, v.skip[part.pipeline]))
		if err == nil && ok {
			err = part.load(ctx, head)
			if err != nil && schemas.CodeOf(err) != schemas.CodeUnavailable && ctx.Err() == nil {
				v.opts.Log.Warn("a head cannot be used; the one before is shown", "pipeline", string(part.pipeline), "number", head.Number, "error", err)
				v.skip[part.pipeline] = head.Number
				err = nil
				if part.shown == 0 { // there may be a valid head before it
					if _, err = v.store.LatestValid(ctx, part.pipeline, part.load); errors.Is(err, artifact.ErrNotFound) {
						err = nil
					}
				}
			}
		}
		if err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) == 0 {
		if err := v.loadSaved(ctx, &c); err != nil {
			errs = append(errs, err)
		}
	}
	v.current.Store(&c)
	if old.forecasts != nil && old.forecasts != c.forecasts {
		old.forecasts.spool.close()
	}
	if len(errs) == 0 && !c.realised.known() && !time.Now().Before(v.rested) {
		begun := time.Now() // the real time, and not that of the view's clock
		v.accuracy.fill(ctx, v, c.models)
		took := time.Since(begun)
		v.rested = begun.Add(time.Duration(float64(took) / v.opts.Share))
	}
	return errors.Join(errs...)
}

// replacing returns a function that stores the result of load in a place. After an error,
// the place keeps its content.
func replacing[T any](place **T, load func(context.Context, artifact.Head) (*T, error)) func(context.Context, artifact.Head) error {
	return func(ctx context.Context, h artifact.Head) error {
		loaded, err := load(ctx, h)
		if err == nil {
			*place = loaded
		}
		return err
	}
}

// newer returns the newest valid head of a pipeline above a number. Heads have consecutive
// numbers, so one request for the next number shows whether there is a newer head. Only
// damaged heads need a listing.
func (v *View) newer(ctx context.Context, p schemas.Pipeline, shown uint64) (newest artifact.Head, ok bool, err error) {
	for n := shown + 1; shown > 0; n++ {
		h, err := v.store.ReadHead(ctx, p, n)
		switch {
		case err == nil:
			newest, ok = h, true
			continue
		case errors.Is(err, artifact.ErrNotFound):
			return newest, ok, nil
		case schemas.CodeOf(err) == schemas.CodeUnavailable || ctx.Err() != nil:
			return newest, ok, err
		}
		break
	}
	h, err := v.store.Latest(ctx, p)
	if errors.Is(err, artifact.ErrNotFound) {
		return artifact.Head{}, false, nil
	}
	return h, err == nil && h.Number > shown, err
}

func headNumber(h *artifact.Head) uint64 {
	if h == nil {
		return 0
	}
	return h.Number
}

// Lost reports whether the store answers, but no longer has the samples that the view shows. A refresh does not
// notice that, because it only asks for newer heads.
func (v *View) Lost(ctx context.Context) bool {
	shown := headNumber(v.current.Load().samples)
	if shown == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := v.store.ReadHead(ctx, schemas.SamplesHead, shown); !errors.Is(err, artifact.ErrNotFound) {
		return false
	}
	newest, err := v.store.Latest(ctx, schemas.SamplesHead) // the retention may have deleted an old head
	return errors.Is(err, artifact.ErrNotFound) || err == nil && newest.Number < shown
}

// State returns the age of the data and the state of the store.
func (v *View) State() State {
	c := v.current.Load()
	v.mu.Lock()
	s := State{Since: v.since, Message: v.why, Seen: v.seen}
	v.mu.Unlock()
	s.Heads = map[schemas.Pipeline]uint64{
		schemas.ForecastsHead: c.forecasts.Number(), schemas.SamplesHead: headNumber(c.samples), schemas.ModelsHead: c.models.Number(),
	}
	if c.forecasts != nil {
		s.Forecast, s.Shipped = c.forecasts.Now, c.forecasts.shipped && !c.forecasts.trained
	}
	if c.samples != nil {
		s.Samples = c.samples.Manifest.To
	}
	if c.models != nil {
		s.Models = c.models.until
	}
	return s
}

// StaleSince returns the time since which the store does not answer, or nil if it answers.
func (v *View) StaleSince() *time.Time {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.since.IsZero() {
		return nil
	}
	since := v.since.UTC()
	return &since
}

// impatient is a bucket that returns an error at once if the store is known not to answer.
// Each attempt would take long, and the refreshes find out when the store answers again.
type impatient struct {
	artifact.Bucket
	view *View
}

func (b *impatient) err() error {
	if since := b.view.StaleSince(); since != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "the store has not answered since %s", since.Format(time.RFC3339))
	}
	return nil
}

// Get implements [artifact.Bucket].
func (b *impatient) Get(ctx context.Context, key string) ([]byte, error) {
	if err := b.err(); err != nil {
		return nil, err
	}
	return b.Bucket.Get(ctx, key)
}

// List implements [artifact.Bucket].
func (b *impatient) List(ctx context.Context, prefix string, yield func(artifact.ObjectInfo) bool) error {
	if err := b.err(); err != nil {
		return err
	}
	return b.Bucket.List(ctx, prefix, yield)
}

// unit returns the unit of a forecast. That of a metric is not known, but its name is.
func unit(f *schemas.Forecast) string {
	switch f.Resource {
	case schemas.Memory:
		return "bytes"
	case schemas.Custom:
		return f.Metric
	}
	return "cores"
}

func encodeForecast(f *schemas.Forecast, s *set) wire.Forecast {
	w := wire.Forecast{
		Component: wire.ComponentID(f.Component), Resource: f.Resource, Unit: unit(f),
		Run: s.Run, Time: s.Now, Origin: f.Origin, Step: f.Step.String(), StepSeconds: int(f.Step / time.Second),
		Levels: f.Levels, Forecasters: f.Forecasters,
		Values: make([][]float64, f.Steps()),
	}
	for i := range w.Values {
		w.Values[i] = f.Row(i)
	}
	for i := range f.PeakSteps() {
		w.Peaks = append(w.Peaks, f.PeakRow(i))
	}
	return w
}
