package client_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

// The cluster does not even know ScalingPolicies any more.
func TestReleaseNeedsNothingOfOurs(t *testing.T) {
	server := clustertest.New(t, clustertest.Kind{APIVersion: "autoscaling/v2", Kind: "HorizontalPodAutoscaler", Resource: "horizontalpodautoscalers"})
	server.Load("restore", `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, annotations: {self-scaling.github.io/floor: "6", self-scaling.github.io/user-min-replicas: "2", self-scaling.github.io/installation: gone}}
spec: {minReplicas: 6, maxReplicas: 8}`)
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(kubeconfig, []byte(server.Kubeconfig()), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ args, says, least string }{
		{"release", "must be given --all", "6"},
		{"release --all --dry-run", "HorizontalPodAutoscaler/web in default: minReplicas 6 -> 2", "6"},
		{"release --all --installation other", "restored: 0", "6"},
		{"release --all", "restored: 1", "2"},
		{"release --all -o json", `"items": []`, "2"},
		{"pause", "one group or --all", "2"},
		{"pause shop/", `but is "shop/"`, "2"},
		{"resume --all -n shop", "the whole installation", "2"},
	} {
		var out strings.Builder
		cli.Main(cli.Commands{Release: client.Release}, "", append(strings.Fields(tt.args), "--kubeconfig", kubeconfig), &out, &out)
		if hpa := server.YAML("horizontalpodautoscalers", "default", "web"); !strings.Contains(out.String(), tt.says) || !strings.Contains(hpa, "minReplicas: "+tt.least) {
			t.Errorf("%s says %q and leaves\n%s\nwant %q and %s", tt.args, out.String(), hpa, tt.says, tt.least)
		}
	}
}
