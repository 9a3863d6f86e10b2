package history

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// Series is a series of any kind with its name in the file.
type Series struct {
	Name string
	*schemas.Series
}

// maxSteps is the largest length of one series. In a longer series a year is probably
// wrong.
const maxSteps = 10_000_000

// ReadSeries reads the series of a file with the columns series, time and value, sorted by
// name. It averages the values within one step. A step without values is missing. Times
// without a zone count as UTC, because only their distances matter. A file of usage, as [Read]
// reads it, has a series for the CPU and one for the memory of each component. Errors are those
// of [Read].
func ReadSeries(ctx context.Context, path string, step time.Duration) ([]Series, error) {
	in, err := open("data file", path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	name := filepath.Base(path)
	f := newFile(name, in, time.UTC)
	f.any, f.clock.any = true, true
	var g grids
	begin := func() func(*row) error {
		g = grids{minutes: int64(step / time.Minute), series: map[string]*grid{}}
		return g.measure
	}
	err = f.each(ctx, begin)
	if errors.Is(err, errUsage) {
		return usageSeries(ctx, name, in, step)
	}
	if err == nil {
		err = f.pass(ctx, g.add)
	}
	if err != nil {
		return nil, err
	}
	var out []Series
	for name, s := range g.series {
		for i, n := range s.count {
			s.sum[i] /= float64(n) // NaN if there is none
		}
		// The values can be anything, and memory has the widest limits.
		y := &schemas.Series{Resource: schemas.Memory, Start: minuteTime(s.first * g.minutes), Step: step, Mean: s.sum}
		if y.LastValid() >= 0 {
			out = append(out, Series{name, y})
		}
	}
	if len(out) == 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: must have at least one value, but has none", name)
	}
	slices.SortFunc(out, func(a, b Series) int { return strings.Compare(a.Name, b.Name) })
	for i := range out {
		// The name in the file may be no valid name of a component.
		out[i].Component = schemas.ComponentID{Service: "series", Component: strconv.Itoa(i)}
	}
	return out, nil
}

// usageSeries returns the series of a file of usage.
func usageSeries(ctx context.Context, name string, in input, step time.Duration) ([]Series, error) {
	f, err := parse(ctx, name, in, Options{Step: step, Zone: time.UTC})
	if err != nil {
		return nil, err
	}
	if f.Step != step {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "%s: the step must be at least the distance of the rows, %s, but is %s", name, f.Step, step)
	}
	var out []Series
	for _, h := range f.Histories() {
		for _, r := range schemas.PodResources() {
			if s := h.Series[r]; s != nil {
				known := s.Slice(0, s.LastValid()+1)
				known = known.Measured()
				if known.Len() > 0 {
					out = append(out, Series{h.Component.String() + " " + string(r), &known})
				}
			}
		}
	}
	if len(out) == 0 {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "%s: must have at least one value, but has none", name)
	}
	return out, nil
}

// grids has the series of a file during the reading.
type grids struct {
	minutes int64 // of a step
	steps   int64 // of all series
	series  map[string]*grid
}

// grid has the sums and counts of one series, by step.
type grid struct {
	first int64 // step of index 0, since 1970
	last  int64
	sum   []float64
	count []int32
}

// measure extends the series of a row to its time, and checks the limits.
func (g *grids) measure(r *row) error {
	if len(r.component) == 0 {
		return r.errorf("series", "must not be empty")
	}
	at := r.second / 60 / g.minutes
	s := g.series[string(r.component)]
	if s == nil {
		if len(g.series) == maxComponents {
			return r.errorf("series", "the file must have at most %d series, but %s is one more", maxComponents, quote(r.component))
		}
		s = &grid{first: at, last: at}
		g.series[string(r.component)] = s
	}
	g.steps += max(0, s.first-at, at-s.last)
	s.first, s.last = min(s.first, at), max(s.last, at)
	switch {
	case s.last-s.first >= maxSteps:
		return r.errorf("time", "must be within %d steps of the first of its series, but is %s", maxSteps, r.time())
	case g.steps*g.minutes > maxMinutes:
		return r.errorf("time", "all series together must cover at most %d minutes, but cover %d up to here", maxMinutes, g.steps*g.minutes)
	}
	return nil
}

// add adds a row that was measured.
func (g *grids) add(r *row) error {
	s, at := g.series[string(r.component)], r.second/60/g.minutes
	if s == nil || at < s.first || at > s.last || math.IsNaN(r.value) {
		return nil
	}
	if s.sum == nil {
		s.sum, s.count = make([]float64, s.last-s.first+1), make([]int32, s.last-s.first+1)
	}
	s.sum[at-s.first] += r.value
	s.count[at-s.first]++
	return nil
}
