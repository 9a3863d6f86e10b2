package report_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestAReplaySaysWhyAnSLOOrAnOffPeakMinimumDoesNothing(t *testing.T) {
	file := []byte("time,service,component,cpu,cpu_request,replicas,slo_missed\n")
	for m := range 3 * 24 * 60 {
		for _, name := range []string{"cart", "web"} {
			file = fmt.Appendf(file, "%d,shop,%s,4,1,6,1\n", 1772409600+60*m, name)
		}
	}
	o := cli.ReplayOptions{Output: cli.JSONOutput, Protection: "balanced"}
	o.History, o.Days = filepath.Join(t.TempDir(), "usage.csv"), 14
	if err := os.WriteFile(o.History, file, 0o600); err != nil {
		t.Fatal(err)
	}
	for offPeakMin, want := range map[int32]string{6: "is not below the minReplicas of shop/cart (6), shop/web (6)", 3: "of shop/cart, shop/web is not lowered"} {
		o.OffPeakMin = offPeakMin
		var out bytes.Buffer
		if err := report.Replay(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), want) || !strings.Contains(out.String(), "Warning: shop/cart, shop/web: the SLO counts as missed") {
			t.Errorf("with an off-peak minimum of %d, want %q and one warning of the SLO in %s", offPeakMin, want, &out)
		}
	}
}

// The replicas of the file include the pods that are starting, as those of a Deployment do.
func TestAFileWithMissedMinutesMeasuresTheCapacity(t *testing.T) {
	const minutes = 3 * 24 * 60
	start, random := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), rand.New(rand.NewPCG(1, 2))
	load := make([]float64, minutes)
	for m := range load {
		load[m] = (9 + 5*math.Sin(float64(m)/230)) * (1 + .1*random.Float64())
		if m%170 > 160 {
			load[m] *= 1.2 + .1*float64(m/170%4)
		}
	}
	id := schemas.ComponentID{Service: "shop", Component: "web"}
	c, err := sim.New(sim.Config{Start: start}, []sim.Workload{{Component: id, Pods: sim.Pods{Capacity: .85}, Objective: &sim.Objective{}, Workload: replay.Workload{
		Demand: map[schemas.Resource]replay.Trace{schemas.CPU: {Start: start, Values: load}}, Requests: schemas.Requests{schemas.CPU: 1},
		Utilization: map[schemas.Resource]float64{schemas.CPU: .7}, MinReplicas: 2, MaxReplicas: 50, StartUp: 2 * time.Minute,
	}}})
	if err == nil {
		err = c.Step(start.Add(minutes * time.Minute))
	}
	if err != nil {
		t.Fatal(err)
	}
	usage, _ := c.Measured(id, minutes)
	file := []byte("time,service,component,cpu,cpu_request,replicas,slo_missed\n")
	for m, missed := range c.RecentMisses(id, "", minutes) {
		file = fmt.Appendf(file, "%d,shop,web,%.3f,1,%g,%g\n", start.Unix()+60*int64(m), usage.CPU[m], usage.Pods[m], missed)
	}
	lead := schemas.Duration(2 * time.Minute)
	o := cli.ReportOptions{Output: cli.JSONOutput, Protection: "balanced"}
	o.History, o.Days, o.Autoscaler.LeadTime = filepath.Join(t.TempDir(), "usage.csv"), 14, &lead
	if err := os.WriteFile(o.History, file, 0o600); err != nil {
		t.Fatal(err)
	}
	for stated, want := range map[int32]int{0: 85, 120: 120} {
		if o.Autoscaler.PeakUtilization = nil; stated > 0 {
			o.Autoscaler.PeakUtilization = &stated
		}
		var out bytes.Buffer
		var r comparison.Report
		if err := report.Run(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(out.Bytes(), &r); err != nil {
			t.Fatal(err)
		}
		w := r.Workloads[0]
		if max(w.CapacityPercent-want, want-w.CapacityPercent) > 3 || len(w.SLO.Evidence.Bins) == 0 || strings.Contains(w.SLO.Warning, "--peak-percent") != (stated > 0) {
			t.Errorf("with a stated capacity of %d, a pod serves %s: %+v", stated, w.Capacity, w.SLO)
		}
	}
}
