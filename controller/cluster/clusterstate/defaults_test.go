package clusterstate_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller"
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
