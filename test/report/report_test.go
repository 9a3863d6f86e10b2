//go:build report

package report

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

var count = flag.Int("workloads", 25, "`number` of workloads")

// days are those that a report reads if it is not told otherwise.
const days = 14

// The limits are for the processor time of Prometheus and the report together: on a machine with
// nothing else to do, a report does not last longer than that.
func TestAReportOnTwoWeeksOfACluster(t *testing.T) {
	processor, memory, size := time.Minute, 512, int64(1e6)
	if *count > 25 {
		processor, memory, size = 20*time.Minute, 1024, 2e6 // two processors for ten minutes
	}
	begin := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -days)
	var workloads []*workload
	pods := 0
	for i := range *count {
		w := made(i, begin, days*minutesADay)
		workloads, pods = append(workloads, w), pods+len(w.pods)
	}
	blocks := t.TempDir()
	for day := range days + 1 { // on the last day there are only autoscalers
		writeBlock(t, blocks, begin, day, workloads)
	}
	t.Logf("%d workloads, which had %d pods in %d days", *count, pods, days)

	dir := t.TempDir()
	program := filepath.Join(dir, "selfscale")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "./cmd/selfscale")
	build.Dir = "../.."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	address, stop := prometheus(t, blocks)
	report := exec.CommandContext(t.Context(), program, "report", "--prometheus", address, "--out", filepath.Join(dir, "report.html"))
	report.Env = append(os.Environ(), "XDG_CACHE_HOME="+dir, "HOME="+dir, "KUBECONFIG="+filepath.Join(dir, "none"))
	var table, log bytes.Buffer
	report.Stdout, report.Stderr = &table, &log
	started := time.Now()
	if err := report.Start(); err != nil {
		t.Fatal(err)
	}
	peak := mostMemory(t, report.Process.Pid)
	if err := report.Wait(); err != nil {
		t.Fatalf("selfscale report: %v\n%s", err, &log)
	}
	took, server := time.Since(started), stop()
	used := report.ProcessState.UserTime() + report.ProcessState.SystemTime()
	page, err := os.Stat(filepath.Join(dir, "report.html"))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s, of which the report computed for %s and Prometheus for %s; %d MiB of memory; a page of %d kB\n%s",
		took.Round(time.Second), used.Round(time.Second), server.Round(time.Second), peak, page.Size()/1000, &table)
	if used+server > processor || peak > memory || page.Size() > size {
		t.Errorf("want at most %s of processor time, %d MiB, and a page of %d kB", processor, memory, size/1000)
	}
	if head := fmt.Sprintf("7 days of %d workloads", *count); !strings.HasPrefix(table.String(), head) || strings.Contains(table.String(), "not simulated") {
		t.Errorf("the report must begin with %q, and have a result for each workload", head)
	}
}

// mostMemory returns how many MiB a process has used at most, when it has ended. The kernel's record of an
// ended process cannot tell that: it counts what its parent used when it began.
func mostMemory(t *testing.T, pid int) (most int) {
	t.Helper()
	for {
		data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err != nil {
			t.Fatal(err)
		}
		_, rest, running := strings.Cut(string(data), "VmHWM:")
		if !running {
			return most
		}
		kB, err := strconv.Atoi(strings.Fields(rest)[0])
		if err != nil {
			t.Fatal(err)
		}
		most = max(most, kB>>10)
		time.Sleep(20 * time.Millisecond)
	}
}

// prometheus starts a server over blocks. Stop ends it, and returns its processor time.
func prometheus(t *testing.T, blocks string) (address string, stop func() time.Duration) {
	t.Helper()
	config := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(config, []byte("global: {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address = l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	server := exec.CommandContext(ctx, "prometheus", "--config.file="+config, "--storage.tsdb.path="+blocks, "--storage.tsdb.retention.time=1y", "--web.listen-address="+address, "--log.level=error")
	var said bytes.Buffer
	server.Stderr = &said
	if err := server.Start(); err != nil {
		t.Fatalf("%v: Debian's package prometheus has it", err)
	}
	stop = func() time.Duration {
		cancel()
		server.Wait()
		return server.ProcessState.UserTime() + server.ProcessState.SystemTime()
	}
	look := time.NewTicker(50 * time.Millisecond)
	defer look.Stop()
	for deadline := time.After(time.Minute); ; {
		select {
		case <-deadline:
			stop()
			t.Fatalf("prometheus is not ready after a minute:\n%s", &said)
		case <-look.C:
		}
		if answer, err := http.Get("http://" + address + "/-/ready"); err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				return "http://" + address, stop
			}
		}
	}
}
