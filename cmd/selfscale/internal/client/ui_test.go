package client

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster/portforward/portforwardtest"
)

// startUI runs selfscale ui against an API that answers with what it was sent. It returns the address
// that the command prints, and the one with which it starts the browser.
func startUI(t *testing.T) (printed, opened string) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"user": "%s %s cookie=%s"}`, r.URL.Path, r.Header.Get("Authorization"), r.Header.Get("Cookie"))
	}))
	t.Cleanup(api.Close)
	cluster := portforwardtest.New(t, api)
	cluster.Audience = "self-scaling"
	var o cli.UIOptions
	o.Cluster.Kubeconfig = filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(o.Cluster.Kubeconfig, []byte(cluster.Kubeconfig("")), 0o600); err != nil {
		t.Fatal(err)
	}
	output, console := io.Pipe()
	browser, ended := make(chan string, 1), make(chan error, 1)
	go func() {
		defer console.Close()
		ended <- serveUI(t.Context(), o, cli.Console{Out: console}, clocktesting.NewFakePassiveClock(time.Now()), func(url string) error {
			browser <- url
			return nil
		})
	}()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Errorf("ui has ended with %v", err)
		}
	})
	line, err := bufio.NewReader(output).ReadString('\n')
	if err != nil {
		t.Fatalf("ui has printed no address: %v", err)
	}
	return regexp.MustCompile(`http://127\.0\.0\.1:\S+`).FindString(line), <-browser
}

func browse(t *testing.T, address string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Cookie", "of=another-program")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

func TestTheUIAddsTheCallersToken(t *testing.T) {
	printed, _ := startUI(t)
	if _, got := browse(t, printed+"v1/components"); got != `{"user": "/v1/components Bearer viewer cookie="}` {
		t.Errorf("the API has got %s, want the path, the viewer's token and no cookie", got)
	}
}

func TestTheUIServesOnlyWhoKnowsItsAddress(t *testing.T) {
	printed, opened := startUI(t)
	address, err := url.Parse(printed)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/", "/v1/status", "/other/v1/status"} {
		if code, body := browse(t, "http://"+address.Host+path); code != http.StatusNotFound || strings.Contains(body, address.Path) {
			t.Errorf("%s answers %d %s, want 404", path, code, body)
		}
	}
	if code, body := browse(t, opened); code != http.StatusOK || !strings.Contains(body, "/ Bearer viewer") || strings.Contains(opened, address.Path) {
		t.Errorf("the browser is started with %s, and gets %d %s; want the web UI by another link than %s", opened, code, body, printed)
	}
	if code, _ := browse(t, opened); code != http.StatusGone {
		t.Errorf("the browser's link answers %d the second time, want 410", code)
	}
}

func TestTheUIRenewsItsToken(t *testing.T) {
	clock, issued := clocktesting.NewFakePassiveClock(time.Now()), 0
	a := &authorizing{clock: clock, newToken: func(context.Context) (string, error) {
		issued++
		return fmt.Sprint("token-", issued), nil
	}}
	for _, step := range []struct {
		after time.Duration
		want  string
	}{{0, "token-1"}, {4 * time.Minute, "token-1"}, {4 * time.Minute, "token-2"}, {8 * time.Hour, "token-3"}} {
		clock.SetTime(clock.Now().Add(step.after))
		if got, err := a.currentToken(t.Context()); got != step.want || err != nil {
			t.Errorf("%s later, the token is %q (error %v), want %q", step.after, got, err, step.want)
		}
	}
}
