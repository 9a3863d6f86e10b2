package cluster_test

import (
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
)

const labelledShop = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, uid: web, labels: {team: a, tier: db}}
spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: ` + shop + `}, spec: {containers: [{name: a}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, labels: {tier: web}}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 4, maxReplicas: 9}
`

func shopPolicy(metadata, spec string) string {
	return "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: shop, " + metadata + "}\nspec: {service: shop, " + spec + "}\n"
}

func scopeWith(t *testing.T, entries string) cluster.Scope {
	t.Helper()
	list, err := defaults.Parse(entries)
	if err != nil {
		t.Fatal(err)
	}
	return cluster.Scope{Defaults: list}
}

// resolvedUnder returns the settings of the only component.
func resolvedUnder(t *testing.T, client *cluster.Client, entries string) cluster.Resolved {
	t.Helper()
	components, err := client.Components(t.Context(), scopeWith(t, entries))
	if err != nil || len(components) != 1 {
		t.Fatalf("%d components, %v; want 1", len(components), err)
	}
	policies, _, err := client.Policies(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r, err := policies.Resolve(components[0])
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestASelectorSeesTheLabelsOfTheWorkloadAndOfItsAutoscaler(t *testing.T) {
	server, client := start(t, labelledShop)
	server.Load("kubectl", shopPolicy("uid: p", "budget: 20"))
	for selection, want := range map[string]schemas.Mode{
		"selector: {matchLabels: {team: a, tier: web}}":                             schemas.Auto,
		"selector: {matchLabels: {tier: db}}":                                       schemas.Shadow,
		"selector: {matchLabels: {service: shop}}":                                  schemas.Shadow,
		"selector: {matchExpressions: [{key: team, operator: NotIn, values: [a]}]}": schemas.Shadow,
		"namespaces: [default]":                                                     schemas.Auto,
		"namespaces: [bank], selector: {matchLabels: {team: a}}":                    schemas.Shadow,
	} {
		if got := resolvedUnder(t, client, "[{mode: Auto, "+selection+"}]").Policy.Mode; got != want {
			t.Errorf("%s: the mode is %s, want %s", selection, got, want)
		}
	}
}

func TestAPolicyWinsOverTheDefaultsSettingBySetting(t *testing.T) {
	server, client := start(t, labelledShop)
	server.Load("kubectl", shopPolicy("uid: p", "budget: 20, maxReplicas: 6, components: [{name: web, protection: strict}]"))
	r := resolvedUnder(t, client, "[{mode: Auto, budget: 90, protection: economy, minReplicas: 8, profile: classic}]")
	if p := r.Policy; p.Mode != schemas.Auto || p.Budget != .2 || p.Protection != "strict" || p.MinReplicas != 6 || p.MaxReplicas != 6 || r.Profile != "classic" {
		t.Errorf("the settings are %+v", r)
	}
	if s := r.Sources; s["mode"] != "defaults[0]" || s["budget"] != "ScalingPolicy/shop" || s["protection"] != "ScalingPolicy/shop, for this workload" {
		t.Errorf("the sources are %v", s)
	}
}

func TestOnlyAGeneratedAndUnchangedShadowFollowsTheDefaults(t *testing.T) {
	const marked = ", annotations: {self-scaling.github.io/generated-as: shop}"
	for name, tt := range map[string]struct {
		manager, metadata, spec string
		want                    schemas.Mode
		explained               bool
	}{
		"by the last release":   {cluster.FieldManager, "generation: 1" + marked, "mode: Shadow", schemas.Auto, false},
		"by the first release":  {cluster.FieldManager, "generation: 1", "mode: Shadow", schemas.Auto, false},
		"switched on and off":   {cluster.FieldManager, "generation: 3" + marked, "mode: Shadow", schemas.Shadow, true},
		"with another setting":  {cluster.FieldManager, "generation: 1", "mode: Shadow, budget: 20", schemas.Shadow, true},
		"restored":              {"velero", "generation: 1" + marked, "mode: Shadow", schemas.Shadow, true},
		"a person's":            {"helm", "generation: 1", "mode: Shadow", schemas.Shadow, false},
		"a person's of no mode": {"helm", "generation: 1", "budget: 20", schemas.Auto, false},
	} {
		t.Run(name, func(t *testing.T) {
			server, client := start(t, labelledShop)
			server.Load(tt.manager, shopPolicy(tt.metadata, tt.spec))
			if r := resolvedUnder(t, client, "[{mode: Auto}]"); r.Policy.Mode != tt.want || strings.Contains(r.Note, "--reset mode") != tt.explained {
				t.Errorf("the mode is %s, with the note %q", r.Policy.Mode, r.Note)
			}
			if r := resolvedUnder(t, client, ""); r.Policy.Mode != schemas.Shadow || r.Note != "" || r.Policy.Defaults != "" {
				t.Errorf("without defaults: %+v", r)
			}
		})
	}
}

func TestChoosingShadowCountsAlthoughTheSpecStaysTheSame(t *testing.T) {
	server, client := start(t, labelledShop)
	server.Load(cluster.FieldManager, shopPolicy("generation: 1", "mode: Shadow"))
	p, err := client.Policy(t.Context(), "default", "shop")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.SetSpec(t.Context(), p, p.Spec, false); err != nil {
		t.Fatal(err)
	}
	if r := resolvedUnder(t, client, "[{mode: Auto}]"); r.Policy.Mode != schemas.Shadow || r.Note != "" {
		t.Errorf("the mode is %s, with the note %q", r.Policy.Mode, r.Note)
	}
}

func TestAServiceWithoutAPolicyCannotSlipThroughAPause(t *testing.T) {
	_, client := start(t, labelledShop)
	if got := resolvedUnder(t, client, "[{mode: Auto}]").Policy.Mode; got != schemas.Shadow {
		t.Errorf("the mode is %s, want Shadow until there is a policy", got)
	}
}

func TestUnknownLabelsGiveNoMode(t *testing.T) {
	web := schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}
	c := cluster.Undiscovered(web, scopeWith(t, "[{mode: Auto, selector: {matchExpressions: [{key: manual, operator: DoesNotExist}]}}]"))
	if p, err := (cluster.Policies{}).Policy(c); err == nil {
		t.Errorf("the mode is %s, want an error", p.Mode)
	}
}
