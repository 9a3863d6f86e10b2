package inference

import (
	"context"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// minutes has the loads, by the minute, of the components that may get real-time floors.
type minutes struct {
	start time.Time
	loads []samples.Load
}

// readMinutes reads as much of [from, to) as patterns need.
func readMinutes(ctx context.Context, s *samples.Snapshot, histories []schemas.History, choices map[schemas.ComponentID]*schemas.Choice, from, to time.Time) (*minutes, error) {
	m := &minutes{start: to.Add(-min(to.Sub(from), minute.PatternSpan))}
	for i := range histories {
		if c := choices[histories[i].Component]; c != nil && max(c.Floor.LivePrice, c.Best.LivePrice) > 0 {
			m.loads = append(m.loads, learned.LoadOf(&histories[i], 0)) // as the controller measures it
		}
	}
	return m, s.Loads(ctx, m.loads, m.start, to)
}

// complete gives the real-time floors of a candidate, if it has any, their pattern and their weights.
func (m *minutes) complete(k *framework.Candidate, current learned.Current) {
	i, ok := slices.BinarySearchFunc(m.loads, k.Component, func(l samples.Load, id schemas.ComponentID) int { return l.Component.Compare(id) })
	if !ok || k.Live == nil {
		return
	}
	readings := learned.Readings(&m.loads[i], m.start, slices.Concat(k.Policy.Ignored, k.Incidents), k.Series[schemas.Custom])
	current.Complete(k.Component, k.Live, k.Policy.LeadTime, m.start, readings)
}
