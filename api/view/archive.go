package view

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

// archive keeps the decisions of earlier sets that were requested. One spool holds several
// sets. If the spools exceed the budget, the oldest spool is deleted.
type archive struct {
	dir    string
	budget int64

	loading sync.Mutex // held during the reading of a set, so that each set is read once

	mu     sync.Mutex
	chunks []*chunk
	sets   map[uint64]*set
}

type chunk struct {
	spool   *spool
	numbers []uint64
}

// A chunk takes further sets until it reaches this number of bytes or sets.
const (
	chunkBytes = 8 << 20
	chunkSets  = 512
	maxChunks  = 64
)

func (a *archive) get(number uint64) *set {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.sets[number]
}

// set returns the set of a head, with its decisions in a spool. It returns an error that
// wraps [artifact.ErrNotFound] if there is no such head.
func (v *View) set(ctx context.Context, number uint64) (*set, error) {
	if s := v.current.Load().forecasts; s.Number() == number && s != nil {
		return s, nil
	}
	a := &v.archive
	if s := a.get(number); s != nil {
		return s, nil
	}
	a.loading.Lock()
	defer a.loading.Unlock()
	if s := a.get(number); s != nil {
		return s, nil
	}
	head, err := v.asked.ReadHead(ctx, schemas.ForecastsHead, number)
	if err != nil {
		return nil, err
	}
	s, err := describe(head)
	if err != nil {
		return nil, err
	}
	c, err := a.room()
	if err != nil {
		return nil, err
	}
	s.spool = c.spool
	if err := v.loadDecisions(ctx, head, s, c.spool, nil); err != nil {
		return nil, err
	}
	if err := c.spool.flush(); err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sets[number] = s
	c.numbers = append(c.numbers, number)
	return s, nil
}

// room returns the chunk for the next set. If the budget is exceeded, it deletes the oldest
// chunks.
func (a *archive) room() (*chunk, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.chunks); n > 0 {
		if c := a.chunks[n-1]; c.spool.size < min(chunkBytes, a.budget/4) && len(c.numbers) < chunkSets {
			return c, nil
		}
	}
	var used int64
	for _, c := range a.chunks {
		used += c.spool.size
	}
	for len(a.chunks) > 0 && (used > a.budget-chunkBytes || len(a.chunks) >= maxChunks) {
		oldest := a.chunks[0]
		a.chunks = a.chunks[1:]
		used -= oldest.spool.size
		for _, n := range oldest.numbers {
			delete(a.sets, n)
		}
		oldest.spool.close()
	}
	s, err := newSpool(a.dir)
	if err != nil {
		return nil, err
	}
	c := &chunk{spool: s}
	a.chunks = append(a.chunks, c)
	return c, nil
}

func (a *archive) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range a.chunks {
		c.spool.close()
	}
	a.chunks = nil
	clear(a.sets)
}

// DecisionQuery selects decisions. An empty field selects all.
type DecisionQuery struct {
	Namespace *string
	Service   string
	Component string
	Reason    schemas.Reason
	// From and To bound the time of the decisions. From is included, To is not.
	From, To time.Time
	Limit    int
	// Summary leaves out the details.
	Summary bool
	// After is the end of the page before.
	After Position
	// Scope limits the decisions to some namespaces. A [Position] then counts only those.
	Scope *Scope
}

// Position is a place in the list of all decisions: from the newest run to the oldest and,
// within a run, by component, in natural order. Its zero value is the start of the list.
type Position struct {
	Number uint64 // of the head
	Index  int    // of the next decision in that set, in this order
}

// patience is the time for which one page looks for decisions among earlier runs. After
// that time, the page ends early, and the next page continues.
const patience = 700 * time.Millisecond

// Decisions returns a page of decisions, each a [wire.Decision] as JSON, and the start of
// the next page. That start is nil on the last page. A page that is not the last may have
// fewer decisions than the limit.
func (v *View) Decisions(ctx context.Context, q DecisionQuery) (items [][]byte, next *Position, err error) {
	return v.decisions(ctx, q, func(record []byte) ([]byte, error) { return encodeDecision(record, q.Summary) })
}

// decisions is [View.Decisions] with any form of the stored records.
func (v *View) decisions(ctx context.Context, q DecisionQuery, encode func([]byte) ([]byte, error)) (items [][]byte, next *Position, err error) {
	at := q.After
	if at.Number == 0 {
		at.Number = v.current.Load().forecasts.Number()
		if !q.To.IsZero() && at.Number > 0 {
			if at.Number, err = v.before(ctx, q.To, at.Number); err != nil {
				return nil, nil, err
			}
		}
	}
	began := time.Now()
	for ; at.Number > 0; at = (Position{Number: at.Number - 1}) {
		if len(items) >= q.Limit || time.Since(began) > patience {
			return items, &at, nil
		}
		s, err := v.set(ctx, at.Number)
		switch {
		case errors.Is(err, artifact.ErrNotFound):
			return items, nil, nil // older sets are deleted
		case schemas.CodeOf(err) == schemas.CodeUnavailable, ctx.Err() != nil:
			if len(items) > 0 {
				return items, &at, nil
			}
			return nil, nil, fmt.Errorf("read earlier decisions: %w", err)
		case err != nil:
			continue // damaged: the page shows the others
		}
		if s.Now.Before(q.From) {
			return items, nil, nil
		}
		if !q.To.IsZero() && !s.Now.Before(q.To) {
			continue
		}
		for some := v.some(s, &q); at.Index < len(some); at.Index++ {
			d := &s.decisions[some[at.Index]]
			if !v.wanted(d, &q) {
				continue
			}
			if len(items) >= q.Limit {
				return items, &at, nil
			}
			body, open, err := s.spool.read(nil, d.full)
			if err != nil {
				return nil, nil, err
			}
			if !open { // another set replaced it: look for the set again
				return items, &at, nil
			}
			if body, err = encode(body); err != nil {
				return nil, nil, err
			}
			items = append(items, body)
		}
	}
	return items, nil, nil
}

// some returns the indices of the decisions of a set among which are those that a query selects,
// in natural order.
func (v *View) some(s *set, q *DecisionQuery) []int32 {
	if q.Namespace == nil || q.Service == "" || q.Component == "" {
		if q.Scope == nil {
			return s.natural
		}
		return slices.DeleteFunc(slices.Clone(s.natural), func(i int32) bool {
			return !q.Scope.Has(v.names.name(s.decisions[i].component).Namespace)
		})
	}
	i, ok := v.place(s, schemas.ComponentID{Namespace: *q.Namespace, Service: q.Service, Component: q.Component})
	if !ok || !q.Scope.Has(*q.Namespace) {
		return nil
	}
	return []int32{int32(i)}
}

func (v *View) wanted(d *decision, q *DecisionQuery) bool {
	id := v.names.name(d.component)
	return (q.Reason == "" || d.reason == q.Reason) &&
		(q.Namespace == nil || id.Namespace == *q.Namespace) &&
		(q.Service == "" || id.Service == q.Service) &&
		(q.Component == "" || id.Component == q.Component)
}

// before returns the number of the newest set from before an instant, or 0 if there is
// none. It reads some of the heads only, because the instants ascend with the numbers.
func (v *View) before(ctx context.Context, to time.Time, newest uint64) (uint64, error) {
	// The set is in (low, high], if there is one. The sets up to low are deleted, or are
	// from before the instant.
	low, high := uint64(0), newest
	for low < high {
		n := low + (high-low+1)/2
		at, ok, err := v.made(ctx, n)
		switch {
		case err != nil:
			return 0, err
		case !ok || at.Before(to):
			low = n
		default:
			high = n - 1
		}
	}
	return low, nil
}

// made returns the time of the set of a head. It reports false if the head is deleted or
// damaged.
func (v *View) made(ctx context.Context, number uint64) (time.Time, bool, error) {
	if s := v.current.Load().forecasts; s != nil && s.number == number {
		return s.Now, true, nil
	}
	if s := v.archive.get(number); s != nil {
		return s.Now, true, nil
	}
	head, err := v.asked.ReadHead(ctx, schemas.ForecastsHead, number)
	if schemas.CodeOf(err) == schemas.CodeUnavailable || ctx.Err() != nil {
		return time.Time{}, false, err
	}
	if err != nil {
		return time.Time{}, false, nil
	}
	s, err := describe(head)
	if err != nil {
		return time.Time{}, false, nil
	}
	return s.Now, true, nil
}
