package hpaoracle

import (
	"context"
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/kubernetes/pkg/controller/podautoscaler"
	"k8s.io/kubernetes/pkg/controller/podautoscaler/metrics"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/learned"
	"github.com/self-scaling/self-scaling/schemas"
)

var floorCases = flag.Int("cases", 100_000, "random cases for the properties of floors")

// story is a component at the time of a run. Its forecasts are its usual usage times a factor.
type story struct {
	framework.Candidate
	usual, factor float64
}

func (*story) Name() string { return "Story" }

func (s *story) Forecast(_ context.Context, _ *framework.CycleState, c *framework.Candidate, r schemas.Resource, steps int) (*schemas.Forecast, *framework.Status) {
	f := schemas.NewForecast(c.Series[r], steps, schemas.DefaultLevels())
	for i := range f.Values {
		f.Values[i] = s.factor * s.usual * (.75 + f.Levels[i%len(f.Levels)]/2 + float64(i/len(f.Levels)%3)/4)
	}
	f.Peaks = slices.Clone(f.Values)
	return f, nil
}

func (*story) Bind(context.Context, *framework.CycleState, *framework.Candidate, *schemas.Decision) *framework.Status {
	return nil
}

func (s *story) draw(rng *rand.Rand, now time.Time) {
	s.usual, s.factor = math.Exp(5*rng.Float64()-1), 1
	id, p := schemas.ComponentID{Service: "shop", Component: "web"}, schemas.DefaultPolicy()
	p.Mode, p.MinReplicas, p.LeadTime = schemas.Auto, 1+rng.Int32N(6), time.Duration(rng.IntN(600))*time.Second
	p.MaxReplicas, p.CPUUtilization, p.Quantile = p.MinReplicas+rng.Int32N(40), float64(30+rng.IntN(60))/100, .5+.49*rng.Float64()
	cpu := &schemas.Series{Component: id, Resource: schemas.CPU, Start: now.Add(-48 * time.Hour), Step: schemas.DefaultStep}
	for range 2 * 96 {
		mean := s.usual * (.5 + rng.Float64())
		cpu.Mean, cpu.Max = append(cpu.Mean, mean), append(cpu.Max, 1.2*mean)
	}
	s.Candidate = framework.Candidate{
		Component: id, Now: now, Policy: p, Series: map[schemas.Resource]*schemas.Series{schemas.CPU: cpu}, Requests: schemas.Requests{schemas.CPU: 1},
		Moves: rng.IntN(4) > 0, Live: live.Allow(cpu, 1000*rng.Float64(), 1, p.MaxReplicas),
	}
}

// lose makes some buckets unknown.
func (s *story) lose(from, to int) {
	for cpu := s.Series[schemas.CPU]; from < to; from++ {
		cpu.Mean[from], cpu.Max[from] = math.NaN(), math.NaN()
	}
}

// faults must each end in the user's own minReplicas. Forecasts bridge shorter gaps on purpose.
var faults = []struct {
	name  string
	spoil func(*story, *rand.Rand)
}{
	{"stale", func(s *story, r *rand.Rand) { s.lose(r.IntN(96), 192) }},
	{"absent", func(s *story, _ *rand.Rand) { s.Series = nil }},
	{"NaN", func(s *story, _ *rand.Rand) { s.factor = math.NaN() }},
	{"negative", func(s *story, _ *rand.Rand) { s.factor = -1 }},
	{"ten times too high", func(s *story, _ *rand.Rand) { s.factor = 10 }},
	{"clock ahead", func(s *story, r *rand.Rand) { s.Now = s.Now.Add(time.Duration(25+r.IntN(9000)) * time.Hour) }},
	{"clock behind", func(s *story, r *rand.Rand) { s.Now = s.Now.Add(-time.Duration(1+r.IntN(9000)) * time.Hour) }},
	{"gap", func(s *story, r *rand.Rand) { s.lose(r.IntN(20), 191-r.IntN(20)) }},
}

// The default profile decides, a live floor follows, and the calculator of Kubernetes says what the
// autoscaler wants for random pods. With the floor, there are never fewer replicas than without, and
// never more than the user allows. After a fault, there are as many as without, and a reason.
func TestAFloorNeverHarmsTheAutoscaler(t *testing.T) {
	s := &story{}
	profile, err := plugins.Profile(plugins.DefaultProfile)
	if err != nil {
		t.Fatal(err)
	}
	profile.Horizon = framework.Duration(2 * time.Hour)
	profile.Plugins = slices.DeleteFunc(profile.Plugins, func(p string) bool { return p == schemas.Hedge || p == schemas.Bank || p == framework.Baseline })
	decider, err := runtime.New(plugins.NewRegistry(learned.NewLibrary(), 0), profile, runtime.Options{Plugins: []framework.Plugin{s}})
	if err != nil {
		t.Fatal(err)
	}
	cfg, raised, followed := hpa.DefaultConfig(), 0, 0
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(*floorCases) {
			rng, fault := rand.New(rand.NewPCG(seed, 2)), ""
			s.draw(rng, time.Now().UTC())
			if i := rng.IntN(2 * len(faults)); i < len(faults) {
				fault = faults[i].name
				faults[i].spoil(s, rng)
			}
			d, p := decider.Run(t.Context(), "run", []*framework.Candidate{&s.Candidate})[0].Decision, &s.Policy
			at := s.Now.Add(time.Duration(rng.IntN(30)) * time.Minute)
			floor := d.FloorAt(at)
			if d.Live != nil {
				if n := new(live.Follower).Follow(d.Live, p.LeadTime, []float64{s.usual, s.usual * 6 * rng.Float64()}, at).Replicas; n > floor {
					floor = n
					followed++
				}
			}
			current := 1 + rng.Int32N(8)
			wanted, now := recommended(t, rng, current, p.CPUUtilization), instant(time.Now())
			alone := new(hpa.State).Limit(&cfg, now, &hpa.Spec{MinReplicas: p.MinReplicas, MaxReplicas: p.MaxReplicas}, current, wanted)
			var state hpa.State
			spec := &hpa.Spec{MinReplicas: floor, MaxReplicas: d.MaxReplicas}
			with := state.Limit(&cfg, now, spec, current, wanted)
			if current < floor && floor > p.MinReplicas {
				// Below its minReplicas, Kubernetes goes there first, and looks at metrics in its next sync.
				with = state.Limit(&cfg, now+cfg.SyncPeriod, spec, with, wanted)
			}
			switch {
			case with < alone, floor < p.MinReplicas, with > p.MaxReplicas, d.MaxReplicas != p.MaxReplicas:
				t.Fatalf("seed %d: %d replicas with a floor of %d and %d without, within %d to %d", seed, with, floor, alone, p.MinReplicas, p.MaxReplicas)
			case fault != "" && (floor != p.MinReplicas || d.Live != nil || !d.Reason.WantsAttention() && d.Reason != schemas.InsufficientData || d.Message == ""):
				t.Fatalf("seed %d, %s: the floor is %d instead of %d: %s, %s", seed, fault, floor, p.MinReplicas, d.Reason, d.Message)
			case with > alone:
				raised++
			}
		}
	})
	t.Logf("%d cases; a floor adds pods in %d, and the live floor is the higher one in %d", *floorCases, raised, followed)
	if min(raised, followed) < *floorCases/20 {
		t.Error("the cases do not cover what they should")
	}
}

// recommended returns what the calculator of Kubernetes asks for with random pods, or -1.
func recommended(t *testing.T, rng *rand.Rand, current int32, target float64) int32 {
	cfg, usage, pods := hpa.DefaultConfig(), 2*rng.Float64(), make([]*pod, current)
	store := cache.NewIndexer(cache.MetaNamespaceKeyFunc, cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})
	for i := range pods {
		pods[i] = randomPod(rng, podName("web", i), instant(time.Now()), usage)
		if err := store.Add(pods[i].object("web")); err != nil {
			t.Fatal(err)
		}
	}
	n, _, _, _, err := podautoscaler.NewReplicaCalculator(
		fixedMetrics{get: func(cpu bool, _ labels.Selector) metrics.PodMetricsInfo { return metricsOf(pods, cpu) }},
		corelisters.NewPodLister(store), cfg.CPUInitializationPeriod, cfg.InitialReadinessDelay,
	).GetResourceReplicas(t.Context(), current, int32(math.Round(100*target)), resourceName(true), tolerances(cfg.Tolerance), namespace, labels.Everything(), "")
	if err != nil {
		return -1
	}
	return n
}
