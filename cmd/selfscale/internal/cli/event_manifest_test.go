package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

const saleManifest = `apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingEvent
metadata: {name: sale, namespace: shop}
spec:
  selector:
    matchLabels: {tier: web}
  start: "2027-11-26T20:00"
  timeZone: Europe/Madrid
  duration: 3h
  times: 2.5
`

func readText(t *testing.T, text string) (*eventManifest, error) {
	file := filepath.Join(t.TempDir(), "sale.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return readEventManifest(file, "")
}

func TestAManifestIsRefusedForWhatTheAPIServerRefuses(t *testing.T) {
	for _, tt := range []struct{ old, new, want string }{
		{"timeZone", "timezone", `unknown field "spec.timezone"`},
		{"matchLabels", "matchlabels", `unknown field "spec.selector.matchlabels"`},
		{"namespace:", "nameSpace:", `unknown field "metadata.nameSpace"`},
		{"  selector:\n    matchLabels: {tier: web}\n", "", "spec.selector is required"},
		{"    matchLabels: {tier: web}\n", "", "spec.selector is required"},
		{"tier: web", "public: true", "spec.selector.matchLabels.public must be of type string"},
		{"tier: web", "version: 2", "must be of type string"},
		{"namespace: shop", "labels: {public: true}", "metadata.labels"},
		{"matchLabels: {tier: web}", "matchExpressions: [{key: tier, operator: in}]", "should be one of"},
		{"3h", "2d", `spec.duration cannot be "2d" (How long the pods stay from the start on, such as 3h)`},
		{"3h", "+3h", "spec.duration cannot be"},
		{"3h", "200h", "from 1s to 168h"},
		{"times: 2.5", "times: 0\n  keep: true", "spec.times should be greater than or equal to 1"},
		{"times: 2.5", "replicas: 2.5", "spec.replicas"},
		{"times: 2.5", "times: 2\n  times: 3", "already set"},
		{"times: 2.5", "times: 2\n  namespaces: [" + strings.Repeat("a,", 201) + "]", "at most 200 items"},
		{"T20:00", "T8:00", "such as 2026-11-27T20:00"},
		{"T20:00", "T20:00:00Z", "contradicts timeZone"},
		{"times: 2.5", "times: 2\nstatus: {state: Active}", `unknown field "status.state"`},
		{"v1alpha1", "v1", "apiVersion: self-scaling.github.io/v1alpha1"},
		{"name: sale", "name: Sale", "metadata.name"},
		{"name: sale, ", "", "metadata.name"},
		{"times: 2.5", "times: 2.5\n" + strings.Repeat("# comment\n", 400_000), "more than 3 MiB"},
	} {
		_, err := readText(t, strings.Replace(saleManifest, tt.old, tt.new, 1))
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("with %.40q in place of %q, the error is %v, want %q", tt.new, tt.old, err, tt.want)
		}
	}
}

func TestAManifestIsReadAsToolsWriteIt(t *testing.T) {
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(saleManifest, "\n", "\r\n"))
	for name, text := range map[string]string{
		"Helm":       "---\n# Source: chart/sale.yaml\n" + saleManifest + "  rampDown:\n---\n",
		"an export":  strings.Replace(saleManifest, "name: sale", "name: sale, creationTimestamp: null, generation: 2", 1) + "status: {phase: Active}\n",
		"PowerShell": utf16,
		"JSON": "\ufeff{\n\t" + `"apiVersion": "self-scaling.github.io\/v1alpha1", "kind": "ScalingEvent", "metadata": {"name": "sale"},
			"spec": {"selector": {"matchLabels": {"tier": "web"}}, "duration": "3h", "times": 2.5}}`,
	} {
		m, err := readText(t, text)
		if err != nil || m.Metadata.Name != "sale" || m.Spec.Times != 2.5 || m.Spec.Selector.MatchLabels["tier"] != "web" {
			t.Errorf("%s: %+v, %v", name, m, err)
		}
	}
}
