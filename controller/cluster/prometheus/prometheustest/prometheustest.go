// Package prometheustest runs a real Prometheus server for tests, over a history that they make
// up. It needs prometheus and promtool in the PATH, as make test-prometheus puts them there.
package prometheustest

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// Blocks returns a folder with the history that write writes in the OpenMetrics format.
func Blocks(t testing.TB, write func(*bufio.Writer)) string {
	t.Helper()
	dir := t.TempDir()
	text, blocks := filepath.Join(dir, "history.om"), filepath.Join(dir, "data")
	f, err := os.Create(text)
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriter(f)
	write(w)
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=168h", "-q", text, blocks).CombinedOutput(); err != nil {
		t.Fatalf("promtool: %v\n%s", err, out)
	}
	return blocks
}

// Start runs a server over a copy of blocks until the test ends, and returns its URL. A server
// that asks for a login is ready, too.
func Start(t testing.TB, blocks string, flags ...string) string {
	t.Helper()
	return start(t, "prometheus", blocks, flags...)
}

// Each runs a test with each Prometheus and each VictoriaMetrics in the PATH, over the result of
// [Blocks]. VictoriaMetrics gets the flags.
func Each(t *testing.T, blocks string, test func(t *testing.T, url string), flags ...string) {
	t.Helper()
	found := false
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		of := filepath.Base(filepath.Dir(filepath.Dir(dir)))
		if program, err := exec.LookPath(filepath.Join(dir, "prometheus")); err == nil {
			found = true
			t.Run("Prometheus of "+of, func(t *testing.T) { test(t, start(t, program, blocks)) })
		}
		if program, err := exec.LookPath(filepath.Join(dir, "victoria-metrics")); err == nil {
			t.Run("VictoriaMetrics of "+of, func(t *testing.T) { test(t, startVictoria(t, program, blocks, flags)) })
		}
	}
	if !found {
		t.Fatal("prometheus must be in the PATH, as make test-prometheus puts it there")
	}
}

func startVictoria(t testing.TB, program, blocks string, flags []string) string {
	t.Helper()
	url := serve(t, program, "-httpListenAddr=", append([]string{"-storageDataPath=" + t.TempDir(), "-memory.allowedBytes=300MB", "-search.disableCache"}, flags...))
	text, err := os.ReadFile(filepath.Join(filepath.Dir(blocks), "history.om"))
	if err != nil {
		t.Fatal(err)
	}
	post := func(path string, body []byte) {
		answer, err := http.Post(url+path, "text/plain", bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		said, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode >= 300 {
			t.Fatalf("%s: %s, %v: %s", path, answer.Status, err, said)
		}
	}
	post("/api/v1/import/prometheus", bytes.ReplaceAll(text, []byte("\n"), []byte("000\n"))) // in milliseconds
	post("/internal/force_flush", nil)
	return url
}

func start(t testing.TB, program, blocks string, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	data, config := filepath.Join(dir, "data"), filepath.Join(dir, "prometheus.yml")
	if err := os.CopyFS(data, os.DirFS(blocks)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(config, []byte("global: {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return serve(t, program, "--web.listen-address=", append([]string{
		"--config.file=" + config, "--storage.tsdb.path=" + data, "--storage.tsdb.retention.time=1y", "--log.level=error",
	}, flags...))
}

// serve runs a server until the test ends, and returns its URL. Listen is the flag for its address.
func serve(t testing.TB, program, listen string, flags []string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, program, append(flags, listen+address)...)
	var said bytes.Buffer
	cmd.Stderr = &said
	if err := cmd.Start(); err != nil {
		cancel()
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() { cancel(); <-ended })
	look := time.NewTicker(50 * time.Millisecond)
	defer look.Stop()
	for deadline := time.After(time.Minute); ; {
		select {
		case err := <-ended:
			ended <- err
			t.Fatalf("prometheus ended: %v\n%s", err, &said)
		case <-deadline:
			t.Fatal("prometheus is not ready after a minute")
		case <-look.C:
		}
		if answer, err := http.Get("http://" + address + "/-/ready"); err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK || answer.StatusCode == http.StatusUnauthorized {
				return "http://" + address
			}
		}
	}
}
