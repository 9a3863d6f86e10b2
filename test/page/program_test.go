//go:build page

package page

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func freeAddress() string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	return l.Addr().String()
}

// daemon runs a program until the test ends. If the test fails, the end of the log is shown.
func daemon(t *testing.T, program string, args ...string) {
	dir := t.TempDir()
	cmd, log := exec.CommandContext(t.Context(), program, args...), must(os.Create(filepath.Join(dir, "log")))
	cmd.Stdout, cmd.Stderr, cmd.Env = log, log, append(os.Environ(), "TMPDIR="+dir)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		if log.Close(); t.Failed() {
			text := must(os.ReadFile(log.Name()))
			t.Logf("%s:\n%s", program, text[max(0, len(text)-2000):])
		}
	})
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(3 * patience); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%s: not within %s", what, 3*patience)
		}
	}
}

// serve builds selfscale and runs its server. Of the result, only url and ask work.
func serve(t *testing.T, address string, args ...string) *world {
	program := filepath.Join(t.TempDir(), "selfscale")
	if out, err := exec.Command("go", "-C", "../..", "build", "-o", program, "./cmd/selfscale").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	daemon(t, program, append([]string{"serve", "--listen", address}, args...)...)
	w := &world{t: t, url: "http://" + address + "/"}
	eventually(t, "the server is ready", func() bool {
		answer, err := http.Get(w.url + "readyz")
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	})
	return w
}

func read[T any](w *world, path string) (v T) {
	w.t.Helper()
	if status, body := w.ask("GET", path, "", nil); status != http.StatusOK || json.Unmarshal([]byte(body), &v) != nil {
		w.t.Fatalf("GET %s: %d %s", path, status, body)
	}
	return v
}

func (w *world) patch(path, body string) {
	w.t.Helper()
	if status, answer := w.ask("PATCH", path, body, http.Header{"Content-Type": {"application/merge-patch+json"}, "If-Match": {"*"}}); status != http.StatusOK {
		w.t.Fatalf("PATCH %s: %d %s", path, status, answer)
	}
}
