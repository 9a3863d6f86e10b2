package view

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"golang.org/x/sync/singleflight"
	"k8s.io/utils/lru"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/samples"
)

// MaxHistory is the longest range of one call of [View.History].
const MaxHistory = 31 * 24 * time.Hour

const (
	// Two histories are read at a time, because each needs memory for a file of samples,
	// encoded and decoded.
	historyReaders = 2
	// keptHistories and keptHistoryBytes bound the answers that are kept in memory.
	keptHistories    = 128
	keptHistoryBytes = 128 << 10
)

// histories reads the usage of components, and keeps the last answers.
type histories struct {
	store *artifact.Store
	slots chan struct{}
	kept  *lru.Cache
	load  *singleflight.Group
}

func newHistories(store *artifact.Store) histories {
	return histories{store: store, slots: make(chan struct{}, historyReaders), kept: lru.New(keptHistories), load: &singleflight.Group{}}
}

type historyKey struct {
	id       schemas.ComponentID
	from, to int64
	number   uint64
	alone    string // what a replay depends on, "" for none
}

func (k historyKey) String() string {
	return fmt.Sprint(k.id, "|", k.from, "|", k.to, "|", k.number, "|", k.alone)
}

// History returns the usage of one component in the buckets that start within [from, to),
// as a [wire.History]. The range is at most [MaxHistory]. It reports false if the store has
// no samples at all. If alone is not nil, the buckets have the replicas that this component
// would have without floors, and the history has its minutes.
func (v *View) History(ctx context.Context, id schemas.ComponentID, from, to time.Time, alone *wire.Component) (Answer, bool, error) {
	head := v.current.Load().samples
	if head == nil {
		return Answer{}, false, nil
	}
	key := historyKey{id: id, from: from.UnixMilli(), to: to.UnixMilli(), number: head.Number}
	if alone != nil {
		key.alone = fmt.Sprint(alone.Policy, alone.Requests, alone.Autoscaler, alone.NotForecast)
	}
	if body, ok := v.histories.kept.Get(key); ok {
		return Answer{body.([]byte), head.Number}, true, nil
	}
	if err := ctx.Err(); err != nil { // nobody would wait for the answer
		return Answer{}, false, err
	}
	// Callers with the same question wait for the same answer, and no longer than their
	// contexts allow.
	result := v.histories.load.DoChan(key.String(), func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
		defer cancel()
		return v.histories.read(ctx, *head, id, from, to, alone, v.shadowed(ctx, alone, from, to))
	})
	select {
	case <-ctx.Done():
		return Answer{}, false, ctx.Err()
	case r := <-result:
		if r.Err != nil {
			return Answer{}, false, r.Err
		}
		body := r.Val.([]byte)
		if len(body) <= keptHistoryBytes {
			v.histories.kept.Add(key, body)
		}
		return Answer{body, head.Number}, true, nil
	}
}

func (h *histories) read(ctx context.Context, head artifact.Head, id schemas.ComponentID, from, to time.Time, alone *wire.Component, shadowed []schemas.Decision) ([]byte, error) {
	select {
	case h.slots <- struct{}{}:
		defer func() { <-h.slots }()
	case <-ctx.Done():
		return nil, schemas.Errorf(schemas.CodeUnavailable, "history of %s: too many are asked for at once", id)
	}
	snapshot, err := samples.New(h.store, samples.Options{}).At(head)
	if err != nil {
		return nil, err
	}
	step := snapshot.Step()
	out := wire.History{
		Component: wire.ComponentID(id), From: from.UTC(), To: to.UTC(), Step: step.String(), StepSeconds: int(step / time.Second),
		Buckets: []wire.Bucket{},
	}
	all := samples.Range{From: from, To: to, First: id, Last: id}
	metrics := map[int64]*columnar.Metric{}
	err = snapshot.ScanMetrics(ctx, all, func(_ schemas.ComponentID, rows []columnar.Row) error {
		for i := range rows {
			metrics[rows[i].Start] = rows[i].Custom
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the metrics of %s: %w", id, err)
	}
	err = snapshot.Scan(ctx, all, func(_ schemas.ComponentID, rows []columnar.Row) error {
		for i := range rows {
			rows[i].Custom = metrics[rows[i].Start]
			s := rows[i].Sample(id)
			out.Buckets = append(out.Buckets, wire.NewBucket(&s))
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the history of %s: %w", id, err)
	}
	if alone != nil {
		if err := addAlone(ctx, snapshot, alone, &out); err != nil {
			return nil, err
		}
		if out.Minutes, err = minutesOf(ctx, snapshot, alone, shadowed, &out); err != nil {
			return nil, err
		}
	}
	out.Lost = len(snapshot.Lost()) > 0
	return json.Marshal(out)
}
