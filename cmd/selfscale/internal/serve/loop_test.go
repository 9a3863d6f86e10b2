//go:build closedloop

package serve

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"log/slog"
	"math"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow/go/v15/parquet/compress"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file runs the controller and the pipelines of selfscale serve against simulated pods.

var (
	whole  = flag.Bool("whole", false, "run the controller and all pipelines in each test, which takes much longer")
	long   = flag.Bool("long", false, "also run the tests that are too slow for each commit")
	nights = flag.Bool("nights", false, "log each nightly choice and balance, without -whole")
)

const (
	day      = 24 * time.Hour
	dayLong  = 24 * 60 // minutes
	weekLong = 7 * dayLong
	request  = .25 // cores
	gib      = 1 << 30
)

// course is what the simulator, which knows the true load, says of each day of a workload.
type course []replay.Totals

func (c course) days(from, to int) (sum replay.Totals) {
	for _, d := range c[from:to] {
		sum.Add(d)
	}
	return sum
}

// observe returns the course of each workload of a cluster, which grows as the cluster runs.
func observe(c *sim.Cluster) map[schemas.ComponentID]course {
	out := map[schemas.ComponentID]course{}
	c.Observe(func(m *sim.Minute) {
		d := int(m.Start.Sub(demo.ReplayStart) / day)
		if d == len(out[m.Component]) {
			out[m.Component] = append(out[m.Component], replay.Totals{})
		}
		out[m.Component][d].Count(&m.Minute)
	})
	return out
}

// observeMisses returns the minutes in which each workload of a cluster misses its SLO, by day.
func observeMisses(c *sim.Cluster) map[schemas.ComponentID]map[int]int {
	out := map[schemas.ComponentID]map[int]int{}
	for _, id := range c.Components() {
		out[id] = map[int]int{}
	}
	c.Observe(func(m *sim.Minute) {
		if m.Missed {
			out[m.Component][int(m.Start.Sub(demo.ReplayStart)/day)]++
		}
	})
	return out
}

// trial is some workloads with self-scaling in mode Auto, and their twins under the HPA alone. The
// name of a service is its tuning.
type trial struct {
	days int
	// whole asks for the controller and all pipelines instead of [quick].
	whole bool
	// installed is the minute in which self-scaling is installed. It then reads the usage of the days before.
	installed int
	// change is called for both clusters before each minute. It may be nil.
	change func(c *sim.Cluster, minute int)
	// settings are those of each policy, besides its mode and its tuning.
	settings schemas.Settings

	quick       *quick // nil with whole
	twins       *sim.Cluster
	with, alone map[schemas.ComponentID]course

	missed, missedAlone map[schemas.ComponentID]map[int]int
}

// Parquet's library makes one encoder and one decoder for the process, at their first use. Their channels
// must not belong to the synctest bubble of one trial, or the next trial would crash.
func init() {
	zstd, err := compress.GetCodec(compress.Codecs.Zstd)
	if err != nil {
		panic(err)
	}
	zstd.Decode(nil, zstd.Encode(nil, []byte("first use")))
}

func (x *trial) run(t *testing.T, workloads []sim.Workload) {
	synctest.Test(t, func(t *testing.T) {
		cluster, err := demo.NewClusterOf(workloads, "")
		check(t, err)
		x.twins, err = sim.New(sim.Config{Start: demo.ReplayStart}, workloads)
		check(t, err)
		x.with, x.alone = observe(cluster.Source()), observe(x.twins)
		x.missed, x.missedAlone = observeMisses(cluster.Source()), observeMisses(x.twins)
		services := demo.Services{Cluster: cluster}
		policies, err := services.Policies(t.Context())
		check(t, err)
		for i := range policies {
			settings := x.settings
			settings.Mode, settings.Tuning = policies[i].Settings.Mode, &policies[i].Service
			policies[i].Settings = settings
		}
		check(t, services.Replace(t.Context(), policies))
		work := synctest.Wait // until the controller and its runs have done all that is due
		for minute := range x.days * dayLong {
			if minute == x.installed && (x.whole || *whole) {
				t.Cleanup(install(t, cluster))
			} else if minute == x.installed {
				x.quick = newQuick(t, cluster)
				work = x.quick.minute
			}
			if x.change != nil {
				x.change(cluster.Source(), minute)
				x.change(x.twins, minute)
			}
			work()
			check(t, errors.Join(cluster.Step(), x.twins.Step(cluster.Clock().Now())))
		}
		synctest.Wait()
	})
	for _, w := range workloads {
		x.judgeBudget(t, w.Component)
	}
}

// install starts what selfscale serve runs, without its listeners, and returns what stops it.
func install(t *testing.T, cluster *demo.Cluster) (stop func()) {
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
	return func() {
		cancel()
		s.close()
		check(t, errors.Join(tracer.Close(), store.Close()))
	}
}

// complaints fails a test for each line of a log.
type complaints struct{ t *testing.T }

func (c complaints) Write(line []byte) (int, error) {
	c.t.Errorf("%s", line)
	return len(line), nil
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// report returns what selfscale report says of the twin's days after the first week.
func (x *trial) report(t *testing.T, id schemas.ComponentID) *savings.Saving {
	usage, setup := x.twins.Measured(id, x.days*dayLong)
	policy := schemas.DefaultPolicy()
	x.twins.Workload(id).State(&policy)
	evidence := x.evidence(t, id, setup, &policy, usage)
	w, err := replay.Describe(setup, policy, usage)
	check(t, err)
	s, err := savings.Of(&savings.Workload{Workload: *w, Evidence: evidence, Replicas: replay.Trace{Start: usage.Start, Values: usage.Pods}, Live: true}, demo.ReplayStart.Add(7*day), x.twins.Now(), tuning.Balanced)
	check(t, err)
	return s
}

// cost returns the replica-hours of some days, in percent above those of the twin.
func (x *trial) cost(id schemas.ComponentID, from, to int) float64 {
	return above(x.with[id].days(from, to), x.alone[id].days(from, to))
}

func above(with, alone replay.Totals) float64 {
	return 100 * (with.ReplicaMinutes/alone.ReplicaMinutes - 1)
}

// bad returns the bad minutes of a week, counted from 0.
func (x *trial) bad(id schemas.ComponentID, week int) (with, alone int) {
	return x.with[id].days(7*week, 7*week+7).UnderProvisionedMinutes, x.alone[id].days(7*week, 7*week+7).UnderProvisionedMinutes
}

// shop returns three weeks of a load in cores: opening hours with a step at their start, noise, and
// about two bursts a day.
func shop(seed uint64) []float64 {
	random := rand.New(rand.NewPCG(seed, 7))
	load, noise, burstUntil := make([]float64, 3*weekLong), 0., 0
	for m := range load {
		load[m] = .7
		if open := float64(m%dayLong-8*60) / (14 * 60); 0 <= open && open < 1 {
			load[m] += 1 + 1.3*math.Sin(math.Pi*open)
		}
		if random.IntN(dayLong/2) == 0 {
			burstUntil = m + 8
		}
		if m < burstUntil {
			load[m] *= 1.6
		}
		noise = .8*noise + .03*random.NormFloat64()
		load[m] *= 1 + noise
	}
	return load
}

// deployment returns a workload with an HPA of 2 to 50 pods at 70 % of their capacity, which start in
// two minutes. The load is that of pods that serve their request.
func deployment(tuning, name string, load []float64, pods sim.Pods) sim.Workload {
	capacity := cmp.Or(pods.Capacity, 1)
	scaled := make([]float64, len(load))
	for i, v := range load {
		scaled[i] = v * capacity
	}
	return sim.Workload{Component: schemas.ComponentID{Service: tuning, Component: name}, Pods: pods, Workload: replay.Workload{
		Demand:   map[schemas.Resource]replay.Trace{schemas.CPU: {Start: demo.ReplayStart, Values: scaled}},
		Requests: schemas.Requests{schemas.CPU: request, schemas.Memory: gib}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7 * capacity},
		MinReplicas: 2, MaxReplicas: 50, StartUp: 2 * time.Minute,
	}}
}
