package accuracy

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/samples"
)

// The history that the network needs of a component, as in StageNetwork of package
// eligibility: its length, and the share of it that must be measured.
const (
	learnable = 3 * day
	complete  = 1. / 3
	// lookback is the age up to which samples are read. A component with samples on the
	// first day of that time counts as old.
	lookback = learnable + 2*day
)

// Drift is judged on the forecasts of two days that were made 5 to 11 hours ahead. At
// shorter distances the last value alone is hard to beat, and shows nothing about what
// was learned.
const (
	driftDays  = 2 * day
	driftEach  = 6 * time.Hour
	driftAhead = 5 * time.Hour
)

// A component starts to drift when the error of its forecasts is more than drifts times
// the error of the same time of the day before. It stops when it is no more than steady
// times that error. An error below the share worthless of the usage does not count.
const (
	drifts    = 1.15
	steady    = 1.0
	worthless = 0.02
)

// Drift names the components whose forecasts are worse than the same time of the day
// before.
type Drift struct {
	Judged   int // components that could be judged
	Drifting []schemas.ComponentID
}

// Drifting returns the drift of the last two days. It uses only forecasts that were made
// after the newest models were accepted. Before is the previous result.
func Drifting(ctx context.Context, store *artifact.Store, before Drift) (d Drift, err error) {
	since, err := until(ctx, store, schemas.ModelsHead)
	if err != nil {
		return d, err
	}
	to, err := until(ctx, store, schemas.SamplesHead)
	if err != nil || to.IsZero() {
		return d, err
	}
	components, err := review.Accuracy(ctx, store, review.Window{From: to.Add(-driftDays), To: to, Each: driftEach, Ahead: driftAhead, Since: since})
	for _, c := range components {
		limit := drifts
		if slices.Contains(before.Drifting, c.ID) {
			limit = steady
		}
		d.Judged++
		for _, a := range c.Forecasts {
			if a.Error > worthless*a.Usage && a.Error > limit*a.Naive {
				d.Drifting = append(d.Drifting, c.ID)
				break
			}
		}
	}
	return d, err
}

// until returns the end of the data of a pipeline, or the zero time if there is none.
func until(ctx context.Context, store *artifact.Store, p schemas.Pipeline) (time.Time, error) {
	head, err := store.Latest(ctx, p)
	if errors.Is(err, artifact.ErrNotFound) {
		err = nil
	}
	return head.Manifest.To, err
}

// Learnable returns the components that have enough history now, and did not have it when
// the newest models were trained. They are sorted. Without a model, it returns all
// components with enough history.
func Learnable(ctx context.Context, store *artifact.Store, now time.Time) ([]schemas.ComponentID, error) {
	modelled, err := until(ctx, store, schemas.ModelsHead)
	if err != nil {
		return nil, err
	}
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(ctx)
	if errors.Is(err, artifact.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	type measured struct {
		since       time.Time
		cpu, memory int // known buckets within learnable
	}
	all := map[schemas.ComponentID]measured{}
	r := samples.Range{From: now.Add(-lookback), To: now.Truncate(snapshot.Step())}
	err = snapshot.Scan(ctx, r, func(id schemas.ComponentID, rows []columnar.Row) error {
		m, known := all[id]
		if first := columnar.Time(rows[0].Start); !known && !first.Before(r.From.Add(day)) {
			m.since = first
		}
		for i := range rows {
			if columnar.Time(rows[i].Start).Before(r.To.Add(-learnable)) {
				continue
			}
			if rows[i].CPU.Count != columnar.Unknown {
				m.cpu++
			}
			if rows[i].Memory.Count != columnar.Unknown {
				m.memory++
			}
		}
		all[id] = m
		return nil
	})
	if err != nil {
		return nil, err
	}
	var out []schemas.ComponentID
	for id, m := range all {
		share := float64(max(m.cpu, m.memory)) * float64(snapshot.Step()) / float64(learnable)
		if now.Sub(m.since) >= learnable && modelled.Sub(m.since) < learnable && share >= complete {
			out = append(out, id)
		}
	}
	slices.SortFunc(out, schemas.ComponentID.Compare)
	return out, nil
}
