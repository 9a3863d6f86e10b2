package clusterinference_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterinference"
	"github.com/self-scaling/self-scaling/schemas"
)

// beforeWrites does something between the start of a run and its first write.
type beforeWrites func()

func (beforeWrites) Name() string { return "BeforeWrites" }

func (f beforeWrites) Permit(context.Context, *framework.CycleState, *framework.Candidate, *schemas.Decision) *framework.Status {
	f()
	return nil
}

// afterWrite does something after each write.
type afterWrite func()

func (afterWrite) Name() string { return "AfterWrite" }

func (f afterWrite) PostBind(context.Context, *framework.CycleState, *framework.Candidate, *schemas.Decision) {
	f()
}

func TestARunObeysAPauseThatComesMeanwhile(t *testing.T) {
	const policy = "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\n"
	for name, change := range map[string]string{
		"a pause of all":         "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: " + cluster.PauseName + "}\n",
		"a pause of the service": policy + "metadata: {name: shop, annotations: {" + cluster.AnnotationPaused + ": 'true'}}\nspec: {service: shop, mode: Auto}\n",
		"another mode":           policy + "metadata: {name: shop}\nspec: {service: shop, mode: Shadow}\n",
	} {
		for when, early := range map[string]bool{"before the first write": true, "after it": false} {
			t.Run(name+"/"+when, func(t *testing.T) {
				in := install(t, "mode: Auto")
				in.measure(steady{})
				client, err := cluster.NewClient(in.server.Config())
				if err != nil {
					t.Fatal(err)
				}
				client.Installation = "default"
				profile, err := plugins.Profile(plugins.DefaultProfile)
				if err != nil {
					t.Fatal(err)
				}
				load := func() { in.server.Load("kubectl", change) }
				var meanwhile framework.Plugin = afterWrite(load)
				if early {
					meanwhile = beforeWrites(load)
				}
				run := clusterinference.New(clusterinference.Options{Client: client, Profile: profile, Named: plugins.Profile, Own: []framework.Plugin{meanwhile}})
				if err := run(t.Context(), in.env("infer", now)); err != nil {
					t.Fatal(err)
				}
				in.wantFloors(2, 2)
				wrote := slices.ContainsFunc(in.server.Writes(), func(w string) bool { return strings.Contains(w, "horizontalpodautoscalers") })
				if wrote == early {
					t.Errorf("the run has written to an HPA: %t, want %t", wrote, !early)
				}
			})
		}
	}
}
