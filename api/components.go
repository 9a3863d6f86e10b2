package api

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

type listComponentsInput struct {
	wire.Conditional
	Choice
	Offset int  `query:"offset" minimum:"0" maximum:"10000000" doc:"The number of workloads to leave out at the beginning. A cursor is better where workloads come and go"`
	Fresh  bool `query:"fresh" doc:"Look for new workloads first. Otherwise, one may be missing for about a minute"`
	wire.Page
}

// position is the place of the last component of a page. Its name finds that place again if
// other components have come or gone.
type position struct {
	ID     wire.ComponentID `json:"id"`
	Offset int              `json:"offset"`
}

func (s *Server) listComponents(ctx context.Context, in *listComponentsInput) (*encoded, error) {
	if err := s.ready(ctx); err != nil {
		return nil, fail(ctx, err)
	}
	if in.Fresh && in.Cursor == "" {
		if err := s.catalog.rediscover(ctx, s.config.Clock.Now()); err != nil {
			return nil, fail(ctx, err)
		}
	}
	c := in.Choice
	q := question("components", c.Namespace, c.Service, string(c.Mode), c.Search, c.State, c.Sort)
	last := position{Offset: -1}
	if err := decodeCursor(in.Cursor, q, &last); err != nil {
		return nil, fail(ctx, err)
	}
	r := s.roster(ctx)
	chosen := r.choose(c)
	from := in.Offset
	if in.Cursor != "" {
		from = max(0, last.Offset)
		if i := slices.IndexFunc(chosen, func(i int32) bool { return r.known.components[i].ID == last.ID }); i >= 0 {
			from = i + 1
		}
	}
	from = min(from, len(chosen))
	to := min(from+in.Limit, len(chosen))
	items := make([][]byte, 0, to-from)
	for _, i := range chosen[from:to] {
		body, err := s.component(&r.known.components[i], &r.facts[i], true)
		if err != nil {
			return nil, fail(ctx, err)
		}
		items = append(items, body)
	}
	next := ""
	if to < len(chosen) {
		next = encodeCursor(q, position{r.known.components[chosen[to-1]].ID, to - 1})
	}
	body := splice(joinItems(items, next), "total", strconv.AppendInt(nil, int64(len(chosen)), 10))
	return s.answer(in.Conditional, body, ""), nil
}

// AutoscalerReader is implemented by [Services] whose components may be some time old. Who asks for a
// single component then gets the number that its autoscaler has now.
type AutoscalerReader interface {
	// ReadAutoscaler updates what a component says about its autoscaler. After an error, it is unchanged.
	ReadAutoscaler(ctx context.Context, c *wire.Component) error
}

// fresh returns a component with its autoscaler as it is now, or as it was last seen.
func (s *Server) fresh(ctx context.Context, c *component) *component {
	reader, ok := s.config.Services.(AutoscalerReader)
	if !ok || s.catalog.since.Load() != nil {
		return c
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	now := &component{Component: c.Component}
	if reader.ReadAutoscaler(ctx, &now.Component) != nil {
		return c
	}
	return now
}

// component returns a component as JSON, with its newest decision.
func (s *Server) component(c *component, f *facts, summary bool) ([]byte, error) {
	head, err := c.encoded()
	if err != nil {
		return nil, err
	}
	id := schemas.ComponentID(c.ID)
	decision, ok, err := s.config.View.Decision(id, summary)
	if err != nil {
		return nil, err
	}
	body := append(make([]byte, 0, len(head)+len(decision.Body)+256), head...)
	if at, until, ok := s.config.View.HasForecast(id); ok {
		body = splice(body, "samplesUntil", []byte(until.Format(`"`+time.RFC3339+`"`)))
		body = splice(body, "forecastAt", []byte(at.Format(`"`+time.RFC3339+`"`)))
	}
	if ok {
		body = splice(body, "decision", decision.Body)
	}
	lost := f.lost
	if f.decided != nil {
		now := s.config.Clock.Now()
		body = splice(body, "floor", strconv.AppendInt(nil, int64(f.decided.Present(&c.Component, now)), 10))
		lost = lost && *c.AutoscalerMin < f.decided.Asked(&c.Component, now)
	}
	if f.attention != "" {
		body = splice(body, "attention", strconv.AppendQuote(nil, f.attention))
	}
	if lost {
		body = splice(body, "floorLost", []byte("true"))
	}
	if f.err >= 0 {
		body = splice(body, "error", strconv.AppendFloat(nil, f.err, 'g', 6, 64))
	}
	if f.rise != nil {
		rise, err := json.Marshal(f.rise)
		if err != nil {
			return nil, schemas.WithCode(schemas.CodeInternal, err)
		}
		body = splice(body, "nextRise", rise)
	}
	if f.balance != nil {
		body = splice(body, "savedHours", strconv.AppendFloat(nil, saved(f.balance), 'f', 2, 64))
	}
	return body, nil
}

func (s *Server) getComponent(ctx context.Context, has wire.Conditional, at place) (*encoded, error) {
	if err := s.ready(ctx); err != nil {
		return nil, fail(ctx, err)
	}
	id, err := s.resolve(ctx, at)
	if err != nil {
		return nil, fail(ctx, err)
	}
	r := s.roster(ctx)
	i, ok := r.known.place(id)
	if !ok {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "workload %q: there is none", id))
	}
	c := s.fresh(ctx, &r.known.components[i])
	body, err := s.component(c, &r.facts[i], false)
	if err == nil {
		body, err = s.withFloors(ctx, body, &c.Component, r.facts[i].decided)
	}
	if err != nil {
		return nil, fail(ctx, err)
	}
	plan, ok, err := s.config.View.Plan(id)
	if err != nil {
		return nil, fail(ctx, err)
	}
	if ok && r.known.components[i].Policy.Mode != schemas.Off {
		body = splice(body, "plan", plan.Body)
	}
	if e := s.config.View.Evidence(id); e != nil {
		evidence, _ := json.Marshal(e) // it was read from JSON
		body = splice(body, "evidence", evidence)
	}
	return s.answer(has, body, strings.Trim(tagOf(body), `"`)), nil
}

// withFloors adds the explanation of its floor to the JSON of a component. The newest decision may be nil.
func (s *Server) withFloors(ctx context.Context, body []byte, c *wire.Component, newest *view.Newest) ([]byte, error) {
	var sent wire.Component
	if err := json.Unmarshal(body, &sent); err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	now := s.config.Clock.Now()
	if sent.Decision == nil {
		newest = nil
	}
	if newest != nil {
		why, _ := json.Marshal(newest.Why(c, sent.Decision, now)) // a string
		body = splice(body, "floorWhy", why)
	}
	floors, err := json.Marshal(s.config.View.Floors(ctx, c, newest, sent.Decision, now))
	return splice(body, "floors", floors), schemas.WithCode(schemas.CodeInternal, err)
}

type overviewOutput struct {
	StaleSince string `header:"Self-Scaling-Stale-Since"`
	Body       wire.Overview
}

func (s *Server) getOverview(ctx context.Context, _ *struct{}) (*overviewOutput, error) {
	if err := s.ready(ctx); err != nil {
		return nil, fail(ctx, err)
	}
	out := &overviewOutput{Body: s.roster(ctx).overview}
	if since := s.staleSince(); since != nil {
		out.Body.StaleSince, out.StaleSince = since, since.Format(time.RFC3339)
	}
	return out, nil
}
