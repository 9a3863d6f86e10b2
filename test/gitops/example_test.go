//go:build gitops

package gitops

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
)

// exampleRepository commits the chart under the tag that the examples name, and returns its address.
func exampleRepository(t *testing.T) string {
	dir := t.TempDir()
	check(t, os.CopyFS(dir+"/charts/self-scaling", os.DirFS(chart)))
	_, version, _ := strings.Cut(must(run("", "helm", "show", "chart", chart)), "\nversion: ")
	for _, args := range [][]string{{"init"}, {"add", "."}, {"commit", "--message=release"}, {"tag", "v" + strings.TrimSpace(version)}} {
		check(t, do("", "git", append([]string{"-C", dir, "-c", "user.name=test", "-c", "user.email=test@example.org"}, args...)...))
	}
	return "file://" + dir
}

// Argo CD syncs the example as it is, apart from its two addresses. Deleting it restores the autoscalers.
func TestArgoCDInstallsAndRemovesUs(t *testing.T) {
	if *argocd == "" {
		t.Skip("make test-argocd runs it")
	}
	team := newFleet(t, "team", 3, 3)
	home := &fleet{namespace: "self-scaling", store: team.store}
	example := strings.NewReplacer("https://github.com/self-scaling/self-scaling", exampleRepository(t), "https://kubernetes.default.svc", config.Host).
		Replace(string(must(os.ReadFile("../../examples/gitops/argocd.yaml"))))
	startControllers(t, "statefulset,garbagecollector,clusterrole-aggregation")
	startArgoCD(t, fmt.Sprintf(argocdSettings, "'*'", config.Host, config.BearerToken)+"---\n"+example)
	application := func(path string) string { return field("argocd", "application/self-scaling", path) }
	synced := func() error {
		return eventually(func() error {
			if err := is(application("{.status.operationState.phase} {.status.sync.status}"), "Succeeded Synced"); err != nil {
				return fmt.Errorf("%w: %s", err, application(`{.status.conditions} {.status.operationState.message} {.status.resources[?(@.status=="OutOfSync")]}`))
			}
			return nil
		})
	}
	check(t, synced())
	check(t, eventually(func() error {
		return is(field("self-scaling", "pods", "{.items[*].metadata.name}"), "self-scaling-standalone-0")
	}))

	s := home.start(t) // in place of that pod, with its account and its arguments
	s.cycle(t)
	check(t, eventually(func() error { return is(team.floors(), 3) }))
	check(t, do("", "kubectl", "annotate", "application/self-scaling", "--namespace=argocd", "argocd.argoproj.io/refresh=hard"))
	check(t, eventually(func() error { return is(application(`{.metadata.annotations.argocd\.argoproj\.io/refresh}`), "") }))
	check(t, errors.Join(synced(), is(team.floors(), 3)))
	t.Log("FIGURE the example is Synced, also while the program runs")

	s.stop()
	home.runJobs(t)
	check(t, do("", "kubectl", "delete", "application/self-scaling", "--namespace=argocd", "--timeout=4m"))
	check(t, errors.Join(is(team.floors(), 0), is(field("self-scaling", "statefulsets", "{.items[*].metadata.name}"), "")))
	t.Log("FIGURE deleting the Application has restored 3 of 3 floors")
}
