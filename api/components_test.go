package api_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/forecast/pretrained"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// chosen returns the names of the components that a query chooses, read in pages.
func chosen(t *testing.T, w *apitest.World, query string, limit int) (names []string) {
	t.Helper()
	for cursor := ""; ; {
		list := read[wire.ComponentList](t, w, fmt.Sprintf("/v1/components?%s&limit=%d&cursor=%s", query, limit, cursor))
		for _, c := range list.Items {
			names = append(names, c.ID.Component)
		}
		if cursor = list.Next; cursor == "" {
			if list.Total != len(names) {
				t.Errorf("%s: the total is %d, but the pages have %d components", query, list.Total, len(names))
			}
			return names
		}
	}
}

func TestComponentsAreChosenAndSorted(t *testing.T) {
	var ids []schemas.ComponentID
	for i := range 12 {
		ids = append(ids, schemas.ComponentID{Namespace: "prod", Service: "shop", Component: fmt.Sprint("input", i)})
	}
	ids = append(ids, schemas.ComponentID{Service: "local", Component: "Batch"})
	slices.SortFunc(ids, schemas.ComponentID.Compare)
	w := apitest.New(t, ids)
	apitest.Models(t, w.Store, ids, apitest.Now, "train-1")
	set := apitest.Set(ids, apitest.Now)
	for i := range set.Decisions {
		d := &set.Decisions[i]
		switch d.Component.Component {
		case "input3": // which rises most
			for _, f := range set.Forecasts {
				if f.Component == d.Component && f.Resource == schemas.CPU {
					for j := range f.Values[20*len(f.Levels):] {
						f.Values[20*len(f.Levels)+j] += 1.5
					}
				}
			}
		case "input7":
			d.Reason, d.Demands = schemas.NoRequests, nil
		case "input10":
			d.Applied = true
		}
	}
	if _, _, err := forecasts.Write(t.Context(), w.Store, "1.0.0", set, nil); err != nil {
		t.Fatal(err)
	}
	w.Refresh(t)

	sorted := []string{"Batch", "input0", "input1", "input2", "input3", "input4", "input5", "input6", "input7", "input8", "input9", "input10", "input11"}
	for query, want := range map[string][]string{
		"":                                  sorted,
		"sort=name":                         sorted,
		"search=INPUT1":                     {"input1", "input10", "input11"},
		"search=prod/shop/input2":           {"input2"},
		"search=nothing":                    nil,
		"namespace=-":                       {"Batch"},
		"namespace=prod&search=1&sort=name": {"input1", "input10", "input11"},
		"state=raised":                      {"input10"},
		"state=attention":                   {"input7"},
		"state=attention&search=input1":     nil,
	} {
		for _, limit := range []int{1, 5, 500} {
			if diff := cmp.Diff(want, chosen(t, w, query, limit)); diff != "" {
				t.Errorf("%q by %d (-want +got):\n%s", query, limit, diff)
			}
		}
	}
	for _, limit := range []int{1, 5, 500} { // decisions have the same order
		var names []string
		for cursor, more := "", true; more; more = cursor != "" {
			list := read[wire.DecisionList](t, w, fmt.Sprintf("/v1/decisions?limit=%d&cursor=%s", limit, cursor))
			for _, d := range list.Items {
				names = append(names, d.Component.Component)
			}
			cursor = list.Next
		}
		if diff := cmp.Diff(sorted, names); diff != "" {
			t.Errorf("decisions by %d (-want +got):\n%s", limit, diff)
		}
	}
	var names []string // and so have services
	for _, s := range read[map[string][]map[string]any](t, w, "/v1/services")["services"] {
		for _, c := range s["components"].([]any) {
			names = append(names, c.(map[string]any)["name"].(string))
		}
	}
	if diff := cmp.Diff(sorted, names); diff != "" {
		t.Errorf("services (-want +got):\n%s", diff)
	}
	if got := chosen(t, w, "sort=rise", 4); len(got) != len(ids) || got[0] != "input3" {
		t.Errorf("by the largest rise: %v", got)
	}
	if got := chosen(t, w, "sort=error", 4); len(got) != len(ids) {
		t.Errorf("by the error: %v", got)
	}
	part := read[wire.ComponentList](t, w, "/v1/components?offset=11&limit=1")
	if len(part.Items) != 1 || part.Items[0].ID.Component != "input10" || part.Total != len(ids) {
		t.Errorf("from place 11 on: %+v", part)
	}
	if past := read[wire.ComponentList](t, w, "/v1/components?offset=99"); len(past.Items) != 0 || past.Next != "" {
		t.Errorf("beyond the end: %+v", past)
	}

	overview := read[wire.Overview](t, w, "/v1/overview")
	if overview.Raised != 1 || overview.Attention != 1 || overview.Components["Shadow"] != len(ids) {
		t.Errorf("the overview is %+v", overview)
	}
	i := slices.IndexFunc(overview.Rises, func(r wire.NamedRise) bool { return r.Component.Component == "input3" })
	if i < 0 || !slices.IsSortedFunc(overview.Rises, func(a, b wire.NamedRise) int { return a.At.Compare(b.At) }) {
		t.Fatalf("the rises are %+v", overview.Rises)
	}
	// The floor must have risen before the usage does, 5 hours from now.
	rise, one := overview.Rises[i], read[wire.Component](t, w, "/v1/components/prod/shop/input3")
	at := int(rise.At.Sub(one.Plan.From) / (15 * time.Minute))
	if rise.At.After(apitest.Now.Add(5*time.Hour)) || one.Plan.MinReplicas[at] != rise.To || one.Plan.MinReplicas[at-1] >= rise.To {
		t.Errorf("the rise %+v is not that of the plan %+v", rise, one.Plan)
	}
}

// A page goes on where the one before ended, though components have come and gone.
func TestPagesOfAChangingList(t *testing.T) {
	w := apitest.New(t, []schemas.ComponentID{apitest.Shop("b"), apitest.Shop("d"), apitest.Shop("f")})
	page := read[wire.ComponentList](t, w, "/v1/components?limit=2")
	w.Services.Hide(apitest.Shop("a"), apitest.Shop("e"))
	if err := w.Services.Discover(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.Refresh(t)
	rest := read[wire.ComponentList](t, w, "/v1/components?limit=2&cursor="+page.Next)
	if len(rest.Items) != 2 || rest.Items[0].ID.Component != "e" || rest.Items[1].ID.Component != "f" {
		t.Errorf("after b and d come %+v", rest.Items)
	}
}

// A caller who leaves is no failure of the server: an alert counts those.
func TestCallersWhoLeaveAreNoFailures(t *testing.T) {
	counts := prometheus.NewRegistry()
	w := newShop(t, func(c *api.Config) { c.Metrics = counts })
	r := httptest.NewRequest("GET", "/v1/history/prod/shop/web?from="+url.QueryEscape(apitest.Now.Add(-time.Hour).Format(time.RFC3339)), nil)
	gone, leave := context.WithCancel(r.Context())
	leave()
	w.Server.ServeHTTP(httptest.NewRecorder(), r.WithContext(gone))
	families, err := counts.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var codes []string
	for _, f := range families {
		for _, m := range f.Metric {
			for _, l := range m.Label {
				if f.GetName() == "selfscaling_http_request_duration_seconds" && l.GetName() == "code" {
					codes = append(codes, l.GetValue())
				}
			}
		}
	}
	if diff := cmp.Diff([]string{"499"}, codes); diff != "" {
		t.Errorf("codes (-want +got):\n%s", diff)
	}
}

// Uptime probes ask with HEAD.
func TestHead(t *testing.T) {
	w := newShop(t)
	for path, want := range map[string]int{
		"/livez": 200, "/readyz": 200, "/v1/health": 200, "/version": 200, "/v1/status": 200, "/v1/components": 200, "/v1/components/shop/web": 200, "/openapi.json": 200,
		"/v1/components/shop/nothing": 404, "/v1/train": 405, "/v1/inference": 405, "/v1/addServices": 405,
	} {
		response, err := http.Head(w.HTTP.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("HEAD %s is answered with %d, want %d", path, response.StatusCode, want)
		}
	}
	if runs := read[wire.RunList](t, w, "/v1/runs"); len(runs.Items) != 0 {
		t.Errorf("HEAD has started %d runs", len(runs.Items))
	}
}

func TestARefusalOfOnlyUnknownNamesListsThemInTheHeader(t *testing.T) {
	got := do(t, newShop(t), call{"POST", "/v1/services", ofJSON, `{"services":[{"name":"zoo","managed":true}]}`})
	if names := got.header.Get("Self-Scaling-Unknown-Names"); got.status != 400 || names != "zoo" {
		t.Errorf("answered with %d and the header %q, want 400 and zoo", got.status, names)
	}
}

func TestUnknownNamesAreSkippedAndNamed(t *testing.T) {
	w := newShop(t)
	got := do(t, w, call{"POST", "/v1/services", ofJSON, `{"services":[{"name":"shop","managed":true,"serviceComponents":[{"name":"web","managed":true},{"name":"cache","managed":true}]},{"name":"zoo","managed":true}]}`})
	names, err := url.QueryUnescape(got.header.Get("Self-Scaling-Unknown-Names"))
	if err != nil || got.status != 200 || names != "shop/cache, zoo" {
		t.Errorf("answered with %d and the header %q (%v)", got.status, names, err)
	}
	if c := read[wire.Component](t, w, "/v1/components/shop/web"); c.Policy.Mode != schemas.Auto {
		t.Errorf("web is %s, want Auto", c.Policy.Mode)
	}
	if strings.Contains(got.body, "Unknown") {
		t.Errorf("the text is not that of the original: %s", got.body)
	}
}

// raised returns a server whose only component has a floor, and the decision about it after a change.
func raised(t *testing.T, change func(*schemas.Decision)) (*apitest.World, *schemas.Decision) {
	t.Helper()
	ids := []schemas.ComponentID{apitest.Shop("web")}
	w, set := apitest.New(t, ids), apitest.Set(ids, apitest.Now)
	d := &set.Decisions[0]
	d.Applied, d.Reason = true, schemas.FloorRaised
	change(d)
	if _, _, err := forecasts.Write(t.Context(), w.Store, "1.0.0", set, nil); err != nil {
		t.Fatal(err)
	}
	w.Refresh(t)
	return w, d
}

// A floor that somebody has removed is not shown as if it were in force. One that was decided just now may
// not be written yet.
func TestAFloorThatIsGoneIsToldOf(t *testing.T) {
	w, d := raised(t, func(d *schemas.Decision) {
		d.Expires = d.Time.Add(3 * time.Hour)
		d.Moves = []schemas.Move{{From: d.Time, MinReplicas: 3}, {From: d.Time.Add(90 * time.Minute), MinReplicas: 2}}
	})
	for _, tt := range []struct {
		least int32
		read  time.Duration // after the decision
		want  bool
	}{{d.MinReplicas, time.Hour, false}, {d.MinReplicas - 1, time.Minute, false}, {d.MinReplicas - 1, time.Hour, true}, {2, 91 * time.Minute, false}, {1, 2 * time.Hour, true}} {
		w.Services.Scaled(d.Component, tt.least, d.Time.Add(tt.read))
		w.Refresh(t)
		if c := read[wire.Component](t, w, "/v1/components/prod/shop/web"); c.FloorLost != tt.want {
			t.Errorf("minReplicas is %d instead of %d after %s: floorLost is %t", tt.least, d.MinReplicas, tt.read, c.FloorLost)
		}
	}
}

func TestAFloorIsNotLostBeforeTheAutoscalerIsReadAgainAfterASlowRun(t *testing.T) {
	ids := []schemas.ComponentID{apitest.Shop("web")}
	w, set := apitest.New(t, ids), apitest.Set(ids, apitest.Now)
	d := &set.Decisions[0]
	d.Applied, d.Reason = true, schemas.FloorRaised
	published := d.Time.Add(5 * time.Minute)
	w.Clock.SetTime(published)
	if _, _, err := forecasts.Write(t.Context(), w.Store, "1.0.0", set, nil); err != nil {
		t.Fatal(err)
	}
	for _, since := range []time.Duration{-30 * time.Second, 30 * time.Second} {
		w.Services.Scaled(d.Component, d.MinReplicas-1, published.Add(since))
		w.Refresh(t)
		if c := read[wire.Component](t, w, "/v1/components/prod/shop/web"); c.FloorLost != (since > 0) {
			t.Errorf("the autoscaler was read %s after the run: floorLost is %t", since, c.FloorLost)
		}
	}
}

// A floor that has expired is not the present one.
func TestAnExpiredFloorIsNotThePresentOne(t *testing.T) {
	w, _ := raised(t, func(d *schemas.Decision) { d.Expires = apitest.Now.Add(-time.Minute) })
	c := read[wire.Component](t, w, "/v1/components/prod/shop/web")
	if *c.Floor != c.Policy.MinReplicas {
		t.Errorf("the present floor is %d after it has expired, want the operator's own %d", *c.Floor, c.Policy.MinReplicas)
	}
}

// What is raised is above the operator's own number now, and not in ten minutes.
func TestAFloorThatRisesLaterIsNotRaised(t *testing.T) {
	w, d := raised(t, func(d *schemas.Decision) {
		d.Moves = []schemas.Move{{From: d.Time, MinReplicas: d.Policy.MinReplicas}, {From: apitest.Now.Add(10 * time.Minute), MinReplicas: d.MinReplicas}}
	})
	own := d.Policy.MinReplicas
	c := read[wire.Component](t, w, "/v1/components/prod/shop/web")
	count := read[wire.Overview](t, w, "/v1/overview").Raised
	if *c.Floor != own || count != 0 {
		t.Errorf("the overview counts %d raised floors, while the only floor is %d and the operator's own number %d", count, *c.Floor, own)
	}
}

func TestAShortageWantsAttention(t *testing.T) {
	w, _ := raised(t, func(d *schemas.Decision) { d.Shortage = &schemas.Shortage{Replicas: 14, Allowed: 10, From: d.Time} })
	if got := read[wire.ComponentList](t, w, "/v1/components?state=attention").Items; len(got) != 1 || got[0].Decision.Shortage.Replicas != 14 {
		t.Errorf("these want attention: %+v", got)
	}
}

func TestALimitingBudgetWantsAttention(t *testing.T) {
	for message, want := range map[string]int{"Floors are limited.": 1, "": 0} {
		w, _ := raised(t, func(d *schemas.Decision) { d.Budget = &schemas.BudgetAccount{Message: message} })
		if got := read[wire.ComponentList](t, w, "/v1/components?state=attention").Items; len(got) != want || want > 0 && got[0].Decision.Budget.Message != message {
			t.Errorf("with the message %q, these want attention: %+v", message, got)
		}
	}
}

func TestTheStatusNamesTheShippedModel(t *testing.T) {
	for model, want := range map[string]bool{fmt.Sprintf("%x", sha256.Sum256(pretrained.Encoded())): true, "trained": false, "": false} {
		w, _ := raised(t, func(d *schemas.Decision) { d.Model = model })
		if got := read[wire.Status](t, w, "/v1/status").Freshness.ShippedModel; got != want {
			t.Errorf("with the model %q, shippedModel is %t", model, got)
		}
	}
}

func TestLivenessFollowsAControlLoopInTheSameProcess(t *testing.T) {
	for want, stuck := range map[int]error{200: nil, 503: errors.New("task guard is stuck")} {
		w := apitest.New(t, nil, func(c *api.Config) { c.Live = func() error { return stuck } })
		if got := do(t, w, call{method: "GET", path: "/livez"}); got.status != want {
			t.Errorf("with %v, /livez is answered with %d, want %d", stuck, got.status, want)
		}
	}
}
