package catalog_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/schemas"
)

func deployment(service, name string) string {
	return strings.NewReplacer("SERVICE", service, "NAME", name).Replace(`apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, uid: uid-NAME}
spec:
  replicas: 1
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME, service: SERVICE, app.kubernetes.io/servicecomponent: NAME}}
    spec: {containers: [{name: a, resources: {requests: {cpu: 500m}}}]}
---
`)
}

func load(t *testing.T, kinds []clustertest.Kind, documents string) (*catalog.Catalog, string, error) {
	t.Helper()
	server := clustertest.New(t, kinds...)
	server.Load("kubectl", documents)
	client, err := cluster.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	c, err := catalog.Load(t.Context(), client, cluster.Scope{}, []string{"classic", "default"}, slog.New(slog.NewTextHandler(&log, nil)))
	return c, log.String(), err
}

func id(service, name string) schemas.ComponentID {
	return schemas.ComponentID{Namespace: "default", Service: service, Component: name}
}

func TestWhatIsKnownOfAComponent(t *testing.T) {
	c, log, err := load(t, clustertest.Kinds(), deployment("shop", "web")+deployment("shop", "api")+deployment("bank", "teller")+deployment("old", "relic")+deployment("odd", "ball")+`
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: shop, uid: policy}
spec: {service: shop, mode: Auto, components: [{name: web, profile: classic, maxReplicas: 3}, {name: api, minReplicas: 11}]}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: later}
spec: {service: odd, mode: Auto, maxReplicas: [1, 2]}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: old}
spec: {service: old, mode: Auto, profile: fast}
`)
	if err != nil {
		t.Fatal(err)
	}
	describe := func(id schemas.ComponentID) string {
		p, target := c.Policy(id), c.Target(id)
		out := fmt.Sprintf("%s %d..%d, %s/%s", p.Mode, p.MinReplicas, p.MaxReplicas, target.Kind, target.Name)
		if s := c.Profile(id); s != "" {
			out += ", profile " + s
		}
		if r := c.Requests(id); r != nil {
			out += fmt.Sprintf(", requests %v", r[schemas.CPU])
		}
		if a := c.About(id); a != nil {
			out += fmt.Sprintf(", Events at %s/%s", a.Kind, a.Name)
		}
		if s := c.GiveBack(id, false); s != "" {
			out += ", give back: " + s
		}
		if err := c.Problem(id); err != nil {
			out += ", problem: " + err.Error()
		}
		return out
	}
	var got []string
	for _, id := range []schemas.ComponentID{id("shop", "web"), id("shop", "api"), id("bank", "teller"), id("old", "relic"), id("odd", "ball"), id("shop", "gone"), id("bank", "gone")} {
		line, _, _ := strings.Cut(id.String()+": "+describe(id), " Go struct field") // which its library words as it likes
		got = append(got, line)
	}
	want := []string{
		"default/shop/web: Auto 1..3, Deployment/web, profile classic, requests 0.5, Events at ScalingPolicy/shop",
		"default/shop/api: Shadow 1..10, Deployment/api, requests 0.5, Events at ScalingPolicy/shop, problem: ScalingPolicy default/shop: workload api: minReplicas (11) exceeds maxReplicas (10)",
		"default/bank/teller: Shadow 1..10, Deployment/teller, requests 0.5, Events at Deployment/teller, give back: the mode is Shadow",
		`default/old/relic: Shadow 1..10, Deployment/relic, requests 0.5, Events at ScalingPolicy/old, problem: ScalingPolicy default/old: workload relic: profile must be one of classic, default, but is "fast"`,
		"default/odd/ball: Shadow 1..10, Deployment/ball, requests 0.5, Events at Deployment/ball, problem: ScalingPolicy default/later: json: cannot unmarshal array into",
		"default/shop/gone: Shadow 1..10, component/default/shop/gone, Events at ScalingPolicy/shop, give back: it is not in the cluster, or not in a namespace that self-scaling watches and may read",
		"default/bank/gone: Shadow 1..10, component/default/bank/gone, give back: it is not in the cluster, or not in a namespace that self-scaling watches and may read",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("catalog (-want +got):\n%s", diff)
	}
	for _, want := range []string{"policy=default/later", "component=default/shop/api", "component=default/old/relic"} {
		if !strings.Contains(log, want) {
			t.Errorf("log %s, want %s in it", log, want)
		}
	}
	if got := c.GiveBack(id("shop", "web"), true); got != cluster.NoHPAWanted {
		t.Errorf("an autoscaler of ours that no policy asks for is given back because %q, want %q", got, cluster.NoHPAWanted)
	}
	filter := c.Filter()
	for name, want := range map[string]framework.Code{"web": framework.Success, "api": framework.Rejected} {
		st := filter.Filter(t.Context(), nil, &framework.Candidate{Component: id("shop", name)})
		if st.Code() != want || want == framework.Rejected && st.Reason() != schemas.InvalidPolicy {
			t.Errorf("filter of %s: %s %s, want %s", name, st.Code(), st.Reason(), want)
		}
	}
}

func TestAClusterWithoutTheDefinitionSaysWhatToInstall(t *testing.T) {
	kinds := slices.DeleteFunc(clustertest.Kinds(), func(k clustertest.Kind) bool { return k.Kind == "ScalingPolicy" })
	_, _, err := load(t, kinds, "")
	if schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), "scalingpolicies.self-scaling.github.io, but does not: install the CustomResourceDefinition") {
		t.Errorf("error %v, want one of the configuration that names the resource", err)
	}
}

func TestAFloorStaysWhileItsWorkloadCannotBeLookedUp(t *testing.T) {
	c, _, err := load(t, clustertest.Kinds(), `apiVersion: v1
kind: Pod
metadata:
  name: lost
  labels: {service: shop, app.kubernetes.io/servicecomponent: lost}
  ownerReferences: [{apiVersion: ../x, kind: Thing, name: x, uid: x, controller: true}]
status: {phase: Running}
---
apiVersion: v1
kind: Pod
metadata: {name: bare, labels: {service: shop, app.kubernetes.io/servicecomponent: bare}}
status: {phase: Running}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: shop}
spec: {service: shop, mode: Auto}
`)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"lost": "", "bare": "its pods are owned by no workload"} {
		if why := c.GiveBack(id("shop", name), false); why != want || c.Target(id("shop", name)).Scalable {
			t.Errorf("%s: give back because %q, target %+v; want %q and one that cannot be scaled", name, why, c.Target(id("shop", name)), want)
		}
	}
}

func TestAFloorGoesWhereTwoAutoscalersScaleAWorkload(t *testing.T) {
	hpa := `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: NAME}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9}
---
`
	c, _, err := load(t, clustertest.Kinds(), deployment("shop", "web")+strings.Replace(hpa, "NAME", "first", 1)+strings.Replace(hpa, "NAME", "second", 1)+`apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: shop}
spec: {service: shop, mode: Auto}
`)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.GiveBack(id("shop", "web"), false), "Deployment/web is scaled by HorizontalPodAutoscaler/first and HorizontalPodAutoscaler/second"; got != want {
		t.Errorf("give back because %q, want %q", got, want)
	}
}

// A floor that is left to a dead controller would never rise.
func TestAControllerMustShowThatItLives(t *testing.T) {
	decided := time.Date(2026, 3, 16, 8, 3, 0, 0, time.UTC)
	next := decided.Add(15 * time.Minute)
	for name, tt := range map[string]struct {
		status, marks string
		want          bool
	}{
		"it has published the decisions before":      {"movesFloors: true, lastForecast: '2026-03-16T08:03:00Z'", "", true},
		"and has written the floors that are due":    {"movesFloors: true, lastForecast: '2026-03-16T08:03:00Z'", "3, 9 from 2026-03-16T08:20:00Z", true},
		"but a floor is overdue":                     {"movesFloors: true, lastForecast: '2026-03-16T08:03:00Z'", "3, 9 from 2026-03-16T08:13:00Z", false},
		"it has not published them":                  {"movesFloors: true, lastForecast: '2026-03-16T07:48:00Z'", "", false},
		"an older version has, which moves no floor": {"lastForecast: '2026-03-16T08:03:00Z'", "", false},
		"it has never published anything":            {"", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			c, _, err := load(t, clustertest.Kinds(), deployment("shop", "web")+`apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, annotations: {self-scaling.github.io/decided: "`+tt.marks+`"}}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 3, maxReplicas: 9}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: shop}
spec: {service: shop}
status: {`+tt.status+`}
`)
			if err != nil {
				t.Fatal(err)
			}
			if got := c.Moves(decided, next); got != tt.want {
				t.Errorf("floors move: %t, want %t", got, tt.want)
			}
		})
	}
}
