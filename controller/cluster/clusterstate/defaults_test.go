package clusterstate_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
)

func withDefaults(t *testing.T, entries string) func(*clusterstate.Options) {
	t.Helper()
	list, err := defaults.Parse(entries)
	if err != nil {
		t.Fatal(err)
	}
	return func(o *clusterstate.Options) { o.Scope.Defaults = list }
}

// discoverAndPublish takes one turn of the controller, and returns the only component.
func (f *fixture) discoverAndPublish() controller.Component {
	f.t.Helper()
	c := f.discover()[0]
	if _, err := f.Publish(f.t.Context(), []controller.State{{Component: c}}); err != nil {
		f.t.Fatal(err)
	}
	return c
}

func TestAFloorByTheDefaultsSurvivesARestart(t *testing.T) {
	web := workload("shop", "web", ", labels: {tier: web}"+floorUntil("web", noon.Add(time.Hour)))
	for entries, released := range map[string]int{"[{selector: {matchLabels: {tier: web}}, mode: Auto}]": 0, "[{mode: Auto}]": 0, "": 1} {
		f := start(t, web+policy("shop", "budget: 20"), withDefaults(t, entries))
		done, err := f.ReconcileFloors(t.Context(), noon, func(schemas.ComponentID) bool { return true }) // before any discovery
		if err != nil || len(done.Released) != released {
			t.Errorf("%q: %d floors were released (%v), want %d", entries, len(done.Released), err, released)
		}
	}
}

func TestTheStatusHasTheModeOfTheDefaults(t *testing.T) {
	f := start(t, workload("shop", "web", "")+policy("shop", "budget: 20"), withDefaults(t, "[{mode: Auto}]"))
	if c := f.discoverAndPublish(); c.Mode != schemas.Auto || c.Defaults == "" {
		t.Errorf("the component is %+v", c)
	}
	if text := f.server.YAML("scalingpolicies", "default", "shop"); strings.Contains(text, "mode: Shadow") || !strings.Contains(text, "the mode is from the defaults") {
		t.Errorf("the policy is\n%s", text)
	}
}

func TestAnInvalidEntryChangesNoMode(t *testing.T) {
	for _, before := range []schemas.Mode{schemas.Auto, schemas.Shadow} {
		f := start(t, workload("shop", "web", "")+policy("shop", "budget: 20"), withDefaults(t, "[{mode: "+string(before)+"}]"))
		f.discoverAndPublish()
		client, err := cluster.NewClient(f.server.Config())
		if err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		opts := clusterstate.Options{Clock: f.clock, Log: slog.New(slog.NewTextHandler(&log, nil))}
		withDefaults(t, "[{name: careful, announced: [{name: a, minReplicas: 2, timeZone: Europe/Madird}]}, {mode: Auto}]")(&opts)
		f.Cluster = clusterstate.New(client, opts)
		for range 3 {
			if c := f.discoverAndPublish(); c.Mode != before {
				t.Errorf("the mode was %s, but is %q (%s)", before, c.Mode, c.Problem)
			}
		}
		if strings.Count(log.String(), "defaults[0] (careful) is invalid") != 1 {
			t.Errorf("the log is %q, want one warning", &log)
		}
	}
}

func TestAReadOnlyInstallationIsTheSourceOfItsMode(t *testing.T) {
	var opts clusterstate.Options
	withDefaults(t, "[{mode: Auto}]")(&opts)
	c := cluster.Undiscovered(id("web"), opts.Scope)
	c.ReadOnly = true
	r, err := cluster.Policies{{Namespace: c.ID.Namespace, Service: c.ID.Service}: {}}.Resolve(c)
	if want := "the read-only installation, instead of Auto from defaults[0]"; err != nil || r.Policy.Mode != schemas.Shadow || r.Sources["mode"] != want {
		t.Errorf("the mode is %s from %q (%v), want Shadow from %q", r.Policy.Mode, r.Sources["mode"], err, want)
	}
}
