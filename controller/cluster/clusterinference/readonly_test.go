package clusterinference_test

import (
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterinference"
	"github.com/self-scaling/self-scaling/schemas"
)

// The floors of an earlier run have expired, so even a run in mode Shadow would release them.
func TestAReadOnlyRunDecidesLikeShadowAndWritesNothing(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.server.Writes() // which forgets them
	client, err := cluster.NewClient(in.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	client.ReadOnly = true
	profile, err := plugins.Profile(plugins.DefaultProfile)
	if err != nil {
		t.Fatal(err)
	}
	if err := clusterinference.New(clusterinference.Options{Client: client, Profile: profile})(t.Context(), in.env("trial", now.Add(time.Hour))); err != nil {
		t.Fatal(err)
	}
	for _, d := range in.published() {
		if d.Policy.Mode != schemas.Shadow || d.MinReplicas != 18 || d.Applied || d.Pending {
			t.Errorf("%s has the floor %d in mode %s: %s", d.Component, d.MinReplicas, d.Policy.Mode, d.Message)
		}
	}
	if _, err := bind.ReleaseAll(t.Context(), client); err == nil || !strings.Contains(err.Error(), "read-only") {
		t.Errorf("a release ends with %v, want an error that names the cause", err)
	}
	if writes := in.server.Writes(); len(writes) > 0 {
		t.Errorf("a read-only client has written %q", writes)
	}
}
