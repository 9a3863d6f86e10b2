package clusterinference_test

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/event"
	"github.com/self-scaling/self-scaling/schemas"
	results "github.com/self-scaling/self-scaling/store/daily"
)

// edited is [steady] with a change of each sample of web.
type edited func(*schemas.Sample)

func (edit edited) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	return steady{}.Samples(ctx, from, to, step, func(s *schemas.Sample) error {
		if s.Component.Component == "web" && edit != nil {
			edit(s)
		}
		if s.CPU == nil {
			return nil
		}
		return add(s)
	})
}

// between changes the samples of some minutes around now.
func between(from, to time.Duration, edit edited) edited {
	return func(s *schemas.Sample) {
		if !s.Start.Before(now.Add(from*time.Minute)) && s.Start.Before(now.Add(to*time.Minute)) {
			edit(s)
		}
	}
}

func using(cores float64) edited {
	return func(s *schemas.Sample) { s.CPU = &schemas.Usage{Mean: cores, Max: cores, Count: 15} }
}

func scaled(s *schemas.Sample) {
	pods := slices.Repeat([]int32{24}, 15)
	s.Scaling = &schemas.Scaling{Pods: pods, Ready: pods, Floor: pods, Setup: schemas.Setup{MinReplicas: 24, MaxReplicas: 30}}
}

// answering gives the minutes an answer of the query of slo.
func answering(missed float64) edited {
	return func(s *schemas.Sample) {
		scaled(s)
		s.SLO = (&schemas.Policy{SLO: "slow"}).SLOName()
		s.Missed = slices.Repeat([]float64{missed}, 15)
	}
}

func disruptionBudget(app, spec string) string {
	return "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: budget}\nspec: {selector: {matchLabels: {app: " + app + "}}, " + spec + "}"
}

func podOf(replicaSet string) string {
	return strings.ReplaceAll(`apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: NAME, uid: NAME, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: web, uid: uid-web, controller: true}]}
spec: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: NAME-a
  labels: {app: web, service: shop, app.kubernetes.io/servicecomponent: web}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: NAME, uid: NAME, controller: true}]
spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
status: {phase: Running}
---
`, "NAME", replicaSet)
}

// The workload web uses six cores, in pods of half a core, and has a minReplicas of 24. A margin of 1.25 needs 15 pods.
func TestWhenARunLowersTheMinimum(t *testing.T) {
	const yesterday = -24 * 60
	stamp := func(minutes time.Duration) string { return now.Add(minutes * time.Minute).Format(time.RFC3339) }
	for name, tt := range map[string]struct {
		policy  string // besides the mode Auto and an offPeakMinReplicas of 3
		usage   edited
		objects string
		choice  func(*schemas.Choice)
		prepare func(*installation)
		want    int64
		says    string
	}{
		"in a quiet hour":        {want: 15, says: "is 15 instead of your own minReplicas of 24, because the CPU usage has reached 6 cores"},
		"without any floor":      {choice: func(c *schemas.Choice) { c.Floor.Quantile = 0 }, want: 15},
		"down to the setting":    {policy: "components: [{name: web, offPeakMinReplicas: 18}]", want: 18, says: "offPeakMinReplicas is 18"},
		"down to what was tried": {choice: func(c *schemas.Choice) { c.OffPeakMin = 17 }, want: 17, says: "tried no fewer than 17"},
		"in mode Shadow":         {policy: "components: [{name: web, mode: Shadow}]", want: 24, says: "the off-peak minimum is 15"},

		"before yesterday's load":  {usage: between(yesterday+30, yesterday+45, using(8)), want: 20},
		"after a load of its own":  {usage: between(-60, -45, using(10)), want: 24, says: "needs 25 replicas"},
		"with missing usage":       {usage: between(-45, -30, func(s *schemas.Sample) { s.CPU = nil }), want: 24, says: "missing"},
		"without the newest usage": {usage: between(-15, 0, func(s *schemas.Sample) { s.CPU = nil }), want: 24, says: "missing"},
		"without yesterday's":      {usage: between(yesterday, yesterday+15, func(s *schemas.Sample) { s.CPU = nil }), want: 24, says: "not known well enough"},
		"after a collapse":         {usage: between(-15, 0, using(1)), want: 24, says: "suddenly fallen"},

		"while the objective is met": {policy: "slo: slow", usage: between(-60, 0, answering(0)), want: 15},
		"after a missed objective":   {policy: "slo: slow", usage: between(-60, -45, answering(1)), want: 24, says: "missed its objective"},
		"without an answer to that":  {policy: "slo: slow", usage: between(-60, 0, answering(math.NaN())), want: 24, says: "no answer"},

		"during a rollout": {objects: podOf("web-1") + podOf("web-2"), want: 24, says: "rollout is under way"},
		"after a rollout": {usage: between(-15, 0, func(s *schemas.Sample) {
			scaled(s)
			s.Scaling.Setup.Rollouts = []time.Time{now.Add(-50 * time.Minute)}
		}), want: 24, says: "a rollout has replaced"},

		"before a scheduled floor": {policy: `announced: [{name: sale, start: "08:30", end: "09:00", minReplicas: 5}]`, want: 24, says: `scheduled floor "sale"`},
		"before a load test":       {policy: "ignored: [{name: test, from: '" + stamp(30) + "', to: '" + stamp(60) + "'}]", want: 24, says: "ignored period"},
		"during a hold": {prepare: func(in *installation) {
			periods := event.SpellPeriods(map[string][]schemas.EventPeriod{"web": {{Event: "default/hold", From: now, To: now.Add(time.Hour), Replicas: 5, Raised: now, Released: now.Add(time.Hour)}}})
			in.server.Admit = func(_, o *unstructured.Unstructured, _ string) {
				if o.GetKind() == "ScalingPolicy" {
					o.SetAnnotations(map[string]string{cluster.AnnotationEvents: periods})
				}
			}
		}, want: 24, says: "ScalingEvent default/hold"},

		"under a disruption budget":   {objects: disruptionBudget("web", "minAvailable: 19"), want: 20, says: "PodDisruptionBudget"},
		"under one in percent":        {objects: disruptionBudget("web", "minAvailable: 95%"), want: 20},
		"under one that leaves none":  {objects: disruptionBudget("web", "minAvailable: 23"), want: 24, says: "PodDisruptionBudget"},
		"under one for any number":    {objects: disruptionBudget("web", "maxUnavailable: 1"), want: 15},
		"beside that of another":      {objects: disruptionBudget("api", "minAvailable: 19"), want: 15},
		"if they cannot be listed":    {prepare: func(in *installation) { in.server.Break("list", "poddisruptionbudgets") }, want: 24, says: "PodDisruptionBudgets are not known"},
		"if no margin was good":       {choice: func(c *schemas.Choice) { c.Floor.OffPeakMargin = 0 }, want: 24, says: "added bad minutes"},
		"before the first night":      {choice: func(c *schemas.Choice) { c.OffPeakMin = 0 }, want: 24, says: "not tried a lower one yet"},
		"after a week that was worse": {choice: func(c *schemas.Choice) { c.Worse = "it had 30 bad minutes" }, want: 24, says: "worse off"},
		"with a quantile":             {policy: "quantile: 50", want: 24, says: "the setting quantile"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := atNight(t, tt.usage, tt.choice)
			if tt.objects != "" {
				in.server.Load("kubectl", tt.objects)
			}
			if tt.prepare != nil {
				tt.prepare(in)
			}
			d := in.decided(1, "mode: Auto, offPeakMinReplicas: 3, "+tt.policy)[1]
			if got := in.minReplicas("web"); got != tt.want || d.OffPeak == nil || !strings.Contains(d.OffPeak.Message, tt.says) {
				t.Errorf("minReplicas is %d, with %+v; want %d, and a message with %q", got, d.OffPeak, tt.want, tt.says)
			}
		})
	}
}

func TestOnlyTheSettingAndALiveControllerLowerTheMinimum(t *testing.T) {
	in := atNight(t, nil, nil)
	for _, step := range []struct {
		minute time.Duration
		policy string
		want   int64
	}{{1, "mode: Auto", 24}, {2, "mode: Auto, offPeakMinReplicas: 3", 15}, {3, "mode: Auto", 24}, {4, "mode: Auto, offPeakMinReplicas: 3", 15}} {
		if in.decided(step.minute, step.policy); in.minReplicas("web") != step.want {
			t.Errorf("with %q, minReplicas is %d, want %d", step.policy, in.minReplicas("web"), step.want)
		}
	}
	in.apply("mode: Auto, offPeakMinReplicas: 3}\nstatus: {movesFloors: false")
	if in.mustDecide(now.Add(5 * time.Minute)); in.minReplicas("web") != 24 {
		t.Errorf("without a controller, minReplicas is %d, want 24", in.minReplicas("web"))
	}
}

// An uninstall or another mode deletes that HPA, and the workload would keep the pods of the night.
func TestAnHPAThatSelfScalingCreatesIsNotLowered(t *testing.T) {
	const policy = "mode: Auto, createHPA: true, minReplicas: 24, offPeakMinReplicas: 3"
	in := atNight(t, nil, nil)
	if in.decided(1, policy); in.minReplicas("web") != 15 {
		t.Errorf("the user's HPA has a minReplicas of %d, want 15", in.minReplicas("web"))
	}
	in.server.Delete("horizontalpodautoscalers", "default", "web")
	if d := in.decided(2, policy)[1]; !d.Applied || d.OffPeak.MinReplicas > 0 || !strings.Contains(d.OffPeak.Message, "no autoscaler of your own") {
		t.Errorf("without it, the decision is applied: %v, with %+v", d.Applied, d.OffPeak)
	}
}

func TestAWorkloadWithoutAnAutoscalerIsNotToldToWaitForTheNight(t *testing.T) {
	in := atNight(t, nil, func(c *schemas.Choice) { c.OffPeakMin = 0 })
	in.server.Delete("horizontalpodautoscalers", "default", "web")
	if d := in.decided(1, "mode: Auto, createHPA: true, minReplicas: 24, offPeakMinReplicas: 3")[1]; !strings.Contains(d.OffPeak.Message, "no autoscaler of your own") {
		t.Errorf("the decision has %+v", d.OffPeak)
	}
}

// atNight returns an installation whose nightly tuning has chosen a margin for web. Change may be nil.
func atNight(t *testing.T, usage edited, change func(*schemas.Choice)) *installation {
	in := install(t, "mode: Shadow")
	in.server.Load("kubectl", "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web}\n"+
		"spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 24, maxReplicas: 30}")
	in.measure(usage)
	choice := &schemas.Choice{Days: 7, Alone: schemas.Outcome{Hours: 4000}, Floor: schemas.Outcome{Quantile: .5, OffPeakMargin: 1.25}, OffPeakMin: 3}
	if change != nil {
		change(choice)
	}
	choice.Best = choice.Floor
	table := results.Table{Day: now.Truncate(24*time.Hour).AddDate(0, 0, -1)}
	table.Of(in.decided(0, "mode: Shadow")[1].Component).Choice = choice
	if err := results.Write(t.Context(), in.store, "test", table); err != nil {
		t.Fatal(err)
	}
	return in
}

func (in *installation) minReplicas(name string) int64 {
	n, _ := (&cluster.Autoscaler{Resource: cluster.HPAResource, Object: in.server.Get("horizontalpodautoscalers", "default", name)}).Live()
	return int64(n)
}
