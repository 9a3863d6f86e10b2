package prometheus_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
	"github.com/self-scaling/self-scaling/schemas"
)

// sent returns the headers of a query with the login of the environment.
func sent(t *testing.T) http.Header {
	t.Helper()
	var got http.Header
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = r.Header }))
	defer server.Close()
	login, err := prometheus.ReadLogin("")
	if err != nil {
		t.Fatal(err)
	}
	client, err := login.Client(nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := client.Post(server.URL+"/api/v1/query", "application/x-www-form-urlencoded", strings.NewReader("query=up"))
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	return got
}

func TestLoginsInTheEnvironment(t *testing.T) {
	t.Setenv(prometheus.LoginVariable, "authorization: {credentials: token-1}\nhttp_headers: {X-Scope-OrgID: {values: [shop]}}")
	got := sent(t)
	if got.Get("Authorization") != "Bearer token-1" || got.Get("X-Scope-OrgID") != "shop" {
		t.Errorf("headers %v, want the token and the tenant", got)
	}
	t.Setenv(prometheus.LoginVariable, "user: ops\npassword: secret-1")
	if _, err := prometheus.ReadLogin(""); schemas.CodeOf(err) != schemas.CodeInvalidConfig || strings.Contains(err.Error(), "secret-1") {
		t.Errorf("error %v, want one of the configuration, without the password", err)
	}
}

// Amazon's managed service wants requests that are signed for its region.
func TestLoginsThatSign(t *testing.T) {
	t.Setenv(prometheus.LoginVariable, "sigv4: {region: eu-west-1, access_key: AKIA1, secret_key: secret-1}")
	got := sent(t)
	if text := got.Get("Authorization"); !strings.HasPrefix(text, "AWS4-HMAC-SHA256 Credential=AKIA1/") || !strings.Contains(text, "/eu-west-1/aps/aws4_request") {
		t.Errorf("the request is signed with %q, want a signature of the access key for the region", text)
	}
	t.Setenv(prometheus.LoginVariable, "sigv4: {region: eu-west-1}\nbasic_auth: {username: ops}")
	if _, err := prometheus.ReadLogin(""); schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), "sigv4 must be the only login") {
		t.Errorf("error %v, want one about two logins", err)
	}
}

func TestLabelsAreInEverySelector(t *testing.T) {
	var labels prometheus.Labels
	if err := labels.Set("cluster=eu-1,replica=a"); err != nil {
		t.Fatal(err)
	}
	s, err := prometheus.New("http://prometheus", nil, prometheus.Options{Labels: labels})
	if err != nil {
		t.Fatal(err)
	}
	selector := regexp.MustCompile(`[a-z]\{`)
	for _, q := range s.Queries(step) {
		if selectors, with := len(selector.FindAllString(q.Text, -1)), strings.Count(q.Text, `,cluster="eu-1",replica="a"}`); selectors != with {
			t.Errorf("%d of %d selectors have the labels: %s", with, selectors, q.Text)
		}
	}
	for _, text := range []string{"", "eu-1", "=eu-1", "cluster=", "a b=c", "cluster=a,"} {
		if err := labels.Set(text); schemas.CodeOf(err) != schemas.CodeInvalidConfig {
			t.Errorf("%q: %v, want an error", text, err)
		}
	}
}

// Servers that fail in the ways that people meet. Each gives one message with a remedy.
func TestServersThatDoNotAnswerAsTheyShould(t *testing.T) {
	const usage = `{"status":"success"%s,"data":{"resultType":"matrix","result":[{"metric":{"namespace":"ns","pod":"a","container":"a","says":"request","resource":"cpu","owner_kind":"Deployment","owner_name":"shop-web"},"values":[[%d,"1"]]}]}}`
	to := midnight.Add(24 * time.Hour)
	span := func(r *http.Request) time.Duration {
		start, _ := strconv.ParseFloat(r.Form.Get("start"), 64)
		end, _ := strconv.ParseFloat(r.Form.Get("end"), 64)
		return time.Duration(end-start) * time.Second
	}
	all := fmt.Sprintf(usage, "", to.Unix())
	for _, tt := range []struct {
		name    string
		answer  func(w http.ResponseWriter, r *http.Request)
		error   string
		code    schemas.Code
		warning string // once
	}{
		{"it gives up on long periods", func(w http.ResponseWriter, r *http.Request) {
			if span(r) > 2*time.Hour {
				w.WriteHeader(http.StatusServiceUnavailable)
				fmt.Fprint(w, `{"status":"error","errorType":"timeout","error":"query timed out in expression evaluation"}`)
				return
			}
			fmt.Fprint(w, all)
		}, "", "", ""},
		{"a proxy cuts long answers off", func(w http.ResponseWriter, r *http.Request) {
			if span(r) > 2*time.Hour {
				w.Header().Set("Content-Length", "1000000")
			}
			fmt.Fprint(w, all)
		}, "", "", ""},
		{"it is down", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }, "server error: 503", schemas.CodeUnavailable, ""},
		{"a proxy wants a login", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }, "--prometheus-config", schemas.CodeInvalidConfig, ""},
		{"a page for people answers", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>Sign in</html>") }, "the page of a proxy", schemas.CodeUnavailable, ""},
		{"the URL lacks its path", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotFound) }, "may need a path, such as /prometheus", schemas.CodeInvalidConfig, ""},
		{"a part of it is away", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, usage, `,"warnings":["store 2 is unreachable"]`, to.Unix())
		}, "store 2 is unreachable", schemas.CodeUnavailable, ""},
		{"a part of VictoriaMetrics is away", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, usage, `,"isPartial":true`, to.Unix())
		}, "check that all stores of the server are up", schemas.CodeUnavailable, ""},
		{"it says that nothing is away, and remarks on the query", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, usage, `,"isPartial":false,"warnings":["PromQL info: metric might not be a counter"]`, to.Unix())
		}, "", "", ""},
		{"it has no requests", func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.Form.Get("query"), "kube_pod_container_resource_requests") {
				fmt.Fprint(w, none)
				return
			}
			fmt.Fprint(w, all)
		}, "", "", "kube_pod_container_resource_requests"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if err := r.ParseForm(); err != nil {
					t.Error(err)
				}
				if strings.HasSuffix(r.URL.Path, "/query") && tt.error == "" {
					fmt.Fprint(w, strings.Replace(none, "matrix", "vector", 1))
					return
				}
				if query := r.Form.Get("query"); (strings.Contains(query, "deletion") || strings.Contains(query, "kube_replicaset")) && tt.error == "" {
					fmt.Fprint(w, none)
					return
				}
				tt.answer(w, r)
			}))
			defer server.Close()
			var log bytes.Buffer
			s, err := prometheus.New(server.URL, connect(t), prometheus.Options{Clock: clocktesting.NewFakePassiveClock(to.Add(365 * 24 * time.Hour)), Log: slog.New(slog.NewTextHandler(&log, nil))})
			if err != nil {
				t.Fatal(err)
			}
			s.Pausing(func(time.Duration) {})
			got, err := collect(t, s, midnight, to)
			if tt.error != "" {
				if schemas.CodeOf(err) != tt.code || !strings.Contains(err.Error(), tt.error) {
					t.Errorf("error %v (%s), want %q (%s)", err, schemas.CodeOf(err), tt.error, tt.code)
				}
				return
			}
			if err != nil || len(got) != 1 {
				t.Errorf("%d samples, %v; want 1", len(got), err)
			}
			if lines := strings.Count(log.String(), "\n"); tt.warning == "" && lines > 0 || tt.warning != "" && (lines != 1 || !strings.Contains(log.String(), tt.warning)) {
				t.Errorf("log is %q, want %q once", &log, tt.warning)
			}
		})
	}
}
