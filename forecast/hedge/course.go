package hedge

import (
	"github.com/self-scaling/self-scaling/forecast/bank"
	"github.com/self-scaling/self-scaling/forecast/network"
	"github.com/self-scaling/self-scaling/schemas"
)

// Course prepares forecasts from many points of one series, as a replay makes them. They share the
// profiles and the tests of the bank, which are most of the work. None of them uses a value after
// its point. It is not safe for concurrent use.
type Course struct {
	series  *schemas.Series
	period  int
	history *bank.History
}

// NewCourse returns the course of a series. Period is the number of steps in a season.
func NewCourse(s *schemas.Series, period int) *Course {
	measured := s.Measured()
	return &Course{s, period, bank.NewHistory(measured.Mean, period, 0)}
}

// Analyse is [Analyse] of the series before an index. After 15 periods the two may differ slightly,
// because the oldest tests of a course look further back.
func (c *Course) Analyse(at, steps int) (*Analysis, bool) {
	past := c.series.Slice(0, at)
	return analyse(&past, c.period, steps, c.history)
}

// Record is [Record] of the series before an index.
func (c *Course) Record(at, horizon int, weights *network.Weights) []schemas.BandRecord {
	past := c.series.Slice(0, at)
	if measured := past.Measured(); measured.Len() < past.Len() { // the history begins later
		return Record(&past, c.period, horizon, weights)
	}
	t := allTools.Get().(*tools)
	defer allTools.Put(t)
	c.history.Forget(at - 2*(Days+1)*c.period)
	return Begin(t.forecaster, c.history, &past, c.period, past.Len(), horizon, weights, schemas.DefaultLevels())
}
