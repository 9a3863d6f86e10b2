//go:build prometheus

package prometheus_test

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
	"github.com/self-scaling/self-scaling/schemas"
)

// recipe is a block of the manual.
type recipe struct {
	Prometheus struct{ LoadMetrics prometheus.Allowed }
	Defaults   []struct{ SLO string }
}

func recipes(t *testing.T) (all []recipe) {
	page, err := os.ReadFile("../../../docs/slo.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(page, -1) {
		var r recipe
		if err := yaml.Unmarshal(block[1], &r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	if len(all) != 3 {
		t.Fatalf("the manual has %d recipes, want those for Istio, ingress-nginx and OpenTelemetry", len(all))
	}
	return all
}

// requests has a character for each minute of some workloads: f for fast requests, s for slow ones, and - for none.
var requests = map[string]string{
	"shop/web":  "ffffffffffssssssssssffffffffff",
	"shop/cart": "ffffffffff----------ssssssssss",
	"bank/web":  "ssssssssssffffffffffffffffffff",
}

// latencies writes the histograms of the three sources, with the labels and some of the buckets that they have by default.
func latencies(w *bufio.Writer, begin time.Time) {
	for _, source := range []struct {
		metric, labels string
		bounds         []string
	}{
		{"istio_request_duration_milliseconds_bucket", `namespace="NS",pod="NAME-0",reporter="destination",destination_workload="NAME",destination_workload_namespace="NS",response_code="200"`, []string{"100", "250", "500", "1000", "+Inf"}},
		{"nginx_ingress_controller_request_duration_seconds_bucket", `namespace="ingress-nginx",service="controller-metrics",exported_namespace="NS",exported_service="NAME",status="200"`, []string{"0.1", "0.25", "0.5", "1", "+Inf"}},
		{"http_server_request_duration_seconds_bucket", `job="NAME",k8s_namespace_name="NS",k8s_deployment_name="NAME",http_route="/"`, []string{"0.1", "0.25", "0.5", "1", "+Inf"}},
	} {
		fmt.Fprintf(w, "# TYPE %s unknown\n", source.metric)
		for workload, minutes := range requests {
			namespace, name, _ := strings.Cut(workload, "/")
			labels := strings.NewReplacer("NS", namespace, "NAME", name).Replace(source.labels)
			for bucket, bound := range source.bounds {
				count := 0
				for scrape := range 2*len(minutes) + 1 {
					fmt.Fprintf(w, "%s{%s,le=%q} %d %d\n", source.metric, labels, bound, count, begin.Unix()+30*int64(scrape))
					switch kind := minutes[min(scrape/2, len(minutes)-1)]; {
					case kind == 'f', kind == 's' && bucket >= 3:
						count += 100
					case kind == 's':
						count += 90
					}
				}
			}
		}
	}
	fmt.Fprintln(w, "# TYPE container_cpu_usage_seconds_total unknown")
	for scrape := range int64(61) {
		fmt.Fprintf(w, "container_cpu_usage_seconds_total{namespace=\"shop\",pod=\"web-5d8f7c9b4d-x7k2p\",container=\"a\"} %d %d\n", 30*scrape, begin.Unix()+30*scrape)
	}
	fmt.Fprintln(w, "# EOF")
}

func TestServerAnswersTheSLOsOfTheManual(t *testing.T) {
	begin := time.Now().Truncate(time.Hour).Add(-6 * time.Hour)
	prometheustest.Each(t, prometheustest.Blocks(t, func(w *bufio.Writer) { latencies(w, begin) }), func(t *testing.T, url string) {
		for _, r := range recipes(t) {
			source, err := prometheus.New(url, nil, prometheus.Options{Allowed: r.Prometheus.LoadMetrics})
			if err != nil {
				t.Fatal(err)
			}
			source.GiveUpAfter(time.Hour)
			queries, names := map[schemas.ComponentID]string{}, map[schemas.ComponentID]string{}
			for _, workload := range []string{"shop/web", "shop/cart", "bank/web", "bank/cart"} {
				namespace, name, _ := strings.Cut(workload, "/")
				id := schemas.ComponentID{Namespace: namespace, Service: name, Component: name}
				queries[id] = r.Defaults[0].SLO
				names[id] = name
			}
			got := map[string]string{}
			for id, minutes := range source.RecentMisses(t.Context(), queries, names, begin.Add(30*time.Minute), 30) {
				got[id.Namespace+"/"+id.Component] = fmt.Sprint(minutes[5], minutes[15], minutes[25])
			}
			if want := "map[bank/cart:NaN NaN NaN bank/web:1 0 0 shop/cart:0 NaN 1 shop/web:0 1 0]"; fmt.Sprint(got) != want {
				t.Errorf("%s gives %v, want %s", r.Defaults[0].SLO, got, want)
			}
			collected(t, url, r, begin)
		}
	})
}

// collected checks the samples that the collector gets of shop/web.
func collected(t *testing.T, url string, r recipe, begin time.Time) {
	ref, id := cluster.Ref{Namespace: "shop", APIVersion: "apps/v1", Kind: "Deployment", Name: "web"}, schemas.ComponentID{Namespace: "shop", Service: "shop", Component: "front"}
	names := cluster.NewNames(map[cluster.Ref]schemas.ComponentID{ref: id})
	names.Workloads[id] = cluster.Named{Ref: ref, Setup: &schemas.Setup{}, Stated: schemas.Policy{SLO: r.Defaults[0].SLO}}
	for _, allowed := range []prometheus.Allowed{r.Prometheus.LoadMetrics, nil} {
		source, err := prometheus.New(url, nil, prometheus.Options{Allowed: allowed, Log: slog.New(slog.DiscardHandler), Names: func(context.Context) (*cluster.Names, error) { return names, nil }})
		if err != nil {
			t.Fatal(err)
		}
		var missed schemas.Readings
		problem := ""
		err = source.Samples(t.Context(), begin, begin.Add(2*step), step, func(s *schemas.Sample) error {
			missed, problem = append(missed, s.Missed...), s.Scaling.Setup.SLOProblem
			return s.Validate(step)
		})
		if err != nil || len(missed) != 30 {
			t.Fatalf("the samples have %d minutes, %v", len(missed), err)
		}
		got, want := fmt.Sprint(missed[9], missed[11], missed[19], missed[23]), "0 1 1 0"
		if allowed == nil {
			want = "NaN NaN NaN NaN"
		}
		if got != want || strings.Contains(problem, "prometheus.loadMetrics") != (allowed == nil) {
			t.Errorf("with %v allowed, the samples have %v and the problem %q", allowed, missed, problem)
		}
	}
}
