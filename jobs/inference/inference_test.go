package inference_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/learned"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
)

var now = time.Date(2026, 3, 16, 8, 0, 0, 0, time.UTC)

// usage is a source whose components use what a function of time says.
type usage map[string]func(time.Time) (cpu float64, known bool)

func (u usage) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	request := .5
	for name, value := range u {
		for t := from; t.Before(to); t = t.Add(step) {
			v, known := value(t)
			if !known {
				continue
			}
			s := schemas.Sample{Component: component(name), Start: t, CPU: &schemas.Usage{Mean: v, Max: 1.3 * v, Count: 15}}
			if name != "unrequested" {
				s.CPURequest = &request
			}
			if err := add(&s); err != nil {
				return err
			}
		}
	}
	return nil
}

func component(name string) schemas.ComponentID {
	return schemas.ComponentID{Service: "shop", Component: name}
}

// office is busy from eight to eighteen o'clock.
func office(t time.Time) (float64, bool) {
	if h := t.Hour(); h >= 8 && h < 18 {
		return 6, true
	}
	return 1, true
}

func since(from time.Time, f func(time.Time) (float64, bool)) func(time.Time) (float64, bool) {
	return func(t time.Time) (float64, bool) {
		v, ok := f(t)
		return v, ok && !t.Before(from)
	}
}

// catalog has everything managed, with pods that the tests look at.
type catalog struct {
	modes   map[string]schemas.Mode
	most    int32 // 30 where it is 0
	ignored schemas.IgnoredPeriods
}

func (c catalog) Policy(id schemas.ComponentID) schemas.Policy {
	p := schemas.DefaultPolicy()
	p.Mode, p.MaxReplicas = schemas.Auto, cmp.Or(c.most, 30)
	p.Ignored = c.ignored
	if m, ok := c.modes[id.Component]; ok {
		p.Mode = m
	}
	return p
}

func (catalog) Target(schemas.ComponentID) *framework.Target { return nil }

// binder remembers the floors that were bound, unless it has an error.
type binder struct {
	floors map[string]int32
	err    error
}

func (*binder) Name() string { return "TestBinder" }

func (b *binder) Bind(_ context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	if b.err == nil {
		b.floors[c.Component.Component] = d.MinReplicas
	}
	return framework.AsStatus(b.err)
}

// setup is a store with a week of samples and the step over it.
type setup struct {
	bucket  *membucket.Bucket
	store   *artifact.Store
	log     *slog.Logger
	source  usage
	binder  *binder
	modes   map[string]schemas.Mode
	most    int32
	ignored schemas.IgnoredPeriods
	without string // a plugin that the profile lacks
	// meanwhile, if not nil, is called once, while the next run decides.
	meanwhile func()
}

func newSetup(source usage) *setup {
	bucket := membucket.New(nil)
	return &setup{
		bucket: bucket, store: artifact.New(bucket, artifact.Options{}), log: slog.New(slog.DiscardHandler),
		source: source, binder: &binder{floors: map[string]int32{}},
	}
}

func (s *setup) env(run string, now time.Time) jobs.Env {
	return jobs.Env{Store: s.store, Log: s.log, Run: run, Now: now, Version: "test"}
}

func (s *setup) collect(t *testing.T, now time.Time) {
	t.Helper()
	err := collector.New(s.source, collector.Options{Backfill: 9 * 24 * time.Hour})(t.Context(), s.env("collect-"+now.Format("20060102t1504"), now))
	if err != nil {
		t.Fatal(err)
	}
}

func (s *setup) infer(t *testing.T, run string, now time.Time) error {
	t.Helper()
	profile, err := plugins.Profile(plugins.DefaultProfile)
	if err != nil {
		t.Fatal(err)
	}
	profile.Plugins = slices.DeleteFunc(profile.Plugins, func(name string) bool { return name == s.without })
	delete(profile.Args, s.without)
	return inference.New(inference.Config{
		Catalog: func(context.Context) (inference.Catalog, error) {
			if f := s.meanwhile; f != nil {
				s.meanwhile = nil
				f()
			}
			return catalog{s.modes, s.most, s.ignored}, nil
		},
		Framework: func(_ string, trained []models.Trained) (*runtime.Framework, error) {
			library := learned.NewLibrary()
			for _, tr := range trained {
				library.Add(tr.Model, tr.Weights)
			}
			registry := plugins.NewRegistry(library, 0)
			return runtime.New(registry, profile, runtime.Options{Plugins: []framework.Plugin{s.binder}})
		},
	})(t.Context(), s.env(run, now))
}

func (s *setup) latest(t *testing.T) forecasts.Set {
	t.Helper()
	set, ok, err := forecasts.Latest(t.Context(), s.store)
	if err != nil || !ok {
		t.Fatalf("no forecasts: %v", err)
	}
	return set
}

func (s *setup) decision(t *testing.T, name string) schemas.Decision {
	t.Helper()
	for _, d := range s.latest(t).Decisions {
		if d.Component == component(name) {
			return d
		}
	}
	t.Fatalf("no decision about %s", name)
	panic("unreachable")
}

func TestTheFloorIsUpBeforeTheRise(t *testing.T) {
	s := newSetup(usage{"web": office})
	s.collect(t, now)
	if err := s.infer(t, "infer-1", now); err != nil {
		t.Fatal(err)
	}
	// At eight o'clock the samples do not show the rise yet. Six cores at 70 % of
	// half a core are 18 pods.
	d := s.decision(t, "web")
	if d.Reason != schemas.FloorRaised || d.MinReplicas != 18 || !d.Applied {
		t.Errorf("decision %s, floor %d, applied %v (%s); want FloorRaised, 18, true", d.Reason, d.MinReplicas, d.Applied, d.Message)
	}
	if s.binder.floors["web"] != 18 {
		t.Errorf("bound %d, want 18", s.binder.floors["web"])
	}
	if n, err := replicas.Recompute(&d); err != nil || n != d.MinReplicas {
		t.Errorf("the record gives %d, %v; want %d", n, err, d.MinReplicas)
	}
}

// If the service fails at noon, its users may come back at once. Two hours later, the lower usage
// counts as real.
func TestAFloorStaysForAWhileAfterTheTrafficHasCollapsed(t *testing.T) {
	noon := now.Add(4 * time.Hour)
	s := newSetup(usage{"web": func(at time.Time) (float64, bool) {
		if !at.Before(noon) {
			return .1, true
		}
		return office(at)
	}})
	for i, step := range []struct {
		after  time.Duration
		reason schemas.Reason
	}{
		{0, schemas.FloorRaised}, {30 * time.Minute, schemas.TrafficCollapsed}, {2 * time.Hour, schemas.TrafficCollapsed}, {2*time.Hour + 15*time.Minute, schemas.FloorLowered},
	} {
		at := noon.Add(step.after)
		s.collect(t, at)
		if err := s.infer(t, fmt.Sprintf("infer-%d", i), at); err != nil {
			t.Fatal(err)
		}
		d := s.decision(t, "web")
		if held := d.MinReplicas == 18; d.Reason != step.reason || held != (i < 3) || !d.Applied {
			t.Errorf("after %s: %s, floor %d (%s); want %s", step.after, d.Reason, d.MinReplicas, d.Message, step.reason)
		}
	}
}

func TestEveryComponentIsAccountedFor(t *testing.T) {
	s := newSetup(usage{
		"web":         office,
		"young":       since(now.Add(-6*time.Hour), office),
		"unrequested": office,
		"silent":      func(t time.Time) (float64, bool) { return 1, t.Before(now.Add(-25 * time.Hour)) },
		"shadowed":    office,
		"unmanaged":   office,
		"constant":    func(time.Time) (float64, bool) { return 2, true },
		"idle":        func(time.Time) (float64, bool) { return 0, true },
	})
	s.modes = map[string]schemas.Mode{"shadowed": schemas.Shadow, "unmanaged": schemas.Off}
	s.collect(t, now)
	if err := s.infer(t, "infer-1", now); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]struct {
		reason  schemas.Reason
		floor   int32
		applied bool
	}{
		"web":         {schemas.FloorRaised, 18, true},
		"young":       {schemas.InsufficientData, 1, true},
		"unrequested": {schemas.NoRequests, 1, true},
		"silent":      {schemas.StaleSamples, 1, true},
		"shadowed":    {schemas.FloorRaised, 18, false},
		"unmanaged":   {schemas.NotManaged, 1, false},
		"constant":    {schemas.FloorRaised, 6, true},
		"idle":        {schemas.FloorKept, 1, true},
	} {
		d := s.decision(t, name)
		if d.Reason != want.reason || d.MinReplicas != want.floor || d.Applied != want.applied {
			t.Errorf("%s: %s, floor %d, applied %v (%s); want %s, %d, %v", name, d.Reason, d.MinReplicas, d.Applied, d.Message, want.reason, want.floor, want.applied)
		}
		if d.Message == "" {
			t.Errorf("%s: no message", name)
		}
	}
	if _, bound := s.binder.floors["shadowed"]; bound {
		t.Error("a shadowed component was bound")
	}
}

func TestWithoutSamplesNothingIsDecided(t *testing.T) {
	s := newSetup(nil)
	if err := s.infer(t, "infer-1", now); err != nil {
		t.Fatal(err)
	}
	if _, ok, err := forecasts.Latest(t.Context(), s.store); ok || err != nil {
		t.Errorf("decisions from nothing, %v", err)
	}
}

func TestForecastsAndDecisionsAreReadBack(t *testing.T) {
	s := newSetup(usage{"web": office, "cart": office})
	s.collect(t, now)
	if err := s.infer(t, "infer-1", now); err != nil {
		t.Fatal(err)
	}
	set := s.latest(t)
	if !set.Now.Equal(now) || !set.DataUntil.Equal(now) || len(set.Forecasts) != 2 || len(set.Decisions) != 2 {
		t.Fatalf("set of %s until %s with %d forecasts and %d decisions", set.Now, set.DataUntil, len(set.Forecasts), len(set.Decisions))
	}
	for _, f := range set.Forecasts {
		if err := f.Validate(); err != nil {
			t.Error(err)
		}
		if f.Steps() != schemas.DefaultHorizon || !f.Origin.Equal(now) {
			t.Errorf("%s: %d steps from %s", f.Component, f.Steps(), f.Origin)
		}
		if f.PeakSteps() == 0 {
			t.Errorf("%s: the peaks were not kept", f.Component)
		}
		if math.Abs(f.At(0, .5)-6) > .1 {
			t.Errorf("%s: forecast %v for eight o'clock, want 6", f.Component, f.At(0, .5))
		}
	}
}

// requesting is a catalog that knows what pods request now.
type requesting struct {
	catalog
	now schemas.Requests
}

func (c requesting) Requests(schemas.ComponentID) schemas.Requests { return c.now }

func TestWhatPodsRequestNowCountsWhereItIsKnown(t *testing.T) {
	measured := schemas.Requests{schemas.CPU: .5}
	of := schemas.Requests{schemas.CPU: .5, schemas.Custom: 100}
	for _, tt := range []struct {
		name     string
		measured schemas.Requests
		catalog  inference.Catalog
		want     schemas.Requests
	}{
		{"a catalog that knows no requests", measured, catalog{}, measured},
		{"one that does not know those of the component", measured, requesting{}, measured},
		{"one that does", measured, requesting{now: schemas.Requests{schemas.CPU: 1}}, schemas.Requests{schemas.CPU: 1}},
		{"the target of a metric comes with its samples", of, requesting{now: schemas.Requests{schemas.CPU: 1}}, schemas.Requests{schemas.CPU: 1, schemas.Custom: 100}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := inference.NewCandidate(&schemas.History{Component: component("web"), Requests: tt.measured}, now, tt.catalog, nil)
			if !maps.Equal(c.Requests, tt.want) {
				t.Errorf("requests are %v, want %v", c.Requests, tt.want)
			}
		})
	}
}

// away is a bucket that does not answer about keys with a prefix.
type away struct {
	artifact.Bucket
	prefix string
}

func (b away) List(ctx context.Context, prefix string, yield func(artifact.ObjectInfo) bool) error {
	if strings.HasPrefix(prefix, b.prefix) {
		return schemas.Errorf(schemas.CodeUnavailable, "nobody answers")
	}
	return b.Bucket.List(ctx, prefix, yield)
}

func TestARunIsMadeAgainWhereModelsCannotBeReadNow(t *testing.T) {
	s := newSetup(usage{"web": office})
	s.collect(t, now)
	s.trained(t)
	s.store = artifact.New(away{s.bucket, schemas.HeadPrefix(schemas.ModelsHead)}, artifact.Options{})
	if err := s.infer(t, "infer-1", now); schemas.CodeOf(err) != schemas.CodeUnavailable || len(s.binder.floors) > 0 {
		t.Errorf("error %v, bound %v; want one that is temporary, and nothing", err, s.binder.floors)
	}
}
