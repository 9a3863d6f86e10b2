package offline

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// The load is 55 at night and 235 by day, and the CPU is always low.
func TestALoadIsPlannedWhereverItsTargetComesFrom(t *testing.T) {
	const hpa = "kind: HorizontalPodAutoscaler\nmetadata: {name: api}\nspec: {scaleTargetRef: {name: api}, maxReplicas: 50, " +
		"metrics: [{type: Pods, pods: {metric: {name: rps}, target: {type: AverageValue, averageValue: 20}}}]}"
	for name, tt := range map[string]struct {
		header, rest, manifest string
		flags                  schemas.Triggers
		perPod                 *string
		sleeps                 bool
	}{
		"a column":              {header: ",load_target", rest: ",20"},
		"a flag":                {flags: schemas.Triggers{Target: 20}},
		"an HPA":                {manifest: hpa},
		"an HPA, beside CPU":    {header: ",cpu,cpu_request", rest: ",0.2,1", manifest: hpa},
		"scaling to zero":       {manifest: "kind: ScaledObject\nmetadata: {name: api}\nspec: {scaleTargetRef: {name: api}, triggers: [{type: graphite, metadata: {query: hits, threshold: '20'}}]}", sleeps: true},
		"a queue that it fills": {manifest: "kind: ScaledObject\nmetadata: {name: api}\nspec: {scaleTargetRef: {name: api}, triggers: [{type: kafka}]}", perPod: ptr.To("20")},
	} {
		folder, rows := t.TempDir(), "time,load"+tt.header
		night, least := 55, int32(3)
		if tt.sleeps {
			night, least = 0, 0
		}
		for step := range 4 * 96 {
			load := night
			if hour := step / 4 % 24; hour >= 9 && hour < 17 {
				load = 235
			}
			rows += fmt.Sprintf("\n%d,%d%s", from.Unix()+int64(900*step), load, tt.rest)
		}
		o := cli.RunOptions{
			History: filepath.Join(folder, "api.csv"), Out: filepath.Join(folder, "out"), Profile: "default", Output: cli.JSONOutput,
			Policy: schemas.DefaultPolicy(), Triggers: tt.flags, Load: schemas.Settings{LoadPerPod: tt.perPod},
		}
		o.Policy.Mode, o.Policy.MaxReplicas = schemas.Auto, 50
		if tt.manifest != "" {
			o.HPA = filepath.Join(folder, "hpa.yaml")
		}
		for file, text := range map[string]string{"api.csv": rows, "hpa.yaml": tt.manifest} {
			if err := os.WriteFile(filepath.Join(folder, file), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		var out strings.Builder
		var plan cli.List[Change]
		if err := Run(t.Context(), o, cli.Console{Out: &out, Log: io.Discard}, "test"); err != nil {
			t.Fatal(name, err)
		}
		if err := json.Unmarshal([]byte(out.String()), &plan); err != nil || len(plan.Items) < 2 || plan.Items[0].MinReplicas != least || plan.Items[1].MinReplicas != 12 {
			t.Errorf("%s: %v, the plan is %+v; want %d pods at night and 12 by day", name, err, plan.Items, least)
		}
	}
}
