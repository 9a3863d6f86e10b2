//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// The tutorials install into fixed namespaces, watch the whole cluster and delete the CRDs, so no other test may run.

func TestTutorialStandalone(t *testing.T) {
	if commands := followTutorial(t, newTerminal(t), "tutorial.md"); commands > 5 {
		t.Errorf("it takes %d commands until the pods are Ready, want at most 5", commands)
	}
}

func TestTutorialWithArgo(t *testing.T) {
	m := newTerminal(t)
	do(t, "../..", exec.CommandContext(t.Context(), "go", "run", "./test/cluster", "versitygw"))
	followTutorial(t, m, "tutorial-argo.md")
}

// alreadyDone matches the commands that create a cluster with metrics-server and Argo Workflows, which make cluster has done.
var alreadyDone = regexp.MustCompile(`^(kind create cluster$|helm upgrade --install metrics-server |kubectl create namespace argo$|kubectl -n argo apply .* https://)`)

// The minReplicas of the shop, without and with the sale.
const shopsOwn, shopsRaised = "cart=1 mail=1 web=2", "cart=6 mail=1 web=6"

// followTutorial runs the commands of a page, and checks the cluster between them without the page's help. It
// returns the number of commands until the raised pods are Ready, including those that it skips.
func followTutorial(t *testing.T, m *terminal, page string) (commands int) {
	has := func(kind, field, want string) error {
		got := m.kubectl(t, "", "get", kind, "--namespace=shop", "--output=jsonpath={range .items[*]}{.metadata.name}={"+field+"} {end}")
		if strings.TrimSpace(got) != want {
			return fmt.Errorf("%s of %s is %s, want %s", field, kind, got, want)
		}
		return nil
	}
	floorsAre := func(want string) error { return has("hpa", ".spec.minReplicas", want) }
	browsed, uninstalled := false, false
	began := time.Now()
	for i, step := range tutorialSteps(t, page) {
		switch command := step.command; {
		case alreadyDone.MatchString(command):
			t.Logf("not run: %s", command)
		case strings.Contains(command, "/sale.yaml"):
			m.enter(t, step)
			eventually(t, "a floor is raised", 3*time.Minute, func() error {
				if floorsAre(shopsOwn) == nil {
					return fmt.Errorf("minReplicas are still %s", shopsOwn)
				}
				return nil
			})
			t.Logf("FIGURE %s: the first floor is raised after %d commands and %.0f s", page, i+1, time.Since(began).Seconds())
		case strings.Contains(command, "condition=PodsReady"):
			m.enter(t, step)
			eventually(t, "the floors have started pods", 30*time.Second, func() error { return has("deployments", ".status.readyReplicas", shopsRaised) })
			commands = i + 1
			t.Logf("FIGURE %s: its pods are Ready after %d commands and %.0f s", page, commands, time.Since(began).Seconds())
		case command == "selfscale ui":
			browsed = true
			t.Run(command, func(t *testing.T) { m.browse(t, step) }) // a failure does not keep the rest from running
		case strings.HasPrefix(command, "helm uninstall "):
			deployUnderFloors(t, m)
			if err := floorsAre(shopsRaised); err != nil {
				t.Errorf("before the uninstall, %v", err)
			}
			m.enter(t, step)
			if err := floorsAre(shopsOwn); err != nil {
				t.Errorf("after the uninstall, %v", err)
			}
			uninstalled = true
		default:
			m.enter(t, step)
		}
	}
	if commands == 0 || !browsed || !uninstalled {
		t.Errorf("%s must wait for the pods (command %d), open the web UI (%t) and uninstall (%t)", page, commands, browsed, uninstalled)
	}
	t.Logf("FIGURE %s: the whole page takes %.0f s", page, time.Since(began).Seconds())
	return commands
}

// deployUnderFloors applies the shop's manifests again, with their low minReplicas. The API server's answers
// must have the floors, and no pod may go. From Kubernetes 1.36 on, an admission policy keeps them.
func deployUnderFloors(t *testing.T, m *terminal) {
	if os.Getenv("KUBERNETES") == "newest" {
		kinds := m.kubectl(t, "", "get", "mutatingadmissionpolicies,mutatingwebhookconfigurations", "--output=name")
		if !strings.Contains(kinds, "mutatingadmissionpolicy.") || regexp.MustCompile(`mutatingwebhookconfiguration\..*self-scaling`).MatchString(kinds) {
			t.Errorf("the chart has installed %q, want an admission policy and no webhook", kinds)
		}
	}
	pods := func() string {
		return m.kubectl(t, "", "get", "pods", "--namespace=shop", "--output=jsonpath={range .items[*]}{.metadata.name}{.metadata.deletionTimestamp} {end}")
	}
	before := pods()
	for range 5 {
		stored := m.kubectl(t, "", "apply", "--filename="+m.dir+"/examples/shop/shop.yaml",
			`--output=jsonpath={range .items[?(@.kind=="HorizontalPodAutoscaler")]}{.metadata.name}={.spec.minReplicas} {end}`)
		if got := slices.Sorted(strings.FieldsSeq(stored)); strings.Join(got, " ") != shopsRaised {
			t.Errorf("a deployment has stored the minReplicas %s, want %s", got, shopsRaised)
		}
		time.Sleep(3 * time.Second) // the HPAs look every five seconds
	}
	if after := pods(); after != before {
		t.Errorf("the deployments have changed the pods from %s to %s", before, after)
	}
	t.Logf("FIGURE five deployments under the floors, with\n%s", m.kubectl(t, "", "version"))
}
