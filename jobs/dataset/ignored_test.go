package dataset_test

import (
	"math"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/jobs/dataset"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/datasets"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

func TestIgnoredPeriodsAreNoTrainingData(t *testing.T) {
	_, store := memory()
	collect(t, store, "c1", 3, 0, 96)
	periods := schemas.IgnoredPeriods{{Name: "test", From: at(8).Format(time.RFC3339), To: at(10).Format(time.RFC3339)}}
	set := forecasts.Set{Run: "infer", Now: at(96), DataUntil: at(96)}
	for c := range 3 {
		set.Decisions = append(set.Decisions, schemas.Decision{Component: id(c), Time: at(96), Policy: schemas.DefaultPolicy(), Reason: schemas.FloorKept, MinReplicas: 1, MaxReplicas: 9, From: at(96), To: at(97), Expires: at(99)})
	}
	set.Decisions[0].Policy.Ignored, set.Decisions[1].Incidents = periods, periods
	if _, _, err := forecasts.Write(t.Context(), store, "test", set, nil); err != nil {
		t.Fatal(err)
	}
	shards, err := dataset.Build(t.Context(), dataset.Options{Days: 1}, env(store, "r", at(96)))
	if err != nil {
		t.Fatal(err)
	}
	histories, err := datasets.Read(t.Context(), store, "r", shards[0])
	if err != nil || len(histories) != 3 {
		t.Fatal(len(histories), err)
	}
	for c, h := range histories {
		cpu := h.Series[schemas.CPU]
		if ignored := c < 2; math.IsNaN(cpu.Mean[8]) != ignored || math.IsNaN(cpu.Max[9]) != ignored || math.IsNaN(cpu.Mean[10]) {
			t.Errorf("%s has %v around the period; want it left out: %t", h.Component, cpu.Mean[8:11], ignored)
		}
	}
}
