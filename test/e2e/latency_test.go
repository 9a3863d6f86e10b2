//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
)

// vegeta sends requests at a fixed rate, whether or not the earlier ones are answered.
const vegeta = "github.com/tsenart/vegeta/v12@v12.13.0"

// Three HTTP servers get a steep rise of real requests, each at the time at which it came on the
// days before. Each has a twin with the same requests under its HPA alone. The pods have a CPU limit
// at their request, a fixed heap, and need half a minute to start. The policy is the default one.
//
// What is compressed: the HPA looks every 5 s instead of 15, which helps the twins, and decisions
// are made every two minutes.
func TestLatency(t *testing.T) {
	c := newCluster(t)
	if !c.own {
		t.Skip("needs services that this machine reaches: make cluster")
	}
	const (
		quiet      = 6     // requests a second
		perRequest = .0027 // cores for one request a second, the server's own work included
		lasts      = 4 * time.Minute
	)
	install := exec.CommandContext(t.Context(), "go", "install", vegeta)
	generator := filepath.Join(t.TempDir(), "vegeta")
	install.Env = append(os.Environ(), "GOBIN="+filepath.Dir(generator))
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("go install: %v\n%s", err, out)
	}
	r, first := newRelease(t, c), time.Now().UTC().Add(8*time.Minute).Truncate(time.Minute)
	var servers []*served
	var workloads []workload
	var past []series
	for i, busy := range []int{30, 36, 42} {
		rise := first.Add(time.Duration(i) * 2 * time.Minute)
		for _, x := range [][2]string{{"web", ""}, {"twin", `mode: "Off"`}} {
			name := fmt.Sprint(x[0], i+1)
			servers = append(servers, &served{name: name, rise: rise, busy: busy})
			workloads = append(workloads, workload{name: name, policy: x[1], cpu: "50m", cpuLimit: "50m", memory: "40Mi", hpas: 1, load: "-base=0 -peak=0 -start=30s -work=2ms -heap=28"})
			past = append(past, series{"shop", name, func(at time.Time) float64 {
				if (at.Sub(rise)%(24*time.Hour)+24*time.Hour)%(24*time.Hour) < 35*time.Minute {
					return float64(busy) * perRequest
				}
				return quiet * perRequest
			}})
		}
	}
	r.deploy(t, workloads...)
	url := r.prometheus(t, 5, past...)
	r.install(t, "prometheus.url="+url, "backfill=120h", "controller.replicas=1", "api.enabled=false", "training.onDemand=false",
		"schedules.train.suspend=true", "schedules.cycle.cron={*/2 * * * *}")
	for _, s := range servers {
		r.kubectl(t, "", "expose", "deployment", s.name, "--name="+s.name+"-http", "--port=8080", "--namespace="+r.namespace)
		s.url = "http://" + r.get(t, "service/"+s.name+"-http", "{.spec.clusterIP}") + ":8080/work"
	}
	if time.Until(first) < 2*time.Minute {
		t.Fatal("the set-up has taken until the first rise: the machine is too busy to measure")
	}

	load, ctx := errgroup.WithContext(t.Context())
	for _, s := range servers {
		load.Go(func() error {
			select {
			case <-ctx.Done():
			case <-time.After(time.Until(s.rise.Add(-time.Minute))):
			}
			if err := s.send(ctx, generator, quiet, time.Minute); err != nil {
				return err
			}
			return s.send(ctx, generator, s.busy, lasts)
		})
	}
	for counted := time.Now(); counted.Before(servers[len(servers)-1].rise.Add(lasts)) && ctx.Err() == nil; {
		time.Sleep(10 * time.Second)
		now, pods := time.Now(), strings.Fields(r.get(t, "deployments", `{range .items[*]}{.metadata.name} {.spec.replicas} {end}`))
		for _, s := range servers {
			if n, err := strconv.Atoi(pods[slices.Index(pods, s.name)+1]); err == nil && counted.Before(s.rise.Add(lasts)) {
				s.podMinutes += float64(n) * now.Sub(counted).Minutes()
			}
		}
		counted = now
	}
	if err := load.Wait(); err != nil {
		t.Fatal(err)
	}
	sums := [2]served{{name: "with self-scaling"}, {name: "the HPA alone"}}
	for i, s := range servers {
		t.Logf("FIGURE %s", s)
		sum := &sums[i%2]
		sum.latencies, sum.bad, sum.podMinutes = append(sum.latencies, s.latencies...), sum.bad+s.bad, sum.podMinutes+s.podMinutes
	}
	t.Logf("FIGURE %s", &sums[0])
	t.Logf("FIGURE %s", &sums[1])
	if sums[1].bad == 0 || 5*sums[0].bad > sums[1].bad {
		t.Errorf("%d requests are slow or fail, want at most a fifth of the twins' %d", sums[0].bad, sums[1].bad)
	}
}

// served is a server with what its requests came to.
type served struct {
	name, url  string
	rise       time.Time
	busy       int // requests a second after the rise
	latencies  []time.Duration
	bad        int // requests that fail, or take over half a second
	podMinutes float64
}

// send sends requests, each over a new connection so that new pods get their part.
func (s *served) send(ctx context.Context, generator string, rate int, long time.Duration) error {
	data := []byte("GET " + s.url + "\n")
	for _, args := range [][]string{{"attack", "-keepalive=false", "-timeout=2s", fmt.Sprint("-rate=", rate), "-duration=" + long.String()}, {"encode"}} {
		cmd := exec.CommandContext(ctx, generator, args...)
		cmd.Stdin, cmd.Env = bytes.NewReader(data), []string{"NO_PROXY=*"}
		var err error
		if data, err = cmd.Output(); err != nil {
			return fmt.Errorf("vegeta %s for %s: %w", args[0], s.name, err)
		}
	}
	for line := range bytes.Lines(data) {
		var answer struct {
			Code    int
			Latency time.Duration
		}
		if err := json.Unmarshal(line, &answer); err != nil {
			return err
		}
		if s.latencies = append(s.latencies, answer.Latency); answer.Code != http.StatusOK || answer.Latency > time.Second/2 {
			s.bad++
		}
	}
	return nil
}

func (s *served) String() string {
	sorted := slices.Sorted(slices.Values(s.latencies))
	return fmt.Sprintf("%s: %.2f %% of %d requests are slow or fail, p99 %s, %.0f pod-minutes since the installation",
		s.name, 100*float64(s.bad)/float64(len(sorted)), len(sorted), sorted[len(sorted)*99/100].Round(time.Millisecond), s.podMinutes)
}
