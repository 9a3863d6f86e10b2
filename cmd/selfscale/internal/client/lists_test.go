package client_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestManageAddsAndRemovesIgnoredPeriods(t *testing.T) {
	web := apitest.Shop("web")
	w := apitest.New(t, []schemas.ComponentID{web})
	period := func(name string) *schemas.IgnoredPeriod {
		return &schemas.IgnoredPeriod{Name: name, From: "2026-03-17T10:00:00Z", To: "2026-03-17T13:00:00Z"}
	}
	for _, step := range []struct {
		change        cli.ManageOptions
		names, refuse string
	}{
		{change: cli.ManageOptions{Ignore: period("a")}, names: "a"},
		{change: cli.ManageOptions{Ignore: period("b")}, names: "ab"},
		{change: cli.ManageOptions{Ignore: period("a")}, names: "ba"},
		{change: cli.ManageOptions{Unignore: "b"}, names: "a"},
		{change: cli.ManageOptions{Unignore: "b"}, refuse: `there is no "b"`},
		{change: cli.ManageOptions{Unignore: "a"}},
	} {
		o, out := step.change, new(strings.Builder)
		o.Component, o.ServerOptions = &web, cli.ServerOptions{Server: w.HTTP.URL, Output: cli.JSONOutput}
		err := client.Manage(t.Context(), o, cli.Console{Out: out})
		if step.refuse != "" {
			if err == nil || !strings.Contains(err.Error(), step.refuse) {
				t.Errorf("the error is %v, want %q", err, step.refuse)
			}
			continue
		}
		var answer struct {
			Policy struct{ Ignored schemas.IgnoredPeriods }
		}
		if err != nil || json.Unmarshal([]byte(out.String()), &answer) != nil {
			t.Fatalf("%v: %s", err, out)
		}
		names := ""
		for _, p := range answer.Policy.Ignored {
			names += p.Name
		}
		if names != step.names {
			t.Errorf("the ignored periods are %q, want %q", names, step.names)
		}
	}
}
