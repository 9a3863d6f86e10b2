package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/self-scaling/self-scaling/cmd/internal/scripttest"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/test/programlog"
)

// The test binary is the program: scripts run it as collector.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"collector": main})
}

func TestScripts(t *testing.T) { scripttest.RunWithCluster(t) }

// A Prometheus server for which everything is 2 all the time. What is asked of a
// real one: controller/cluster/prometheus.
func TestPrometheusFillsTheTable(t *testing.T) {
	var scoped atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.FormValue("query"), `namespace=~"shop"`) {
			scoped.Add(1)
		}
		if strings.HasSuffix(r.URL.Path, "/query") {
			fmt.Fprint(w, `{"status":"success","data":{"resultType":"vector","result":[]}}`)
			return
		}
		if strings.Contains(r.FormValue("query"), "kube_pod_deletion") {
			fmt.Fprint(w, `{"status":"success","data":{"resultType":"matrix","result":[]}}`)
			return
		}
		number := func(name string) int64 {
			f, err := strconv.ParseFloat(r.FormValue(name), 64)
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			return int64(f)
		}
		var values []string
		for at := number("start"); at <= number("end"); at += max(1, number("step")) {
			values = append(values, fmt.Sprintf(`[%d,"2"]`, at))
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"matrix","result":[{"metric":{"namespace":"shop","pod":"a","container":"a","owner_kind":"Deployment","owner_name":"web"},"values":[%s]}]}}`, strings.Join(values, ","))
	}))
	defer server.Close()
	cluster := clustertest.New(t, clustertest.Kinds()...)
	cluster.Load("kubectl", `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {selector: {matchLabels: {app: shop}}, template: {metadata: {labels: {app: shop, tier: web}}}}
`)
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(kubeconfig, []byte(cluster.Kubeconfig()), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", kubeconfig)
	store := "file://" + t.TempDir()
	for _, tt := range []struct {
		run, now, backfill string
		rows               string
	}{
		{"first", "2026-03-09T12:07:00Z", "48h", "rows=192 added=192"},
		{"next", "2026-03-09T12:15:00Z", "0", "rows=193 added=1"},
		{"after an hour", "2026-03-09T13:15:00Z", "0", "rows=197 added=4"},
	} {
		t.Run(tt.run, func(t *testing.T) {
			var stderr programlog.Buffer // libraries may go on logging to it
			args := []string{"-store", store, "-run", strings.ReplaceAll(tt.run, " ", "-"), "-prometheus", server.URL, "-backfill", tt.backfill, "-now", tt.now,
				"-watch-namespaces", "shop,bank", "-labels", "app=tier"}
			if code := program().Run(t.Context(), args, io.Discard, &stderr); code != 0 {
				t.Fatalf("exit code %d: %s", code, stderr.String())
			}
			if !strings.Contains(stderr.String(), tt.rows) {
				t.Errorf("log %s, want %s in it", stderr.String(), tt.rows)
			}
		})
	}
	if scoped.Load() == 0 {
		t.Error("the namespaces never were in a query")
	}
}
