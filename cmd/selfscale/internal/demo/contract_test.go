package demo_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
)

// This file holds the simulated cluster and Kubernetes to one contract of [controller.Cluster]. Each has
// the workload web in mode Auto, under an HPA of 2 to 20 pods at 70 %.

var web = schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}

// subject is a cluster under test.
type subject struct {
	controller.Cluster
	// run returns what a run reads of the workload, and the plugin that it writes with.
	run func() (schemas.Policy, framework.BindPlugin)
	// set replaces the settings of the policy, and pause pauses a service or, for "", all.
	set   func(schemas.Settings)
	pause func(service string, paused bool)
	// values returns minReplicas, maxReplicas, the target and the window of the HPA.
	values func() string
	step   func() // lets a minute pass

	t   *testing.T
	now time.Time
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// workload returns web with the JSON of a behavior. Its load needs one pod.
func workload(t *testing.T, behavior string) replay.Workload {
	parsed, err := replay.ParseBehavior([]byte(behavior), hpa.DefaultConfig())
	check(t, err)
	return replay.Workload{
		Behavior: parsed,
		Demand:   map[schemas.Resource]replay.Trace{schemas.CPU: {Start: demo.ReplayStart, Values: slices.Repeat([]float64{.1}, 120)}},
		Requests: schemas.Requests{schemas.CPU: .5}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}, MinReplicas: 2, MaxReplicas: 20,
	}
}

func simulated(t *testing.T, behavior string) *subject {
	c, err := demo.NewClusterOf([]sim.Workload{{Component: web, Workload: workload(t, behavior)}}, "")
	check(t, err)
	services := demo.Services{Cluster: c}
	return &subject{
		Cluster: c,
		run:     func() (schemas.Policy, framework.BindPlugin) { return c.Policy(web), c.Binder() },
		set: func(settings schemas.Settings) {
			p, err := services.Policy(t.Context(), "", web.Service)
			check(t, err)
			p.Settings = settings
			check(t, services.Replace(t.Context(), []api.ServicePolicy{p}))
		},
		pause: func(service string, paused bool) { check(t, services.Pause(t.Context(), "", service, paused)) },
		values: func() string {
			least, most, err := c.Source().Bounds(web)
			check(t, err)
			_, setup := c.Source().Measured(web, 0)
			return fmt.Sprintf("%d-%d %.0f%% %ds", least, most, 100*cmp.Or(setup.Target, .7), setup.Window)
		},
		step: func() { check(t, c.Step()) },
	}
}

func kubernetes(t *testing.T, behavior string) *subject {
	server := clustertest.New(t, clustertest.Kinds()...)
	server.Load("kubectl", `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, service: shop, app.kubernetes.io/servicecomponent: web}}
    spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 20
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
  behavior: `+behavior)
	client, err := cluster.NewClient(server.Config())
	check(t, err)
	client.Installation = "default"
	return &subject{
		Cluster: clusterstate.New(client, clusterstate.Options{}),
		run: func() (schemas.Policy, framework.BindPlugin) {
			known, err := catalog.Load(t.Context(), client, cluster.Scope{}, nil, slog.New(slog.DiscardHandler))
			check(t, err)
			return known.Policy(web), bind.Floor(bind.NewWriter(client, known.Components()))
		},
		set: func(settings schemas.Settings) {
			spec, err := json.Marshal(settings)
			check(t, err)
			server.Load("kubectl", "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop}\nspec: {service: shop, "+string(spec[1:]))
		},
		pause: func(service string, paused bool) {
			if service == "" {
				check(t, client.PauseAll(t.Context(), paused))
				return
			}
			check(t, client.PauseService(t.Context(), cluster.ServiceKey{Namespace: web.Namespace, Service: service}, paused))
		},
		values: func() string {
			a := cluster.Autoscaler{Resource: cluster.HPAResource, Object: server.Get("horizontalpodautoscalers", web.Namespace, "web")}
			least, _ := a.Live()
			target, _ := a.LiveTarget()
			window, _ := a.LiveWindow()
			return fmt.Sprintf("%d-%d %d%% %ds", least, a.Bounds().Max, target, window)
		},
		step: func() {},
	}
}

func inMode(mode schemas.Mode) schemas.Settings { return schemas.Settings{Mode: &mode} }

// decide writes a decision that lasts for 45 minutes. Its floors change every five minutes.
func (s *subject) decide(change func(*schemas.Decision), floors ...int32) {
	s.t.Helper()
	policy, binder := s.run()
	d := &schemas.Decision{
		Component: web, Time: s.now, Policy: policy, Reason: schemas.FloorRaised, Expires: s.now.Add(45 * time.Minute),
		MinReplicas: min(slices.Max(floors), policy.MaxReplicas), MaxReplicas: policy.MaxReplicas,
	}
	for i := 0; len(floors) > 1 && i < len(floors); i++ {
		d.Moves = append(d.Moves, schemas.Move{From: s.now.Add(time.Duration(5*i) * time.Minute), MinReplicas: floors[i]})
	}
	if change != nil {
		change(d)
	}
	if status := binder.Bind(s.t.Context(), nil, &framework.Candidate{Component: web, Now: s.now, Policy: policy}, d); !status.IsSuccess() {
		s.t.Fatal(status.Message())
	}
}

func tuned(d *schemas.Decision) { d.Policy.TunedTarget, d.Policy.TunedWindow = .8, 60 }

// lowered gives a decision an off-peak minimum of 1 for 25 minutes.
func lowered(d *schemas.Decision) {
	d.Policy.OffPeakMinReplicas = 1
	d.OffPeak = &schemas.OffPeak{MinReplicas: 1, Until: d.Time.Add(25 * time.Minute)}
}

func followed(d *schemas.Decision) { d.Live = &schemas.Live{MaxReplicas: d.MaxReplicas} }

// reconcile lets minutes pass, and then takes a turn of the controller.
func (s *subject) reconcile(minutes int, keep bool) controller.Reconciled {
	s.t.Helper()
	for range minutes {
		s.step()
		s.now = s.now.Add(time.Minute)
	}
	done, err := s.ReconcileFloors(s.t.Context(), s.now, func(schemas.ComponentID) bool { return keep })
	check(s.t, err)
	return done
}

// follow sets the live floor, and returns the number of changed autoscalers.
func (s *subject) follow(replicas int32) int {
	s.t.Helper()
	written, err := s.SetLiveFloors(s.t.Context(), s.now, map[schemas.ComponentID]schemas.LiveFloor{web: {Replicas: replicas}})
	check(s.t, err)
	return written
}

func (s *subject) component() controller.Component {
	s.t.Helper()
	found, err := s.Discover(s.t.Context())
	if err != nil || len(found) != 1 {
		s.t.Fatalf("%d components, %v; want one", len(found), err)
	}
	return found[0]
}

func (s *subject) has(when, want string) {
	s.t.Helper()
	if got := s.values(); got != want {
		s.t.Errorf("%s, the HPA has %s, want %s", when, got, want)
	}
}

func (s *subject) same(what string, got, want any) {
	s.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.t.Errorf("%s: %v, want %v", what, got, want)
	}
}

const original = "2-20 70% 0s"

var onlyWeb = []schemas.ComponentID{web}

var contract = map[string]func(s *subject){
	"a floor is written and discovered": func(s *subject) {
		s.decide(tuned, 7)
		s.has("after the run", "7-20 80% 60s")
		c := s.component()
		s.same("floor, minReplicas, bounds and record", []any{*c.Floor, *c.MinReplicas, c.Least, c.Most, c.Held}, []any{7, 7, 2, 20, true})
		s.same("expiry", c.Expires.UTC(), s.now.Add(45*time.Minute))
	},
	"a floor at the user's minimum leaves no record": func(s *subject) {
		s.decide(nil, 7)
		s.decide(nil, 2)
		s.has("after the run", original)
		c := s.component()
		s.same("floor and record", []any{c.Floor, c.Held}, []any{nil, false})
	},
	"a floor moves at its time": func(s *subject) {
		s.decide(nil, 2, 9, 4)
		s.reconcile(4, true)
		s.has("a minute before", original)
		s.same("moves", s.reconcile(1, true).Moved, 1)
		s.has("at its time", "9-20 70% 0s")
		s.reconcile(5, true)
		s.has("later", "4-20 70% 0s")
	},
	"a floor expires with its target and window": func(s *subject) {
		s.decide(tuned, 7)
		s.same("expired a minute early", s.reconcile(44, true).Expired, []any{})
		s.same("expired", s.reconcile(1, true).Expired, onlyWeb)
		s.has("afterwards", original)
		s.same("expired again", s.reconcile(1, true).Expired, []any{})
	},
	"a run renews a floor": func(s *subject) {
		s.decide(nil, 7)
		s.reconcile(15, true)
		s.decide(nil, 7)
		s.reconcile(44, true)
		s.has("59 minutes after the first run", "7-20 70% 0s")
	},
	"the higher of the planned and the live floor counts": func(s *subject) {
		s.decide(followed, 5)
		s.same("writes", []int{s.follow(9), s.follow(9)}, []int{1, 0})
		s.has("under a high live floor", "9-20 70% 0s")
		s.decide(followed, 6)
		s.has("after the next run", "9-20 70% 0s")
		s.same("the live floor", s.component().Live.Replicas, 9)
		s.follow(3)
		s.has("under a low one", "6-20 70% 0s")
		s.follow(50)
		s.has("under one above maxReplicas", "20-20 70% 0s")
	},
	"an off-peak minimum gives way to floors, and ends at its time": func(s *subject) {
		s.decide(lowered, 2, 6, 2)
		s.has("after the run", "1-20 70% 0s")
		c := s.component()
		s.same("floor, minReplicas and the user's own", []any{c.Floor, *c.MinReplicas, c.Least}, []any{nil, 1, 2})
		s.reconcile(5, true)
		s.has("under a floor", "6-20 70% 0s")
		s.reconcile(19, true)
		s.has("after the floor", "1-20 70% 0s")
		s.reconcile(1, true)
		s.has("when the next run is late", original)
		s.same("a record", s.component().Held, false)
	},
	"a doubt of the controller ends an off-peak minimum": func(s *subject) {
		s.decide(lowered, 2)
		s.same("writes", []int{s.follow(0), s.follow(2), s.follow(0)}, []int{0, 1, 0})
		s.has("after a live floor at the user's value", original)
		s.reconcile(15, true)
		s.decide(lowered, 2)
		s.has("after the next run", original)
		s.reconcile(15, true)
		s.decide(lowered, 2)
		s.has("after the one after that", "1-20 70% 0s")
		s.reconcile(0, false)
		s.has("when the decision is no longer trusted", original)
	},
	"a pause and another mode end an off-peak minimum": func(s *subject) {
		for _, service := range []string{web.Service, ""} {
			s.decide(lowered, 2)
			s.pause(service, true)
			s.same("released", s.reconcile(0, true).Released, onlyWeb)
			s.has("during the pause", original)
			s.pause(service, false)
		}
		s.decide(lowered, 2)
		s.set(inMode(schemas.Shadow))
		s.reconcile(0, true)
		s.has("in mode Shadow", original)
	},
	"a live floor needs a decision that allows it": func(s *subject) {
		s.decide(followed, 5)
		s.follow(9)
		s.decide(nil, 5)
		s.same("writes", s.follow(12), 0)
		s.has("afterwards", "5-20 70% 0s")
	},
	"another mode restores everything": func(s *subject) {
		s.decide(tuned, 7)
		s.set(inMode(schemas.Shadow))
		s.same("released", s.reconcile(0, true).Released, onlyWeb)
		s.has("afterwards", original)
	},
	"a pause restores everything and outranks the mode": func(s *subject) {
		for _, service := range []string{web.Service, ""} {
			s.decide(tuned, 7)
			s.pause(service, true)
			s.same("released", s.reconcile(0, true).Released, onlyWeb)
			s.has("during the pause", original)
			c := s.component()
			policy, _ := s.run()
			s.same("paused, and the modes", []any{c.Paused, c.Mode, policy.Mode}, []any{true, schemas.Off, schemas.Off})
			s.pause(service, false)
			s.same("the mode afterwards", s.component().Mode, schemas.Auto)
		}
	},
	"a decision that is no longer trusted keeps only its floor": func(s *subject) {
		s.decide(tuned, 7, 9)
		done := s.reconcile(0, false)
		s.same("untuned and released", []any{done.Untuned, done.Released}, []any{onlyWeb, []any{}})
		s.has("afterwards", "7-20 70% 0s")
		s.same("untuned again", s.reconcile(5, false).Untuned, []any{})
		s.reconcile(1, true)
		s.has("after the next move", "9-20 70% 0s")
	},
	"target and window need a floor from a forecast": func(s *subject) {
		s.decide(tuned, 7)
		s.decide(func(d *schemas.Decision) {
			tuned(d)
			d.Reason = schemas.FloorAnnounced
		}, 3)
		s.has("afterwards", "3-20 70% 0s")
	},
	"maxReplicas of a policy caps the floor and not the HPA": func(s *subject) {
		for most, want := range map[int32]string{5: "5-20 70% 0s", 50: "20-20 70% 0s"} {
			settings := inMode(schemas.Auto)
			settings.MaxReplicas = &most
			s.set(settings)
			s.decide(nil, 30)
			s.has(fmt.Sprint("with maxReplicas ", most), want)
		}
	},
}

func TestBothClustersKeepTheContract(t *testing.T) {
	for name, test := range contract {
		t.Run(name, func(t *testing.T) { onBoth(t, "null", test) })
	}
}

// onBoth runs a test on each cluster, under an HPA with the JSON of a behavior.
func onBoth(t *testing.T, behavior string, test func(*subject)) {
	for kind, start := range map[string]func(*testing.T, string) *subject{"simulated": simulated, "Kubernetes": kubernetes} {
		t.Run(kind, func(t *testing.T) {
			s := start(t, behavior)
			s.t, s.now = t, demo.ReplayStart
			s.set(inMode(schemas.Auto))
			s.component()
			test(s)
		})
	}
}

// The plan is 12 pods for ten minutes, and then 3.
func TestBothClustersAndTheReplayRiseAtTheUsersPace(t *testing.T) {
	const pods, percent = `{"type":"Pods","value":%d,"periodSeconds":%d}`, `{"type":"Percent","value":%d,"periodSeconds":%d}`
	for _, tt := range []struct{ name, scaleUp, want string }{
		{"the defaults of Kubernetes", fmt.Sprintf(`"selectPolicy":"Max","policies":[`+pods+","+percent+"]", 4, 15, 100, 15), "[12 12 12 12 12 12 12 12 12 12 3]"},
		{"only a window", `"stabilizationWindowSeconds":120`, "[12 12 12 12 12 12 12 12 12 12 3]"},
		{"a pod a minute", fmt.Sprintf(`"policies":[`+pods+"]", 1, 60), "[3 4 5 6 7 8 9 10 11 12 3]"},
		{"four pods in three minutes", fmt.Sprintf(`"policies":[`+pods+"]", 4, 180), "[6 6 6 10 10 10 12 12 12 12 3]"},
		{"the larger of two", fmt.Sprintf(`"policies":[`+pods+","+percent+"]", 2, 60, 50, 60), "[4 6 9 12 12 12 12 12 12 12 3]"},
		{"the smaller of two", fmt.Sprintf(`"selectPolicy":"Min","policies":[`+pods+","+percent+"]", 2, 60, 50, 60), "[3 5 7 9 11 12 12 12 12 12 3]"},
		{"disabled", `"selectPolicy":"Disabled"`, "[2 2 2 2 2 2 2 2 2 2 2]"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			behavior := `{"scaleUp":{` + tt.scaleUp + `}}`
			onBoth(t, behavior, func(s *subject) {
				s.decide(nil, 12, 12, 3)
				var floors []int32
				for range 11 {
					s.reconcile(0, true) // further turns change nothing
					floors = append(floors, *s.component().MinReplicas)
					s.reconcile(1, true)
				}
				s.same("floors", floors, tt.want)
			})
			w := workload(t, behavior)
			var floors []int32
			_, err := replay.Run(replay.Config{}, &w, demo.ReplayStart, append(slices.Repeat([]int32{12}, 10), 3), func(m *replay.Minute) { floors = append(floors, m.MinReplicas) })
			if err != nil || fmt.Sprint(floors) != tt.want {
				t.Errorf("the replay has %v, %v; want %s", floors, err, tt.want)
			}
		})
	}
}

func TestAPauseIsKept(t *testing.T) {
	file := t.TempDir() + "/demo.json"
	services := demo.Services{Cluster: open(t, file)}
	check(t, services.Pause(t.Context(), "", "", true))
	if err := services.Pause(t.Context(), "", "nosuch", true); schemas.CodeOf(err) != schemas.CodeNotFound {
		t.Errorf("the pause of a service that is not there ends with %v", err)
	}
	if again := (demo.Services{Cluster: open(t, file)}); !again.AllPaused() {
		t.Error("a restart has ended the pause")
	}
}
