package api

import (
	"context"
	"encoding/json"
	"maps"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// mergeType is the media type of JSON merge patches (RFC 7396).
const mergeType = "application/merge-patch+json"

func (s *Server) addPolicies(api huma.API) {
	get, update := route{verb: access.Get, resource: "policies"}, route{verb: access.Update, resource: "policies"}
	const ofService, ofComponent = "/v1/policies/{namespace}/{service}", "/v1/policies/{namespace}/{service}/{component}"
	huma.Register(api, s.operation(http.MethodGet, ofService, "get-service-policy", "The settings of a service", get, http.StatusNotFound), s.getServicePolicy)
	huma.Register(api, s.operation(http.MethodGet, ofComponent, "get-component-policy", "The settings of a component, and its resulting policy", get, http.StatusNotFound), s.getComponentPolicy)
	patch := func(path, id, summary string) huma.Operation {
		return s.operation(http.MethodPatch, path, id, summary, update, http.StatusNotFound, http.StatusConflict, http.StatusPreconditionFailed, http.StatusUnsupportedMediaType, http.StatusRequestEntityTooLarge)
	}
	huma.Register(api, patch(ofService, "patch-service-policy", "Change the settings of a service"), s.patchServicePolicy)
	huma.Register(api, patch(ofComponent, "patch-component-policy", "Change the settings of a component"), s.patchComponentPolicy)
	// The body is read by merge, because a struct cannot tell null from what is not
	// there. What it may hold is said here.
	schema := nullable(huma.SchemaFromType(api.OpenAPI().Components.Schemas, reflect.TypeFor[wire.Settings]()))
	for _, path := range []string{ofService, ofComponent} {
		api.OpenAPI().Paths[path].Patch.RequestBody = &huma.RequestBody{
			Required:    true,
			Description: "A JSON merge patch: null removes a setting, and an absent member leaves it unchanged",
			Content:     map[string]*huma.MediaType{mergeType: {Schema: schema}, jsonType: {Schema: schema}},
		}
	}
}

// nullable returns the schema of an object in which every member may be null.
func nullable(s *huma.Schema) *huma.Schema {
	out := *s
	out.Properties = make(map[string]*huma.Schema, len(s.Properties))
	for name, property := range s.Properties {
		member := *property
		member.Nullable = true
		out.Properties[name] = &member
	}
	return &out
}

// PolicyPatch is a change of a policy. Its name is exported for huma alone.
type PolicyPatch struct {
	IfMatch     string `header:"If-Match" doc:"The ETag of the policy. If the policy has changed since, the change fails"`
	ContentType string `header:"Content-Type" hidden:"true"`
	RawBody     []byte
}

type servicePolicyOutput struct {
	ETag string `header:"ETag" doc:"The version of the policy"`
	Body wire.ServicePolicy
}

type componentPolicyOutput struct {
	ETag string `header:"ETag" doc:"The version of the settings of the workload and its service"`
	Body wire.ComponentPolicy
}

// serviceTag and componentTag are the ETags of policies. They follow from what was
// set, so that a change of something else, such as another component of the service,
// does not stand in the way.
func serviceTag(p *wire.ServicePolicy) string { return tagJSON(p.Settings, p.Components) }

func componentTag(p *wire.ServicePolicy, component string) string {
	return tagJSON(p.Settings, p.Components[component])
}

func tagJSON(parts ...any) string {
	data, err := json.Marshal(parts)
	if err != nil {
		panic(err) // settings can be encoded
	}
	return tagOf(data)
}

// serviceOf returns the path of a component's service.
func serviceOf(p wire.ComponentPath) wire.ServicePath {
	return wire.ServicePath{Namespace: p.Namespace, Service: p.Service}
}

// policyOf returns what was set for the service of a path, as it is now.
func (s *Server) policyOf(ctx context.Context, p wire.ServicePath) (ServicePolicy, error) {
	if p.Namespace == noNamespace {
		p.Namespace = ""
	}
	policy, err := s.config.Services.Policy(ctx, p.Namespace, p.Service)
	policy.Components = maps.Clone(policy.Components)
	if policy.Components == nil {
		policy.Components = map[string]wire.Settings{}
	}
	return policy, err
}

func (s *Server) getServicePolicy(ctx context.Context, in *wire.ServicePath) (*servicePolicyOutput, error) {
	p, err := s.policyOf(ctx, *in)
	if err != nil {
		return nil, fail(ctx, err)
	}
	return &servicePolicyOutput{serviceTag(&p.ServicePolicy), p.ServicePolicy}, nil
}

func (s *Server) getComponentPolicy(ctx context.Context, in *wire.ComponentPath) (*componentPolicyOutput, error) {
	if err := s.ready(ctx); err != nil {
		return nil, fail(ctx, err)
	}
	p, err := s.policyOf(ctx, serviceOf(*in))
	if err != nil {
		return nil, fail(ctx, err)
	}
	return s.componentPolicy(ctx, &p, in.Component)
}

func (s *Server) componentPolicy(ctx context.Context, p *ServicePolicy, component string) (*componentPolicyOutput, error) {
	id := schemas.ComponentID{Namespace: p.Namespace, Service: p.Service, Component: component}
	c, ok := s.catalog.load().find(id)
	if !ok {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "workload %q: there is none", id))
	}
	return &componentPolicyOutput{componentTag(&p.ServicePolicy, component), wire.ComponentPolicy{
		ID: c.ID, Settings: p.Components[component], Service: p.Settings, Policy: c.Policy,
	}}, nil
}

type patchServiceInput struct {
	wire.ServicePath
	PolicyPatch
}

func (s *Server) patchServicePolicy(ctx context.Context, in *patchServiceInput) (*servicePolicyOutput, error) {
	var out ServicePolicy
	err := s.patch(ctx, in.ServicePath, &in.PolicyPatch, serviceTag, func(p *ServicePolicy, merge func(wire.Settings) (wire.Settings, error)) (err error) {
		p.Settings, err = merge(p.Settings)
		out = *p
		return err
	})
	if err != nil {
		return nil, fail(ctx, err)
	}
	return &servicePolicyOutput{serviceTag(&out.ServicePolicy), out.ServicePolicy}, nil
}

type patchComponentInput struct {
	wire.ComponentPath
	PolicyPatch
}

func (s *Server) patchComponentPolicy(ctx context.Context, in *patchComponentInput) (*componentPolicyOutput, error) {
	if err := s.ready(ctx); err != nil {
		return nil, fail(ctx, err)
	}
	namespace := in.Namespace
	if namespace == noNamespace {
		namespace = ""
	}
	id := schemas.ComponentID{Namespace: namespace, Service: in.Service, Component: in.Component}
	if _, ok := s.catalog.load().find(id); !ok {
		return nil, fail(ctx, schemas.Errorf(schemas.CodeNotFound, "workload %q: there is none", id))
	}
	var out ServicePolicy
	tag := func(p *wire.ServicePolicy) string { return componentTag(p, in.Component) }
	err := s.patch(ctx, serviceOf(in.ComponentPath), &in.PolicyPatch, tag, func(p *ServicePolicy, merge func(wire.Settings) (wire.Settings, error)) error {
		c, err := merge(p.Components[in.Component])
		p.Components[in.Component] = c
		if reflect.ValueOf(c).IsZero() {
			delete(p.Components, in.Component)
		}
		out = *p
		return err
	})
	if err != nil {
		return nil, fail(ctx, err)
	}
	return s.componentPolicy(ctx, &out, in.Component)
}

// patch carries out a merge patch of a policy, again where somebody else was faster.
func (s *Server) patch(ctx context.Context, path wire.ServicePath, in *PolicyPatch, tag func(*wire.ServicePolicy) string, edit func(*ServicePolicy, func(wire.Settings) (wire.Settings, error)) error) error {
	media, _, _ := strings.Cut(in.ContentType, ";")
	if media = strings.TrimSpace(media); media != "" && media != mergeType && media != jsonType {
		return newProblem(http.StatusUnsupportedMediaType, "", "a change must be "+mergeType+" or "+jsonType)
	}
	infoOf(ctx).what = string(in.RawBody[:min(len(in.RawBody), 1000)])
	return s.change(ctx, path, func() ([]ServicePolicy, error) {
		p, err := s.policyOf(ctx, path)
		if err != nil {
			return nil, err
		}
		if in.IfMatch != "" && !matches(in.IfMatch, tag(&p.ServicePolicy)) {
			return nil, newProblem(http.StatusPreconditionFailed, schemas.CodeConflict, "somebody else has changed the policy meanwhile: look at it again")
		}
		before := tag(&p.ServicePolicy)
		if err := edit(&p, func(to wire.Settings) (wire.Settings, error) { return merge(to, in.RawBody) }); err != nil {
			return nil, err
		}
		if tag(&p.ServicePolicy) == before {
			return nil, nil
		}
		return []ServicePolicy{p}, nil
	})
}

// whole writes a number such as 43.0, which is an integer in JSON Schema, without its fraction.
func whole(value json.RawMessage) json.RawMessage {
	var n float64
	if err := json.Unmarshal(value, &n); err != nil || string(value) == "null" || n != math.Trunc(n) || math.Abs(n) > math.MaxInt32 {
		return value
	}
	return strconv.AppendInt(nil, int64(n), 10)
}

// merge applies a merge patch to settings.
func merge(to wire.Settings, patch []byte) (wire.Settings, error) {
	p := newProblem(http.StatusUnprocessableEntity, schemas.CodeInvalidConfig, "the change is not valid")
	refuse := func(name, message string) {
		p.Errors = append(p.Errors, wire.ProblemItem{Location: strings.TrimSuffix("body."+name, "."), Message: message})
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(patch, &members); err != nil || members == nil {
		return to, newProblem(http.StatusBadRequest, schemas.CodeInvalidConfig, "a change must be a JSON object")
	}
	v, table := reflect.ValueOf(&to).Elem(), schemas.AllSettings()
	for _, name := range slices.Sorted(maps.Keys(members)) {
		i := slices.IndexFunc(table, func(s schemas.Setting) bool { return s.Name == name })
		if i < 0 {
			refuse(name, "there is no such setting")
			continue
		}
		v.Field(i).SetZero() // what it points to belongs to the policy before
		if err := json.Unmarshal(whole(members[name]), v.Field(i).Addr().Interface()); err != nil {
			refuse(name, table[i].Refusal(string(members[name])))
			v.Field(i).SetZero() // which may hold a part of the value
		}
	}
	to.Check(refuse)
	if len(p.Errors) > 0 {
		return to, p
	}
	return to, nil
}
