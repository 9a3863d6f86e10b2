package learned

import (
	"math"
	"time"

	"github.com/self-scaling/self-scaling/internal/minute"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/models"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Readings returns the values of a load from a start on, without the ignored periods. For a metric, series
// has its buckets: the readings from before those are of another metric, and are left out too.
func Readings(l *samples.Load, start time.Time, ignored schemas.IgnoredPeriods, series *schemas.Series) []float64 {
	first := 0
	if l.Metric && series == nil {
		return nil
	}
	if l.Metric {
		first = int(series.Measured().Start.Sub(start) / time.Minute)
	}
	out := widen(l.Values)
	for i := range min(first, len(out)) {
		out[i] = math.NaN()
	}
	return ignored.Blank(out, start, time.Minute)
}

func widen(values []float32) []float64 {
	out := make([]float64, len(values))
	for i, v := range values {
		out[i] = float64(v)
	}
	return out
}

// Current says which components have weights of their own in an entry of the models.
type Current struct {
	Number   uint64
	Learning map[schemas.ComponentID]*schemas.Learning
}

// CurrentOf returns what the models of the entry with a number have learned.
func CurrentOf(number uint64, trained []models.Trained) Current {
	c := Current{number, map[schemas.ComponentID]*schemas.Learning{}}
	for _, t := range trained {
		for i := range t.Model.Learning {
			c.Learning[t.Model.Learning[i].Component] = &t.Model.Learning[i]
		}
	}
	return c
}

// Complete adds the pattern of some readings to the real-time floors of a component, and names its weights.
func (c Current) Complete(id schemas.ComponentID, live *schemas.Live, leadTime time.Duration, start time.Time, readings []float64) {
	if len(readings) > 0 {
		live.Rhythm.Pattern = minute.NewHistory(start, readings, minute.Ahead(leadTime)).Pattern(patternStart(live))
	}
	if l := c.Learning[id]; l != nil && l.Trained() && l.Metric == live.Metric {
		live.Models = c.Number
	}
}
