package prometheus_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
)

// askSLO asks a server about the last minute of some workloads, each as NAMESPACE/NAME. Answer returns the series for a
// query, with TIME for that minute, or an error for "error". It returns the queries, and the value of each workload.
func askSLO(t *testing.T, query string, answer func(query string) string, workloads ...string) (sent []string, values map[string]string) {
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		sent = append(sent, r.FormValue("query"))
		series := answer(r.FormValue("query"))
		if series == "error" {
			w.WriteHeader(http.StatusUnprocessableEntity)
			fmt.Fprint(w, `{"status":"error","errorType":"execution","error":"too many samples"}`)
			return
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[%s]}}`, strings.ReplaceAll(series, "TIME", r.FormValue("end")))
	}))
	defer server.Close()
	source, err := prometheus.New(server.URL, nil, prometheus.Options{Allowed: prometheus.Allowed{"late*", "self*", "shop/open"}})
	if err != nil {
		t.Fatal(err)
	}
	source.GiveUpAfter(time.Hour)
	queries, names := map[schemas.ComponentID]string{}, map[schemas.ComponentID]string{}
	for _, w := range workloads {
		namespace, name, _ := strings.Cut(w, "/")
		id := schemas.ComponentID{Namespace: namespace, Service: "s", Component: name}
		queries[id] = query
		names[id] = name
	}
	values = map[string]string{}
	for id, minutes := range source.RecentMisses(t.Context(), queries, names, time.Unix(6e8, 0), 1) {
		values[id.Namespace+"/"+id.Component] = fmt.Sprint(minutes[0])
	}
	slices.Sort(sent)
	return sent, values
}

func nothing(string) string { return "" }

func TestAnSLOIsAskedAboutManyWorkloadsWithinItsLimits(t *testing.T) {
	const both = `{app=~"a\\.b|web",namespace=~"bank|shop"}`
	for query, want := range map[string][]string{
		`sum(late{app="$workload"}) > bool 1`: {`max by (app, namespace) (((sum by (app, namespace) (late` + both + `)) >= -Inf) > bool 1)`},
		`late{app="$workload"} / on (pod) late{app="$workload"}`: {
			`max by (app, namespace) (late` + both + ` / on (app, namespace, pod) late` + both + `)`},
		// These would mix the workloads.
		`late{app=~"$workload-.*"}`: {`max(late{app=~"a\\.b-.*",namespace="bank"})`, `max(late{app=~"web-.*",namespace="shop"})`},
		`late or vector(0)`:         {`max(late{namespace="bank"} or vector(0))`, `max(late{namespace="shop"} or vector(0))`},
		`late{app="$workload"} / scalar(late)`: {
			`max(late{app="a.b",namespace="bank"} / scalar(late{namespace="bank"}))`, `max(late{app="web",namespace="shop"} / scalar(late{namespace="shop"}))`},
		`sum without (namespace) (late)`: {`max(sum without (namespace) (late{namespace="bank"}))`, `max(sum without (namespace) (late{namespace="shop"}))`},
		// A namespace reads no series of another one, unless it may.
		`late{namespace="bank"}`:               {`max by (namespace) (late{namespace="bank",namespace=~"bank|shop"})`},
		`open{job="$namespace/$workload"}`:     {`max by (job) (open{job="shop/web"})`},
		`secret`:                               nil,
		`selfscaling_floor_replicas`:           nil,
		`max_over_time(late[1h:1s])`:           nil,
		`label_replace(late, "a", "", "", "")`: nil,
	} {
		if sent, _ := askSLO(t, query, nothing, "shop/web", "bank/a.b"); !slices.Equal(sent, want) {
			t.Errorf("%s is sent as\n%s\nwant\n%s", query, strings.Join(sent, "\n"), strings.Join(want, "\n"))
		}
	}
}

func TestAThousandWorkloadsTakeFourQueries(t *testing.T) {
	var workloads []string
	for i := range 1000 {
		workloads = append(workloads, fmt.Sprintf("team-%d/web-%d", i, i))
	}
	if sent, values := askSLO(t, `late{app="$workload"}`, nothing, workloads...); len(sent) != 4 || len(values) != 1000 {
		t.Errorf("%d queries for %d workloads", len(sent), len(values))
	}
}

func TestAMinuteWithoutAnAnswerIsUnknownAndConcernsNoOtherTeam(t *testing.T) {
	series := func(app, value string) string {
		return fmt.Sprintf(`{"metric":{"namespace":"shop","app":%q},"values":[[TIME,%q]]}`, app, value)
	}
	answer := func(query string) string {
		if strings.Contains(query, "bank") {
			return "error"
		}
		return strings.Join([]string{series("a", "0.2"), series("b", "0"), series("c", "-1"), series("d", "NaN")}, ",")
	}
	_, got := askSLO(t, `late{app="$workload"}`, answer, "shop/a", "shop/b", "shop/c", "shop/d", "shop/e", "bank/a")
	if want := "map[bank/a:NaN shop/a:1 shop/b:0 shop/c:0 shop/d:NaN shop/e:NaN]"; fmt.Sprint(got) != want {
		t.Errorf("the answers are %v, want %s", got, want)
	}
}
