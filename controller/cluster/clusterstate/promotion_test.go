package clusterstate_test

import (
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/internal/promotion"
	"github.com/self-scaling/self-scaling/schemas"
)

const afterThreeDays = "[{promoteAfter: 3d}]"

// restartWith replaces the controller by one with other defaults.
func (f *fixture) restartWith(t *testing.T, entries string) {
	t.Helper()
	client, err := cluster.NewClient(f.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	opts := clusterstate.Options{Clock: f.clock}
	withDefaults(t, entries)(&opts)
	f.Cluster = clusterstate.New(client, opts)
}

func TestAPromotionLastsAsLongAsItsEntry(t *testing.T) {
	f := start(t, workload("shop", "web", "")+policy("shop", "budget: 20"), withDefaults(t, afterThreeDays))
	f.discover()
	want := promotion.Trial{ID: id("web"), Days: 3, Entry: "defaults[0]", Protection: "balanced", Budget: .2}
	if got := f.Trials(); len(got) != 1 || got[0] != want {
		t.Fatalf("the trials are %+v, want %+v", got, want)
	}
	if err := f.Promote(t.Context(), id("web"), "It pays."); err != nil || len(f.Trials()) > 0 {
		t.Fatalf("%v, and the trials are %+v", err, f.Trials())
	}
	for _, step := range []struct {
		entries string
		want    schemas.Mode
	}{{afterThreeDays, schemas.Auto}, {"[{promoteAfter: 14d, budget: 10}]", schemas.Auto}, {"", schemas.Shadow}, {afterThreeDays, schemas.Shadow}} {
		f.restartWith(t, step.entries)
		if got := f.discover()[0].Mode; got != step.want {
			t.Errorf("under %q, the mode is %s, want %s", step.entries, got, step.want)
		}
		if err := f.WithdrawPromotions(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnExplicitShadowIsNeverPromoted(t *testing.T) {
	for spec, entries := range map[string]string{"mode: Shadow": afterThreeDays, "budget: 20": "[{mode: Shadow}, {promoteAfter: 3d}]"} {
		f := start(t, workload("shop", "web", "")+policy("shop", spec), withDefaults(t, entries))
		f.discover()
		if got := f.Trials(); len(got) != 1 || got[0].Entry != "" {
			t.Errorf("%s: the trials are %+v, want one without an entry", spec, got)
		}
		if err := f.Promote(t.Context(), id("web"), "It was judged a moment before."); err != nil {
			t.Fatal(err)
		}
		if got := f.discover()[0].Mode; got != schemas.Shadow {
			t.Errorf("%s: the mode is %s", spec, got)
		}
	}
}

func TestAVerdictStaysInTheStatusOverARestart(t *testing.T) {
	f := start(t, workload("shop", "web", "")+policy("shop", "budget: 20"))
	f.SetVerdicts(map[schemas.ComponentID]promotion.Verdict{id("web"): {Ready: true, Message: "It pays."}})
	for range 2 {
		f.discoverAndPublish()
		if text := f.server.YAML("scalingpolicies", "default", "shop"); !strings.Contains(text, "readyForAuto: true") || !strings.Contains(text, "promotion: It pays.") {
			t.Errorf("the policy is\n%s", text)
		}
		f.restartWith(t, "")
	}
}

func TestAReadOnlyInstallationJudgesOnlyWhatIsSetToShadow(t *testing.T) {
	f := start(t, workload("shop", "web", "")+policy("shop", "budget: 20")+workload("mail", "sender", "")+policy("mail", "mode: Auto"))
	client, err := cluster.NewClient(f.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	client.ReadOnly = true
	opts := clusterstate.Options{Clock: f.clock}
	withDefaults(t, afterThreeDays)(&opts)
	f.Cluster = clusterstate.New(client, opts)
	f.discover()
	if got := f.Trials(); len(got) != 1 || got[0].ID != id("web") || !got[0].ReadOnly {
		t.Errorf("the trials are %+v, want only that of web, which has to wait", got)
	}
}
