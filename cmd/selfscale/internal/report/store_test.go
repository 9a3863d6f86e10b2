package report_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/samples"
)

// The store of an installation knows the usage by the minute, and the autoscalers.
func TestAReportOnTheStoreOfAnInstallation(t *testing.T) {
	folder := t.TempDir()
	bucket, err := filebucket.New(folder)
	if err != nil {
		t.Fatal(err)
	}
	store := artifact.New(bucket, artifact.Options{})
	defer store.Close()
	end := time.Date(2026, 3, 16, 0, 0, 0, 0, time.UTC)
	if err := measure(t.Context(), store, end.AddDate(0, 0, -14), end); err != nil {
		t.Fatal(err)
	}
	out := run(t, cli.ReportOptions{UsageOptions: cli.UsageOptions{Store: folder}, Output: cli.TableOutput})
	for _, want := range []string{
		"7 days of 2 workloads, 9 March to 15 March 2026 (UTC), from store", folder,
		"prod/shop/web     3-40 at 80 % ", "switch to Auto",
		"prod/shop/worker  2-9 ", "not simulated: it also scales on other metrics",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the report lacks %q:\n%s", want, out)
		}
	}
	if strings.Contains(out, "every 15 minutes") || strings.Contains(out, "does not know") {
		t.Errorf("the store knows all of it, but the report is\n%s", out)
	}
	if out := run(t, cli.ReportOptions{UsageOptions: cli.UsageOptions{Store: folder, Namespaces: []string{"test"}}, Output: cli.TableOutput}); !strings.HasPrefix(out, "There is no workload in ") {
		t.Errorf("another namespace has\n%s", out)
	}
}

// measure stores the usage of two components. That of web jumps at eight each morning.
func measure(ctx context.Context, store *artifact.Store, from, to time.Time) error {
	table := samples.New(store, samples.Options{})
	stage, set := table.Stage("collect"), columnar.NewSamples(schemas.DefaultStep)
	request, minutes := .5, int(schemas.DefaultStep/time.Minute)
	for _, of := range []struct {
		name  string
		setup schemas.Setup
	}{
		{"web", schemas.Setup{MinReplicas: 3, MaxReplicas: 40, Requests: schemas.Requests{schemas.CPU: request}, Utilization: map[schemas.Resource]float64{schemas.CPU: .8}}},
		{"worker", schemas.Setup{MinReplicas: 2, MaxReplicas: 9, Others: true}},
	} {
		for at := from; at.Before(to); at = at.Add(schemas.DefaultStep) {
			cores := 1.
			if h := at.Hour(); h >= 8 && h < 18 {
				cores = 9
			}
			s := &schemas.Sample{
				Component: schemas.ComponentID{Namespace: "prod", Service: "shop", Component: of.name}, Start: at, CPURequest: &request,
				CPU: &schemas.Usage{Count: int32(minutes), Mean: cores, Max: cores}, Minutes: map[schemas.Resource]schemas.Readings{}, Scaling: &schemas.Scaling{Setup: of.setup},
			}
			for range minutes {
				s.Minutes[schemas.CPU] = append(s.Minutes[schemas.CPU], cores)
				s.Scaling.Pods, s.Scaling.Ready, s.Scaling.Floor = append(s.Scaling.Pods, 3), append(s.Scaling.Ready, 3), append(s.Scaling.Floor, 3)
			}
			if err := set.Add(s); err != nil {
				return err
			}
		}
	}
	if err := stage.Add(ctx, set); err != nil {
		return err
	}
	m, err := stage.Commit(ctx)
	if err != nil {
		return err
	}
	_, err = table.Merge(ctx, m, to)
	return err
}
