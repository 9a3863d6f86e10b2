//go:build gitops

package gitops

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fluxcd/pkg/ssa"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	runtimeclient "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

func helm(program, namespace, release, manifest string, flags ...string) error {
	file("chart/templates/all.yaml", manifest)
	chart := filepath.Dir(file("chart/Chart.yaml", "apiVersion: v2\nname: app\nversion: 1.0.0\n"))
	return do("", program, append([]string{"upgrade", "--install", "--namespace=" + namespace, release, chart}, flags...)...)
}

func newFlux() *ssa.ResourceManager {
	return ssa.NewResourceManager(must(runtimeclient.New(config, runtimeclient.Options{})), nil, ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"})
}

// Flux undoes what kubectl has changed, unless it has another name, as in docs/incidents.md.
func TestAPauseByKubectlOutlastsFlux(t *testing.T) {
	options := ssa.DefaultApplyOptions()
	options.Cleanup.FieldManagers = []ssa.FieldManager{{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate}}
	for manager, stays := range map[string]bool{"kubectl-annotate": false, "pause": true} {
		sync := func() {
			var policy unstructured.Unstructured
			check(t, policy.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion": "self-scaling.github.io/v1alpha1", "kind": "ScalingPolicy",
				"metadata": {"namespace": "none", "name": %[1]q}, "spec": {"service": %[1]q, "mode": "Auto"}}`, manager)))
			must(newFlux().ApplyAll(t.Context(), []*unstructured.Unstructured{&policy}, options))
		}
		sync()
		check(t, do("", "kubectl", "annotate", "--namespace=none", "--field-manager="+manager, "--overwrite", "scalingpolicy", manager, cluster.AnnotationPaused+"=true"))
		sync()
		check(t, is(cluster.IsPaused(must(client.Policy(t.Context(), "none", manager))), stays))
	}
}

// Flux applies only on the server's side, so kubectl and Helm 3 stand for the client's side. A tool that
// ignores minReplicas sends the live number.
func TestToolsAndRecipes(t *testing.T) {
	flux := newFlux()
	var action ssa.Action
	for tool, deploy := range map[string]step{
		"flux": func(m orders.Manifest) error {
			changes, err := flux.ApplyAll(t.Context(), []*unstructured.Unstructured{m.Object()}, ssa.DefaultApplyOptions())
			if err == nil {
				action = changes.Entries[0].Action
			}
			return err
		},
		// Under its own name, kubectl sends only what a person has written.
		"kubectl": func(m orders.Manifest) error {
			return do(text(m), "kubectl", "apply", "--field-manager=argocd-controller", "--filename=-")
		},
		"helm":  func(m orders.Manifest) error { return helm("helm", m.Namespace, m.Name, text(m)) },
		"helm4": func(m orders.Manifest) error { return helm("helm4", m.Namespace, m.Name, text(m)) },
	} {
		for _, way := range ways {
			for _, recipe := range []string{"plain", "left-out", "ignored"} {
				for tuning, held := range map[string]string{"advise": "60 0", "apply": "80 60"} {
					if (tool == "helm" || tool == "helm4") && (recipe != "plain" || tuning != "apply") {
						continue
					}
					m := orders.Manifest{Namespace: way, Name: tool + "-" + recipe + "-" + tuning, Min: 2, Max: 40, Target: 60}
					t.Run(way+"/"+m.Name, func(t *testing.T) {
						defer remove(m)
						sync := func(floor int32) {
							t.Helper()
							sent := m
							if recipe == "ignored" {
								sent.Min, _ = live(m).Live()
							}
							if check(t, deploy(sent)); way == "none" {
								check(t, reconcile(way))
							}
							check(t, is(values(m), fmt.Sprint(floor, " ", held)))
						}
						if recipe == "left-out" {
							m.Min = 0
						}
						check(t, deploy(m))
						for _, floor := range []int32{6, 8} {
							check(t, decide(m, floor, tuning == "apply"))
							if sync(floor); tool == "flux" && way != "none" {
								check(t, is(action, ssa.UnchangedAction))
							}
						}
						if recipe == "plain" {
							m.Min = 3
						}
						if m.Max = 30; recipe == "plain" || way != "none" {
							m.Max = 5
						}
						sync(min(8, m.Max))
						check(t, released(m))
					})
				}
			}
		}
	}
}

// self-scaling has created a policy for the service before the person's comes.
func TestAPersonsPolicyWins(t *testing.T) {
	for i, tt := range []struct {
		name, ours, theirs, tool string // ours and theirs end the names
		flags                    []string
	}{
		{"the same name, applied", "", "", "kubectl", []string{"--server-side"}},
		{"the same name, applied by the client", "", "", "kubectl", nil},
		{"another name, by Helm 3", "", "-git", "helm", nil},
		{"another name, by Helm 4", "", "-git", "helm4", nil},
		{"the same name, taken by Helm 3", "", "", "helm", []string{"--take-ownership"}},
		{"the same name, taken by Helm 4", "", "", "helm4", []string{"--take-ownership"}},
		{"the same name, in an upgrade by Helm 4", "", "", "helm4", []string{"--take-ownership"}},
		{"the same name, forced in an upgrade by Helm 3", "", "", "helm", []string{"--take-ownership", "--force"}},
		{"the name of the service, beside a suffix", "-found", "", "helm", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			key, policies, ours := cluster.ServiceKey{Namespace: "none", Service: fmt.Sprint("shop", i)}, cluster.Policies{}, *client
			ours.PolicySuffix = tt.ours
			found := &cluster.Component{ID: schemas.ComponentID{Namespace: key.Namespace, Service: key.Service}}
			if strings.Contains(tt.name, "in an upgrade") {
				check(t, helm(tt.tool, key.Namespace, key.Service, deployment(key.Service)))
			}
			must(ours.EnsurePolicies(t.Context(), policies, []*cluster.Component{found}))
			must(ours.Yield(t.Context(), policies[key]))
			manifest := fmt.Sprintf("apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: %s%s}\nspec: {service: %[1]s, mode: Auto}\n", key.Service, tt.theirs)
			if tt.tool == "kubectl" {
				check(t, do(manifest, tt.tool, append([]string{"apply", "--namespace=none", "--filename=-"}, tt.flags...)...))
			} else {
				check(t, helm(tt.tool, key.Namespace, key.Service, manifest, tt.flags...))
			}
			policies, _, err := client.Policies(t.Context(), key.Namespace)
			check(t, errors.Join(err, is(policies[key].Mode(), schemas.Auto)))
		})
	}
}

// The person's policy is a renamed copy of ours. A restore drops the managers, and creates ours first.
func TestAPersonsPolicyWinsAfterARestore(t *testing.T) {
	key, policies := cluster.ServiceKey{Namespace: "none", Service: "restored"}, cluster.Policies{}
	must(client.EnsurePolicies(t.Context(), policies, []*cluster.Component{{ID: schemas.ComponentID{Namespace: key.Namespace, Service: key.Service}}}))
	backup := must(run("", "kubectl", "get", "scalingpolicy/restored", "--namespace=none", "--output=yaml"))
	check(t, do(backup, "kubectl", "delete", "--filename=-"))
	for _, manifest := range []string{backup, strings.NewReplacer("name: restored", "name: restored-git", "service: restored", "service: restored\n  mode: Auto").Replace(backup)} {
		check(t, do(manifest, "kubectl", "create", "--filename=-"))
	}
	policies, _, err := client.Policies(t.Context(), key.Namespace)
	check(t, errors.Join(err, is(policies[key].Name, "restored-git")))
}
