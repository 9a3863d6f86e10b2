package client_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/models"
)

// A rollback in an installation has the same result and output as one in a store.
func TestAnInstallationRollsBack(t *testing.T) {
	ids := []schemas.ComponentID{apitest.Shop("web")}
	w := apitest.New(t, ids)
	for i, run := range []string{"train-1", "train-2"} {
		apitest.Models(t, w.Store, ids, apitest.Now.AddDate(0, 0, i-2), run)
	}
	w.Refresh(t)
	run := client.RollBackModel("v1", time.Now)
	for _, tt := range []struct {
		name  string
		o     cli.RollbackOptions
		want  string
		holds string // the run whose models hold then
	}{
		{"what would be done", cli.RollbackOptions{Model: "train-1", DryRun: true}, "the models of train-1 would be current from the next inference run on, instead of those of train-2 (record 3)", "train-2"},
		{"going back", cli.RollbackOptions{Model: "train-1", Hold: true, Reason: "too low"}, "the models of train-1 are current from the next inference run on, instead of those of train-2 (record 3); no training replaces them until", "train-1"},
		{"the same again", cli.RollbackOptions{Model: "train-1", Hold: true}, "the models of train-1 are current already; nothing was changed\n", "train-1"},
		{"forward, for a program", cli.RollbackOptions{Model: "2", ModelsOptions: cli.ModelsOptions{Output: cli.JSONOutput}}, `"run": "train-2"`, "train-2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.o.Server.Server = w.HTTP.URL
			var out strings.Builder
			if err := run(t.Context(), tt.o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(out.String(), tt.want) {
				t.Errorf("it says %q, want %q", out.String(), tt.want)
			}
			now, err := models.Find(t.Context(), w.Store, models.Current)
			if err != nil || now.Run != tt.holds {
				t.Errorf("then the models of %s hold (%v), want those of %s", now.Run, err, tt.holds)
			}
		})
	}
	err := run(t.Context(), cli.RollbackOptions{Model: "train-9", ModelsOptions: cli.ModelsOptions{Server: cli.ServerOptions{Server: w.HTTP.URL}}}, cli.Console{Out: io.Discard, Log: io.Discard})
	if schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), `but is "train-9"`) {
		t.Errorf("error %v, want one that names the model", err)
	}
}

func TestAnInstallationShowsItsModels(t *testing.T) {
	ids := []schemas.ComponentID{apitest.Shop("web")}
	w := apitest.New(t, ids)
	for i, run := range []string{"train-1", "train-2"} {
		apitest.Models(t, w.Store, ids, apitest.Now.AddDate(0, 0, i-2), run)
	}
	w.Refresh(t)
	var out strings.Builder
	o, c := cli.ModelsOptions{Server: cli.ServerOptions{Server: w.HTTP.URL}}, cli.Console{Out: &out}
	says := func(err error, want string) {
		t.Helper()
		if err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("%v, it says\n%s\nwant %q", err, &out, want)
		}
		out.Reset()
	}
	says(client.ListModels(t.Context(), o, c), "* 2 train-2")
	says(client.ShowModel(t.Context(), cli.ShowModelOptions{ModelsOptions: o, Model: "train-1"}, c), "train-1, shard")
	says(client.CompareModels(t.Context(), cli.CompareModelsOptions{ModelsOptions: o, First: "1", Second: "current"}, c), "train-1 train-2 (current)")
	if err := client.ShowModel(t.Context(), cli.ShowModelOptions{ModelsOptions: o, Model: "train-9"}, c); err == nil || !strings.Contains(err.Error(), `"train-9"`) {
		t.Errorf("error %v, want one that names the model", err)
	}
}
