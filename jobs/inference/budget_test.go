package inference_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/learned"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/models"
)

// policies is a catalog with a policy for each name.
type policies map[string]schemas.Policy

func (p policies) Policy(id schemas.ComponentID) schemas.Policy { return p[id.Component] }

func (policies) Target(schemas.ComponentID) *framework.Target { return nil }

// The HPA of each workload needs 10 pods. Each run is a new step, which knows only the store.
func TestFloorsKeepToTheirBudgetFromRunToRun(t *testing.T) {
	const hours, alone = 8, 10
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	modest := schemas.DefaultPolicy()
	modest.Mode, modest.MaxReplicas = schemas.Auto, 100
	greedy := modest // its floor is 35 pods
	greedy.CPUUtilization, greedy.CPUUtilizationFrom = .2, schemas.FromPolicy
	rich, shadow, scheduled := greedy, greedy, modest
	rich.Budget, shadow.Mode = 4, schemas.Shadow
	scheduled.Announced = schemas.Announcements{{Name: "sale", MinReplicas: 60}}
	all := policies{"greedy": greedy, "rich": rich, "shadow": shadow, "scheduled": scheduled}

	var workloads []sim.Workload
	load := replay.Trace{Start: now.Add(-48 * time.Hour), Values: slices.Repeat([]float64{6.9}, (48+hours)*60)}
	for name := range all {
		workloads = append(workloads, sim.Workload{Component: component(name), Workload: replay.Workload{
			Demand: map[schemas.Resource]replay.Trace{schemas.CPU: load}, Requests: schemas.Requests{schemas.CPU: 1},
			Utilization: map[schemas.Resource]float64{schemas.CPU: .7}, MinReplicas: 1, MaxReplicas: 100, StartUp: time.Minute,
		}})
	}
	cluster, err := sim.New(sim.Config{Start: now.Add(-time.Hour)}, workloads)
	must(err)
	profile, err := plugins.Profile(plugins.DefaultProfile)
	must(err)
	profile.Horizon = framework.Duration(time.Hour)
	s := newSetup(nil)
	for at := now; !at.After(now.Add(hours * time.Hour)); at = at.Add(schemas.DefaultStep) {
		must(cluster.Step(at))
		must(collector.New(cluster, collector.Options{Backfill: 48 * time.Hour})(t.Context(), s.env(fmt.Sprint("collect-", at.Unix()), at)))
		must(inference.New(inference.Config{
			Catalog: func(context.Context) (inference.Catalog, error) { return all, nil },
			Framework: func(string, []models.Trained) (*runtime.Framework, error) {
				return runtime.New(plugins.NewRegistry(learned.NewLibrary(), 0), profile, runtime.Options{Plugins: []framework.Plugin{cluster.Binder()}})
			},
		})(t.Context(), s.env(fmt.Sprint("infer-", at.Unix()), at)))
	}

	const reserve, earned = 3528, 0.45 * alone * 60 * hours // pod-minutes
	for name, want := range map[string]struct {
		least, most float64 // added pod-minutes
		limited     bool
	}{
		"greedy":    {.9 * reserve, reserve + earned, true},
		"rich":      {24 * 60 * hours, 30 * 60 * hours, false},
		"shadow":    {0, 0, true},
		"scheduled": {50 * 60 * hours, 50 * 60 * hours, false},
	} {
		totals, err := cluster.Totals(component(name))
		must(err)
		d := s.decision(t, name)
		if added := totals.ReplicaMinutes - alone*float64(totals.Minutes); added < want.least || added > want.most {
			t.Errorf("%s: floors have added %.0f pod-minutes, want %.0f to %.0f", name, added, want.least, want.most)
		}
		if limited := strings.Contains(d.BudgetWarning(), "limited by the budget of 50 %"); limited != want.limited || (d.Reason == schemas.OverBudget) != want.limited {
			t.Errorf("%s: the reason is %s and the account %+v; want it to be limited: %t", name, d.Reason, d.Budget, want.limited)
		}
		if _, err := replicas.Recompute(&d); err != nil {
			t.Error(err)
		}
	}
}
