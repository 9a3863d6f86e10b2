//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// startRedis runs a Redis on the network of the cluster until the test ends, and returns its address.
func startRedis(t *testing.T) string {
	free, err := net.Listen("tcp", hostIP+":0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	server := exec.CommandContext(t.Context(), "redis-server", "--bind", hostIP, "--port", fmt.Sprint(free.Addr().(*net.TCPAddr).Port), "--protected-mode", "no", "--save", "", "--dir", t.TempDir())
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	return free.Addr().String()
}

// sender gives the same work to the workloads of TestQueues and to their twins.
type sender struct {
	t     *testing.T
	redis net.Conn
	busy  sync.WaitGroup

	mu     sync.Mutex
	pods   map[string][]string // the addresses of each model's Ready pods
	open   map[string]int      // the requests of each of these
	tokens map[string][]time.Duration
}

func newSender(t *testing.T, redis string) *sender {
	c, err := net.Dial("tcp", redis)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	fmt.Fprint(c, "CLIENT REPLY OFF\r\n")
	return &sender{t: t, redis: c, open: map[string]int{}, tokens: map[string][]time.Duration{}}
}

// discover finds the pods of the models, and names them in a file for Prometheus.
func (s *sender) discover(r *release, file string) {
	pods, targets := map[string][]string{}, []string{}
	for _, name := range []string{"llama", "llama-twin"} {
		found, err := r.run(s.t.Context(), "", "kubectl", "get", "endpointslices", "--selector=kubernetes.io/service-name="+name, "--namespace="+r.namespace,
			"--output=jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].addresses[0]}")
		if err != nil {
			s.t.Log(err)
			return
		}
		for _, ip := range strings.Fields(found) {
			pods[name], targets = append(pods[name], ip+":8080"), append(targets, `"`+ip+`:8080"`)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pods = pods
	if err := os.WriteFile(file, fmt.Appendf(nil, `[{"targets": [%s], "labels": {"namespace": %q}}]`, strings.Join(targets, ","), r.namespace), 0o600); err != nil {
		s.t.Error(err)
	}
}

// send adds an item to each list, and asks the least busy pod of each model.
func (s *sender) send() {
	s.mu.Lock()
	defer s.mu.Unlock()
	began := time.Now()
	fmt.Fprintf(s.redis, "RPUSH mail %d\r\nRPUSH mail-twin %[1]d\r\n", began.UnixMilli())
	for name, pods := range s.pods {
		pod := slices.MinFunc(pods, func(a, b string) int { return s.open[a] - s.open[b] })
		s.open[pod]++
		s.busy.Go(func() {
			client := http.Client{Timeout: 5 * time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}
			took := client.Timeout // for a failure, too
			question := fmt.Sprintf(`{"model": %q, "prompt": "hello", "max_tokens": 5, "ignore_eos": true, "stream": true}`, name)
			if answer, err := client.Post("http://"+pod+"/v1/completions", "application/json", strings.NewReader(question)); err == nil {
				if line, _ := bufio.NewReader(answer.Body).ReadString('\n'); answer.StatusCode == http.StatusOK && strings.HasPrefix(line, "data:") {
					took = time.Since(began)
				}
				io.Copy(io.Discard, answer.Body)
				answer.Body.Close()
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			s.open[pod]--
			s.tokens[name] = append(s.tokens[name], took)
		})
	}
}

// firstToken returns the 0.95 quantile of the time to the first token of a model.
func (s *sender) firstToken(name string) time.Duration {
	if slices.Sort(s.tokens[name]); len(s.tokens[name]) == 0 {
		s.t.Fatalf("%s was never asked", name)
	}
	return s.tokens[name][len(s.tokens[name])*95/100].Round(time.Millisecond)
}

// longestWait returns the longest time for which an item has waited in a list.
func (s *sender) longestWait(list string) time.Duration {
	out, err := exec.CommandContext(s.t.Context(), "redis-cli", "-u", "redis://"+s.redis.RemoteAddr().String(), "SORT", list+"-waits", "DESC", "LIMIT", "0", "1").Output()
	longest, unread := time.ParseDuration(strings.TrimSpace(string(out)) + "ms")
	if err != nil || unread != nil {
		s.t.Fatal(list, err, unread)
	}
	return longest
}
