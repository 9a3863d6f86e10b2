package prometheus_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
)

// gauge is a series of the container app with one value, from so many hours before the end to so many.
type gauge struct {
	metric, pod, labels string
	value               float64
	from, to            float64
}

// containerOf returns what a server with some series knows of the container app.
func containerOf(t *testing.T, end time.Time, series ...gauge) prometheus.Container {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, window := r.FormValue("query"), 24.
		if strings.Contains(query, "[15m]") || strings.Contains(query, "[900s]") {
			window = .25
		}
		at, _ := strconv.ParseFloat(r.FormValue("end"), 64)
		ago := (float64(end.Unix()) - at) / 3600
		var result []string
		for _, g := range series {
			if strings.Contains(query, g.metric) && g.from >= ago && g.to < ago+window {
				result = append(result, fmt.Sprintf(`{"metric":{"namespace":"maps","pod":"tiles-7d4b9c8f6-%s","container":"app"%s},"values":[[%v,"%v"]]}`, g.pod, g.labels, at, g.value))
			}
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[%s]}}`, strings.Join(result, ","))
	}))
	defer server.Close()
	id := schemas.ComponentID{Namespace: "maps", Service: "maps", Component: "tiles"}
	source, err := prometheus.New(server.URL, nil, prometheus.Options{Names: func(context.Context) (*cluster.Names, error) {
		return cluster.NewNames(map[cluster.Ref]schemas.ComponentID{{Namespace: "maps", APIVersion: "apps/v1", Kind: "Deployment", Name: "tiles"}: id}), nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	all, err := source.Containers(t.Context(), end.Add(-9*24*time.Hour), end)
	if err != nil || all[id]["app"] == nil {
		t.Fatal(all, err)
	}
	return *all[id]["app"]
}

const (
	ofMemory = `,"resource":"memory"`
	always   = 1000 // hours
)

var afternoon = time.Date(2026, 5, 12, 15, 20, 0, 0, time.UTC)

func TestRestartsAndTheirCauses(t *testing.T) {
	request, usage := gauge{"resource_requests", "bbbbb", ofMemory, 4e9, always, 0}, gauge{"working_set", "bbbbb", "", 7e8, always, 0}
	restarts := func(n float64) gauge { return gauge{"restarts_total", "bbbbb", "", n, always, 0} }
	reason := func(pod, reason string, from, to float64) gauge {
		return gauge{"terminated_reason", pod, `,"reason":"` + reason + `"`, 1, from, to}
	}
	for name, tt := range map[string]struct {
		series          []gauge
		watched, killed bool
	}{
		"no restart":                      {[]gauge{usage, restarts(0)}, true, false},
		"an OOM kill an hour ago":         {[]gauge{usage, restarts(0), reason("bbbbb", "OOMKilled", 1, 0)}, true, true},
		"an OOM kill of a pod last week":  {[]gauge{usage, restarts(0), reason("ccccc", "OOMKilled", 150, 140)}, true, true},
		"restarts for another reason":     {[]gauge{usage, restarts(6), reason("bbbbb", "Error", always, 0)}, true, false},
		"restarts without a reason":       {[]gauge{usage, restarts(6)}, false, false},
		"the reason of another pod":       {[]gauge{usage, restarts(6), reason("ccccc", "Error", always, 0)}, false, false},
		"an earlier pod without a reason": {[]gauge{usage, restarts(0), {"restarts_total", "ccccc", "", 2, 90, 80}}, false, false},
		"no series of restarts":           {[]gauge{usage}, false, false},
		"no memory for the last hours":    {[]gauge{{"working_set", "bbbbb", "", 7e8, always, 5}, restarts(0)}, false, false},
	} {
		if c := containerOf(t, afternoon, append(tt.series, request)...); c.Watched != tt.watched || c.Killed != tt.killed {
			t.Errorf("%s: %+v, want watched %t and killed %t", name, c, tt.watched, tt.killed)
		}
	}
}

func TestAContainerHasTheRequestsOfNow(t *testing.T) {
	for _, now := range []float64{2e9, 8e9} {
		c := containerOf(t, afternoon,
			gauge{"resource_requests", "bbbbb", ofMemory, 4e9, always, 3}, gauge{"working_set", "bbbbb", "", 7e8, always, 3},
			gauge{"resource_requests", "ccccc", ofMemory, now, 3, 0}, gauge{"working_set", "ccccc", "", 19e8, 3, 0})
		if c.Requests[schemas.Memory] != now || c.MemoryPeak != 19e8 || !c.Resized.Equal(afternoon) {
			t.Errorf("%+v, want the request %g and the peak of this morning's release", c, now)
		}
	}
}
