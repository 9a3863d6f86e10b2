//go:build prometheus

package report_test

import (
	"bufio"
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus/prometheustest"
)

// The report against a real Prometheus as people have it: behind a login or a tenant, with limits
// that are too low for a day, and without some of the metrics. It needs prometheus and promtool
// in the PATH, as make test-prometheus puts them there.
func TestServersThatPeopleHave(t *testing.T) {
	api := clustertest.New(t, clustertest.Kinds()...)
	api.Load("kubectl", objects)
	config := kubeconfig(t, api)
	ask := func(t *testing.T, address, login string) (string, error) {
		t.Helper()
		t.Setenv("XDG_CACHE_HOME", t.TempDir())
		o := cli.ReportOptions{
			UsageOptions: cli.UsageOptions{Prometheus: cli.PrometheusOptions{Server: address}, Kubeconfig: config, Days: 14}, Protection: "balanced", Output: cli.CSVOutput,
		}
		if login != "" {
			o.Prometheus.Login = saved(t, "login.yaml", login)
		}
		var out, log bytes.Buffer
		err := report.Run(t.Context(), o, cli.Console{Out: &out, Log: &log})
		if err != nil && (out.Len() > 0 || strings.Contains(err.Error(), "\n")) {
			t.Errorf("the error must be one line and nothing else: %q, %v", &out, err)
		}
		if log.Len() > 0 {
			t.Logf("log: %s", &log)
		}
		return out.String(), err
	}
	whole, half := history(t, everything), history(t, func(metric string) bool { return !strings.HasPrefix(metric, "container_") })
	plain := prometheustest.Start(t, whole)
	want, err := ask(t, plain, "")
	if err != nil || !strings.Contains(want, "shop,web,HorizontalPodAutoscaler/web-scaler,3,40,80,,7,28,") || !strings.Contains(want, "switch to Auto") {
		t.Fatalf("%v, the report is\n%s", err, want)
	}
	target, err := url.Parse(plain)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	tenants := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Scope-OrgID") != "shop" {
			http.Error(w, "no org id", http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer tenants.Close()
	// The password is secret.
	users := saved(t, "web.yaml", "basic_auth_users: {ops: $2a$04$6WTUBF/Vfe23almmQaq9vel4km53GtVj.4kgWwsPoJl12lqI5ZBvG}\n")
	for _, tt := range []struct {
		name, address, login string
		error                string // "" if the report must be the same
	}{
		{"behind a password", prometheustest.Start(t, whole, "--web.config.file="+users), "basic_auth: {username: ops, password: secret}", ""},
		{"behind a password that is not given", prometheustest.Start(t, whole, "--web.config.file="+users), "", "the server refuses the login: give user, token or the header of a tenant with --prometheus-config"},
		{"of a tenant", tenants.URL, "http_headers: {X-Scope-OrgID: {values: [shop]}}", ""},
		{"of a tenant that is not named", tenants.URL, "", "the server refuses the login: give user, token or the header of a tenant with --prometheus-config"},
		{"with a limit of samples below that of a day", prometheustest.Start(t, whole, "--query.max-samples=3000"), "", ""},
		{"with a limit of samples that no query keeps", prometheustest.Start(t, whole, "--query.max-samples=10"), "", "too many samples into memory in query execution: it has refused all longer periods than 15m0s, too: it may be overloaded, or its limits too low (--query.max-samples"},
		{"that gives up at once", prometheustest.Start(t, whole, "--query.timeout=1ms"), "", "or its limits too low (--query.max-samples, --query.timeout)"},
		{"without the metrics of containers", prometheustest.Start(t, half), "", "must have the metric container_cpu_usage_seconds_total, but has no series of it"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := ask(t, tt.address, tt.login)
			switch {
			case tt.error == "" && (err != nil || got != want):
				t.Errorf("%v, the report is\n%s\nwant\n%s", err, got, want)
			case tt.error != "" && (err == nil || !strings.Contains(err.Error(), tt.error)):
				t.Errorf("error %v, want %q", err, tt.error)
			}
			t.Log(err)
		})
	}
}

func everything(string) bool { return true }

// history returns a folder with two weeks of web, as a server has them that scrapes every minute:
// usage jumps at eight each morning. It has the metrics for which has is true.
func history(t *testing.T, has func(metric string) bool) string {
	t.Helper()
	return prometheustest.Blocks(t, func(w *bufio.Writer) {
		end := time.Now().UTC()
		begin := end.Truncate(24 * time.Hour).Add(-14*24*time.Hour - 5*time.Minute)
		for _, m := range []struct {
			metric, kind, labels string
			value                float64
		}{
			{"container_cpu_usage_seconds_total", "unknown", `pod="web-6b-x2x4z",container="a"`, 0},
			{"container_memory_working_set_bytes", "gauge", `pod="web-6b-x2x4z",container="a"`, 2e8},
			{"kube_pod_owner", "gauge", `pod="web-6b-x2x4z",owner_kind="ReplicaSet",owner_name="web-6b",owner_is_controller="true"`, 1},
			{"kube_replicaset_owner", "gauge", `replicaset="web-6b",owner_kind="Deployment",owner_name="web",owner_is_controller="true"`, 1},
			{"kube_pod_status_ready", "gauge", `pod="web-6b-x2x4z",condition="true"`, 1},
			{"kube_pod_status_phase", "gauge", `pod="web-6b-x2x4z",phase="Running"`, 1},
			{"kube_pod_container_info", "gauge", `pod="web-6b-x2x4z",container="a"`, 1},
			{"kube_pod_container_resource_requests", "gauge", `pod="web-6b-x2x4z",container="a",resource="cpu"`, .5},
		} {
			if !has(m.metric) {
				continue
			}
			fmt.Fprintf(w, "# TYPE %s %s\n", m.metric, m.kind)
			used := 0.
			for at := begin; at.Before(end); at = at.Add(time.Minute) {
				v := m.value
				if v == 0 {
					cores := 1 + float64(at.Minute()%5)/10
					if h := at.Hour(); h >= 8 && h < 18 {
						cores += 8
					}
					v, used = used, used+60*cores
				}
				fmt.Fprintf(w, "%s{namespace=\"shop\",%s} %g %d\n", m.metric, m.labels, v, at.Unix())
			}
		}
		fmt.Fprintln(w, "# EOF")
	})
}
