package report_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

// withContainers is a [server] whose pods have some containers. Each requests 1 GiB and has used a tenth
// of it. All but a request more CPU than a does.
func withContainers(t *testing.T, killed bool, names ...string) string {
	target, err := url.Parse(server(t, new(atomic.Int32)))
	if err != nil {
		t.Fatal(err)
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.FormValue("query")
		if form := r.Form.Encode(); !strings.Contains(query, "resource, reason)") {
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(form)), int64(len(form))
			httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
			return
		}
		var series []string
		for i, name := range names {
			add := func(metric, labels string, v float64) {
				if strings.Contains(query, metric) {
					series = append(series, fmt.Sprintf(`{"metric":{"namespace":"shop","pod":"web-7d4b9c8f6-x2x4z","container":%q%s},"values":[[%s,"%v"]]}`, name, labels, r.FormValue("end"), v))
				}
			}
			add("resource_requests", `,"resource":"cpu"`, .5+float64(i))
			add("resource_requests", `,"resource":"memory"`, 1<<30)
			add("working_set", "", 1<<30/10)
			add("restarts_total", "", 0)
			if killed {
				add("terminated_reason", `,"reason":"OOMKilled"`, 1)
			}
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[%s]}}`, strings.Join(series, ","))
	}))
	t.Cleanup(front.Close)
	return front.URL
}

func TestPatchesOfAClusterComeFromItsObjects(t *testing.T) {
	const less = `- {op: add, path: /spec/template/spec/containers/0/resources/requests/memory, value: "512Mi"}`
	for name, tt := range map[string]struct {
		server     string
		api, file  bool
		want, said string
	}{
		"the API server, beside an injected sidecar": {withContainers(t, false, "a", "agent"), true, false, less, "(container a)"},
		"manifests, beside an injected sidecar":      {withContainers(t, false, "a", "agent"), false, true, less, "(container a)"},
		"an OOM kill":                                {withContainers(t, true, "a"), true, false, "", "a container was OOM-killed"},
		"Prometheus alone, with one container":       {withContainers(t, false, "a"), false, false, less, ""},
		"Prometheus alone, with two containers":      {withContainers(t, false, "a", "agent"), false, false, "", "Pass the manifest with --hpa"},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && name != "the API server, beside an injected sidecar" {
				t.Skip("make test-all runs the other cases")
			}
			t.Setenv("XDG_CACHE_HOME", t.TempDir())
			api := clustertest.New(t, clustertest.Kinds()...)
			api.Load("kubectl", objects)
			if !tt.api {
				api.Deny("list", "horizontalpodautoscalers")
			}
			o := cli.ReportOptions{Output: cli.TableOutput, Write: filepath.Join(t.TempDir(), "advice")}
			o.Prometheus.Server, o.Kubeconfig, o.Namespaces = tt.server, kubeconfig(t, api), []string{"shop"}
			if tt.file {
				o.HPA = saved(t, "rendered.yaml", strings.ReplaceAll(objects, ", namespace: shop", ""))
			}
			out := run(t, o)
			patch, _ := os.ReadFile(filepath.Join(o.Write, "sizes", "shop", "web-2-pods.yaml")) // there may be none
			if !strings.Contains(string(patch), tt.want) || tt.want == "" && patch != nil || !strings.Contains(out, tt.said) {
				t.Errorf("the patch is\n%s\nand the report\n%s", patch, out)
			}
		})
	}
}
