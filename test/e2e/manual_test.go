//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/docsample"
)

var (
	// A comment before a block names the ways to install that it is for. Without one, it is for all.
	shellBlock  = regexp.MustCompile("(?s)(?:<!--([a-z,]+)-->\n)?```shell\n(.*?)\n```")
	asksCluster = regexp.MustCompile(`\b(helm|kubectl|argo|curl) `)
)

// manualLines returns the documented lines of a way to install, from the installation to its removal.
func manualLines(t *testing.T, way string) (lines []string) {
	pages, err := docsample.Pages("../..")
	if err != nil {
		t.Fatal(err)
	}
	// The examples of --help name workloads that this cluster does not have.
	pages = slices.DeleteFunc(pages, func(page string) bool { return filepath.Base(page) == "command-line.md" })
	pages = append(pages, "../../SECURITY.md", chart+"/README.md")
	place := map[string]int{"install.md": -3, "troubleshooting.md": -2, "web-ui-and-rest.md": -1, "incidents.md": 1, "versions.md": 2, "upgrade-backup-uninstall.md": 3}
	slices.SortStableFunc(pages, func(a, b string) int { return place[filepath.Base(a)] - place[filepath.Base(b)] })
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range shellBlock.FindAllStringSubmatch(string(text), -1) {
			if !asksCluster.MatchString(m[2]) || m[1] != "" && !slices.Contains(strings.Split(m[1], ","), way) {
				continue
			}
			for line := range strings.SplitSeq(strings.ReplaceAll(m[2], "\\\n", ""), "\n") {
				if !slices.Contains(lines, line) {
					lines = append(lines, line)
				}
			}
		}
	}
	return lines
}

// The lines of the manual run as they are written, in each way to install. Only the local port differs, and an
// installation gets the values of this cluster. They delete the definition of policies, so no other test may run.
func TestManual(t *testing.T) {
	c := newCluster(t)
	if !c.own {
		t.Skip("would replace an installation of yours: make cluster")
	}
	shop := &release{cluster: c, namespace: "shop"}
	prometheus := shop.prometheus(t, 4, series{"web", "web", daily(.04, .06)})
	for _, way := range []string{"standalone", "jobs", "argo"} {
		t.Run(way, func(t *testing.T) {
			t.Cleanup(func() {
				if t.Failed() {
					c.dump(t, "self-scaling")
					_, _ = c.output(exec.Command(c.programs["helm"], "uninstall", "self-scaling", "--namespace=self-scaling", "--no-hooks")) // it may be gone
				}
				if _, err := c.output(exec.Command(c.programs["kubectl"], "delete", "--ignore-not-found", "--timeout=4m", "namespace/shop", "namespace/self-scaling",
					"persistentvolume/manual", "clusterrolebinding/scaling-readers", "clusterrolebinding/scaling-operators")); err != nil {
					t.Error(err)
				}
			})
			c.kubectl(t, "", "create", "namespace", "shop")
			web := workload{name: "web", cpu: fmt.Sprint(requestCores), hpas: 1, load: "-base=.01 -peak=.01"}
			c.kubectl(t, strings.NewReplacer("service: shop", "service: web", "web-0", "web").Replace(web.manifest()), "apply", "--namespace=shop", "--filename=-")
			s, lines := newShell(t, shop, prometheus), manualLines(t, way)
			for _, line := range lines {
				if strings.Contains(line, " port-forward ") {
					s.enter(t, line) // until the end
				} else if !t.Run(fmt.Sprintf("%.70s", line), func(t *testing.T) { s.enter(t, line) }) && strings.HasPrefix(line, "helm install ") {
					return
				}
			}
			if got := shop.get(t, "hpa/web", "{.spec.minReplicas}"); got != "1" || len(lines) < 40 {
				t.Errorf("after %d lines, minReplicas is %s; want the whole manual, and 1", len(lines), got)
			}
			t.Logf("FIGURE %s: %d documented lines", way, len(lines))
		})
	}
}

// A shell is the terminal of somebody who follows the manual.
type shell struct {
	cluster
	dir, port, values string
	variables         []string
}

func newShell(t *testing.T, r *release, prometheus string) *shell {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	check(free.Close())
	s := &shell{cluster: r.cluster, dir: t.TempDir(), port: fmt.Sprint(free.Addr().(*net.TCPAddr).Port)}
	s.values = strings.Join(r.values([]string{"crds.enabled=true", "prometheus.url=" + prometheus, "backfill=96h", "controller.replicas=1", "api.replicas=1"}), " ")
	s.variables = []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "ARGO_SERVER=", "CLIENT_SECRET=secret", "STORE_URL=s3://self-scaling/manual-" + s.port + storeQuery}
	charts, err := filepath.Abs(chart + "/..")
	check(err)
	for name, target := range map[string]string{
		"charts": charts, "selfscale": selfscaleBinary(t), "kubectl-selfscale": selfscaleBinary(t), "kubectl": r.programs["kubectl"], "helm": r.programs["helm"], "argo": r.programs["argo"],
	} {
		check(os.Symlink(target, filepath.Join(s.dir, name)))
	}
	check(os.WriteFile(filepath.Join(s.dir, "spain.ics"), []byte("BEGIN:VCALENDAR\nEND:VCALENDAR\n"), 0o600))
	volume := t.TempDir()
	check(os.Chmod(volume, 0o777))
	r.kubectl(t, "apiVersion: v1\nkind: PersistentVolume\nmetadata: {name: manual}\nspec: {capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce], hostPath: {path: "+volume+"}}", "apply", "--filename=-")
	return s
}

// enter runs a line. Like a person, it tries again while the installation is not that far.
func (s *shell) enter(t *testing.T, line string) {
	line = strings.ReplaceAll(line, "8080", s.port)
	command := func(text string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "bash", "-euc", text)
		cmd.Dir, cmd.WaitDelay = s.dir, time.Second
		return cmd
	}
	if strings.Contains(line, " port-forward ") {
		ended, cmd, variables := make(chan struct{}), command("exec "+line), s.variables
		go func() {
			defer close(ended)
			_, _ = s.output(cmd, variables...) // the lines with curl show whether it works
		}()
		t.Cleanup(func() { <-ended })
		return
	}
	if strings.HasPrefix(line, "helm install ") {
		line += " --wait " + s.values
	}
	variable, exports := strings.CutPrefix(line, "export ")
	if exports {
		line = "printf %s " + variable
	}
	limit := 20 * time.Second
	if strings.Contains(line, "selfscale ") && !strings.Contains(line, "doctor") || strings.Contains(line, " scalingpolicy ") { // they need the first run
		limit = 3 * time.Minute
	}
	eventually(t, line, limit, func() error {
		out, err := s.output(command(line), s.variables...)
		if err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		if exports {
			s.variables = append(s.variables, out)
		}
		return nil
	})
}
