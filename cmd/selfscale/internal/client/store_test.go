package client

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/apitest"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
)

// modelsIn writes the models of one training into the store of a folder.
func modelsIn(t *testing.T, folder string) {
	t.Helper()
	bucket, err := filebucket.New(folder)
	if err != nil {
		t.Fatal(err)
	}
	store := artifact.New(bucket, artifact.Options{})
	defer store.Close()
	apitest.Models(t, store, []schemas.ComponentID{apitest.Shop("web")}, apitest.Now, "train-1")
}

func TestAStoreIsTheFolderThatHoldsOne(t *testing.T) {
	t.Chdir(t.TempDir())
	modelsIn(t, "result/store")
	absolute, err := filepath.Abs("result/store")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir("empty", 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("file", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ store, want string }{
		{"result/store", ""},
		{"file://" + filepath.ToSlash(absolute), ""},
		{"empty", "store empty has no models yet"},
		{"nosuch", "store nosuch must be a folder, such as the one that 'selfscale run' writes, but there is none"},
		{"file", "store file must be a folder, such as the one that 'selfscale run' writes, but there is none"},
		{"result", "store result must be the folder of a store, but holds one: --store " + filepath.Join("result", "store")},
	} {
		var out bytes.Buffer
		err := ListModels(t.Context(), cli.ModelsOptions{Store: tt.store, Output: cli.TableOutput}, cli.Console{Out: &out})
		switch {
		case tt.want == "" && (err != nil || !strings.Contains(out.String(), "train-1")):
			t.Errorf("%s: %v, %q, want the models of train-1", tt.store, err, &out)
		case tt.want != "" && (err == nil || err.Error() != tt.want || schemas.CodeOf(err) != schemas.CodeInvalidConfig):
			t.Errorf("%s: %v, want %s", tt.store, err, tt.want)
		}
	}
	if _, err := os.Stat("nosuch"); err == nil {
		t.Error("a store was made by looking for one")
	}
}

// The error distinguishes damaged data from missing data.
func TestDamageIsNotTakenForNothing(t *testing.T) {
	folder := t.TempDir()
	modelsIn(t, folder)
	heads, err := filepath.Glob(filepath.Join(folder, "heads", "*", "*.json"))
	if err != nil || len(heads) == 0 {
		t.Fatalf("heads %v, %v", heads, err)
	}
	for _, head := range heads {
		if err := os.WriteFile(head, []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	err = ShowModel(t.Context(), cli.ShowModelOptions{ModelsOptions: cli.ModelsOptions{Store: folder}, Model: "current"}, cli.Console{})
	if schemas.CodeOf(err) != schemas.CodeCorrupt || !strings.Contains(err.Error(), "has no models that can be read") {
		t.Errorf("error %v (%s), want one of damage", err, schemas.CodeOf(err))
	}
}

func TestAForecastWithoutReplicasSaysWhy(t *testing.T) {
	web := apitest.Shop("web")
	for _, tt := range []struct {
		decision schemas.Decision
		want     string
	}{
		{schemas.Decision{Component: web, Reason: schemas.NothingToGain, Message: "the autoscaler alone has done as well on the last days"},
			"REPLICAS is empty: the autoscaler alone has done as well on the last days (NothingToGain)\n"},
		{schemas.Decision{Component: web, Reason: schemas.FloorRaised, Demands: []schemas.Demand{{Resource: schemas.CPU}}},
			"REPLICAS is empty: the floor of prod/shop/web does not depend on its memory\n"},
	} {
		var log bytes.Buffer
		sayWhyNone(&log, &schemas.Forecast{Component: web, Resource: schemas.Memory}, []schemas.Decision{{Component: apitest.Shop("db"), Reason: schemas.NoForecast}, tt.decision})
		if log.String() != tt.want {
			t.Errorf("%s: %q, want %q", tt.decision.Reason, &log, tt.want)
		}
	}
}

// The replicas of each step are those that its decision will ask for: the mean counts where the
// peak is not forecast.
func TestAForecastAsksForReplicasInEachStep(t *testing.T) {
	f := &schemas.Forecast{Resource: schemas.CPU, Origin: time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), Step: schemas.DefaultStep, Levels: []float64{.5, .9}, Values: []float64{1, 2, 3, 4, 5, 6}, Peaks: []float64{8, 9}}
	d := &schemas.Decision{
		Policy: schemas.Policy{Quantile: .9, CPUUtilization: .5, PeakUtilization: 1, PeakUtilizationFrom: schemas.FromPolicy},
		Demands: []schemas.Demand{
			{Resource: schemas.CPU, Statistic: schemas.Mean, Level: .5, Request: 1, Utilization: .5},
			{Resource: schemas.CPU, Statistic: schemas.Peak, Level: .9, Request: 1, Utilization: 1},
			{Resource: schemas.Memory, Statistic: schemas.Mean, Level: .5, Request: 1e-9, Utilization: 1},
		},
	}
	for step, want := range []int32{9, 8, 12} {
		if got := asksFor(f, step, d); got != want {
			t.Errorf("step %d asks for %d replicas, want %d", step, got, want)
		}
	}
	if got := asksFor(f, 0, &schemas.Decision{Reason: schemas.NothingToGain}); got != -1 {
		t.Errorf("a decision without demands asks for %d replicas, want none", got)
	}
}
