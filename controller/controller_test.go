package controller_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/schedule"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/record"
)

func same(t *testing.T, what string, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestPipelinesRunBySchedule(t *testing.T) {
	w := newWorld(t)
	w.at("12:00")
	w.turn("runs")
	want := []string{"collect-2026-03-16T120000Z", "infer-2026-03-16T120000Z"}
	same(t, "runs at noon", want, w.runs.ids())
	w.at("12:15")
	w.turn("runs")
	same(t, "runs while those of noon go on", want, w.runs.ids())
	w.runs.finish("", workflows.Succeeded)
	w.turn("runs", "runs")
	want = append(want[:1:1], "collect-2026-03-16T121500Z", want[1], "infer-2026-03-16T121500Z")
	same(t, "runs once they have ended", want, w.runs.ids())
	w.runs.finish("", workflows.Succeeded)
	w.restart()
	w.turn("runs")
	same(t, "runs after another controller took over", want, w.runs.ids())
}

func TestATurnSaysWhenTheNextRunIsDue(t *testing.T) {
	w := newWorld(t)
	w.at("12:03")
	next, err := w.Turn(t.Context(), "runs", w.clock.Now())
	if err != nil || !next.Equal(noon.Add(15*time.Minute)) {
		t.Errorf("next turn at %s, %v; want at 12:15", next, err)
	}
}

func TestAMissedRunIsMadeUpFor(t *testing.T) {
	w := newWorld(t)
	w.at("14:22")
	w.turn("runs")
	// Of several missed slots only the newest one has a run. The slot of the night is
	// too old.
	same(t, "runs", []string{"collect-2026-03-16T141500Z", "infer-2026-03-16T141500Z"}, w.runs.ids())
}

func TestANewInstallationHasNothingToLearnFrom(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = c.Plans[1:2] })
	w.at("00:10")
	w.turn("store", "runs")
	same(t, "runs before anything is measured", []string(nil), w.runs.ids())
	w.collect(1, "web")
	w.turn("store", "runs")
	same(t, "runs with a day of usage", []string{"train-2026-03-16T000500Z"}, w.runs.ids())
}

// The first run of an installation trains.
func TestAFullRunServesTheSlotOfATraining(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Backfill = 28 * 24 * time.Hour; c.Plans = c.Plans[1:2] })
	w.at("00:10")
	w.turn("store", "runs")
	w.collect(1, "web")
	w.turn("store", "runs")
	same(t, "runs", []string{"full-first-2026-03-16"}, w.runs.ids())
}

func TestWhatIsSuspendedIsNotStarted(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans[0].Suspend = true })
	w.suspended["infer"] = true
	w.turn("runs")
	same(t, "runs", []string(nil), w.runs.ids())
	w.suspended["infer"] = false
	w.turn("runs")
	same(t, "runs once one is resumed", []string{"infer-2026-03-16T120000Z"}, w.runs.ids())
}

func TestTheFirstRunFetchesThePast(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Backfill = 28 * 24 * time.Hour; c.Plans = nil })
	w.storeDown = true
	w.turn("runs")
	same(t, "runs while nobody knows what is measured", []string(nil), w.runs.ids())
	w.storeDown = false
	w.turn("store", "runs", "runs")
	same(t, "runs", []string{"full-first-2026-03-16"}, w.runs.ids())
	if run, _ := w.runs.Get(t.Context(), "full-first-2026-03-16"); run.Parameters["backfill"] != "672h0m0s" {
		t.Errorf("backfill is %q", run.Parameters["backfill"])
	}
	same(t, "notices", []string{"RunSubmitted run full-first-2026-03-16 of the pipeline full was started: almost no usage is stored yet, and earlier usage can be read"}, w.told())
	w.collect(28, "web")
	w.train()
	w.runs.finish("full", workflows.Succeeded)
	w.clock.Step(24 * time.Hour)
	w.restart()
	w.turn("store", "runs")
	same(t, "runs a day later", []string{"full-first-2026-03-16"}, w.runs.ids())
}

func TestAComponentThatCanBeLearnedFromIsLearned(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.collect(2.5, "web")
	w.turn("store", "accuracy", "runs")
	same(t, "runs before there is enough", []string(nil), w.runs.ids())
	w.clock.Step(13 * time.Hour)
	w.collect(0.6, "web")
	w.turn("store", "accuracy", "runs")
	same(t, "runs", []string{"train-demand-2026-03-17T0000"}, w.runs.ids())
	w.runs.finish("train", workflows.Failed)
	w.turn("runs")
	w.clock.Step(5 * time.Hour)
	w.turn("store", "accuracy", "runs")
	same(t, "runs after it failed, within six hours", []string{"train-demand-2026-03-17T0000"}, w.runs.ids())
	w.clock.Step(2 * time.Hour)
	w.turn("store", "accuracy", "runs")
	same(t, "runs later", []string{"train-demand-2026-03-17T0000", "train-demand-2026-03-17T0600"}, w.runs.ids())
	w.train()
	w.runs.finish("train", workflows.Succeeded)
	w.clock.Step(24 * time.Hour)
	w.turn("store", "accuracy", "runs")
	same(t, "runs once it is learned", []string{"train-demand-2026-03-17T0000", "train-demand-2026-03-17T0600"}, w.runs.ids())
}

func TestModelsThatAreHeldAreNotTrained(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.collect(4, "web")
	for _, hold := range []string{"true", ""} {
		_, _, err := w.store.Advance(t.Context(), schemas.ModelsHead, w.run(), func(*artifact.Head) (artifact.Manifest, error) {
			return artifact.Manifest{Kind: "models", To: noon.Add(-48 * time.Hour), Labels: map[string]string{"hold": hold}}, nil
		})
		w.must(err)
		w.turn("store", "accuracy", "runs")
		want := []string(nil)
		if hold == "" {
			want = []string{"train-demand-2026-03-16T1200"}
		}
		same(t, "runs with hold "+hold, want, w.runs.ids())
	}
}

func TestWhatIsSwitchedOnIsDecidedAboutSoon(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	for _, name := range []string{"a", "b", "c", "new"} {
		w.cluster.components = append(w.cluster.components, controller.Component{ID: web(name), Mode: schemas.Shadow})
	}
	w.decide(schemas.FloorRaised, 3, "a", "b", "c")
	w.turn("store", "components", "runs")
	same(t, "runs while all are in mode Shadow", []string(nil), w.runs.ids())

	// Two within some seconds.
	w.cluster.components[0].Mode = schemas.Auto
	w.turn("components")
	w.clock.Step(4 * time.Second)
	w.cluster.components[1].Mode = schemas.Auto
	w.turn("components")
	next, err := w.Turn(t.Context(), "runs", w.clock.Now())
	if err != nil || next.Sub(w.clock.Now()) != 5*time.Second {
		t.Errorf("next turn at %s, %v; want in 5 seconds", next, err)
	}
	w.clock.Step(5 * time.Second)
	w.turn("runs", "components", "runs")
	want := []string{"infer-mode-2026-03-16T120004Z"}
	same(t, "runs once two are in mode Auto", want, w.runs.ids())
	same(t, "notices", []string{"RunSubmitted run infer-mode-2026-03-16T120004Z of the pipeline infer was started: 2 workloads were switched on, changed or left without a floor, such as default/shop/a"}, w.told())

	// While that run goes on, it may have read the policies already.
	w.clock.Step(time.Second)
	w.cluster.components[2].Mode = schemas.Auto
	w.turn("components")
	w.clock.Step(10 * time.Second)
	w.turn("runs")
	same(t, "runs while the first goes on", want, w.runs.ids())
	w.runs.finish("infer", workflows.Failed)
	w.turn("runs", "runs")
	want = append(want, "infer-mode-2026-03-16T120010Z")
	same(t, "runs once it has ended", want, w.runs.ids())
	w.runs.finish("infer", workflows.Failed)
	w.clock.Step(time.Minute)
	w.turn("components", "runs")
	same(t, "runs after one that failed", want, w.runs.ids())

	// The next controller knows the mode before from the decisions.
	w.restart()
	w.turn("store", "components")
	w.clock.Step(5 * time.Second)
	w.turn("runs")
	same(t, "runs of the next controller", append(want, "infer-mode-2026-03-16T120120Z"), w.runs.ids())
}

// A floor that was announced for the next minutes, or a lower maxReplicas, does not wait for the next
// cycle. Neither does the floor of an autoscaler that was replaced.
func TestWhatIsChangedIsDecidedAboutSoon(t *testing.T) {
	for name, change := range map[string]func(*controller.Component){
		"another setting":    func(c *controller.Component) { c.Settings = "maxReplicas: 3" },
		"another autoscaler": func(c *controller.Component) { c.Floor = nil },
		"nothing":            func(*controller.Component) {},
		"a floor that has moved to their own number": func(c *controller.Component) { c.Floor = nil },
		"a setting in mode Shadow": func(c *controller.Component) {
			c.Mode, c.Settings = schemas.Shadow, "maxReplicas: 3"
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
			w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Auto, Least: 1, Floor: floor(3), Expires: noon.Add(time.Hour)}}
			w.turn("store", "components")
			w.applied = true
			if strings.Contains(name, "moved") {
				w.moves = []schemas.Move{{From: noon, MinReplicas: 3}, {From: noon.Add(time.Minute), MinReplicas: 1}}
			}
			w.decide(schemas.FloorRaised, 3, "a")
			w.turn("store", "components", "runs")
			same(t, "runs before", []string(nil), w.runs.ids())
			if w.moves != nil {
				w.clock.Step(time.Minute)
			}
			change(&w.cluster.components[0])
			w.turn("components")
			w.clock.Step(5 * time.Second)
			w.turn("store", "components")
			w.clock.Step(5 * time.Second)
			w.turn("runs")
			want := []string{"infer-mode-2026-03-16T120000Z"}
			if name == "another autoscaler" { // newer decisions might explain it
				want = []string{"infer-mode-2026-03-16T120005Z"}
			}
			if name == "nothing" || w.moves != nil || strings.HasSuffix(name, "Shadow") {
				want = nil
			}
			same(t, "runs", want, w.runs.ids())
		})
	}
}

func TestAFirstDecisionThatHasMissedModeAutoIsMadeAgain(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Auto}}
	w.turn("store", "components")
	w.decide(schemas.FloorRaised, 3, "a") // in mode Shadow, because the policy did not exist yet
	for range 3 {
		w.turn("store", "components")
		w.clock.Step(time.Minute)
		w.turn("runs")
		w.runs.finish("infer", workflows.Failed)
	}
	same(t, "runs", []string{"infer-mode-2026-03-16T120000Z"}, w.runs.ids())
}

func TestAFloorThatIsLeftOnItsAutoscalerIsInTheState(t *testing.T) {
	for _, c := range []controller.Component{{Mode: schemas.Shadow}, {Mode: schemas.Off}, {Mode: schemas.Off, Paused: true}} {
		w := newWorld(t)
		c.ID = web("a")
		c.Floor = floor(7)
		w.cluster.components = []controller.Component{c}
		w.decide(schemas.FloorRaised, 3, "a")
		w.turn("store", "components")
		if s := w.cluster.published[0]; s.Asked == nil || *s.Asked != 7 || !strings.Contains(s.Message, "still has a floor of 7") {
			t.Errorf("in mode %s, the state does not have the floor of 7: %s", c.Mode, s.Message)
		}
	}
}

func TestWhatIsSwitchedOnWaitsWhileCyclesAreSuspended(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.suspended["cycle"] = true
	w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Off}}
	w.turn("store", "components")
	w.cluster.components[0].Mode = schemas.Auto
	w.turn("components")
	w.clock.Step(time.Minute)
	w.turn("runs")
	same(t, "runs", []string(nil), w.runs.ids())
	w.suspended["cycle"] = false
	w.turn("runs")
	same(t, "runs once they are resumed", []string{"infer-mode-2026-03-16T120000Z"}, w.runs.ids())
}

func TestAFailedRunIsToldOfOnce(t *testing.T) {
	w := newWorld(t)
	w.turn("runs")
	w.runs.finish("collect", workflows.Failed)
	w.turn("runs", "runs")
	same(t, "notices", []string{"RunFailed run collect-2026-03-16T120000Z of the pipeline collect failed: step collector: exit code 65"}, w.told())
	w.restart()
	w.turn("runs")
	same(t, "notices of the next controller", []string(nil), w.told())
}

func TestTheEndOfARunIsKept(t *testing.T) {
	w := newWorld(t)
	w.turn("runs")
	w.runs.finish("", workflows.Succeeded)
	w.storeDown = true
	if _, err := w.Turn(t.Context(), "runs", w.clock.Now()); schemas.CodeOf(err) != schemas.CodeUnavailable {
		t.Fatalf("error %v, want that of the store", err)
	}
	w.storeDown = false
	w.restart()
	w.turn("runs")
	kept, err := record.NewReader(w.store).Get(t.Context(), "collect-2026-03-16T120000Z")
	if err != nil {
		t.Fatal(err)
	}
	run, _ := w.runs.Get(t.Context(), "collect-2026-03-16T120000Z")
	same(t, "record", run, kept)
	// It is not written again.
	before, _ := w.store.Files(t.Context(), "records", noon)
	w.restart()
	w.turn("runs")
	after, _ := w.store.Files(t.Context(), "records", noon)
	same(t, "records", before, after)
	if len(after) != 2 {
		t.Errorf("%d records, want those of two runs", len(after))
	}
}

func TestAResubmittedWorkflowIsCountedOnce(t *testing.T) {
	const id = "collect-2026-03-16T120000Z"
	w := newWorld(t)
	w.turn("runs")
	w.runs.finish("collect", workflows.Failed)
	again, later := *w.runs.runs[id], w.clock.Now().Add(time.Second)
	again.Finished = &later
	w.runs.runs["another Workflow with that run-id"] = &again

	w.turn("runs", "runs", "runs")

	if n := strings.Count(strings.Join(w.told(), "\n"), "RunFailed"); n != 2 {
		t.Errorf("%d Events RunFailed, want one for each of the two Workflows", n)
	}
}

func TestARunOfTheSameNameStands(t *testing.T) {
	w := newWorld(t)
	if _, err := w.runs.Submit(t.Context(), workflows.Request{Pipeline: "infer", RunID: "collect-2026-03-16T120000Z"}); err != nil {
		t.Fatal(err)
	}
	w.turn("runs", "runs")
	if n := strings.Count(w.logs.String(), "run stands with other parameters"); n != 1 {
		t.Errorf("it was told %d times", n)
	}
}

// Each slot has one run, even after failures and changes of the leader. The controller
// never starts two overlapping runs of a pipeline. As long as runs can be submitted,
// no slot is missed.
func TestControllersThatDieLeaveOneRunASlot(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		w := newWorld(t)
		end := noon.Add(time.Duration(rapid.IntRange(30, 240).Draw(r, "minutes")) * time.Minute)
		lastServed := noon
		for w.clock.Now().Before(end) {
			switch rapid.SampledFrom([]string{"turn", "turn", "turn", "turn", "killed", "lost", "refused", "down", "suspend"}).Draw(r, "event") {
			case "killed":
				w.restart()
			case "lost":
				w.runs.faults = []string{"lost"}
			case "refused":
				w.runs.faults = []string{"refused", "refused"}
			case "down":
				w.runs.down = !w.runs.down
			case "suspend":
				w.suspended["infer"] = !w.suspended["infer"]
			}
			_, _ = w.Turn(t.Context(), "runs", w.clock.Now())
			if rapid.Bool().Draw(r, "the runs end") {
				w.runs.finish("", workflows.Succeeded)
			}
			w.clock.Step(time.Duration(rapid.IntRange(5, 180).Draw(r, "seconds")) * time.Second)
		}
		if w.runs.overlap != "" {
			r.Fatalf("two at once: %s", w.runs.overlap)
		}
		// Everything works again.
		w.runs.down, w.runs.faults, w.suspended = false, nil, map[string]bool{}
		w.runs.finish("", workflows.Succeeded)
		w.restart()
		if _, err := w.Turn(t.Context(), "runs", w.clock.Now()); err != nil {
			r.Fatal(err)
		}
		slot, due := w.config.Plans[0].Schedule.Last(w.clock.Now(), 10*time.Minute)
		for _, pipeline := range []string{"collect", "infer"} {
			if due && !slices.Contains(w.runs.ids(), schedule.RunID(pipeline, slot)) {
				r.Fatalf("%s of %s has no run; there are %v", pipeline, slot, w.runs.ids())
			}
		}
		for _, id := range w.runs.ids() {
			at, ok := schedule.Slot(strings.SplitN(id, "-", 2)[0], id)
			if !ok || at.Before(lastServed) && at.Before(noon) || at.After(w.clock.Now()) {
				r.Fatalf("run %s is of no slot", id)
			}
		}
	})
}

func TestStatusFollowsDecisionsAndTheCluster(t *testing.T) {
	w := newWorld(t)
	w.cluster.components = []controller.Component{
		{ID: web("db"), Mode: schemas.Shadow, Target: "StatefulSet/db", Replicas: 1},
		{ID: web("web"), Mode: schemas.Auto, Target: "Deployment/web", Replicas: 2},
	}
	w.turn("components")
	if w.cluster.publishes != 0 {
		t.Error("something was published before anything is known of decisions")
	}
	w.collect(1, "db", "web")
	w.decide(schemas.FloorRaised, 5, "db", "web")
	w.turn("store", "components")
	spell := func() (out []string) {
		for _, s := range w.cluster.published {
			asked := "-"
			if s.Asked != nil {
				asked = fmt.Sprint(*s.Asked)
			}
			out = append(out, fmt.Sprintf("%s %s asks %s %s", s.ID.Component, s.Mode, asked, s.Reason))
		}
		return out
	}
	same(t, "states", []string{"db Shadow asks 5 FloorRaised", "web Auto asks 5 FloorRaised"}, spell())

	// The component has a floor. Then something else takes control of the workload.
	w.cluster.components[1].Floor, w.cluster.components[1].Expires = floor(5), noon.Add(time.Hour)
	w.turn("components")
	w.cluster.components[1].Conflict = "VerticalPodAutoscaler/web changes the cpu requests of Deployment/web"
	w.cluster.components[1].Floor = nil
	w.turn("components")
	same(t, "states", []string{"db Shadow asks 5 FloorRaised", "web Auto asks - TargetNotScalable"}, spell())
	same(t, "notices", []string{
		"FloorApplied web: the floor is 5 replicas, and expires at 2026-03-16T13:00:00Z unless a run renews it",
		"Conflict web: left alone, because VerticalPodAutoscaler/web changes the cpu requests of Deployment/web",
		"FloorEnded web: the floor has ended, so your own minReplicas applies",
	}, w.told())

	// No run decides any more, and the store is gone as well.
	w.storeDown = true
	w.cluster.components[1].Conflict = ""
	w.clock.Step(time.Hour)
	w.turn("components")
	same(t, "states", []string{"db Shadow asks - FloorReleased", "web Auto asks - FloorReleased"}, spell())
}

// The accuracy of a day is written once, when the day is over, and then in every status.
func TestAccuracyIsThatOfTheLastDay(t *testing.T) {
	w := newWorld(t)
	w.cluster.components = []controller.Component{{ID: web("db"), Mode: schemas.Shadow}, {ID: web("web"), Mode: schemas.Shadow}}
	midnight := noon.Truncate(24 * time.Hour)
	w.clock.SetTime(midnight.Add(-24 * time.Hour))
	for ; w.clock.Now().Before(midnight); w.clock.Step(time.Hour) {
		w.forecast(2.2, "web")
	}
	spell := func() (out []string) {
		w.Helper()
		w.turn("store", "accuracy", "store", "components")
		for _, s := range w.cluster.published {
			out = append(out, fmt.Sprint(s.ID.Component, s.Accuracy))
		}
		return out
	}
	w.clock.SetTime(midnight.Add(-schemas.DefaultStep))
	w.collect(3, "db", "web")
	same(t, "accuracy before the day is over", []string{"dbmap[]", "webmap[]"}, spell())
	w.clock.SetTime(midnight)
	w.collect(.1, "db", "web")
	same(t, "accuracy", []string{"dbmap[]", "webmap[cpu:90]"}, spell())

	w.restart()
	w.clock.Step(time.Hour)
	same(t, "accuracy after a restart", []string{"dbmap[]", "webmap[cpu:90]"}, spell())
	var days []string
	for head, err := range w.store.Heads(t.Context(), schemas.DailyHead) {
		w.must(err)
		days = append(days, head.Manifest.From.Format(time.DateOnly))
	}
	same(t, "daily tables", []string{"2026-03-15", "2026-03-14"}, days)

	// A day without forecasts has a table too. Its accuracy is unknown.
	w.clock.SetTime(midnight.Add(24 * time.Hour))
	w.collect(1, "db", "web")
	same(t, "accuracy a day later", []string{"dbmap[]", "webmap[]"}, spell())
}

// The balance of the running day is written after each new sample, and that of a day that is
// over stays.
func TestTheDayHasABalance(t *testing.T) {
	w := newWorld(t)
	midnight := noon.Truncate(24 * time.Hour)
	w.clock.SetTime(midnight.Add(5 * time.Hour))
	w.scaled(5*time.Hour, "web")
	w.decide(schemas.FloorKept, 2, "web")
	balances := func(p schemas.Pipeline) (out []string) {
		w.Helper()
		for head, err := range w.store.Heads(t.Context(), p) {
			w.must(err)
			table, err := daily.Read(t.Context(), w.store, head)
			w.must(err)
			for _, c := range table.Components {
				if b := c.Balance; b != nil {
					out = append(out, fmt.Sprintf("%s %s %d %.0f", table.Day.Format(time.DateOnly), c.ID.Component, b.Minutes, b.With.Hours))
				}
			}
		}
		return out
	}
	w.turn("store", "balance", "balance")
	same(t, "today", []string{"2026-03-16 web 300 10"}, balances(schemas.TodayHead))
	w.clock.SetTime(midnight.Add(24 * time.Hour))
	w.scaled(19*time.Hour, "web")
	w.decide(schemas.FloorKept, 2, "web")
	w.turn("store", "balance", "accuracy", "store")
	same(t, "today at midnight", []string{"2026-03-16 web 300 10"}, balances(schemas.TodayHead))
	same(t, "the day that is over", []string{"2026-03-16 web 1440 48"}, balances(schemas.DailyHead))
}

func TestFloorsAreTakenBack(t *testing.T) {
	w := newWorld(t)
	hour := noon.Add(time.Hour)
	w.cluster.components = []controller.Component{
		{ID: web("auto"), Mode: schemas.Auto, Floor: floor(5), Expires: hour},
		{ID: web("off"), Mode: schemas.Auto, Floor: floor(5), Expires: hour},
		{ID: web("unknown"), Problem: "its policy cannot be followed", Floor: floor(5), Expires: hour},
	}
	w.turn("components")
	w.cluster.components[1].Mode = schemas.Off
	w.turn("guard")
	same(t, "floors before it is seen", "auto=5 off=5 unknown=5", w.cluster.floors())
	w.turn("components", "guard")
	same(t, "floors after it is seen", "auto=5 unknown=5", w.cluster.floors())

	// The release of expired floors needs only the cluster.
	w.runs.down, w.storeDown = true, true
	w.clock.Step(time.Hour)
	w.restart()
	w.turn("guard")
	same(t, "floors after they expired", "", w.cluster.floors())
	same(t, "notices", []string{
		"FloorReleased off: restored your own minReplicas, because the workload is gone, paused, not in mode Auto, or scaled by something else",
		"FloorExpired auto: restored your own minReplicas, because the floor expired before a run renewed it",
		"FloorExpired unknown: restored your own minReplicas, because the floor expired before a run renewed it",
	}, w.told())
}

func TestALookAtTheClusterIsNoReasonForEver(t *testing.T) {
	w := newWorld(t)
	w.turn("components") // nothing is there
	w.clock.Step(10 * time.Minute)
	w.cluster.components = []controller.Component{{ID: web("new"), Mode: schemas.Auto, Floor: floor(5), Expires: noon.Add(time.Hour)}}
	w.turn("guard")
	same(t, "floors", "new=5", w.cluster.floors())
}

func TestOneTaskFailsAlone(t *testing.T) {
	w := newWorld(t)
	w.runs.down, w.storeDown = true, true
	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto, Floor: floor(5), Expires: noon.Add(time.Minute)}}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	await(t, "every task to wait for its next turn", func() bool { return w.clock.Waiters() == 6 })
	w.clock.Step(time.Minute)
	await(t, "the floor to be taken back", func() bool { return w.cluster.floors() == "" })
	if err := w.Live(); err != nil {
		t.Errorf("the loop counts as stuck: %v", err)
	}
	await(t, "every task to wait again", func() bool { return w.clock.Waiters() == 6 })
	cancel()
	<-done
	if n := strings.Count(w.logs.String(), "task=store"); n != 1 {
		t.Errorf("the store's failure is logged %d times, want once:\n%s", n, w.logs.String())
	}
}

// await waits for a condition that depends on other goroutines.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func TestWhatIsSwitchedOffIsGivenBackAtOnce(t *testing.T) {
	w := newWorld(t)
	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Auto, Floor: floor(5), Expires: noon.Add(time.Hour)}}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	await(t, "every task to wait for its next turn", func() bool { return w.clock.Waiters() == 6 })
	w.cluster.mu.Lock()
	w.cluster.components[0].Mode = schemas.Off
	reconciles := w.cluster.reconciles
	w.cluster.mu.Unlock()
	w.clock.Step(time.Minute)
	await(t, "the floor to be taken back", func() bool { return w.cluster.floors() == "" })
	await(t, "every task to wait again", func() bool { return w.clock.Waiters() == 6 })
	cancel()
	<-done
	if n := w.cluster.reconciles - reconciles; n > 2 {
		t.Errorf("the guard took %d turns, want one for the minute and one for the component", n)
	}
}

func TestTheGuardFollowsChanges(t *testing.T) {
	changed := make(chan struct{})
	w := newWorld(t, func(c *controller.Config) { c.Changed = changed })
	w.cluster.restored = []schemas.ComponentID{web("web")}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	await(t, "every task to wait for its next turn", func() bool { return w.clock.Waiters() == 6 })
	w.told()
	changed <- struct{}{}
	await(t, "the change to be gathered with others", func() bool { return w.clock.Waiters() == 7 })
	w.clock.Step(time.Second)
	await(t, "the guard's turn", func() bool {
		w.cluster.mu.Lock()
		defer w.cluster.mu.Unlock()
		return w.cluster.reconciles == 2
	})
	await(t, "every task to wait again", func() bool { return w.clock.Waiters() == 6 })
	cancel()
	<-done
	same(t, "notices", []string{"FloorRestored web: wrote the floor again, because something had reset the autoscaler's minReplicas"}, w.told())
}

// The guard does not wait for the minute if the time of a floor comes before.
func TestTheGuardWakesUpForTheNextMove(t *testing.T) {
	w := newWorld(t)
	w.cluster.next = noon.Add(20 * time.Second)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	turns := func() int {
		w.cluster.mu.Lock()
		defer w.cluster.mu.Unlock()
		return w.cluster.reconciles
	}
	await(t, "every task to wait for its next turn", func() bool { return w.clock.Waiters() == 6 })
	w.cluster.mu.Lock()
	w.cluster.next = time.Time{}
	w.cluster.mu.Unlock()
	w.clock.Step(19 * time.Second)
	if n := turns(); n != 1 {
		t.Errorf("the guard has had %d turns a second too early, want 1", n)
	}
	w.clock.Step(time.Second)
	await(t, "the guard's turn", func() bool { return turns() == 2 })
	cancel()
	<-done
}

func TestASwitchIsFollowed(t *testing.T) {
	changed := make(chan struct{})
	w := newWorld(t, func(c *controller.Config) { c.Changed = changed; c.Plans = nil })
	w.cluster.components = []controller.Component{{ID: web("web"), Mode: schemas.Shadow}}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	// seconds advances the clock until a condition is true, and returns the time.
	seconds := func(what string, holds func() bool) (n int) {
		await(t, what, func() bool {
			if holds() {
				return true
			}
			if w.clock.Waiters() >= 6 { // every task waits
				w.clock.Step(time.Second)
				n++
			}
			return false
		})
		return n
	}
	seconds("the component to be known", func() bool {
		w.cluster.mu.Lock()
		defer w.cluster.mu.Unlock()
		return w.cluster.publishes > 0
	})
	w.cluster.mu.Lock()
	w.cluster.components[0].Mode = schemas.Auto
	w.cluster.mu.Unlock()
	changed <- struct{}{}
	if n := seconds("a run that decides", func() bool { return len(w.runs.ids()) > 0 }); n > 50 {
		t.Errorf("it was asked for after %d s, as if nobody had followed the change", n)
	}
	cancel()
	<-done
}

func TestRunEndsWithItsContext(t *testing.T) {
	defer goleak.VerifyNone(t)
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w.Controller.Run(ctx)
}

// hanging is a cluster that does not heed the end of a context.
type hanging struct {
	*cluster
	release chan struct{}
	entered chan struct{}
}

func (h *hanging) Discover(context.Context) ([]controller.Component, error) {
	h.entered <- struct{}{}
	<-h.release
	return nil, nil
}

func TestATurnThatHangsMakesTheLoopCountAsStuck(t *testing.T) {
	h := &hanging{&cluster{}, make(chan struct{}), make(chan struct{}, 1)}
	w := newWorld(t, func(c *controller.Config) { c.Cluster = h })
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { w.Controller.Run(ctx); close(done) }()
	<-h.entered
	await(t, "the other tasks to wait for their next turn", func() bool { return w.clock.Waiters() == 5 })
	if err := w.Live(); err != nil {
		t.Errorf("at once: %v", err)
	}
	w.clock.Step(4 * time.Minute)
	if err := w.Live(); err == nil || !strings.Contains(err.Error(), "task components: a turn must end within 1m0s, but one has gone on for 4m0s") {
		t.Errorf("after four minutes: %v", err)
	}
	cancel()
	close(h.release)
	<-done
}

type panicking struct{ *cluster }

func (panicking) Discover(context.Context) ([]controller.Component, error) { panic("a bug") }

func TestAPanicIsAFailureOfItsTask(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Cluster = panicking{&cluster{}} })
	if _, err := w.Turn(t.Context(), "components", noon); schemas.CodeOf(err) != schemas.CodeInternal || !strings.Contains(err.Error(), "components panicked: a bug") {
		t.Errorf("error %v", err)
	}
}

// An autoscaler that was replaced while the floor was the operator's own number has lost the next
// floors. Its component needs a decision when the first one is missing.
func TestALostRiseIsDecidedAboutSoon(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Auto}}
	w.turn("store", "components")
	w.applied = true
	w.moves = []schemas.Move{{From: noon, MinReplicas: 1}, {From: noon.Add(3 * time.Minute), MinReplicas: 3}}
	w.decide(schemas.FloorRaised, 3, "a")
	for range 12 { // nobody writes the floor of 3
		w.turn("store", "components", "runs")
		w.clock.Step(time.Minute)
	}
	if len(w.runs.ids()) == 0 {
		t.Error("the floor is missing for 9 minutes, and no run was started")
	}
}

// The policy asks for three replicas and the user's autoscaler for less: the floor is what the policy
// asks for. An autoscaler that was replaced has lost it.
func TestThePolicysOwnMinimumIsMissed(t *testing.T) {
	least := schemas.DefaultPolicy().MinReplicas
	for _, moves := range [][]schemas.Move{nil, {{From: noon, MinReplicas: least}}} {
		w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
		w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Auto, Floor: &least, Expires: noon.Add(time.Hour)}}
		w.turn("store", "components")
		w.applied, w.moves = true, moves
		w.decide(schemas.FloorKept, least, "a")
		w.turn("store", "components", "runs")
		w.cluster.components[0].Floor = nil
		for range 3 {
			w.turn("store", "components", "runs")
			w.clock.Step(time.Minute)
		}
		if len(w.runs.ids()) == 0 {
			t.Errorf("moves %v: no run was started", moves)
		}
	}
}

// A run writes the operator's own number a moment before it publishes its decision. Nobody needs another
// run for that.
func TestAFloorThatARunEndsIsNotMissed(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Auto, Floor: floor(3), Expires: noon.Add(time.Hour)}}
	w.turn("store", "components")
	w.applied = true
	w.decide(schemas.FloorRaised, 3, "a")
	w.turn("store", "components", "runs")
	w.clock.Step(15 * time.Minute)
	if _, err := w.runs.Submit(t.Context(), workflows.Request{Pipeline: "cycle", RunID: "cycle"}); err != nil {
		t.Fatal(err)
	}
	w.clock.Step(30 * time.Second)
	w.cluster.components[0].Floor = nil
	w.turn("components")
	w.decide(schemas.FloorLowered, 1, "a")
	w.clock.Step(10 * time.Second)
	w.runs.finish("cycle", workflows.Succeeded)
	w.turn("store", "components", "runs")
	same(t, "runs", []string{"cycle"}, w.runs.ids())
}

// Two deployments that replace the autoscaler are ordinary. If somebody does that all the time, runs
// become rarer and rarer.
func TestAFloorThatIsLostAgainAndAgain(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Auto, Least: 1, Held: true, Floor: floor(3), Expires: noon.Add(time.Hour)}}
	w.applied = true
	w.decide(schemas.FloorRaised, 3, "a")
	w.turn("store", "components")
	var runs []int // the seconds after which a run begins
	for s := 0; s < 900; s += 5 {
		c := &w.cluster.components[0]
		if s%60 == 0 {
			c.Held, c.Floor = false, nil
		}
		before := len(w.runs.ids())
		w.turn("store", "components", "runs")
		if len(w.runs.ids()) > before {
			runs = append(runs, s)
			w.runs.finish("infer", workflows.Succeeded)
			c.Held, c.Floor = true, floor(3)
		}
		w.clock.Step(5 * time.Second)
	}
	if len(runs) < 2 || runs[1] > 75 || len(runs) > 6 {
		t.Errorf("runs begin after %v s, want one for each of the first two losses, and then fewer", runs)
	}
}

func TestASettingThatChangesInShadowIsDecidedAboutSoon(t *testing.T) {
	w := newWorld(t, func(c *controller.Config) { c.Plans = nil })
	w.cluster.components = []controller.Component{{ID: web("a"), Mode: schemas.Shadow, Least: 1}}
	w.decide(schemas.FloorRaised, 3, "a")
	w.turn("store", "components", "runs")
	same(t, "runs before", []string(nil), w.runs.ids())
	w.cluster.components[0].Settings = "budget: 20"
	w.turn("components")
	w.clock.Step(10 * time.Second)
	w.turn("runs")
	same(t, "runs", []string{"infer-mode-2026-03-16T120000Z"}, w.runs.ids())
}
