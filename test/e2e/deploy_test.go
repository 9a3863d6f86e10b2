//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A user deploys the manifest of an autoscaler before, while and after there is a floor
// in it, by whatever tool. That always succeeds, what they set holds, and the webhook
// keeps the floor.
func TestDeployments(t *testing.T) {
	t.Parallel()
	r := newRelease(t, newCluster(t))
	deploy := map[string]func(t *testing.T, manifest string){
		"apply": func(t *testing.T, manifest string) {
			r.kubectl(t, manifest, "apply", "--namespace="+r.namespace, "--filename=-")
		},
		"serverside": func(t *testing.T, manifest string) {
			r.kubectl(t, manifest, "apply", "--server-side", "--namespace="+r.namespace, "--filename=-")
		},
		"gitops": func(t *testing.T, manifest string) {
			r.kubectl(t, manifest, "apply", "--server-side", "--field-manager=kustomize-controller", "--force-conflicts", "--namespace="+r.namespace, "--filename=-")
		},
	}
	for _, program := range []string{"helm", "helm4"} {
		deploy[program] = func(t *testing.T, manifest string) {
			dir := t.TempDir()
			for name, text := range map[string]string{"Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0\n", "templates/all.yaml": manifest} {
				path := filepath.Join(dir, name)
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			r.must(t, program, "upgrade", "app-"+program, dir, "--install", "--namespace="+r.namespace)
		}
	}
	manifests := map[string]string{}
	var past []series
	for name, by := range deploy {
		w := workload{name: name, cpu: "10m", hpas: 1, load: "-base=0 -peak=0"}
		// The number of replicas belongs to the autoscaler: with one in the manifest, a
		// server-side apply conflicts with Kubernetes' own controller.
		manifests[name] = strings.Replace(w.manifest(), "  replicas: 1\n", "", 1)
		past = append(past, series{"shop", name, daily(.015, .02)})
		by(t, manifests[name])
		by(t, manifests[name])
	}
	r.deploy(t) // the policy
	r.install(t, "controller.replicas=1", "api.enabled=false", "schedules.cycle.suspend=true", "schedules.train.suspend=true")
	r.seed(t, "seed", 10, time.Now().UTC().Truncate(15*time.Minute), past...)
	r.ended(t, r.argo(t, "submit", "--from=workflowtemplate/"+r.name+"-infer", "--output=name"), "Succeeded")

	least := func(t *testing.T, name string) string { return r.get(t, "hpa/"+name+"-0", "{.spec.minReplicas}") }
	becomes := func(t *testing.T, name, want string) {
		t.Helper()
		began := time.Now()
		eventually(t, "minReplicas of "+name+" is "+want, 15*time.Second, func() error {
			if got := least(t, name); got != want {
				return fmt.Errorf("it is %s", got)
			}
			return nil
		})
		t.Logf("FIGURE minReplicas of %s was %s after %.1f s", name, want, time.Since(began).Seconds())
	}
	floors := map[string]string{}
	for name, by := range deploy {
		t.Run("while/"+name, func(t *testing.T) {
			if floors[name] = least(t, name); floors[name] == "1" || floors[name] == "2" {
				t.Fatalf("minReplicas is %s, want a floor; status: %+v", floors[name], r.status(t, name))
			}
			by(t, manifests[name])
			becomes(t, name, floors[name])
			by(t, strings.Replace(manifests[name], "minReplicas: 1", "minReplicas: 2", 1))
			if got := r.get(t, "hpa/"+name+"-0", `{.spec.minReplicas}{.metadata.annotations.self-scaling\.github\.io/resets}`); got != floors[name] {
				t.Errorf("minReplicas and its resets are %q, want %s and none", got, floors[name])
			}
		})
	}
	t.Run("again and again", func(t *testing.T) {
		// As a tool that corrects each difference, in a cluster without admission.
		r.kubectl(t, "", "delete", "mutatingwebhookconfigurations", "--selector=self-scaling.github.io/installation="+r.namespace)
		const name = "gitops"
		began := time.Now()
		eventually(t, "its number stays", 3*time.Minute, func() error {
			deploy[name](t, manifests[name])
			time.Sleep(10 * time.Second)
			if got := least(t, name); got != "1" {
				return fmt.Errorf("minReplicas is %s", got)
			}
			return nil
		})
		t.Logf("FIGURE the floor was given up after %.0f s", time.Since(began).Seconds())
		eventually(t, "the status says why", 90*time.Second, func() error {
			if got := r.status(t, name); !strings.Contains(got.Message, "minReplicas") || got.Applied {
				return fmt.Errorf("it is %+v", got)
			}
			return nil
		})
	})
	r.kubectl(t, "", "patch", "scalingpolicy/shop", "--namespace="+r.namespace, "--type=merge", `--patch={"spec":{"mode":"Off"}}`)
	for name, by := range deploy {
		t.Run("after/"+name, func(t *testing.T) {
			own := "2"
			if name == "gitops" {
				own = "1"
			}
			becomes(t, name, own)
			// Where the floor was given up, the number was the user's before.
			eventually(t, "no annotation of ours is left", 15*time.Second, func() error {
				if marks := r.get(t, "hpa/"+name+"-0", "{.metadata.annotations}"); strings.Contains(marks, "self-scaling.github.io/") {
					return errors.New(marks)
				}
				return nil
			})
			by(t, strings.Replace(manifests[name], "  minReplicas: 1\n", "", 1))
			becomes(t, name, "1")
		})
	}
}
