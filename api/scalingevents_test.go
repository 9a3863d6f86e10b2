package api_test

import (
	"context"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access/accesstest"
	"github.com/self-scaling/self-scaling/schemas"
)

// events has one event in the namespace prod, and one of the installation for prod and bank.
type events struct{}

func (events) Home() string { return "home" }

func (events) List(context.Context) ([]schemas.ScalingEvent, error) {
	status := schemas.EventStatus{Phase: schemas.EventActive, Workloads: []schemas.EventWorkload{{Namespace: "prod"}, {Namespace: "bank"}}}
	return []schemas.ScalingEvent{{Namespace: "prod", Name: "sale"}, {Namespace: "home", Name: "failover", Status: status}}, nil
}

func (events) Check(_ context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	return e, e.Spec.Validate()
}

func (x events) Create(ctx context.Context, e schemas.ScalingEvent) (schemas.ScalingEvent, error) {
	return x.Check(ctx, e)
}

func (events) Delete(context.Context, string, string) error { return nil }

// An event in the namespace of the installation reaches all namespaces, so a right in that one is not enough.
func TestScalingEventsNeedTheRightWhereTheyAct(t *testing.T) {
	const body = `{"name":"sale","spec":{"selector":{},"duration":"1h","times":2.5}}`
	for _, tt := range []struct {
		verb, where, method, path string
		status                    int
	}{
		{"get", "", "GET", "", 200},
		{"get", "prod", "GET", "?workloads=true", 200},
		{"get", "prod", "GET", "/prod/sale", 200},
		{"get", "prod", "GET", "/prod/none", 404},
		{"get", "prod", "GET", "/home/failover", 403},
		{"get", "home", "GET", "/home/failover", 403},
		{"get", "", "GET", "/-/failover", 200},
		{"get", "prod", "POST", "/prod/check", 200},
		{"get", "home", "POST", "/home/check", 403},
		{"get", "prod", "POST", "/prod", 403},
		{"create", "prod", "POST", "/prod", 201},
		{"create", "prod", "POST", "/bank", 403},
		{"create", "prod", "POST", "/-", 403},
		{"create", "home", "POST", "/home", 403},
		{"create", "", "POST", "/-", 201},
		{"create", "prod", "DELETE", "/prod/sale", 403},
		{"delete", "prod", "DELETE", "/prod/sale", 204},
		{"delete", "home", "DELETE", "/home/failover", 403},
	} {
		w, cluster, _ := newGuarded(t, func(c *api.Config) { c.ScalingEvents = events{} })
		cluster.Grant(accesstest.Right{User: "caller", Verb: tt.verb, Resource: "scalingevents", Namespace: tt.where},
			accesstest.Right{User: "caller", Verb: "get", Resource: "components", Namespace: tt.where})
		c := call{method: tt.method, path: "/v1/scalingevents" + tt.path}
		if tt.method == "POST" {
			c.body, c.header = body, map[string]string{"Content-Type": "application/json"}
		}
		got := do(t, w, c.with(callerToken))
		if got.status != tt.status || tt.where == "prod" && strings.Contains(got.body, `"bank"`) || tt.path == "?workloads=true" && !strings.Contains(got.body, "failover") {
			t.Errorf("with the right to %s in %q, %s %s is answered with %d %.200s, want %d", tt.verb, tt.where, tt.method, c.path, got.status, got.body, tt.status)
		}
	}
}
