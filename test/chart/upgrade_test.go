package chart_test

import (
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Users keep a whole copy of values.yaml.
func TestTheValuesOfEachReleaseAreAccepted(t *testing.T) {
	files, _ := filepath.Glob("../compat/testdata/releases/*/values.yaml.gz")
	if len(files) < 2 {
		t.Fatalf("the releases have only the values %v", files)
	}
	for _, name := range files {
		f, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		r, err := gzip.NewReader(f)
		if err != nil {
			t.Fatal(err)
		}
		values, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		installationOf(t, mustRender(t, string(values)))
	}
}

func TestMeasuringAndDecidingMayHaveTheirOwnSchedules(t *testing.T) {
	const usual, nightly = "[*/15 * * * *] false", "[5 0 * * *] false"
	for values, want := range map[string]map[string]string{
		`{}`:                               {"cycle": usual, "train": nightly},
		`{infer: {suspend: true}}`:         {"collect": usual, "infer": "[*/15 * * * *] true", "train": nightly},
		`{infer: {enabled: false}}`:        {"collect": usual, "train": nightly},
		`{collect: {cron: ["0 * * * *"]}}`: {"collect": "[0 * * * *] false", "infer": usual, "train": nightly},
	} {
		objects, got := mustRender(t, "schedules: "+values), map[string]string{}
		for _, o := range objects {
			if o.GetKind() == "CronWorkflow" {
				spec := o.Object["spec"].(map[string]any)
				got[o.GetLabels()["self-scaling.github.io/pipeline"]] = fmt.Sprint(spec["schedules"], spec["suspend"] == true)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: CronWorkflows (-want +got):\n%s", values, diff)
		}
		plans, err := installed(t, installationOf(t, objects)).Plans()
		if diff := cmp.Diff(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(plans))); diff != "" || err != nil {
			t.Errorf("%s: the controller's plans (-want +got): %v\n%s", values, err, diff)
		}
	}
}
