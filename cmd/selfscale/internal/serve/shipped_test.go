//go:build closedloop

package serve

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/schemas"
)

// hpaValues are what self-scaling has set in an HPA. A target or a window of 0 is the user's.
type hpaValues struct {
	floor  int32
	target float64
	window int32
}

// morning runs the controller and all pipelines for one workload, from an hour before the first nightly
// tuning until a minute. Its clock moves by the second, so the controller's tasks have their true order.
type morning struct {
	workload sim.Workload
	until    int
	// settings are those of the simulated policy, besides its mode and its tuning.
	settings schemas.Settings
	// change is called before each minute. It may be nil.
	change func(c *sim.Cluster, minute int)
}

// outcome is what a [morning] has shown.
type outcome struct {
	values  map[int]hpaValues // by minute
	totals  replay.Totals     // since midnight
	notices []string
}

const installedAt = weekLong - 60

// run runs the morning on the simulated cluster or, if shipped is true, through a [mirror].
func (x morning) run(t *testing.T, shipped bool) (out outcome) {
	api, stopAPI := newAPIServer(t)
	x.workload.Component.Namespace = "default"
	id := x.workload.Component
	synctest.Test(t, func(t *testing.T) {
		defer stopAPI()
		cluster, err := demo.NewClusterOf([]sim.Workload{x.workload}, "")
		check(t, err)
		services, pods := demo.Services{Cluster: cluster}, cluster.Source()
		policies, err := services.Policies(t.Context())
		check(t, err)
		x.settings.Mode = policies[0].Settings.Mode
		policies[0].Settings = x.settings
		policies[0].Settings.Tuning = &id.Service
		check(t, services.Replace(t.Context(), policies))
		days := observe(pods)
		for range installedAt {
			check(t, cluster.Step())
		}
		time.Sleep(time.Until(pods.Now()))

		log := slog.New(slog.NewTextHandler(complaints{t}, &slog.HandlerOptions{Level: slog.LevelError}))
		w, err := simulatedWorld(cluster)
		check(t, err)
		var mu sync.Mutex
		measured := make(chan struct{}, 1)
		w.clock, w.run = clock.RealClock{}, nil
		w.notify = func(n controller.Notice) {
			mu.Lock()
			defer mu.Unlock()
			out.notices = append(out.notices, n.Reason)
		}
		configure(w, func(c *controller.Config) {
			c.Measured = cmp.Or[<-chan struct{}](c.Measured, measured)
		})
		read, apply := func() { measured <- struct{}{} }, func(time.Duration) {}
		if shipped {
			m := newMirror(t, api, w, pods, log)
			read, apply = m.read, m.apply
		}
		defer start(t, w, log)()

		out.values = map[int]hpaValues{}
		for minute := installedAt; minute < x.until; minute++ {
			if x.change != nil {
				x.change(pods, minute)
			}
			sleepUntil(pods.Now().Add(10 * time.Second)) // runs and planned floors are due at the full minute
			apply(0)
			least, _, err := pods.Bounds(id)
			_, setup := pods.Measured(id, 0)
			out.values[minute] = hpaValues{least, setup.Target, setup.Window}
			check(t, errors.Join(err, cluster.Step()))
			// The usage of a minute is known at its end. The HPA acts on it at once, and on a live floor later.
			sleepUntil(pods.Now().Add(-3 * time.Second))
			read()
			synctest.Wait()
			apply(replay.LiveDelay)
		}
		out.totals = days[id][7]
	})
	return out
}

func sleepUntil(at time.Time) {
	time.Sleep(time.Until(at))
	synctest.Wait()
}

// configure changes what the control loop of a world works on.
func configure(w *world, change func(*controller.Config)) {
	control := w.control
	w.control = func(c controller.Config, served *api.Config, metrics registerer) (loop, error) {
		change(&c)
		return control(c, served, metrics)
	}
}

// start runs a world's controller and pipelines, and returns what stops them.
func start(t *testing.T, w *world, log *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	store, err := openStore(ctx, cli.ServeOptions{}, w.clock, log)
	check(t, err)
	tracer, err := tracing.Start(ctx, "selfscale", "test", log)
	check(t, err)
	s, err := newServer(cli.ServeOptions{}, w, store, tracer.Runs(), "test", log)
	check(t, err)
	check(t, s.begin(ctx))
	var running sync.WaitGroup
	running.Go(func() { _ = s.controller.Run(ctx) }) // it only ends with ctx
	if w.run != nil {
		running.Go(func() { _ = w.run(ctx) }) // it only ends with ctx
	}
	return func() {
		cancel()
		running.Wait()
		s.close()
		check(t, errors.Join(tracer.Close(), store.Close()))
	}
}

// sameFloors runs a morning both ways, compares each minute, and returns the outcome of the shipped code.
func (x morning) sameFloors(t *testing.T) outcome {
	simulated, shipped := x.run(t, false), x.run(t, true)
	different, changes := 0, 0
	for minute := installedAt; minute < x.until; minute++ {
		if shipped.values[minute].floor != shipped.values[minute-1].floor {
			changes++
		}
		if got, want := shipped.values[minute], simulated.values[minute]; got != want {
			different++
			t.Errorf("at %s, the shipped code has %+v and the simulator %+v", demo.ReplayStart.Add(time.Duration(minute)*time.Minute).Format("15:04"), got, want)
		}
	}
	t.Logf("FIGURE %d of %d minutes differ, with %d changes of the floor; the shipped code has %s, the simulator %s", different, x.until-installedAt, changes, spell(shipped.totals), spell(simulated.totals))
	if changes < 10 {
		t.Errorf("the floor has changed %d times, so the comparison shows little", changes)
	}
	return shipped
}

// The night raises the target. When the shop opens, a release keeps the pods below what it needs to act.
func TestClosedLoopThroughTheShippedCode(t *testing.T) {
	const opening = weekLong + 8*60
	pods := sim.Pods{Memory: schemas.PodMemory{Own: .5 * gib}}
	x := morning{workload: deployment(schemas.TuningApply, "web", shop(1), pods), until: opening + 45}
	for m := opening; m < x.until; m++ { // far more than floors cover
		x.workload.Demand[schemas.CPU].Values[m] *= 3.5
	}
	x.change = func(c *sim.Cluster, minute int) {
		if minute == opening {
			capped := pods
			capped.Ceiling = .86
			check(t, c.SetPods(c.Components()[0], capped))
		}
	}
	out := x.sameFloors(t)
	restored := x.until
	for restored > installedAt && out.values[restored-1].target == 0 {
		restored--
	}
	t.Logf("FIGURE through the shipped code, the target is restored %d minutes after the pods have saturated", restored-opening)
	if restored <= opening || restored > opening+6 || out.values[restored].floor <= x.workload.MinReplicas {
		t.Errorf("%d minutes after the pods have saturated, the HPA has %+v; want the user's target within 6 minutes, and still a floor", restored-opening, out.values[restored])
	}
	if told := strings.Join(out.notices, " "); strings.Count(told, "TargetGivenBack") != 1 || strings.Contains(told, "FloorExpired") {
		t.Errorf("the Events are %s; want one TargetGivenBack, and no FloorExpired", told)
	}
}

// The HPA may add a pod a minute, for example to spare a database. The shop's load triples at its opening.
func TestClosedLoopWithASlowScaleUp(t *testing.T) {
	const opening = weekLong + 8*60
	w := deployment(schemas.TuningAdvise, "web", scaled(shop(1), 2, func(int) bool { return true }), sim.Pods{Memory: schemas.PodMemory{Own: .5 * gib}})
	w.Behavior = hpa.DefaultBehavior(hpa.DefaultConfig())
	w.Behavior.ScaleUp.Policies = []hpa.Policy{{Value: 1, Period: time.Minute}}
	alone, err := sim.New(sim.Config{Start: demo.ReplayStart}, []sim.Workload{w})
	check(t, err)
	days := observe(alone)
	x := morning{workload: w, until: opening + 45}
	check(t, alone.Step(demo.ReplayStart.Add(time.Duration(x.until)*time.Minute)))
	for name, shipped := range map[string]bool{"the simulator": false, "the shipped code": true} {
		if shipped && !*long {
			continue
		}
		var pods, fastest int32
		x.change = func(c *sim.Cluster, minute int) {
			now := c.Target(c.Components()[0]).CurrentReplicas
			if minute > installedAt {
				fastest = max(fastest, now-pods)
			}
			pods = now
		}
		out := x.run(t, shipped)
		t.Logf("FIGURE with a pod a minute, %s adds at most %d in a minute, and has %s; alone %s", name, fastest, spell(out.totals), spell(days[w.Component][7]))
		if fastest != 1 || 2*out.totals.UnderProvisionedMinutes > days[w.Component][7].UnderProvisionedMinutes {
			t.Errorf("%s must keep to the pace, and still prevent half of the bad minutes", name)
		}
	}
}
