package report_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/report"
)

func TestAPolicyIsReplayedOrItsRestIsNamed(t *testing.T) {
	rows := []byte("time,cpu,cpu_request\n")
	for minute := range 3 * 24 * 60 { // two pods from 2026-03-02 on
		rows = fmt.Appendf(rows, "%d,1.3,1\n", 1772409600+60*minute)
	}
	o := cli.ReplayOptions{UsageOptions: cli.UsageOptions{History: filepath.Join(t.TempDir(), "api.csv"), Days: 14}, Protection: "balanced", Output: cli.JSONOutput}
	if err := os.WriteFile(o.History, rows, 0o600); err != nil {
		t.Fatal(err)
	}
	const sale = `announced: [{name: Sale, date: "2026-03-04", start: "10:00", end: "20:00", %s}]`
	for _, spec := range []string{fmt.Sprintf(sale, "minReplicas: 8"), fmt.Sprintf(sale, "times: 2"), "hold: 1h, components: [{name: db}]"} {
		p := cli.TriedPolicy{Name: "p.yaml"}
		if err := yaml.UnmarshalStrict([]byte("{service: api, "+spec+"}"), &p.Spec); err != nil {
			t.Fatal(err)
		}
		o.Policies = append(o.Policies, p)
	}
	var out bytes.Buffer
	if err := report.Replay(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
		t.Fatal(err)
	}
	var got report.Frontier
	if err := json.Unmarshal(out.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{48, 48 + 6*10, 48 + 2*10, 48} {
		if hours := got.Ways[i].ReplicaHours; math.Abs(hours-want) > 2 {
			t.Errorf("way %d has %.1f replica-hours, want about %v", i, hours, want)
		}
	}
	want := []string{`p.yaml: component "db" is left out, because no workload has that name.`, "p.yaml: the simulation leaves out hold."}
	if diff := cmp.Diff(want, got.Notes[len(got.Notes)-2:]); diff != "" {
		t.Errorf("notes (-want +got):\n%s", diff)
	}
}

func TestAReplayNamesTheWorkloadsThatAPolicyDoesNotSwitchOn(t *testing.T) {
	o := cli.ReplayOptions{Protection: "balanced", Output: cli.JSONOutput, Policies: []cli.TriedPolicy{{Name: "p.yaml"}}}
	o.Days = 3
	o.History = nineDaysEvery(t, 60, "time,service,component,cpu,cpu_request", func(at int, _ float64) string {
		return fmt.Sprintf("%d,maps,web,0.3,1\n%[1]d,maps,api,0.3,1", at)
	})
	if err := yaml.UnmarshalStrict([]byte("{service: maps, components: [{name: web, mode: Auto}]}"), &o.Policies[0].Spec); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := report.Replay(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(out.String(), "it sets no mode for maps/api, but") {
		t.Errorf("the replay is\n%s", out.String())
	}
}
