package client_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/schemas"
)

// ask runs a command against a server that has one answer for each method and path.
func ask(t *testing.T, answers map[string]string, command func(cli.ServerOptions, cli.Console) error) (string, error) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, ok := answers[r.Method+" "+r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprintf(w, `{"detail": "there is no %s"}`, r.URL.Path)
			return
		}
		if strings.HasSuffix(r.URL.Path, "/events") {
			w.Header().Set("Content-Type", "text/event-stream")
		}
		fmt.Fprint(w, body)
	}))
	defer server.Close()
	var out bytes.Buffer
	err := command(cli.ServerOptions{Server: server.URL, Output: cli.TableOutput},
		cli.Console{Out: &out, Log: io.Discard, Progress: cli.NewProgress(io.Discard, false, clock.RealClock{})})
	return out.String(), err
}

func services(o cli.ServerOptions, c cli.Console) error {
	return client.Services(context.Background(), cli.ServicesOptions{ServerOptions: o}, c)
}

func TestServices(t *testing.T) {
	got, err := ask(t, map[string]string{"GET /v1/components": `{"items": []}`}, services)
	if err != nil || !strings.Contains(got, "selfscale doctor") {
		t.Errorf("%q (%v), want what to do where there are none", got, err)
	}
	// An unknown value is not zero.
	got, err = ask(t, map[string]string{"GET /v1/components": `{"items": [{"id": {"namespace": "shop", "service": "cart", "component": "web"}, "policy": {"mode": "Shadow"}}]}`}, services)
	if err != nil || strings.Join(strings.Fields(strings.Split(got, "\n")[1]), " ") != "shop/cart/web Shadow - - -" {
		t.Errorf("%q (%v), want a line of what is not known", got, err)
	}
}

func TestServicesWarnsWhileTheStoreIsDown(t *testing.T) {
	var log bytes.Buffer
	_, err := ask(t, map[string]string{
		"GET /v1/components": `{"items": []}`,
		"GET /v1/status":     `{"store": {"ok": false, "since": "2026-03-16T08:00:00Z", "message": "connection refused"}}`,
	}, func(o cli.ServerOptions, c cli.Console) error {
		c.Log = &log
		return services(o, c)
	})
	if got := log.String(); err != nil || !strings.Contains(got, "may be outdated: connection refused") {
		t.Errorf("%q (%v), want a warning with the cause", got, err)
	}
}

func TestManage(t *testing.T) {
	answers := map[string]string{
		"GET /v1/policies/shop/cart":   `{}`,
		"PATCH /v1/policies/shop/cart": `{"namespace": "shop", "service": "cart", "settings": {"mode": "Auto"}, "components": {"web": {"mode": "Off"}, "db": {"mode": "Auto"}, "job": {}}}`,
	}
	auto := schemas.Auto
	got, err := ask(t, answers, func(o cli.ServerOptions, c cli.Console) error {
		return client.Manage(context.Background(), cli.ManageOptions{ServerOptions: o, Namespace: "shop", Service: "cart", Settings: schemas.Settings{Mode: &auto}}, c)
	})
	if want := "group shop/cart is in mode Auto; 1 of its workloads has a mode of its own\n"; err != nil || got != want {
		t.Errorf("%q (%v), want %q", got, err, want)
	}
}

func TestAWaitEndsAsTheRunDoes(t *testing.T) {
	for _, tt := range []struct {
		name, end string
		code      schemas.Code // "" for none
	}{
		{"success", `{"id": "infer-1", "phase": "Succeeded"}`, ""},
		{"failure", `{"id": "infer-1", "phase": "Failed", "message": "no samples"}`, schemas.CodeUnavailable},
		{"a stop", `{"id": "infer-1", "phase": "Stopped"}`, schemas.CodeUnavailable},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := ask(t, map[string]string{
				"POST /v1/runs":               `{"id": "infer-1", "phase": "Pending"}`,
				"GET /v1/runs/infer-1/events": "event: run\ndata: {\"id\": \"infer-1\", \"phase\": \"Running\"}\n\nevent: run\ndata: " + tt.end + "\n\n",
			}, func(o cli.ServerOptions, c cli.Console) error {
				return client.Start(context.Background(), cli.StartOptions{ServerOptions: o, Pipeline: "infer", Wait: true}, c)
			})
			if !strings.HasPrefix(got, "infer-1  ") || (err == nil) != (tt.code == "") || err != nil && schemas.CodeOf(err) != tt.code {
				t.Errorf("%q, error %v (%s), want %q", got, err, schemas.CodeOf(err), tt.code)
			}
		})
	}
}

func TestAWaitEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	_, err := ask(t, map[string]string{
		"POST /v1/runs":               `{"id": "infer-1", "phase": "Pending"}`,
		"GET /v1/runs/infer-1/events": "event: run\ndata: {\"id\": \"infer-1\", \"phase\": \"Running\"}\n\n",
	}, func(o cli.ServerOptions, c cli.Console) error {
		cancel()
		return client.Start(ctx, cli.StartOptions{ServerOptions: o, Pipeline: "infer", Wait: true}, c)
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want that of the context", err)
	}
}

func TestAComponentGoesByTheNameOfItsWorkload(t *testing.T) {
	const frontend = `{"id": {"namespace": "shop", "service": "store", "component": "frontend"}, "policy": {"mode": "Auto"}, "target": {"kind": "Deployment", "name": "catalog"}}`
	answers := map[string]string{
		"GET /v1/components":                     `{"items": [` + frontend + `, {"id": {"namespace": "test", "service": "store", "component": "frontend"}, "policy": {"mode": "Auto"}, "target": {"kind": "Deployment", "name": "other"}}]}`,
		"GET /v1/components/shop/store/frontend": frontend,
	}
	for _, tt := range []struct{ name, want, refused string }{
		{"shop/store/frontend", "shop/store/frontend is in mode Auto", ""},
		{"shop/store/catalog", "shop/store/frontend is in mode Auto", ""},
		{"shop/catalog", "shop/store/frontend is in mode Auto", ""},
		{"shop/frontend", "shop/store/frontend is in mode Auto", ""},
		{"store/catalog", "shop/store/frontend is in mode Auto", ""},
		{"catalog", "shop/store/frontend is in mode Auto", ""},
		{"store/frontend", "", `"store/frontend" matches 2 workloads: choose one of shop/store/frontend or test/store/frontend`},
		{"frontend", "", `"frontend" matches 2 workloads: choose one of shop/store/frontend or test/store/frontend`},
		{"shop/nothing", "", "there is no workload shop/nothing: `selfscale workloads` lists them"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			id := schemas.ComponentID{Component: tt.name}
			if strings.Contains(tt.name, "/") {
				var err error
				if id, err = schemas.ParseComponentID(tt.name); err != nil {
					t.Fatal(err)
				}
			}
			got, err := ask(t, answers, func(o cli.ServerOptions, c cli.Console) error {
				return client.Explain(context.Background(), cli.ExplainOptions{ServerOptions: o, Component: id}, c)
			})
			if !strings.HasPrefix(got, tt.want) || (err != nil) != (tt.refused != "") || err != nil && !strings.Contains(err.Error(), tt.refused) {
				t.Errorf("%q, error %v; want %q, error %q", got, err, tt.want, tt.refused)
			}
		})
	}
}

func TestExplain(t *testing.T) {
	for record, want := range map[string]string{
		`"minReplicas": 6`: "Computing the decision again from its stored inputs gives 6 replicas.\n",
		`"minReplicas": 7`: "Computing the decision again from its stored inputs does not give the same\nfloor: decision of shop/cart/web at 2026-01-02 03:00 UTC: minReplicas must be 6,\nbut is recorded as 7.\n",
	} {
		got := explain(t, record)
		for _, want := range []string{
			"shop/cart/web is in mode Auto and runs as Deployment/web.\n",
			"\nThe newest decision expires at 2026-01-02 03:32 UTC, unless a run renews it.\n",
			"\nThe newest decision is from 2026-01-02 03:00 UTC:\n  FloorRaised: more is coming.\n",
			"  USAGE      QUANTILE   FORECAST  AT     REPLICAS  ONE POD SERVES\n  cpu, mean      50 %  1.5 cores  03:00         9  70 % of 0.25 cores\n",
			"\nLimits that changed the number of replicas, in order:\n  MaxReplicas    9 -> 6  maxReplicas is 6\n",
			want,
		} {
			if !strings.Contains(got, want) {
				t.Errorf("it lacks %q:\n%s", want, got)
			}
		}
	}
}

func explain(t *testing.T, record string) string {
	t.Helper()
	got, err := ask(t, map[string]string{"GET /v1/components/shop/cart/web": `{
		"id": {"namespace": "shop", "service": "cart", "component": "web"}, "policy": {"mode": "Auto"}, "target": {"kind": "Deployment", "name": "web"},
		"decision": {"component": {"namespace": "shop", "service": "cart", "component": "web"}, "time": "2026-01-02T03:00:00Z", "run": "infer-1", "profile": "default", "reason": "FloorRaised", "message": "more is coming", ` + record + `, "applied": true,
			"from": "2026-01-02T03:00:00Z", "to": "2026-01-02T03:17:00Z", "expires": "2026-01-02T03:32:00Z", "policy": {"mode": "Auto", "minReplicas": 1, "maxReplicas": 6, "leadTime": "2m0s", "hold": "0s"},
			"demands": [{"resource": "cpu", "statistic": "mean", "level": 0.5, "usage": 1.5, "bucket": "2026-01-02T03:00:00Z", "request": 0.25, "utilization": 0.7, "replicas": 9}],
			"clamps": [{"name": "MaxReplicas", "before": 9, "after": 6, "message": "maxReplicas is 6"}]}}`},
		func(o cli.ServerOptions, c cli.Console) error {
			return client.Explain(context.Background(), cli.ExplainOptions{ServerOptions: o, Component: schemas.ComponentID{Namespace: "shop", Service: "cart", Component: "web"}}, c)
		})
	if err != nil {
		t.Fatal(err)
	}
	return got
}
