package promotion

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
)

// Evidence has the balances of the last whole days. The zero value has none.
type Evidence struct {
	days map[int64]results // by the Unix time of the day's start
	// head is the number of the newest daily head at the last reading, and span the number of days that it asked for.
	head uint64
	span int
}

// results are those of one day. A damaged table has no balances.
type results struct {
	head     uint64
	balances map[schemas.ComponentID]*daily.Balance
}

// newest returns the start of the newest day, or the zero time.
func (e *Evidence) newest() (newest time.Time) {
	for start := range e.days {
		if at := time.Unix(start, 0).UTC(); at.After(newest) {
			newest = at
		}
	}
	return newest
}

// Read reads the newest days, as far as it does not have them. Head is the number of the newest head of
// [schemas.DailyHead], so that a call without news makes no request.
func (e *Evidence) Read(ctx context.Context, store *artifact.Store, head uint64, days int) error {
	if head == e.head && days <= e.span {
		return nil
	}
	read := map[int64]results{}
	for h, err := range store.Heads(ctx, schemas.DailyHead) {
		if err != nil {
			return err
		}
		start := h.Manifest.From.Unix()
		if _, replaced := read[start]; replaced { // the newest head of a day counts
			continue
		}
		if len(read) == days {
			break
		}
		r := e.days[start]
		if r.head != h.Number {
			r, err = readDay(ctx, store, h)
		}
		if err != nil {
			return err
		}
		read[start] = r
	}
	e.days, e.head, e.span = read, head, days
	return nil
}

func readDay(ctx context.Context, store *artifact.Store, head artifact.Head) (results, error) {
	table, err := daily.Read(ctx, store, head)
	if code := schemas.CodeOf(err); err != nil && code != schemas.CodeNotFound && code != schemas.CodeCorrupt && code != schemas.CodeInvalidData {
		return results{}, err
	}
	r := results{head.Number, map[schemas.ComponentID]*daily.Balance{}}
	for i := range table.Components {
		r.balances[table.Components[i].ID] = table.Components[i].Balance
	}
	return r, nil
}
