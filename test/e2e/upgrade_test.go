//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// registry is on the loopback of the node.
const registry = "localhost:5000"

func inNode(t *testing.T, argv ...string) *exec.Cmd {
	return exec.CommandContext(t.Context(), "nsenter", append([]string{"--net=/run/netns/self-scaling", "--"}, argv...)...)
}

func do(t *testing.T, dir string, cmd *exec.Cmd) {
	t.Helper()
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// Each release is installed from its packaged chart, with images that the node pulls by the chart's own tag
// and policy. Its floors hold through the upgrade, and 2017ea0 works again after a rollback.
func TestUpgradeFromReleases(t *testing.T) {
	c := newCluster(t)
	if !c.own {
		t.Skip("runs a registry on the node: make e2e-upgrade")
	}
	tools := t.TempDir()
	do(t, "../../charts/images", exec.Command("go", "build", "-o", tools, ".", "github.com/google/go-containerregistry/cmd/registry"))
	server := inNode(t, filepath.Join(tools, "registry"), "-port=5000")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Wait()
		c.afterwards(t, "apply", "--server-side", "--force-conflicts", "--filename="+chart+"/files/scalingpolicies.yaml")
	})
	// publish pushes the images of a commit, and returns the arguments of Helm for it.
	published := map[string][]string{}
	publish := func(t *testing.T, revision string) []string {
		out, err := exec.Command("git", "rev-parse", "--short", revision).Output()
		commit := strings.TrimSpace(string(out))
		if published[commit] != nil {
			return published[commit]
		}
		source := filepath.Join(tools, commit)
		images := filepath.Join(source, "charts", "images")
		if err == nil {
			err = os.MkdirAll(images, 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
		do(t, "../..", exec.Command("git", "archive", "--output="+source+".tar", commit))
		do(t, source, exec.Command("tar", "-xf", source+".tar"))
		do(t, source, exec.Command("go", "list", "-deps", "./cmd/...")) // the node reaches no modules
		do(t, images, inNode(t, filepath.Join(tools, "images"), "-push", registry+"/"+commit))
		said := strings.Fields(c.must(t, "helm", "package", filepath.Join(source, "charts", "self-scaling"), "--destination="+source))
		published[commit] = []string{"self-scaling", said[len(said)-1], "--set=image.registry=" + registry + "/" + commit, "--wait", "--timeout=5m"}
		return published[commit]
	}
	for _, tt := range []struct{ commit, mode string }{{"2017ea0", "standalone"}, {"2017ea0", "cluster"}, {"61a0cbe", "cluster"}} {
		t.Run(tt.commit+" "+tt.mode, func(t *testing.T) {
			upgrade(t, newRelease(t, c), tt.mode, tt.commit == "61a0cbe", publish(t, tt.commit), publish(t, "HEAD"))
		})
	}
}

func upgrade(t *testing.T, r *release, mode string, first bool, old, today []string) {
	web := workload{name: "web", cpu: fmt.Sprint(requestCores), hpas: 1, load: "-base=.001 -peak=.001", policy: "quantile: 80"}
	bare := web // self-scaling creates its autoscaler
	bare.name, bare.hpas = "bare", 0
	if !first {
		bare.policy += ", createHPA: true"
	}
	r.deploy(t, web, bare)
	own := r.get(t, "hpa/web-0", "{.spec}")
	past := []series{{"shop", "web", daily(.045, .046)}, {"shop", "bare", daily(.045, .046)}}
	values := "mode=" + mode + ",watchNamespaces={" + r.namespace + "},controller.replicas=1,api.replicas=1,trainer.resources.requests.cpu=100m,training.onDemand=false"
	if mode == "standalone" {
		values += ",backfill=96h,prometheus.url=" + r.prometheus(t, 4, past...) + ",standalone.persistence.existingClaim=" + r.volume(t)
	} else {
		r.seed(t, "seed", 10, time.Now().UTC().Truncate(15*time.Minute), past...)
	}
	r.helm(t, "install", append(old, "--take-ownership", "--set="+values)...)
	k := r.plugin(t)
	run := func(pipeline string) {
		if mode == "standalone" {
			k.must(t, pipeline, "--wait")
		} else {
			r.ended(t, r.argo(t, "submit", "--from=workflowtemplate/"+r.name+"-"+pipeline, "--output=name"), "Succeeded")
		}
	}
	floors := func() error {
		got := r.get(t, "hpa", `{range .items[?(@.spec.minReplicas>1)]}{.metadata.name}={.spec.minReplicas} {end}`)
		if len(strings.Fields(got)) != 2 {
			return fmt.Errorf("the floors are %q, want two; %+v", got, r.status(t, "web"))
		}
		t.Log("floors:", got)
		return nil
	}
	usersAgain := func() error {
		if spec, marks := r.get(t, "hpa/web-0", "{.spec}"), r.get(t, "hpa/web-0", "{.metadata.annotations}"); spec != own || strings.Contains(marks, "self-scaling.github.io/") {
			return fmt.Errorf("it has %s and %s, want %s", spec, marks, own)
		}
		return nil
	}
	if mode == "cluster" {
		run("train")
		run("infer")
	}
	eventually(t, "the release sets floors", 5*time.Minute, floors)
	autoscalers := r.get(t, "hpa", "{.items[*].metadata.uid}")

	r.helm(t, "upgrade", append(today, "--reset-then-reuse-values")...)
	eventually(t, "floors hold after the upgrade", 0, floors)
	run("infer")
	eventually(t, "floors hold after the next decision", 0, floors)
	if got := r.get(t, "hpa", "{.items[*].metadata.uid}"); got != autoscalers {
		t.Errorf("the autoscalers were %s, and are %s", autoscalers, got)
	}
	k.must(t, "models", "show", "1")
	if mode == "cluster" {
		run("review")
	}
	r.helm(t, "test", r.name, "--timeout=3m")
	if pulled := r.get(t, "events", `{.items[?(@.reason=="Pulled")].message}`); !strings.Contains(pulled, strings.TrimPrefix(today[2], "--set=image.registry=")) {
		t.Errorf("no image of today came from the registry: %s", pulled)
	}

	if !first { // as docs/reference/versions.md says
		k.must(t, "pause", "--all")
		eventually(t, "the pause gives the autoscaler back", 2*time.Minute, usersAgain)
		r.helm(t, "rollback", r.name, "--wait", "--timeout=5m")
		run("infer")
		eventually(t, "the release sets floors again", 2*time.Minute, floors)
	}
	r.helm(t, "uninstall", r.name, "--wait", "--timeout=5m")
	eventually(t, "the autoscaler is the user's", time.Minute, usersAgain)
}
