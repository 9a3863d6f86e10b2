package balance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

const (
	// before is the time before a day that gives the replay its start.
	before = time.Hour
	// atOnce is the number of components whose minutes are in memory at the same time.
	atOnce = 256
	// valid is the time for which a decided floor holds if no newer decision follows.
	valid = 45 * time.Minute
)

// Ledger computes balances from a store. It remembers the decisions that it has read, so that
// the balance of a running day is cheap. Only one goroutine may use it at a time.
type Ledger struct {
	newest  uint64 // the head of the newest decisions that were read
	decided map[schemas.ComponentID]*shadow
	weights learned.Cache
}

// Extend adds the balances of the day of a table, up to a time, for the components that the
// newest decisions are about. If ctx ends, the table has the balances that were made by then.
func (l *Ledger) Extend(ctx context.Context, store *artifact.Store, table *daily.Table, to time.Time) error {
	start := table.Day.Add(-before)
	set, _, err := forecasts.LatestDecisions(ctx, store)
	if err != nil {
		return fmt.Errorf("read the decisions: %w", err)
	}
	policies := map[schemas.ComponentID]*schemas.Policy{}
	var ids []schemas.ComponentID // decisions are in the order of components
	for i := range set.Decisions {
		if d := &set.Decisions[i]; d.Policy.Mode != schemas.Off {
			ids = append(ids, d.Component)
			policies[d.Component] = &d.Policy
		}
	}
	snapshot, err := samples.New(store, samples.Options{}).Snapshot(ctx)
	if err != nil {
		return err
	}
	if err := l.read(ctx, store, snapshot, start, to); err != nil {
		return fmt.Errorf("read the decisions of the day: %w", err)
	}
	for some := range slices.Chunk(ids, atOnce) {
		scaled, err := snapshot.Scaled(ctx, some, start, to)
		if err != nil {
			return fmt.Errorf("read how components were scaled: %w", err)
		}
		minutes, err := snapshot.Minutes(ctx, some, start, to)
		if err != nil {
			return fmt.Errorf("read the usage by the minute: %w", err)
		}
		for i := range scaled {
			if err := ctx.Err(); err != nil {
				return schemas.WithCode(schemas.CodeUnavailable, err)
			}
			id := scaled[i].Component
			k, ok := slices.BinarySearchFunc(minutes, id, func(m samples.Minutes, id schemas.ComponentID) int { return m.Component.Compare(id) })
			if !ok {
				continue
			}
			p := Past{Start: start, CPU: minutes[k].CPU, Memory: minutes[k].Memory, Load: minutes[k].Load, Scaled: scaled[i], Policy: policies[id]}
			if p.Policy.Mode == schemas.Shadow {
				p.Decided = l.of(id).floors(&p)
			}
			b, err := p.Balance(int(before / time.Minute))
			if err != nil {
				table.Of(id).NotReplayed = err.Error()
			} else if b != nil {
				table.Of(id).Balance = b
			}
		}
	}
	return nil
}

// read reads the decisions that were made since a time and are not known yet. It forgets
// those of earlier days.
func (l *Ledger) read(ctx context.Context, store *artifact.Store, snapshot *samples.Snapshot, since, to time.Time) error {
	var heads []artifact.Head
	for head, err := range store.Heads(ctx, schemas.ForecastsHead) {
		if err != nil {
			return err
		}
		if head.Number <= l.newest || head.Manifest.To.Before(since.Add(-valid)) {
			break
		}
		heads = append(heads, head)
	}
	for i, head := range slices.Backward(heads) {
		if end := head.Manifest.To.Truncate(snapshot.Step()); (len(heads)-i)%settleEvery == 0 && end.After(since) && end.Before(to) {
			if err := l.settle(ctx, snapshot, since, end); err != nil {
				return err
			}
		}
		readPatterns := sync.OnceValues(func() (patterns, error) { return forecasts.Patterns(ctx, store, head) })
		err := forecasts.ScanDecisions(ctx, store, head, func(r columnar.DecisionRow) error { return l.add(ctx, store, &r, readPatterns) })
		switch schemas.CodeOf(err) {
		case "", schemas.CodeNotFound, schemas.CodeCorrupt, schemas.CodeInvalidData: // the decision before it holds
			l.newest = head.Number
		default:
			return err
		}
	}
	for id, s := range l.decided {
		old := slices.IndexFunc(s.decided, func(d decided) bool { return !d.at.Before(since.Add(-24*time.Hour - valid)) })
		if old < 0 {
			delete(l.decided, id)
		} else if old > 0 {
			s.decided = slices.Clone(s.decided[old:])
		}
	}
	return nil
}

// settleEvery is the number of runs after which [Ledger.settle] is called while a ledger catches up.
const settleEvery = 12

// settle computes the real-time floors of mode Shadow up to an end, so that their terms can be forgotten. Those
// of a whole day would take over a hundred megabytes for a thousand components.
func (l *Ledger) settle(ctx context.Context, snapshot *samples.Snapshot, start, end time.Time) error {
	var ids []schemas.ComponentID
	for id, s := range l.decided {
		if slices.ContainsFunc(s.decided, func(d decided) bool { return d.live != nil }) {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, schemas.ComponentID.Compare)
	for some := range slices.Chunk(ids, atOnce) {
		minutes, err := snapshot.Minutes(ctx, some, start, end)
		if err != nil {
			return err
		}
		for _, m := range minutes {
			l.decided[m.Component].floors(&Past{Start: start, CPU: m.CPU, Load: m.Load, Scaled: samples.Scaled{Pods: make([]int32, len(m.CPU))}})
		}
	}
	return nil
}

func (l *Ledger) of(id schemas.ComponentID) *shadow {
	if l.decided == nil {
		l.decided = map[schemas.ComponentID]*shadow{}
	}
	if l.decided[id] == nil {
		l.decided[id] = &shadow{}
	}
	return l.decided[id]
}

// patterns are those of the decisions of one run.
type patterns = map[schemas.ComponentID]*schemas.Pattern

// add adds the floors of a decision, which is newer than those before. Only mode Shadow needs the patterns of its run.
func (l *Ledger) add(ctx context.Context, store *artifact.Store, r *columnar.DecisionRow, readPatterns func() (patterns, error)) error {
	var d struct {
		Moves   schemas.Moves
		Live    *schemas.Live
		OffPeak *schemas.OffPeak
		Policy  schemas.Policy
	}
	if strings.Contains(r.Record, `"moves":`) || strings.Contains(r.Record, `"live":`) || strings.Contains(r.Record, `"offPeak":`) {
		if err := json.Unmarshal([]byte(r.Record), &d); err != nil {
			return schemas.Errorf(schemas.CodeInvalidData, "decision of %s: %w", r.Component, err)
		}
	}
	if d.Policy.Mode == schemas.Shadow && d.Live != nil {
		all, err := readPatterns()
		if err != nil {
			return err
		}
		d.Live.Rhythm.Pattern = cmp.Or(d.Live.Rhythm.Pattern, all[r.Component])
		if err := l.weights.Attach(ctx, store, r.Component, d.Live); err != nil {
			return err
		}
	}
	l.of(r.Component).add(&schemas.Decision{Time: r.Time, Reason: r.Reason, MinReplicas: r.MinReplicas, Moves: d.Moves, Live: d.Live, OffPeak: d.OffPeak, Policy: d.Policy})
	return nil
}
