package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/julienschmidt/httprouter"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// noNamespace stands in a path where there is no namespace.
const noNamespace = wire.NoNamespace

// staleHeader marks an answer that could not be refreshed.
const staleHeader = "Self-Scaling-Stale-Since"

func (s *Server) addV1(api huma.API) {
	read := func(path, id, summary string, resource string, errors ...int) huma.Operation {
		return s.operation(http.MethodGet, path, id, summary, route{verb: access.Get, resource: resource}, errors...)
	}
	filtered := func(path, id, summary string, resource string, errors ...int) huma.Operation {
		return s.operation(http.MethodGet, path, id, summary, route{verb: access.Get, resource: resource, filtered: true}, errors...)
	}
	const short, long = "/{service}/{component}", "/{namespace}/{service}/{component}"

	huma.Register(api, filtered("/v1/status", "get-status", "The state of the server and of its data", "status"), s.getStatus)

	huma.Register(api, answering[wire.ComponentList](api, filtered("/v1/components", "list-components", "The components, with summaries of their newest decisions", "components")), s.listComponents)
	huma.Register(api, filtered("/v1/overview", "get-overview", "All components, summed up", "components"), s.getOverview)
	huma.Register(api, filtered("/v1/summary", "get-summary", "The health of the installation, what needs attention, and what it has cost and saved, by namespace", "components"), s.getSummary)
	component := func(path, id, summary, resource string) huma.Operation {
		return filtered(path, id, summary, resource, http.StatusNotFound, http.StatusConflict)
	}
	huma.Register(api, answering[wire.Component](api, component("/v1/components"+short, "find-component", "One component, without its namespace", "components")),
		func(ctx context.Context, in *struct {
			wire.Conditional
			wire.ComponentName
		}) (*encoded, error) {
			return s.getComponent(ctx, in.Conditional, named(in.ComponentName))
		})
	huma.Register(api, answering[wire.Component](api, component("/v1/components"+long, "get-component", "One component", "components")),
		func(ctx context.Context, in *struct {
			wire.Conditional
			wire.ComponentPath
		}) (*encoded, error) {
			return s.getComponent(ctx, in.Conditional, placed(in.ComponentPath))
		})
	huma.Register(api, answering[wire.Forecast](api, component("/v1/forecasts"+short, "find-forecast", "The forecast of a component, without its namespace", "forecasts")),
		func(ctx context.Context, in *struct {
			wire.Conditional
			wire.ComponentName
			wire.OfResource
		}) (*encoded, error) {
			return s.getForecast(ctx, in.Conditional, named(in.ComponentName), in.Resource)
		})
	huma.Register(api, answering[wire.Forecast](api, component("/v1/forecasts"+long, "get-forecast", "The forecast of a component", "forecasts")),
		func(ctx context.Context, in *struct {
			wire.Conditional
			wire.ComponentPath
			wire.OfResource
		}) (*encoded, error) {
			return s.getForecast(ctx, in.Conditional, placed(in.ComponentPath), in.Resource)
		})
	huma.Register(api, answering[wire.History](api, component("/v1/history"+short, "find-history", "The usage of a component, without its namespace", "history")),
		func(ctx context.Context, in *struct {
			wire.Conditional
			wire.ComponentName
			wire.Stretch
		}) (*encoded, error) {
			return s.getHistory(ctx, in.Conditional, named(in.ComponentName), in.Stretch)
		})
	huma.Register(api, answering[wire.History](api, component("/v1/history"+long, "get-history", "The usage of a component", "history")),
		func(ctx context.Context, in *struct {
			wire.Conditional
			wire.ComponentPath
			wire.Stretch
		}) (*encoded, error) {
			return s.getHistory(ctx, in.Conditional, placed(in.ComponentPath), in.Stretch)
		})
	s.addPolicies(api)
	s.addPause(api)
	s.addOverrides(api)
	s.addScalingEvents(api)

	huma.Register(api, answering[wire.DecisionList](api, filtered("/v1/decisions", "list-decisions", "The decisions, the newest first", "decisions")), s.listDecisions)
	huma.Register(api, answering[wire.ModelList](api, read("/v1/models", "list-models", "The models of one training", "models", http.StatusNotFound)), s.listModels)
	huma.Register(api, answering[wire.ModelLine](api, read("/v1/models/line", "list-accepted-models", "The list of accepted models: trainings and rollbacks, the newest first", "models")), s.listModelLine)
	s.addModels(api)
	huma.Register(api, filtered("/v1/accuracy", "get-accuracy", "The errors of the forecasts", "models"), s.getAccuracy)
	huma.Register(api, filtered("/v1/balance", "get-balance", "The bad minutes and replica-hours of each day, with self-scaling and with the autoscalers alone", "components"), s.getBalance)
	huma.Register(api, read("/v1/pipelines", "list-pipelines", "The pipelines", "runs"), s.listPipelines)
	s.addSavings(api)
	s.addLogin()
	s.addRuns(api)
	s.addSimulation(api)

	// Without huma: they are asked for often, or answer with something else than JSON.
	s.handle(route{method: http.MethodGet, pattern: "/openapi.json"}, s.sendDescription("application/openapi+json", func(d *descriptions) []byte { return d.v31 }))
	s.handle(route{method: http.MethodGet, pattern: "/livez"}, func(w http.ResponseWriter, _ *http.Request, _ httprouter.Params) {
		if live := s.config.Live; live != nil && live() != nil {
			probe(w, http.StatusServiceUnavailable, "the control loop is stuck")
			return
		}
		probe(w, http.StatusOK, "ok")
	})
	s.handle(route{method: http.MethodGet, pattern: "/readyz"}, s.getReady)
}

// operation returns what is said of a route in the description.
func (s *Server) operation(method, path, id, summary string, rt route, errors ...int) huma.Operation {
	op := huma.Operation{
		Method: method, Path: path, OperationID: id, Summary: summary,
		Tags:     []string{"modern"},
		Metadata: map[string]any{routeKey: rt},
		Errors: append(errors, http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden,
			http.StatusUnprocessableEntity, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusServiceUnavailable),
		MaxBodyBytes: s.config.Limits.body, BodyReadTimeout: s.config.Limits.bodyTime,
		Security: []map[string][]string{{bearerScheme: {}}, {}},
	}
	return op
}

// answering says that the operation sends a T that is encoded already.
func answering[T any](api huma.API, op huma.Operation) huma.Operation {
	schema := api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[T](), true, "")
	op.Responses = map[string]*huma.Response{
		"200": {Description: "OK", Content: map[string]*huma.MediaType{jsonType: {Schema: schema}}},
		"304": {Description: "Not modified: the caller's copy is current"},
	}
	return op
}

// encoded is an answer that is JSON already.
type encoded struct {
	Status       int
	ContentType  string `header:"Content-Type" hidden:"true"`
	ETag         string `header:"ETag" doc:"The version of the answer"`
	CacheControl string `header:"Cache-Control"`
	StaleSince   string `header:"Self-Scaling-Stale-Since" doc:"The time since which the store does not answer; absent if it answers"`
	Body         []byte
}

// answer returns an encoded answer. Where something is stale it says so in the body
// too, which must be a JSON object.
func (s *Server) answer(c wire.Conditional, body []byte, tag string) *encoded {
	e := &encoded{Status: http.StatusOK, ContentType: jsonType, CacheControl: "no-cache"}
	if since := s.staleSince(); since != nil {
		e.StaleSince = since.Format(time.RFC3339)
		body = splice(body, "staleSince", []byte(strconv.Quote(e.StaleSince)))
		if tag != "" {
			tag += "-" + strconv.FormatInt(since.Unix(), 36)
		}
	}
	if tag != "" {
		e.ETag = `"` + tag + `"`
		if matches(c.IfNoneMatch, e.ETag) {
			e.Status, e.ContentType = http.StatusNotModified, ""
			return e
		}
	}
	e.Body = body
	return e
}

// markStale is the header of [Server.answer].
func (s *Server) markStale(h http.Header) {
	if since := s.staleSince(); since != nil {
		h.Set(staleHeader, since.Format(time.RFC3339))
	}
}

// splice adds a member to an encoded JSON object that has at least one.
func splice(object []byte, name string, value []byte) []byte {
	out := append(bytes.TrimSuffix(object, []byte("}")), ',', '"')
	out = append(append(out, name...), '"', ':')
	return append(append(out, value...), '}')
}

// spliceAll appends encoded items between two texts.
func joinItems(items [][]byte, next string) []byte {
	n := 32 + len(next)
	for _, item := range items {
		n += len(item) + 1
	}
	out := append(make([]byte, 0, n), `{"items":[`...)
	for i, item := range items {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, item...)
	}
	out = append(out, ']')
	if next != "" {
		out = append(append(append(out, `,"next":"`...), next...), '"')
	}
	return append(out, '}')
}

// status

type statusOutput struct{ Body wire.Status }

func (s *Server) getStatus(ctx context.Context, _ *struct{}) (*statusOutput, error) {
	state := s.config.View.State()
	speed, simulated := s.speed()
	out := wire.Status{
		Component: s.config.Name, Version: s.config.Version, Now: s.config.Clock.Now().UTC(), Speed: speed, Simulated: simulated,
		Freshness:  s.freshness(),
		Store:      wire.Store{OK: state.Since.IsZero() && !state.Seen.IsZero(), Since: timeOrNil(state.Since), Message: state.Message},
		Components: s.known(ctx).modes, Paused: s.paused(), ScalingEvents: s.config.ScalingEvents != nil,
	}
	if out.Components == nil {
		out.Components = map[string]int{}
	}
	out.User, out.SignedIn = infoOf(ctx).user.Name, infoOf(ctx).signedIn
	if scope := scopeOf(ctx); scope != nil {
		out.Namespaces = scope.Namespaces
		out.Store.Message = "" // it may name an object of another namespace
	}
	var err error
	out.Write, out.WriteNamespaces, err = s.writable(ctx)
	if err != nil {
		return nil, fail(ctx, err)
	}
	return &statusOutput{out}, nil
}

func (s *Server) freshness() wire.Freshness {
	state := s.config.View.State()
	return wire.Freshness{Samples: timeOrNil(state.Samples), Forecast: timeOrNil(state.Forecast), Model: timeOrNil(state.Models), ShippedModel: state.Shipped}
}

// timeOrNil returns nil for the zero time, which stands for an unknown one.
func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}

func (s *Server) getReady(w http.ResponseWriter, r *http.Request, _ httprouter.Params) {
	// A store that does not answer is no reason to take the server out: it answers
	// from what it has.
	if !s.catalog.load().seen {
		probe(w, http.StatusServiceUnavailable, "the components have not been read yet")
		return
	}
	probe(w, http.StatusOK, "ok")
}

func probe(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	fmt.Fprintln(w, text)
}

// components

// place is a component as a path names it. Without namespaced, the namespace is not
// said.
type place struct {
	schemas.ComponentID
	namespaced bool
}

func named(p wire.ComponentName) place {
	return place{ComponentID: schemas.ComponentID{Service: p.Service, Component: p.Component}}
}

func placed(p wire.ComponentPath) place {
	id := named(p.ComponentName)
	id.namespaced = true
	if p.Namespace != noNamespace {
		id.Namespace = p.Namespace
	}
	return id
}

// resolve returns the component that a path names. Without a namespace it is the one
// of that name in the caller's scope.
func (s *Server) resolve(ctx context.Context, p place) (schemas.ComponentID, error) {
	if p.namespaced {
		return p.ComponentID, nil
	}
	namespaces := s.known(ctx).namespaces(p.Service, p.Component)
	if len(namespaces) > 1 {
		return p.ComponentID, schemas.Errorf(schemas.CodeConflict, "workload %s is in the namespaces %s: name one of them in the path", p, strings.Join(namespaces, ", "))
	}
	if len(namespaces) == 1 {
		p.Namespace = namespaces[0]
	}
	if !scopeOf(ctx).Has(p.Namespace) {
		return p.ComponentID, schemas.Errorf(schemas.CodeNotFound, "workload %q: there is none in your namespaces", p.ComponentID)
	}
	return p.ComponentID, nil
}

// forecasts and history

func (s *Server) getForecast(ctx context.Context, has wire.Conditional, at place, of schemas.Resource) (*encoded, error) {
	id, err := s.resolve(ctx, at)
	if err != nil {
		return nil, fail(ctx, err)
	}
	a, ok, err := s.config.View.Forecast(nil, id, of)
	if err != nil {
		return nil, fail(ctx, err)
	}
	if !ok {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "workload %q: there is no forecast of its %s", id, of))
	}
	return s.answer(has, a.Body, scopedTag(ctx, "f"+strconv.FormatUint(a.Number, 10), id)), nil
}

func (s *Server) getHistory(ctx context.Context, has wire.Conditional, at place, asked wire.Stretch) (*encoded, error) {
	id, err := s.resolve(ctx, at)
	if err != nil {
		return nil, fail(ctx, err)
	}
	// Rounded to the minute, so that callers who ask for "until now" share an answer.
	to := asked.To.UTC()
	if to.IsZero() {
		to = s.config.Clock.Now().UTC().Truncate(time.Minute).Add(time.Minute)
	}
	from := asked.From.UTC()
	if from.IsZero() {
		from = to.Add(-24 * time.Hour)
	}
	if !from.Before(to) || to.Sub(from) > view.MaxHistory || from.Year() < 1970 || to.Year() > 2200 {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeInvalidConfig, "from must lie before to, at most 31 days, but they are %s and %s", from.Format(time.RFC3339), to.Format(time.RFC3339)))
	}
	var alone *wire.Component
	if c, ok := s.catalog.load().find(id); ok && asked.Alone {
		alone = &c.Component
	}
	a, ok, err := s.config.View.History(ctx, id, from, to, alone)
	if err != nil {
		return nil, fail(ctx, err)
	}
	if !ok {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "workload %q: nothing was measured yet", id))
	}
	tag := "h" + strconv.FormatUint(a.Number, 10)
	if alone != nil {
		tag += string(alone.Policy.Mode)
	}
	return s.answer(has, bytes.Clone(a.Body), scopedTag(ctx, tag, id)), nil
}

// decisions

type decisionsInput struct {
	wire.Conditional
	Namespace string    `query:"namespace" maxLength:"63" doc:"The namespace, or - for workloads without one"`
	Service   string    `query:"service" maxLength:"63"`
	Component string    `query:"component" maxLength:"63"`
	Reason    string    `query:"reason" maxLength:"63" example:"FloorRaised"`
	From      time.Time `query:"from" doc:"Only decisions at or after this time"`
	To        time.Time `query:"to" doc:"Only decisions before this time"`
	Summary   bool      `query:"summary" doc:"Whether to leave out policy, histories, mixtures, demands and clamps"`
	wire.Page
}

func (s *Server) listDecisions(ctx context.Context, in *decisionsInput) (*encoded, error) {
	q := view.DecisionQuery{Service: in.Service, Component: in.Component, Reason: schemas.Reason(in.Reason), From: in.From, To: in.To, Limit: in.Limit, Summary: in.Summary, Scope: scopeOf(ctx)}
	if in.Namespace != "" {
		q.Namespace = &in.Namespace
		if in.Namespace == noNamespace {
			q.Namespace = new(string)
		}
	} else if in.Service != "" && in.Component != "" {
		// One component, where its name says which: then its place is looked up.
		if found := s.known(ctx).namespaces(in.Service, in.Component); len(found) == 1 {
			q.Namespace = &found[0]
		}
	}
	asked := question("decisions", in.Namespace, in.Service, in.Component, in.Reason, in.From.String(), in.To.String())
	if err := decodeCursor(in.Cursor, asked, &q.After); err != nil {
		return nil, fail(ctx, err)
	}
	if q.After.Index < 0 {
		q.After.Index = 0
	}
	items, next, err := s.config.View.Decisions(ctx, q)
	if err != nil {
		return nil, fail(ctx, err)
	}
	cursor := ""
	if next != nil {
		cursor = encodeCursor(asked, next)
	}
	return s.answer(in.Conditional, joinItems(items, cursor), ""), nil
}

// models and accuracy

type modelsInput struct {
	wire.Conditional
	Number uint64 `query:"number" doc:"The number of an earlier entry in the list of accepted models"`
}

func (s *Server) listModels(ctx context.Context, in *modelsInput) (*encoded, error) {
	a, ok, err := s.config.View.Models(ctx, in.Number)
	if err != nil {
		return nil, fail(ctx, err)
	}
	if !ok {
		if in.Number != 0 {
			return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "training %d: there is none, or it is no longer kept", in.Number))
		}
		a.Body = []byte(`{"number":0,"items":[]}`)
	}
	return s.answer(in.Conditional, bytes.Clone(a.Body), modelsTag(a.Number)), nil
}

type modelLineInput struct {
	wire.Conditional
	wire.Page
}

func (s *Server) listModelLine(ctx context.Context, in *modelLineInput) (*encoded, error) {
	asked := question("models")
	below := uint64(0)
	if err := decodeCursor(in.Cursor, asked, &below); err != nil {
		return nil, fail(ctx, err)
	}
	entries, next, err := s.config.View.ModelLine(ctx, below, in.Limit)
	if err != nil {
		return nil, fail(ctx, err)
	}
	line := wire.ModelLine{Items: entries}
	if entries == nil {
		line.Items = []wire.ModelEntry{}
	}
	if next != 0 {
		line.Next = encodeCursor(asked, next)
	}
	body, err := json.Marshal(line)
	if err != nil {
		return nil, fail(ctx, schemas.WithCode(schemas.CodeInternal, err))
	}
	return s.answer(in.Conditional, body, ""), nil
}

type accuracyInput struct {
	Sort string `query:"sort" enum:"name,error" default:"name" doc:"The order of the workloads: by name, or the largest errors, relative to repeating the day before, first"`
	wire.Page
}

type accuracyOutput struct {
	StaleSince string `header:"Self-Scaling-Stale-Since"`
	Body       wire.Accuracy
}

func (s *Server) getAccuracy(ctx context.Context, in *accuracyInput) (*accuracyOutput, error) {
	basis, points, components := s.config.View.AccuracyIn(scopeOf(ctx))
	asked := question("accuracy", string(basis), in.Sort)
	closer, judged := 0, 0
	for i := range components {
		if a := &components[i]; a.Naive > 0 {
			judged++
			if a.MAE < a.Naive {
				closer++
			}
		}
	}
	if in.Sort == "error" {
		components = slices.Clone(components)
		slices.SortStableFunc(components, func(a, b wire.ComponentAccuracy) int { return cmp.Compare(relative(&b), relative(&a)) })
	}
	after := 0
	if err := decodeCursor(in.Cursor, asked, &after); err != nil {
		return nil, fail(ctx, err)
	}
	from := min(max(0, after), len(components))
	to := min(from+in.Limit, len(components))
	out := &accuracyOutput{Body: wire.Accuracy{Basis: string(basis), Points: points, Components: components[from:to], Closer: closer, Judged: judged}}
	if out.Body.Components == nil {
		out.Body.Components = []wire.ComponentAccuracy{}
	}
	if to < len(components) {
		out.Body.Next = encodeCursor(asked, to)
	}
	if since := s.staleSince(); since != nil {
		out.Body.StaleSince, out.StaleSince = since, since.Format(time.RFC3339)
	}
	return out, nil
}

// relative returns the error of forecasts relative to repeating the day before. It is negative
// if that made no error, because nothing can be said then.
func relative(a *wire.ComponentAccuracy) float64 {
	if a.Naive <= 0 {
		return -1
	}
	return a.MAE / a.Naive
}

type pipelinesOutput struct{ Body wire.PipelineList }

func (s *Server) listPipelines(context.Context, *struct{}) (*pipelinesOutput, error) {
	out := &pipelinesOutput{wire.PipelineList{Items: []wire.Pipeline{}}}
	for i := range s.config.Pipelines {
		p := &s.config.Pipelines[i]
		w := wire.Pipeline{Name: p.Name, Description: p.Description, Parameters: []wire.Parameter{}, Steps: []string{}}
		for _, x := range p.Parameters {
			w.Parameters = append(w.Parameters, wire.Parameter{Name: x.Name, Description: x.Description, Default: x.Default})
		}
		for j := range p.Steps {
			w.Steps = append(w.Steps, p.Steps[j].Name)
		}
		out.Body.Items = append(out.Body.Items, w)
	}
	return out, nil
}

// pipeline returns a pipeline by its name, nil where there is none.
func (s *Server) pipeline(name string) *workflows.Pipeline {
	for i := range s.config.Pipelines {
		if s.config.Pipelines[i].Name == name {
			return &s.config.Pipelines[i]
		}
	}
	return nil
}

func (s *Server) pipelineNames() (names []string) {
	for i := range s.config.Pipelines {
		names = append(names, s.config.Pipelines[i].Name)
	}
	return names
}
