package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// scaled has the floors and the pods of one bucket, as a number or a range. What is unknown is empty.
type scaled struct{ floor, pods string }

// scaling returns how a component was scaled during a series of its usage, by the [instant] of each bucket.
func (s *server) scaling(ctx context.Context, usage *schemas.Series) map[string]scaled {
	from, to := usage.Start, usage.Time(usage.Len())
	if to.Sub(from) > longest {
		from = to.Add(-longest)
	}
	history, err := s.Scaling(ctx, wire.NewComponentID(usage.Component), from, to)
	if err != nil {
		fmt.Fprintf(s.console.Log, "Warning: the floors could not be read: %s\n", err)
		return nil
	}
	m := history.Minutes
	if m == nil {
		return nil
	}
	all, perBucket := map[string]scaled{}, int(usage.Step/time.Minute)
	for first := 0; first < len(m.Floor); first += perBucket {
		end := min(first+perBucket, len(m.Floor), len(m.Replicas))
		all[instant(m.From.Add(time.Duration(first)*time.Minute))] = scaled{rangeOf(m.Floor[first:end]), rangeOf(m.Replicas[first:end])}
	}
	return all
}

// rangeOf formats the lowest and the highest of some numbers, of which the negative ones are unknown.
func rangeOf(numbers []int32) string {
	known := slices.DeleteFunc(slices.Clone(numbers), func(n int32) bool { return n < 0 })
	if len(known) == 0 {
		return ""
	}
	if low, high := slices.Min(known), slices.Max(known); low < high {
		return fmt.Sprintf("%d-%d", low, high)
	}
	return fmt.Sprint(known[0])
}
