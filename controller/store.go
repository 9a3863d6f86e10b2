package controller

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
	"github.com/self-scaling/self-scaling/store/samples"
)

// facts is what the controller last read from the store.
type facts struct {
	known bool // the store was read at least once
	// read is the time at which the last turn began.
	read time.Time
	// from and until are the time range of the samples. They are zero if there are none.
	from, until time.Time
	backfill    samples.Backfill
	head        uint64 // number of the head that has the decisions
	decisions   map[schemas.ComponentID]*schemas.Decision
	weights     learned.Cache // that the decisions name
	models      uint64        // number of the head of the accepted models
	held        bool          // the accepted models must not be replaced
	daily       uint64        // number of the head of the newest daily table
	judged      time.Time
	unfinished  bool                                               // that table lacks the results of some components
	accuracy    map[schemas.ComponentID]map[schemas.Resource]int32 // of the day that ends at judged, in percent
}

// readStore is the turn that reads new data from the store.
func (c *Controller) readStore(ctx context.Context, now time.Time) error {
	store, err := c.config.Store(ctx)
	if err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	c.mu.Lock()
	f := c.facts
	c.mu.Unlock()
	measured, err := latest(ctx, store, schemas.SamplesHead)
	if err != nil {
		return fmt.Errorf("read what is measured: %w", err)
	}
	collected := !measured.Manifest.To.Equal(f.until)
	over := collected && measured.Manifest.To.Truncate(day).After(f.until.Truncate(day)) // a day
	f.from, f.until = measured.Manifest.From, measured.Manifest.To
	if c.config.Backfill > 0 {
		if f.backfill, err = samples.New(store, samples.Options{}).Backfill(ctx); err != nil {
			return fmt.Errorf("read how far the backfill is: %w", err)
		}
	}
	accepted, err := latest(ctx, store, schemas.ModelsHead)
	if err != nil {
		return fmt.Errorf("read which models are accepted: %w", err)
	}
	trained := accepted.Number != f.models
	f.models, f.held = accepted.Number, models.RecordOf(accepted).Hold
	decided, err := c.readDecisions(ctx, store, &f)
	if err != nil {
		return fmt.Errorf("read decisions: %w", err)
	}
	judged, err := f.readDaily(ctx, store)
	if err != nil {
		return fmt.Errorf("read how accurate forecasts were: %w", err)
	}
	first := !f.known
	f.known, f.read = true, now
	c.mu.Lock()
	if !decided { // the task pending may have changed them meanwhile
		f.decisions = c.facts.decisions
	}
	c.facts = f
	recheck := c.recheck
	c.recheck = false
	if trained {
		c.demand = nil // until the new models are reviewed
	}
	c.mu.Unlock()
	c.metrics.read(&f)
	if first || decided || judged || recheck {
		c.kick("components")
	}
	if collected {
		c.kick("balance")
	}
	if first || trained || over {
		c.kick("accuracy")
	}
	if first || over {
		c.kick("runs")
	}
	return nil
}

// latest returns the current head of a pipeline, or the zero Head if there is none.
func latest(ctx context.Context, store *artifact.Store, p schemas.Pipeline) (artifact.Head, error) {
	head, err := store.Latest(ctx, p)
	if errors.Is(err, artifact.ErrNotFound) {
		return artifact.Head{}, nil
	}
	return head, err
}

// readDaily reads the newest daily table if it is new. If the table is damaged, the
// accuracy is unknown.
func (f *facts) readDaily(ctx context.Context, store *artifact.Store) (bool, error) {
	head, err := latest(ctx, store, schemas.DailyHead)
	if err != nil || head.Number == f.daily {
		return false, err
	}
	table, err := daily.Read(ctx, store, head)
	if code := schemas.CodeOf(err); err != nil && code != schemas.CodeNotFound && code != schemas.CodeCorrupt && code != schemas.CodeInvalidData {
		return false, err
	}
	f.daily, f.judged, f.accuracy = head.Number, head.Manifest.To, map[schemas.ComponentID]map[schemas.Resource]int32{}
	f.unfinished = daily.Unfinished(head) > 0
	for _, c := range table.Components {
		f.accuracy[c.ID] = map[schemas.Resource]int32{}
		for r, a := range c.Forecasts {
			if percent, ok := a.Percent(); ok {
				f.accuracy[c.ID][r] = percent
			}
		}
	}
	return true, nil
}

// readDecisions reads the newest decisions if they are new.
func (c *Controller) readDecisions(ctx context.Context, store *artifact.Store, f *facts) (bool, error) {
	head, err := latest(ctx, store, schemas.ForecastsHead)
	if err != nil || head.Number == f.head {
		return false, err
	}
	set, ok, err := forecasts.LatestDecisions(ctx, store)
	if err != nil || !ok {
		return false, err
	}
	// The metrics count only decisions that were made since this controller started.
	if f.known {
		c.metrics.decided(set.Decisions)
	}
	f.head, f.decisions = head.Number, make(map[schemas.ComponentID]*schemas.Decision, len(set.Decisions))
	for i := range set.Decisions {
		f.decisions[set.Decisions[i].Component] = &set.Decisions[i]
	}
	for id, d := range f.decisions {
		if err := f.weights.Attach(ctx, store, id, d.Live); err != nil {
			c.config.Logger.WarnContext(ctx, "real-time floors use the pretrained weights until the next decisions", "error", err.Error())
			break
		}
	}
	return true, nil
}
