//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// hostIP is this machine, as the pods of the test cluster reach it.
const hostIP = "10.199.0.2"

// prometheus starts a Prometheus server that knows what the components of the
// service shop use, as kubelets and kube-state-metrics report it by default, and
// returns its URL. It ends with the test.
func (r *release) prometheus(t *testing.T, days int, all ...series) string {
	t.Helper()
	end := time.Now().Truncate(time.Minute)
	// Runs that begin later must find usage, too.
	return startPrometheus(t, r.history(t, requestCores, end.AddDate(0, 0, -days), end.Add(2*time.Hour), all...), "global: {}\n")
}

// history returns the blocks of a Prometheus with the usage of pods that request some cores.
func (r *release) history(t *testing.T, request float64, from, to time.Time, all ...series) string {
	t.Helper()
	dir := t.TempDir()
	text := filepath.Join(dir, "history.om")
	if err := writeOpenMetrics(text, r.namespace, request, from, to, all); err != nil {
		t.Fatal(err)
	}
	blocks := filepath.Join(dir, "blocks")
	if out, err := exec.CommandContext(t.Context(), debian("promtool"), "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=168h", "-q", text, blocks).CombinedOutput(); err != nil {
		t.Fatalf("promtool: %v\n%s", err, out)
	}
	return blocks
}

// startPrometheus starts a Prometheus server over a folder and returns its URL. It ends
// with the test.
func startPrometheus(t *testing.T, blocks, configuration string) string {
	t.Helper()
	dir := t.TempDir()
	config := filepath.Join(dir, "prometheus.yml")
	if err := os.WriteFile(config, []byte(configuration), 0o600); err != nil {
		t.Fatal(err)
	}
	free, err := net.Listen("tcp", hostIP+":0")
	if err != nil {
		t.Fatal(err)
	}
	address := free.Addr().String()
	free.Close()
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	server := exec.CommandContext(context.WithoutCancel(t.Context()), debian("prometheus"), "--config.file="+config, "--storage.tsdb.path="+blocks,
		"--storage.tsdb.retention.time=1y", "--web.listen-address="+address)
	server.Stdout, server.Stderr = log, log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
		log.Close()
		if t.Failed() {
			said, _ := os.ReadFile(log.Name())
			t.Logf("Prometheus said:\n%s", said)
		}
	})
	eventually(t, "Prometheus is ready", time.Minute, func() error {
		answer, err := http.Get("http://" + address + "/-/ready")
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return fmt.Errorf("answer is %s", answer.Status)
		}
		return nil
	})
	return "http://" + address
}

// debian returns the path of a program of Debian's package prometheus, which the
// test cluster keeps beside its own.
func debian(program string) string {
	cache, err := os.UserCacheDir()
	if err == nil {
		path := filepath.Join(cache, "self-scaling", "bin", "prometheus-debian", "usr", "bin", program)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return program
}

// writeOpenMetrics writes one pod for each component, whose Deployment has its name, scraped
// once a minute.
func writeOpenMetrics(path, namespace string, request float64, from, to time.Time, all []series) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	w := bufio.NewWriter(f)
	family := func(name, kind, labels string, value func(s series) func(time.Time) float64) {
		fmt.Fprintf(w, "# TYPE %s %s\n", name, kind)
		for _, s := range all {
			at := value(s)
			for x := from; !x.After(to); x = x.Add(time.Minute) {
				fmt.Fprintf(w, "%s{namespace=%q,%s} %g %d\n", name, namespace, strings.ReplaceAll(labels, "NAME", s.component), at(x), x.Unix())
			}
		}
	}
	constant := func(v float64) func(series) func(time.Time) float64 {
		return func(series) func(time.Time) float64 { return func(time.Time) float64 { return v } }
	}
	family("container_cpu_usage_seconds_total", "unknown", `pod="NAME-0",container="load"`, func(s series) func(time.Time) float64 {
		total := 0.0
		return func(at time.Time) float64 {
			total += 60 * s.cores(at)
			return total
		}
	})
	family("container_memory_working_set_bytes", "gauge", `pod="NAME-0",container="load"`, constant(8<<20))
	family("kube_pod_owner", "gauge", `pod="NAME-0",owner_kind="ReplicaSet",owner_name="NAME-1",owner_is_controller="true"`, constant(1))
	family("kube_replicaset_owner", "gauge", `replicaset="NAME-1",owner_kind="Deployment",owner_name="NAME",owner_is_controller="true"`, constant(1))
	family("kube_pod_status_ready", "gauge", `pod="NAME-0",condition="true"`, constant(1))
	family("kube_pod_status_phase", "gauge", `pod="NAME-0",phase="Running"`, constant(1))
	family("kube_pod_container_info", "gauge", `pod="NAME-0",container="load"`, constant(1))
	family("kube_pod_container_resource_requests", "gauge", `pod="NAME-0",container="load",resource="cpu"`, constant(request))
	fmt.Fprintln(w, "# EOF")
	if err := w.Flush(); err != nil {
		return err
	}
	return f.Close()
}
