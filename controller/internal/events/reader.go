package events

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
)

// questions are what a turn would like to know from the store.
type questions struct {
	forecasts map[ask]*event.Workload
	// results has the status of each event that is over and has no result yet, by [resultKey].
	results map[string]schemas.EventStatus
}

// answers are what the store has said so far. Their maps do not change.
type answers struct {
	forecasts forecasts
	peaks     map[string]map[schemas.ComponentID]float64
}

func resultKey(e *schemas.ScalingEvent) string {
	return event.Key(e) + " " + e.Status.End.Format(time.RFC3339)
}

// add asks for the forecasts that an event can still use.
func (q *questions) add(f *fleet, e *schemas.ScalingEvent) {
	for i := range e.Status.Workloads {
		x := &e.Status.Workloads[i]
		if w := f.find(x.ID()); w != nil && (x.Since.IsZero() || x.Usual == nil) {
			q.forecasts[askOf(e, x.ID())] = w
		}
	}
}

// reader reads the store beside the turns of a [Runner], so that a store which hangs delays no floor.
type reader struct {
	asked chan questions // has room for the newest

	mu     sync.Mutex
	known  answers
	readAt time.Time // of the forecasts
}

const (
	// rereadAfter is the age at which the forecasts are read again.
	rereadAfter = 5 * time.Minute
	// storeTimeout limits one reading.
	storeTimeout = time.Minute
)

// read answers the questions of the turns until ctx ends.
func (r *Runner) read(ctx context.Context, kick func()) {
	failed := false
	for {
		select {
		case <-ctx.Done():
			return
		case q := <-r.reader.asked:
			news, err := r.reader.answer(ctx, &r.installation, q)
			if err != nil && !failed && ctx.Err() == nil {
				r.Log.Warn("events go on with the forecasts that they have, because the store cannot be read", "error", err)
			}
			failed = err != nil
			if news {
				kick()
			}
		}
	}
}

func (r *reader) answers() answers {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known
}

// ask replaces the questions that are waiting. Only one goroutine calls it.
func (r *reader) ask(q questions) {
	select {
	case <-r.asked:
	default:
	}
	r.asked <- q
}

// answer reads what is not known yet, and reports whether there are answers to new questions.
func (r *reader) answer(ctx context.Context, in *installation, q questions) (news bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	next := r.answers()
	for a := range q.forecasts {
		_, answered := next.forecasts[a]
		news = news || !answered
	}
	if news || len(q.forecasts) > 0 && in.now().Sub(r.readAt) >= rereadAfter {
		next.forecasts, err = in.readForecasts(ctx, q.forecasts)
		if err != nil {
			return false, err
		}
		r.readAt = in.now()
	}
	next.peaks = maps.Clone(next.peaks)
	maps.DeleteFunc(next.peaks, func(key string, _ map[schemas.ComponentID]float64) bool { return q.results[key].Phase == "" })
	if next.peaks == nil {
		next.peaks = map[string]map[schemas.ComponentID]float64{}
	}
	for key, status := range q.results {
		if next.peaks[key] == nil && err == nil {
			next.peaks[key], err = in.readPeaks(ctx, &status)
			news = news || next.peaks[key] != nil
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.known = next
	return news, err
}
