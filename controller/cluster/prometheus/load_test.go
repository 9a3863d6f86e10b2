package prometheus_test

import (
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestAQueryReadsOnlyWhatIsAllowed(t *testing.T) {
	sent := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent <- r.FormValue("query")
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[{"metric":{},"values":[[%s,"7"]]}]}}`, r.FormValue("end"))
	}))
	defer server.Close()
	source, err := prometheus.New(server.URL, nil, prometheus.Options{Labels: prometheus.Labels{"cluster": "eu"}, Allowed: prometheus.Allowed{"jobs*", "self*", "shop/kafka", "bank/money"}})
	if err != nil {
		t.Fatal(err)
	}
	source.GiveUpAfter(time.Hour)
	id := schemas.ComponentID{Namespace: "shop", Service: "shop", Component: "mail"}
	for query, want := range map[string]string{
		"sum(rate(jobs_total[1m])) # a comment": `topk(2, sum(rate(jobs_total{cluster="eu",namespace="shop"}[1m])))`,
		`jobs{namespace="bank"}`:                `topk(2, jobs{cluster="eu",namespace="bank",namespace="shop"})`,
		"jobs + kafka":                          `topk(2, jobs{cluster="eu",namespace="shop"} + kafka{cluster="eu"})`,

		"money": "", "jobs or money": "", "topk(scalar(money), jobs)": "", `{__name__=~"jobs|money"}`: "", "jobs) or (money": "",
		"selfscaling_floor_replicas": "", "rate(jobs[2h])": "", "max_over_time(jobs[1h:1s])": "", "jobs offset 1y": "", "jobs @ 5": "",
		"jobs[1m]": "", `label_join(jobs, "a", "", "a", "a")`: "", strings.Repeat("jobs + ", 8) + "jobs": "",
	} {
		readings := source.RecentLoads(t.Context(), map[schemas.ComponentID]string{id: query}, time.Unix(6e8, 0))[id]
		got := ""
		if len(sent) > 0 {
			got = <-sent
		}
		if got != want || (readings[59] == 7) != (want != "") {
			t.Errorf("%s is sent as %q and gives %v, want %q", query, got, readings[59], want)
		}
	}
}

func TestAQueryThatHangsEnds(t *testing.T) {
	over := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-over }))
	defer server.Close()
	defer close(over)
	source, err := prometheus.New(server.URL, nil, prometheus.Options{Allowed: prometheus.Allowed{"*"}})
	if err != nil {
		t.Fatal(err)
	}
	source.GiveUpAfter(time.Second)
	id := schemas.ComponentID{Namespace: "shop", Service: "shop", Component: "mail"}
	if got := source.RecentLoads(t.Context(), map[schemas.ComponentID]string{id: "jobs"}, time.Unix(6e8, 0))[id]; !math.IsNaN(got[59]) {
		t.Errorf("readings are %v, want unknown ones", got)
	}
}

func TestAPartialAnswerIsNoLoad(t *testing.T) {
	for _, lack := range []string{`"warnings":["store 2 is unreachable"]`, `"isPartial": true`} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"status":"success",%s,"data":{"resultType":"matrix","result":[{"metric":{},"values":[[%s,"50"]]}]}}`, lack, r.FormValue("end"))
		}))
		defer server.Close()
		for _, accepted := range []bool{false, true} {
			source, err := prometheus.New(server.URL, nil, prometheus.Options{Allowed: prometheus.Allowed{"*"}, AcceptPartial: accepted, Log: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			source.GiveUpAfter(time.Hour)
			id := schemas.ComponentID{Namespace: "shop", Service: "shop", Component: "mail"}
			got := source.RecentLoads(t.Context(), map[schemas.ComponentID]string{id: "jobs"}, time.Unix(6e8, 0))[id][59]
			if accepted && got != 50 || !accepted && !math.IsNaN(got) || source.Lacking() == "" {
				t.Errorf("with %s, and AcceptPartial %t: the load is %g and the warning %q", lack, accepted, got, source.Lacking())
			}
		}
	}
}
