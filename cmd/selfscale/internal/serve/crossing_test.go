//go:build closedloop

package serve

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
)

var (
	crossings     = flag.Int("crossings", -1, "run the crossing of features with the seeds from 1 to this `number`")
	crossingSeeds = flag.String("crossing-seeds", "1,6,10,12,72,129,185,288", "`seeds` of the crossing of features, unless -crossings is given")
	crossingLog   = flag.Bool("crossing-log", false, "print the log of the controller among the steps of a crossing")
)

// The times of a crossing. The controller makes up for the run of 10:00, and has a regular one in the middle.
var crossingStart = time.Date(2026, 3, 10, 10, 7, 30, 0, time.UTC)

const (
	crossingLasts = 12 * time.Minute
	crossingTick  = 5 * time.Second
)

// crossing is one seed: selfscale serve as it ships, a fake cluster, and users who do things in random order.
type crossing struct {
	t      *testing.T
	random *rand.Rand
	// quietRandom is for the off-peak minimum, and lowerings counts the writes that go further below the user's value.
	quietRandom *rand.Rand
	lowerings   int
	cluster     *fakeCluster
	store       *artifact.Store
	server      *server // nil while the controller is down
	stop        func()
	backAt      time.Time // of a controller that is down

	// mu guards the model against the requests of the controller.
	mu sync.Mutex
	*model

	diaryMu sync.Mutex
	diary   []string
	faults  int
}

// Modes, defaults, promotion, ceilings, budgets, pauses, readOnly, events, restarts, refused requests and deleted
// objects meet in random order. A model of what the users have asked for judges each write to an autoscaler, each
// status, and what is left at the end. A seed fixes the steps, but not the order of the controller's goroutines.
func TestClosedLoopCrossesTheFeatures(t *testing.T) {
	command.Adopt(slog.New(slog.DiscardHandler))
	// One of these handlers sleeps until the time of the last error, and each bubble turns the clock back.
	handlers := utilruntime.ErrorHandlers
	utilruntime.ErrorHandlers = nil
	defer func() { utilruntime.ErrorHandlers = handlers }()
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	seeds, ran, lowerings := seedsToCross(t), 0, 0
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			ran++
			lowerings += cross(t, seed)
		})
	}
	t.Logf("minReplicas was lowered %d times in %d seeds", lowerings, ran)
	if ran >= 6 && lowerings == 0 {
		t.Error("no seed has lowered a minReplicas")
	}
	if ran == 0 {
		t.Fatal("no seed has run; check -crossings, -crossing-seeds and -run")
	}
}

func seedsToCross(t *testing.T) (seeds []uint64) {
	if *crossings >= 0 {
		for seed := range *crossings {
			seeds = append(seeds, uint64(seed+1))
		}
		return seeds
	}
	for text := range strings.SplitSeq(*crossingSeeds, ",") {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatalf("-crossing-seeds must be numbers such as 7,16, but is %q", *crossingSeeds)
		}
		seeds = append(seeds, seed)
	}
	return seeds
}

// cross runs a seed, and returns how often it has lowered a minReplicas.
func cross(t *testing.T, seed uint64) (lowerings int) {
	api, stopAPI := newAPIServer(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(crossingStart))
		x := &crossing{t: t, random: rand.New(rand.NewPCG(seed, 0)), quietRandom: rand.New(rand.NewPCG(seed, 1))}
		x.model = newModel(x.random)
		x.chooseOffPeak(x.quietRandom)
		x.cluster = newFakeCluster(x, api)
		x.store = storeWithHistory(t, x.workloads)
		defer func() {
			x.stopController()
			stopAPI()
			time.Sleep(5 * time.Minute) // client-go may still be waiting to repeat a request
			if t.Failed() || *crossingLog {
				t.Logf("to repeat it: make test-crossing SEEDS=%d\n%s", seed, strings.Join(x.diary, "\n"))
			}
		}()
		x.startController()
		x.pass(crossingTick) // in which it creates the policies
		for time.Since(crossingStart) < crossingLasts && !t.Failed() {
			x.step()
			x.pass(oneOf[time.Duration](x.random, 1, 1, 1, 2, 2, 4, 8, 20) * crossingTick)
		}
		if !t.Failed() {
			x.finish()
		}
		lowerings = x.lowerings
	})
	return lowerings
}

// pass lets time pass, and checks the cluster at each tick.
func (x *crossing) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end) && !x.t.Failed(); {
		sleepUntil(time.Now().Add(crossingTick))
		x.change(func() {
			x.checkAll()
			x.tidyUp()
			x.cluster.scale()
		})
		if x.server == nil && !time.Now().Before(x.backAt) {
			x.startController()
		}
	}
}

// change changes the cluster and the model together, while no request of the controller is under way.
func (x *crossing) change(f func()) {
	x.mu.Lock()
	x.update()
	f()
	x.update()
	x.mu.Unlock()
	synctest.Wait()
}

func (x *crossing) startController() {
	t := x.t
	x.change(func() {
		x.installed = x.next
		x.down = false
		x.note("the controller starts with readOnly %t and the defaults %s", x.installed.readOnly, x.installed.defaults())
	})
	log := slog.New(slog.DiscardHandler)
	if *crossingLog {
		log = slog.New(slog.NewTextHandler(x, nil))
	}
	o := cli.ServeOptions{WatchNamespaces: watchedNamespaces, Defaults: x.installed.defaults(), ReadOnly: x.installed.readOnly}
	// A request that waited for its limit under a mutex would stop the clock of the bubble.
	client, err := cluster.NewClient(&rest.Config{Host: "http://cluster.invalid", Transport: x.cluster, QPS: -1})
	check(x.t, err)
	w, err := clusterWorld(o, client, homeNamespace, log)
	check(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	tracer, err := tracing.Start(ctx, "selfscale", "test", log)
	check(t, err)
	s, err := newServer(o, w, x.store, tracer.Runs(), "test", log)
	check(t, err)
	var running sync.WaitGroup
	running.Go(func() { _ = s.controller.Run(ctx) }) // it only ends with ctx
	x.server = s
	x.stop = func() {
		cancel()
		running.Wait()
		s.close()
		check(t, tracer.Close())
	}
	synctest.Wait()
}

func (x *crossing) stopController() {
	if x.server != nil {
		x.stop()
		x.server = nil
	}
}

// note adds a line to what a failure prints.
func (x *crossing) note(format string, args ...any) {
	x.diaryMu.Lock()
	defer x.diaryMu.Unlock()
	x.diary = append(x.diary, time.Now().UTC().Format(time.TimeOnly)+" "+fmt.Sprintf(format, args...))
}

// Write takes the log of the controller.
func (x *crossing) Write(line []byte) (int, error) {
	_, text, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
	x.note("        %.400s", text)
	return len(line), nil
}

// fail reports a fault. The first ones tell most.
func (x *crossing) fail(format string, args ...any) {
	x.faults++
	if x.faults <= 3 {
		x.t.Errorf(format, args...)
		x.note("FAULT "+format, args...)
	}
}

// steadyUsage is the past of some workloads.
type steadyUsage []*workloadModel

func (all steadyUsage) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) (err error) {
	pods, request := int32(usualPods), 1.
	for at := from; at.Before(to); at = at.Add(step) {
		for _, w := range all {
			if w.offPeak == nil && to.Sub(at) > 26*time.Hour { // only an off-peak minimum needs several days
				continue
			}
			cpu := &schemas.Usage{Mean: usualCores, Max: usualCores, Count: 15}
			err = errors.Join(err, add(&schemas.Sample{Component: w.id(), Start: at, CPU: cpu, Replicas: &pods, CPURequest: &request}))
		}
	}
	return err
}

// storeWithHistory returns the store of an installation that has enough usage for a forecast, and yesterday's
// results of mode Shadow.
func storeWithHistory(t *testing.T, workloads []*workloadModel) *artifact.Store {
	store := artifact.New(membucket.New(nil), artifact.Options{})
	env := jobs.Env{Store: store, Log: slog.New(slog.DiscardHandler), Run: "history", Now: time.Now().UTC(), Version: "test"}
	check(t, collector.New(steadyUsage(workloads), collector.Options{Backfill: 74 * time.Hour})(t.Context(), env))
	yesterday := daily.Table{Day: crossingStart.Truncate(24*time.Hour).AddDate(0, 0, -1)}
	for _, w := range workloads {
		b := &daily.Balance{Shadow: true, Minutes: 1440, Matched: 1440, Alone: daily.Scaling{Short: 20, Hours: 96}, With: daily.Scaling{Short: 30, Hours: 100}}
		if w.floorsPay {
			b.With.Short = 0
		}
		yesterday.Of(w.id()).Balance = b
		if w.offPeak != nil { // with this margin, its load needs the usual pods
			chosen := schemas.Outcome{Quantile: .5, Target: .5, OffPeakMargin: 1.25, Hours: 700}
			yesterday.Of(w.id()).Choice = &schemas.Choice{Days: 7, Alone: schemas.Outcome{Target: .5, Hours: 1100}, Floor: chosen, Best: chosen, OffPeakMin: 3}
		}
	}
	check(t, daily.Write(t.Context(), store, "test", yesterday))
	return store
}
