package client

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// server is a source that reads from the API of an installation.
type server struct {
	*Connection
	console cli.Console
}

func queryInstallation(ctx context.Context, o cli.ServerOptions, c cli.Console) (source, error) {
	to, err := connect(ctx, o)
	if err != nil {
		return nil, err
	}
	return &server{to, c}, nil
}

func (s *server) find(ctx context.Context, name schemas.ComponentID) (schemas.ComponentID, error) {
	c, err := s.component(ctx, name)
	if err != nil {
		return name, err
	}
	return schemas.ComponentID(c.ID), nil
}

func (s *server) newest(ctx context.Context) (time.Time, error) {
	status, err := s.Status(ctx)
	if err != nil {
		return time.Time{}, err
	}
	return status.Now.Truncate(time.Minute).Add(time.Minute), nil
}

// each calls do with the component or, without one, with all of them.
func (s *server) each(ctx context.Context, id *schemas.ComponentID, doing string, do func(*wire.Component) error) error {
	if id != nil {
		c, err := s.Component(ctx, wire.NewComponentID(*id))
		if err != nil {
			return err
		}
		return do(c)
	}
	found, err := take(s.Components(ctx, client.Query{Page: largestPage}), 0)
	if err != nil {
		return err
	}
	all := found.Items
	stage := s.console.Progress.Stage(doing, len(all))
	defer stage.Done()
	for i := range all {
		if err := do(&all[i]); err != nil {
			return err
		}
		stage.Set(i+1, len(all))
	}
	return nil
}

// longest is the longest period in one response of the API.
const longest = 31 * 24 * time.Hour

func (s *server) histories(ctx context.Context, id *schemas.ComponentID, from, to time.Time) ([]schemas.History, error) {
	if to.IsZero() {
		var err error
		if to, err = s.newest(ctx); err != nil {
			return nil, err
		}
	}
	if from.IsZero() {
		from = to.Add(-24 * time.Hour)
	}
	if !from.Before(to) {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "--from must be before --to (%s), but is %s", instant(to), instant(from))
	}
	var out []schemas.History
	err := s.each(ctx, id, "history", func(c *wire.Component) error {
		var parts []*wire.History
		for at := from; at.Before(to); at = at.Add(longest) {
			end := at.Add(longest)
			if end.After(to) {
				end = to
			}
			part, err := s.History(ctx, c.ID, at, end)
			if schemas.CodeOf(err) == schemas.CodeNotFound {
				continue // the component has no measurements
			}
			if err != nil {
				return err
			}
			parts = append(parts, part)
		}
		h, err := historyOf(schemas.ComponentID(c.ID), parts)
		if err == nil {
			out = append(out, h)
		}
		return err
	})
	return out, err
}

// historyOf converts buckets to series with a fixed step. A missing value is NaN, and
// a resource without measurements is absent.
func historyOf(id schemas.ComponentID, parts []*wire.History) (schemas.History, error) {
	h := schemas.History{Component: id, Series: map[schemas.Resource]*schemas.Series{}}
	var buckets []wire.Bucket
	var step time.Duration
	for _, p := range parts {
		buckets = append(buckets, p.Buckets...)
		step = time.Duration(p.StepSeconds) * time.Second
	}
	if len(buckets) == 0 {
		return h, nil
	}
	if err := schemas.ValidateStep(step); err != nil {
		return h, schemas.Errorf(schemas.CodeInvalidData, "history of %s: %w", id, err)
	}
	first := buckets[0].Start
	n := int(buckets[len(buckets)-1].Start.Sub(first)/step) + 1
	add := func(r schemas.Resource, i int, u *wire.Usage) {
		if u == nil {
			return
		}
		s := h.Series[r]
		if s == nil {
			s = &schemas.Series{Component: id, Resource: r, Start: first, Step: step, Mean: unknowns(n), Max: unknowns(n)}
			h.Series[r] = s
		}
		s.Mean[i], s.Max[i] = u.Mean, u.Max
	}
	for _, b := range buckets {
		i := int(b.Start.Sub(first) / step)
		if i < 0 || i >= n {
			return h, schemas.Errorf(schemas.CodeInvalidData, "history of %s: buckets must ascend, but %s comes after %s", id, instant(b.Start), instant(first))
		}
		add(schemas.CPU, i, b.CPU)
		add(schemas.Memory, i, b.Memory)
		add(schemas.Custom, i, b.Custom)
	}
	return h, nil
}

func unknowns(n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = math.NaN()
	}
	return out
}

// decidedAt returns the decisions within one second, by component. Those in a list of components
// lack what they were made from.
func (s *server) decidedAt(ctx context.Context, second time.Time) (map[wire.ComponentID]*wire.Decision, error) {
	all := map[wire.ComponentID]*wire.Decision{}
	for d, err := range s.Decisions(ctx, client.Query{From: second, To: second.Add(time.Second), Page: largestPage}) {
		if err != nil {
			return nil, err
		}
		if all[d.Component] == nil { // the newest comes first
			all[d.Component] = &d
		}
	}
	return all, nil
}

func (s *server) forecasts(ctx context.Context, id *schemas.ComponentID, r schemas.Resource) (forecasts.Set, error) {
	var set forecasts.Set
	decided := map[time.Time]map[wire.ComponentID]*wire.Decision{} // by second; most components have the same one
	err := s.each(ctx, id, "forecasts", func(c *wire.Component) error {
		name := schemas.ComponentID(c.ID)
		d := schemas.Decision{Component: name, Reason: "NotDecided", Message: "no run has computed a floor for it yet", MinReplicas: c.Policy.MinReplicas}
		if whole := c.Decision; whole != nil {
			var err error
			if second := whole.Time.Truncate(time.Second); id == nil && whole.Reason.UsesForecast() {
				if decided[second] == nil {
					if decided[second], err = s.decidedAt(ctx, second); err != nil {
						return err
					}
				}
				whole = cmp.Or(decided[second][c.ID], whole)
			}
			if d, err = whole.Record(); err != nil {
				return err
			}
			d.Component = name
		}
		set.Decisions = append(set.Decisions, d)
		if c.ForecastAt == nil {
			return nil
		}
		w, err := s.Forecast(ctx, c.ID, r)
		if schemas.CodeOf(err) == schemas.CodeNotFound {
			return nil // the component has only other resources
		}
		if err != nil {
			return err
		}
		f, err := forecastOf(name, w)
		if err == nil {
			set.Forecasts = append(set.Forecasts, f)
		}
		return err
	})
	return set, err
}

// forecastOf converts a forecast of the API.
func forecastOf(id schemas.ComponentID, w *wire.Forecast) (*schemas.Forecast, error) {
	f := &schemas.Forecast{
		Component: id, Resource: w.Resource, Forecasters: w.Forecasters, Origin: w.Origin,
		Step: time.Duration(w.StepSeconds) * time.Second, Levels: w.Levels,
	}
	for _, row := range w.Values {
		f.Values = append(f.Values, row...)
	}
	for _, row := range w.Peaks {
		f.Peaks = append(f.Peaks, row...)
	}
	if err := f.Validate(); err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "forecast of %s: %w", id, err)
	}
	return f, nil
}
