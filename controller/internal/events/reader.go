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

func resultKey(o *object) string { return o.String() + " " + o.Status.End.Format(time.RFC3339) }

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
