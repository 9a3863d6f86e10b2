//go:build closedloop

package serve

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
)

var explained = flag.Int("explained", 1, "number of seeds whose explanations are checked in each minute")

// recording carries requests to a handler that answers at once.
type recording struct{ http.Handler }

func (h recording) RoundTrip(q *http.Request) (*http.Response, error) {
	answer := httptest.NewRecorder()
	q = q.Clone(q.Context())
	q.Body = cmp.Or[io.ReadCloser](q.Body, http.NoBody)
	h.ServeHTTP(answer, q)
	return answer.Result(), nil
}

// explaining is an installation whose explanations are compared with its simulated autoscalers.
type explaining struct {
	t    *testing.T
	api  *client.Client
	pods *sim.Cluster
	// seen counts the winners by their source, and the citations by their kind.
	seen map[string]int
}

// In each minute, the winner of an explanation is the minReplicas of the autoscaler, and each number that
// it cites is the one that the history or the forecast gives.
func TestClosedLoopExplainsEachFloor(t *testing.T) {
	recorded, err := demo.Workloads()
	check(t, err)
	seen := map[string]int{}
	for seed := range *explained {
		var all []sim.Workload
		for i := range 4 {
			w, _ := mixture(4*seed+i, recorded)
			all = append(all, w)
		}
		synctest.Test(t, func(t *testing.T) { explainMorning(t, uint64(seed), all, seen) })
	}
	t.Logf("FIGURE the winners and citations of %d seeds: %v", *explained, seen)
	for _, kind := range []string{wire.OwnMinimum, wire.ForecastFloor, wire.RealTimeFloor, wire.EventFloor, "cites a forecast", "cites a usage"} {
		if seen[kind] == 0 {
			t.Errorf("no explanation has %q, so the comparison shows little", kind)
		}
	}
}

// explainMorning runs from an hour before the first nightly tuning until some hours after it.
func explainMorning(t *testing.T, seed uint64, all []sim.Workload, seen map[string]int) {
	cluster, err := demo.NewClusterOf(all, "")
	check(t, err)
	for range installedAt {
		check(t, cluster.Step())
	}
	ctx, cancel := context.WithCancel(t.Context())
	log := slog.New(slog.NewTextHandler(complaints{t}, &slog.HandlerOptions{Level: slog.LevelError}))
	w, err := simulatedWorld(cluster)
	check(t, err)
	store, err := openStore(ctx, cli.ServeOptions{}, w.clock, log)
	check(t, err)
	tracer, err := tracing.Start(ctx, "selfscale", "test", log)
	check(t, err)
	s, err := newServer(cli.ServeOptions{}, w, store, tracer.Runs(), "test", log)
	check(t, err)
	check(t, s.begin(ctx))
	go s.controller.Run(ctx)
	defer func() {
		cancel()
		s.close()
		check(t, tracer.Close())
		check(t, store.Close())
	}()
	api, err := client.New("http://localhost", client.Options{Transport: recording{s.api}})
	check(t, err)
	x := explaining{t: t, api: api, pods: cluster.Source(), seen: seen}
	r := rand.New(rand.NewPCG(seed, 49))
	for minute := range 5 * 60 {
		synctest.Wait()
		check(t, s.api.Refresh(ctx))
		for _, w := range all {
			x.compare(w.Component)
		}
		if minute%30 == 29 {
			x.meddle(r, oneOf(r, all...).Component, minute)
			synctest.Wait()
		}
		check(t, cluster.Step())
	}
}

// meddle does what users do: an event, a pause, or another setting.
func (x *explaining) meddle(r *rand.Rand, id schemas.ComponentID, minute int) {
	ctx := x.t.Context()
	var err error
	switch turn := minute / 30; turn % 5 {
	case 2:
		spec := schemas.EventSpec{Duration: schemas.Duration(20 * time.Minute), Replicas: oneOf[int32](r, 6, 12, 25), IncludeShadow: r.IntN(2) == 0}
		_, err = x.api.CreateScalingEvent(ctx, "", wire.NewScalingEvent{Name: fmt.Sprint("sale-", turn), Spec: spec})
	case 3, 4:
		_, err = x.api.Pause(ctx, "", "", turn%5 == 3 && r.IntN(2) == 0)
	default:
		patch := oneOf(r, map[string]any{"mode": "Shadow"}, map[string]any{"mode": "Off"}, map[string]any{"maxReplicas": 6}, map[string]any{"minReplicas": 5}, map[string]any{"budget": 5}, map[string]any{"offPeakMinReplicas": 1})
		_, err = x.api.SetComponent(ctx, wire.NewComponentID(id), patch)
	}
	check(x.t, err)
}

var (
	citedForecast = regexp.MustCompile(`expects a (mean|peak) CPU usage of (\S+ cores?) around (\d\d:\d\d)`)
	citedUsage    = regexp.MustCompile(`quarter hour from (\d\d:\d\d) UTC, CPU usage had a mean of (\S+ cores?) and a peak of (\S+ cores?)`)
	anyCores      = regexp.MustCompile(`usage (of|was) \S+ core`)
)

func (x *explaining) compare(id schemas.ComponentID) {
	c, err := x.api.Component(x.t.Context(), wire.NewComponentID(id))
	check(x.t, err)
	has, _, err := x.pods.Bounds(id)
	check(x.t, err)
	winners := slices.DeleteFunc(slices.Clone(c.Floors), func(f wire.FloorSource) bool { return !f.Wins })
	if len(winners) != 1 || *winners[0].Replicas != has || winners[0].Source == wire.OtherWriter {
		x.t.Fatalf("at %s, %s has a minReplicas of %d, and the explanation %s", x.pods.Now(), id, has, asJSON(c.Floors))
	}
	x.seen[winners[0].Source]++
	for _, f := range c.Floors {
		forecast, usage := citedForecast.FindStringSubmatch(f.Why), citedUsage.FindStringSubmatch(f.Why)
		switch {
		case forecast != nil:
			x.compareForecast(c, schemas.Statistic(forecast[1]), forecast[2], forecast[3])
		case usage != nil:
			x.compareUsage(c, usage[1], usage[2], usage[3])
		case anyCores.MatchString(f.Why):
			x.t.Errorf("%s cites a number that nothing else shows: %s", id, f.Why)
		}
	}
}

// compareForecast reads the forecast as selfscale forecast does.
func (x *explaining) compareForecast(c *wire.Component, statistic schemas.Statistic, cited, clock string) {
	sent, err := x.api.Forecast(x.t.Context(), c.ID, schemas.CPU)
	check(x.t, err)
	f := schemas.Forecast{Origin: sent.Origin, Step: schemas.DefaultStep, Levels: sent.Levels, Values: slices.Concat(sent.Values...), Peaks: slices.Concat(sent.Peaks...)}
	step := 0
	for f.Time(step).Format("15:04") != clock {
		step++
	}
	want := f.At(step, .5)
	if statistic == schemas.Peak {
		want = f.PeakAt(step, c.Decision.Policy.Quantile/100)
	}
	x.seen["cites a forecast"]++
	var cores float64
	_, err = fmt.Sscan(cited, &cores)
	check(x.t, err)
	if math.Abs(cores-want) > want/1000 { // the last of four digits may differ
		x.t.Errorf("%v cites a %s of %s at %s, where the forecast has %g", c.ID, statistic, cited, clock, want)
	}
}

// compareUsage wants the newest bucket of the history.
func (x *explaining) compareUsage(c *wire.Component, clock, mean, peak string) {
	now := x.pods.Now()
	history, err := x.api.History(x.t.Context(), c.ID, now.Add(-time.Hour), now)
	check(x.t, err)
	b := history.Buckets[len(history.Buckets)-1]
	x.seen["cites a usage"]++
	if b.Start.Format("15:04") != clock || replicas.Quantity(schemas.CPU, b.CPU.Mean) != mean || replicas.Quantity(schemas.CPU, b.CPU.Max) != peak {
		x.t.Errorf("%v cites %s and %s from %s, where the history ends with %s", c.ID, mean, peak, clock, asJSON(b))
	}
}
