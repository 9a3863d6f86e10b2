package api_test

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/api/access"
	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
)

// filteredRoutes answer a caller of some namespaces although their paths name none.
var filteredRoutes = map[string]bool{
	"GET /v1/status": true, "GET /v1/components": true, "GET /v1/overview": true, "GET /v1/summary": true, "GET /v1/decisions": true,
	"GET /v1/accuracy": true, "GET /v1/balance": true, "GET /v1/savings": true, "GET /v1/savings.csv": true,
	"GET /v1/components/{service}/{component}": true, "GET /v1/forecasts/{service}/{component}": true, "GET /v1/history/{service}/{component}": true,
	"GET /v1/services": true, "GET /v1/enablers": true, "GET /enablers": true,
	"POST /v1/services": true, "POST /v1/enablers": true, "POST /inference/{enabler}/{component}": true,
}

// The namespace of these comes before prod in every list. One has the name of a component of prod.
var foreignComponents = []schemas.ComponentID{
	{Namespace: "a-secret", Service: "shop", Component: "web"},
	{Namespace: "a-secret", Service: "secret-service", Component: "secret-api"},
	{Service: "secret-import", Component: "secret-job"},
}

// roleBindings stands for a cluster in which a token is the name of its user.
type roleBindings struct{}

func (roleBindings) Review(_ context.Context, token string) (access.User, error) {
	return access.User{Name: token}, nil
}

func (roleBindings) Allows(_ context.Context, u access.User, a access.Action) (bool, error) {
	switch u.Name {
	case "admin":
		return true, nil
	case "team":
		return a.Namespace == "prod", nil
	case "other-team":
		return a.Namespace == "a-secret", nil
	case "neighbour":
		return a.Namespace == "prod" || a.Namespace == "a-secret" && a.Verb == access.Get, nil
	case "auditor":
		return a.Namespace == "prod" || a.Verb == access.Get, nil
	}
	return false, nil
}

// pausableServices and stoppedSimulation add the routes that a server has only with them.
type pausableServices struct{ *apitest.Services }

func (pausableServices) Pause(context.Context, string, string, bool) error { return nil }
func (pausableServices) AllPaused() bool                                   { return false }

// Overrides has a floor for each component. The namespaces of other teams are also unread.
func (s pausableServices) Overrides(ctx context.Context) (out wire.Overrides, err error) {
	all, err := s.Components(ctx)
	for _, c := range all {
		out.Items = append(out.Items, wire.Override{Namespace: c.ID.Namespace, Service: c.ID.Service, Autoscaler: "HorizontalPodAutoscaler/" + c.ID.Component})
		if c.ID.Namespace != "prod" {
			out.Unread = append(out.Unread, c.ID.Namespace)
			out.Unlisted = out.Unread
		}
	}
	return out, err
}

type stoppedSimulation struct{}

func (stoppedSimulation) Speed() float64   { return 0 }
func (stoppedSimulation) SetSpeed(float64) {}

// newShared returns a server with the components of prod and some others, and with data of every kind.
func newShared(t *testing.T, others ...schemas.ComponentID) *apitest.World {
	t.Helper()
	ids := append([]schemas.ComponentID{web, db, pay}, others...)
	w := apitest.New(t, ids, func(c *api.Config) {
		c.Access, c.Limits.Writes = access.NewCache(roleBindings{}, c.Clock), -1
		c.Services, c.Simulation = pausableServices{c.Services.(*apitest.Services)}, stoppedSimulation{}
		c.Prices = wire.Prices{CoreHour: .1}
	})
	for age := 2; age > 0; age-- {
		table := daily.Table{Day: apitest.Now.Truncate(aDay).AddDate(0, 0, -age)}
		for i, id := range ids {
			size := float64(i + 1)
			table.Components = append(table.Components, daily.Component{
				ID:        id,
				Forecasts: map[schemas.Resource]daily.Accuracy{schemas.CPU: {Forecaster: schemas.Network, Buckets: 96, Error: size * 96, Naive: 4 * 96, Usage: 8 * 96}},
				Balance: &daily.Balance{
					With: daily.Scaling{Short: 2, Hours: 40 + size}, Alone: daily.Scaling{Short: 10, Hours: 50},
					Starts: &daily.Starts{With: 9, Alone: 6}, Requests: schemas.Requests{schemas.CPU: .5},
				},
			})
		}
		slices.SortFunc(table.Components, func(a, b daily.Component) int { return a.ID.Compare(b.ID) })
		if err := daily.Write(t.Context(), w.Store, "1.0.0", table); err != nil {
			t.Fatal(err)
		}
	}
	w.Fill(t, ids, 2, 3)
	return w
}

// askAs sends a request of a user. Its answer has nothing random.
func askAs(t *testing.T, w *apitest.World, user string, c call) answer {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), c.method, c.path, strings.NewReader(c.body))
	for name, value := range c.with(user).header {
		r.Header.Set(name, value)
	}
	r.Header.Set("X-Request-Id", "same")
	got := httptest.NewRecorder()
	w.Server.ServeHTTP(got, r)
	return answer{got.Code, got.Header(), got.Body.String()}
}

// teamCall is a request, and the status that the team of prod gets for it.
type teamCall struct {
	call   call
	status int
}

// teamCalls returns a request for each route, by the route.
func teamCalls() map[string]teamCall {
	calls := map[string]teamCall{
		"PUT /v1/pause":                          {call{method: "PUT", path: "/v1/pause"}, 403},
		"DELETE /v1/pause":                       {call{method: "DELETE", path: "/v1/pause"}, 403},
		"PUT /v1/pause/{namespace}/{service}":    {call{method: "PUT", path: "/v1/pause/prod/shop"}, 200},
		"DELETE /v1/pause/{namespace}/{service}": {call{method: "DELETE", path: "/v1/pause/prod/shop"}, 200},
		"GET /v1/overrides":                      {call{method: "GET", path: "/v1/overrides"}, 200},
		"PATCH /v1/clock":                        {call{"PATCH", "/v1/clock", ofJSON, `{"speed":1}`}, 403},
	}
	for _, r := range guarded {
		c := teamCall{r.call, r.status}
		c.call.method, _, _ = strings.Cut(r.route, " ")
		if r.right != "" && r.namespace == "" && !filteredRoutes[r.route] {
			c.status = http.StatusForbidden
		}
		calls[r.route] = c
	}
	return calls
}

func TestATeamCannotTellWhetherOtherNamespacesExist(t *testing.T) {
	alone, shared := newShared(t), newShared(t, foreignComponents...)
	before, err := shared.Services.Policies(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	check := func(c call, status int) answer {
		t.Helper()
		if c.method == http.MethodGet && status == http.StatusOK {
			askAs(t, shared, "admin", c) // fills the caches that callers share
			askAs(t, shared, "other-team", c)
		}
		want, got := askAs(t, alone, "team", c), askAs(t, shared, "team", c)
		if got.status != status {
			t.Errorf("%s %s %s: status %d, want %d: %.300s", c.method, c.path, c.body, got.status, status, got.body)
		}
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(answer{})); diff != "" {
			t.Errorf("%s %s %s (-without other namespaces +with them):\n%s", c.method, c.path, c.body, diff)
		}
		return got
	}

	calls := teamCalls()
	var description struct{ Paths map[string]map[string]any }
	err = json.Unmarshal([]byte(askAs(t, shared, "team", call{method: "GET", path: "/openapi.json"}).body), &description)
	if err != nil || len(description.Paths) == 0 {
		t.Fatalf("the description has no paths (%v)", err)
	}
	for path, operations := range description.Paths {
		for method := range operations {
			route := strings.ToUpper(method) + " " + path
			if _, ok := calls[route]; !ok {
				t.Errorf("this test has no request for %s: add one to guarded", route)
			}
		}
	}
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		c := calls[route]
		check(c.call, c.status)
		if strings.Contains(route, "{namespace}") {
			for _, namespace := range []string{"/a-secret", "/-"} {
				elsewhere := c.call
				elsewhere.path = strings.Replace(c.call.path, "/prod", namespace, 1)
				check(elsewhere, http.StatusForbidden)
			}
		}
	}

	// Requests that ask for the other namespaces.
	for _, list := range []string{"components", "decisions", "balance", "savings", "savings.csv"} {
		for _, query := range []string{"namespace=a-secret", "namespace=-", "service=secret-service", "service=shop"} {
			check(call{method: "GET", path: "/v1/" + list + "?" + query}, 200)
		}
	}
	for _, path := range []string{
		"components?search=secret", "components?sort=saved", "components?sort=error", "savings?by=namespace", "accuracy?sort=error",
		"decisions?service=shop&component=web", "decisions?service=secret-service&component=secret-api", "decisions?namespace=a-secret&service=shop&component=web",
	} {
		check(call{method: "GET", path: "/v1/" + path}, 200)
	}
	for _, kind := range []string{"components", "forecasts", "history"} {
		for _, name := range []string{"secret-service/secret-api", "secret-import/secret-job"} {
			check(call{method: "GET", path: "/v1/" + kind + "/" + name}, 404)
		}
	}
	check(call{"POST", "/v1/services", ofJSON, `{"services":[{"name":"shop","namespace":"a-secret","managed":true}]}`}, 400)
	check(call{"POST", "/v1/services", ofJSON, `{"services":[{"name":"secret-service","managed":true},{"name":"pay","managed":true}]}`}, 200)
	check(call{"POST", "/inference/secret-import/secret-job", ofJSON, `{"enabler":"secret-import","components":["secret-job"]}`}, 400)

	// A cursor must not count what lies between the team's items.
	for _, list := range []string{"components", "decisions", "balance", "savings", "accuracy"} {
		first := "/v1/" + list + "?limit=1"
		var page struct{ Next string }
		if err := json.Unmarshal([]byte(check(call{method: "GET", path: first}, 200).body), &page); err != nil || page.Next == "" {
			t.Fatalf("%s has no second page (%v)", first, err)
		}
		check(call{method: "GET", path: first + "&cursor=" + page.Next}, 200)
	}

	after, err := shared.Services.Policies(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	// The other callers have changed nothing, because they have only read.
	ofTheTeam := func(p api.ServicePolicy) bool { return p.Namespace == "prod" }
	if diff := cmp.Diff(slices.DeleteFunc(before, ofTheTeam), slices.DeleteFunc(after, ofTheTeam)); diff != "" {
		t.Errorf("the policies of other namespaces (-before +after):\n%s", diff)
	}
}

func TestATeamSeesAllOfItsOwn(t *testing.T) {
	alone, shared := newShared(t), newShared(t, foreignComponents...)
	for _, path := range []string{"/v1/components", "/v1/overview", "/v1/summary", "/v1/decisions", "/v1/balance", "/v1/savings", "/v1/savings.csv", "/v1/services", "/enablers"} {
		c := call{method: "GET", path: path}
		want := askAs(t, alone, "admin", c).body
		if diff := cmp.Diff(want, askAs(t, shared, "team", c).body); diff != "" {
			t.Errorf("%s (-an installation of its own +its part of a shared one):\n%s", path, diff)
		}
		if askAs(t, shared, "admin", c).body == want {
			t.Errorf("%s shows an administrator nothing of the other namespaces", path)
		}
	}
	c := call{method: "GET", path: "/v1/accuracy"}
	want := decode[wire.Accuracy](t, askAs(t, alone, "admin", c), 200)
	want.Points = want.Points[1:] // only the newest of the two days
	if diff := cmp.Diff(want, decode[wire.Accuracy](t, askAs(t, shared, "team", c), 200)); diff != "" {
		t.Errorf("accuracy (-want +got):\n%s", diff)
	}
}

func TestStatusNamesTheNamespacesOfTheCaller(t *testing.T) {
	w := newShared(t, foreignComponents...)
	status := call{method: "GET", path: "/v1/status"}
	for user, want := range map[string]wire.Status{
		"admin":     {Write: true},
		"team":      {Namespaces: []string{"prod"}, WriteNamespaces: []string{"prod"}},
		"neighbour": {Namespaces: []string{"a-secret", "prod"}, WriteNamespaces: []string{"prod"}},
		"auditor":   {WriteNamespaces: []string{"prod"}},
	} {
		got := decode[wire.Status](t, askAs(t, w, user, status), 200)
		if got.Write != want.Write || !slices.Equal(got.Namespaces, want.Namespaces) || !slices.Equal(got.WriteNamespaces, want.WriteNamespaces) {
			t.Errorf("%s sees %q, and may change %q (all: %t)", user, got.Namespaces, got.WriteNamespaces, got.Write)
		}
	}
	if got := askAs(t, w, "stranger", status); got.status != http.StatusForbidden {
		t.Errorf("a user without any binding gets status %d", got.status)
	}
}

func TestReadingANamespaceDoesNotAllowChangingIt(t *testing.T) {
	w := newShared(t, foreignComponents...)
	change := call{"POST", "/v1/services", ofJSON, `{"services":[{"name":"secret-service","managed":true}]}`}
	for user, want := range map[string]int{"neighbour": 400, "auditor": 400, "other-team": 200} {
		if got := askAs(t, w, user, change); got.status != want {
			t.Errorf("%s: status %d, want %d: %s", user, got.status, want, got.body)
		}
	}
}

func TestTheETagOfOneTeamDoesNotMatchTheAnswerToAnother(t *testing.T) {
	w := newShared(t, foreignComponents...)
	for _, path := range []string{"/v1/components/shop/web", "/v1/forecasts/shop/web", "/v1/history/shop/web", "/v1/services"} {
		tag := askAs(t, w, "team", call{method: "GET", path: path}).header.Get("ETag")
		again := call{method: "GET", path: path, header: map[string]string{"If-None-Match": tag}}
		if same, other := askAs(t, w, "team", again).status, askAs(t, w, "other-team", again).status; same != 304 || other != 200 {
			t.Errorf("%s with the ETag %s: status %d for the same team and %d for another, want 304 and 200", path, tag, same, other)
		}
	}
}

func TestTheCauseOfAnOutageIsNotShownToATeam(t *testing.T) {
	w := newShared(t, foreignComponents...)
	w.Services.Fail(schemas.Errorf(schemas.CodeUnavailable, "namespace a-secret does not answer"))
	got := askAs(t, w, "team", call{method: "GET", path: "/v1/policies/prod/shop"})
	if got.status != http.StatusServiceUnavailable || strings.Contains(got.body, "secret") {
		t.Errorf("the answer is %d %s", got.status, got.body)
	}
}
