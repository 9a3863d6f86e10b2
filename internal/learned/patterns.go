package learned

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/samples"
)

// patternStart returns the first minute of the pattern of some real-time floors.
func patternStart(live *schemas.Live) time.Time { return live.Rhythm.Start.Add(schemas.DefaultStep) }

// RestorePatterns computes the patterns of earlier decisions again from the usage, which the store keeps for longer
// than them. The decisions must be about one component, the oldest first. Only those that follow the same load as
// the newest one get a pattern.
func RestorePatterns(ctx context.Context, s *samples.Snapshot, decisions []schemas.Decision) error {
	var lacking []*schemas.Decision
	for i := range decisions {
		if d := &decisions[i]; d.Live != nil && d.Live.Rhythm.Pattern == nil {
			lacking = append(lacking, d)
		}
	}
	if len(lacking) == 0 {
		return nil
	}
	newest := lacking[len(lacking)-1]
	lacking = slices.DeleteFunc(lacking, func(d *schemas.Decision) bool { return d.Live.Metric != newest.Live.Metric })
	start := patternStart(lacking[0].Live).Add(-minute.PatternSpan)
	loads := []samples.Load{{Component: newest.Component, Metric: newest.Live.Metric != ""}}
	if err := s.Loads(ctx, loads, start, patternStart(newest.Live)); err != nil {
		return fmt.Errorf("read the earlier usage of %s by the minute: %w", newest.Component, err)
	}
	if loads[0].Values == nil {
		return nil
	}
	var history *minute.History
	for i, d := range lacking {
		if i == 0 || d.Policy.LeadTime != lacking[i-1].Policy.LeadTime || !slices.Equal(d.Ignored(), lacking[i-1].Ignored()) {
			history = minute.NewHistory(start, d.Ignored().Blank(widen(loads[0].Values), start, time.Minute), minute.Ahead(d.Policy.LeadTime))
		}
		d.Live.Rhythm.Pattern = history.Pattern(patternStart(d.Live))
	}
	return nil
}
