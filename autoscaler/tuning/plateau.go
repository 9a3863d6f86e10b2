package tuning

import (
	"context"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// refutes is the multiple of a plateau at which pods show that it was no ceiling.
const refutes = 1.05

// Plateaus returns the components whose pods have gone flat under a raised target (see
// [live.Plateau]), from the decisions before and the usage up to an end. A plateau stays for a week,
// or until the pods exceed it. After that week, the nightly choice knows nothing from before it.
func Plateaus(ctx context.Context, s *samples.Snapshot, before []schemas.Decision, end time.Time) (map[schemas.ComponentID]*schemas.Level, error) {
	var ids []schemas.ComponentID // decisions are in the order of components
	for i := range before {
		if d := &before[i]; d.Plateau != nil || d.Applied && d.Policy.TunedTarget > 0 {
			ids = append(ids, d.Component)
		}
	}
	start := end.Add(-time.Hour - schemas.DefaultStep)
	recent, err := measuredIn(ctx, s, ids, start, end)
	if err != nil {
		return nil, err
	}
	out := map[schemas.ComponentID]*schemas.Level{}
	for i := range before {
		d := &before[i]
		level := d.Plateau
		if m := recent[d.Component]; m != nil && m.scaled.Setup() != nil {
			level = m.plateau(d, start)
		}
		if level != nil && end.Sub(level.At) < (Days+1)*day && !d.Policy.Ignored.Overlaps(level.At, level.At.Add(time.Minute)) {
			out[d.Component] = level
		}
	}
	return out, nil
}

// plateau returns the plateau that holds after the minutes from a start on, or nil.
func (m *measured) plateau(d *schemas.Decision, start time.Time) *schemas.Level {
	level, above, request := d.Plateau, 0, m.scaled.Setup().Requests[schemas.CPU]
	shares := make([]float64, len(m.CPU))
	for i, cpu := range m.CPU {
		if shares[i] = cpu / float64(m.scaled.Ready[i]) / request; m.scaled.Ready[i] <= 0 {
			shares[i] = math.NaN()
		}
		switch at := start.Add(time.Duration(i) * time.Minute); {
		case level == nil && !at.Before(d.Time.Truncate(schemas.DefaultStep)):
			if share, ok := live.Plateau(&d.Policy, shares[:i+1]); ok {
				level, above = &schemas.Level{Cores: share * request, At: at}, 0
			}
		case level != nil && at.After(level.At) && shares[i]*request > refutes*level.Cores:
			if above++; above == sightings {
				level = nil
			}
		}
	}
	return level
}
