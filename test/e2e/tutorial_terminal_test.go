//go:build e2e

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// A terminal is that of somebody who follows a tutorial in this checkout. The test cluster looks like one of
// kind in it: it has that context, a default StorageClass, and a program kind that loads images.
type terminal struct {
	cluster
	dir       string // has the programs, and copies of the examples
	variables []string
}

// standIns are scripts for the programs that this machine lacks. xdg-open notes what a browser would open.
var standIns = map[string]string{
	"kind":     `[ "$1 $2" = "load image-archive" ] && exec ctr --address /run/self-scaling/containerd.sock --namespace k8s.io images import "$3"`,
	"xdg-open": `printf %s "$1" > "${0%/*}/opened"`,
}

// publicImage matches an image of the examples. The test cluster has no registry, but its own pause and versitygw.
var publicImage = regexp.MustCompile(`image: \S+/(pause|versitygw):\S+`)

const tutorialStorage = `apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: tutorial, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: tutorial}
spec: {storageClassName: tutorial, capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce], hostPath: {path: %q}}
`

func newTerminal(t *testing.T) *terminal {
	c := newCluster(t)
	if !c.own {
		t.Skip("would replace an installation of yours: make e2e-tutorials")
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	m := &terminal{cluster: c, dir: t.TempDir()}
	m.variables = []string{"PATH=" + m.dir + ":" + os.Getenv("PATH"), "ARGO_SERVER=", "MAKEFLAGS=", "MAKELEVEL="}
	for _, name := range []string{"kubectl", "helm", "argo"} {
		check(os.Symlink(c.programs[name], filepath.Join(m.dir, name)))
	}
	for name, script := range standIns {
		check(os.WriteFile(filepath.Join(m.dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	}
	examples, err := filepath.Glob("../../examples/*/*.yaml")
	check(err)
	for _, path := range examples {
		text, err := os.ReadFile(path)
		check(err)
		copied := filepath.Join(m.dir, strings.TrimPrefix(path, "../../"))
		check(os.MkdirAll(filepath.Dir(copied), 0o755))
		check(os.WriteFile(copied, publicImage.ReplaceAll(text, []byte("image: localhost/${1}:test")), 0o644))
	}

	m.kubeconfig = filepath.Join(m.dir, "kubeconfig")
	check(os.WriteFile(m.kubeconfig, []byte(c.kubectl(t, "", "config", "view", "--raw", "--flatten")), 0o600))
	m.kubectl(t, "", "config", "rename-context", strings.TrimSpace(c.kubectl(t, "", "config", "current-context")), "kind-kind")

	volume := t.TempDir()
	check(os.Chmod(volume, 0o777))
	t.Cleanup(func() { m.leave(t) })
	c.kubectl(t, fmt.Sprintf(tutorialStorage, volume), "apply", "--filename=-")
	return m
}

// leave removes the storage, and what a tutorial that has failed leaves behind.
func (m *terminal) leave(t *testing.T) {
	if t.Failed() {
		m.dump(t, "shop")
		m.dump(t, "self-scaling")
		events, err := m.try(context.Background(), "", "get", "scalingevents", "--namespace=shop", "--output=yaml")
		t.Logf("ScalingEvents (error %v):\n%s", err, events)
		_, _ = m.output(exec.Command(m.programs["helm"], "uninstall", "self-scaling", "--namespace=self-scaling", "--no-hooks")) // it may be gone
	}
	_, err := m.try(context.Background(), "", "delete", "--ignore-not-found", "--timeout=4m",
		"namespace/shop", "namespace/self-scaling", "persistentvolume/tutorial", "storageclass/tutorial")
	if err != nil {
		t.Error(err)
	}
}

// command returns a line as a command in the checkout, which reads the copies of the examples.
func (m *terminal) command(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-euc", "exec 2>&1; "+strings.ReplaceAll(line, "-f examples/", "-f "+m.dir+"/examples/"))
	cmd.Dir, cmd.WaitDelay = "../..", 10*time.Second
	return cmd
}

// controlCodes matches colors, and all that was printed before the screen was last cleared.
var controlCodes = regexp.MustCompile(`(?s)^.*\x1b\[2J|\x1b\[[0-9;]*[A-Za-z]`)

// screen runs a line, and returns what a person sees afterwards.
func (m *terminal) screen(t *testing.T, line string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	out, err := m.output(m.command(ctx, line), m.variables...)
	return controlCodes.ReplaceAllString(out, ""), err
}

// onlyLooks matches the commands that change nothing.
var onlyLooks = regexp.MustCompile(`^(kubectl -n \S+ get|kubectl selfscale (explain|runs)) `)

// enter runs a step, and compares its output with the sample. Like a person, it repeats a command that only
// looks while the cluster is not that far.
func (m *terminal) enter(t *testing.T, step tutorialStep) {
	t.Helper()
	line, looks := step.command, onlyLooks.MatchString(step.command)
	variable, exports := strings.CutPrefix(line, "export ")
	if exports {
		line = "printf %s " + variable
	}
	began := time.Now()
	out, err := m.screen(t, line)
	for looks && cmp.Or(err, step.matches(out)) != nil && time.Since(began) < 2*time.Minute {
		time.Sleep(3 * time.Second)
		out, err = m.screen(t, line)
	}
	t.Logf("after %.0f s:\n$ %s\n%s", time.Since(began).Seconds(), step.command, out)
	if err != nil && !looks {
		t.Fatal(err)
	}
	if err := cmp.Or(err, step.matches(out)); err != nil {
		t.Errorf("%s: %v", step.command, err)
	}
	if exports {
		m.variables = append(m.variables, out)
	}
}

var moduleScript = regexp.MustCompile(`<script type="module" src="([^"]+)"`)

// browse runs selfscale ui, and loads the page, its script and a workload from the address that a browser gets.
func (m *terminal) browse(t *testing.T, step tutorialStep) {
	printed := filepath.Join(m.dir, "printed")
	read := func(path string) string {
		text, _ := os.ReadFile(path) // it is empty until the program writes it
		return string(text)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	cmd, ended := m.command(ctx, "exec "+step.command+" >"+printed+" 2>&1"), make(chan struct{})
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	go func() {
		defer close(ended)
		_, _ = m.output(cmd, m.variables...) // the requests show whether it works
	}()
	defer func() {
		interrupt()
		<-ended
		t.Logf("\n$ %s\n%s", step.command, read(printed))
		if cmd.ProcessState != nil && !cmd.ProcessState.Exited() {
			t.Errorf("Ctrl+C has not ended it in good order: %s", cmd.ProcessState)
		}
	}()

	var address string
	eventually(t, "a browser is started", time.Minute, func() error {
		address = read(filepath.Join(m.dir, "opened"))
		if address == "" {
			return fmt.Errorf("it has printed %q", read(printed))
		}
		return nil
	})
	if err := step.matches(read(printed)); err != nil {
		t.Error(err)
	}
	home, page, err := fetchPage(address)
	if err != nil {
		t.Fatal(err)
	}
	script := moduleScript.FindStringSubmatch(page)
	if script == nil || !strings.Contains(read(printed), home+"\n") {
		t.Fatalf("the browser arrives at %s, want the printed address and the web UI:\n%s", home, page)
	}
	if _, _, err := fetchPage(home + script[1]); err != nil {
		t.Error(err)
	}
	eventually(t, "the API shows the floor without a token", 2*time.Minute, func() error {
		_, web, err := fetchPage(home + "v1/components/shop/storefront/web")
		if err == nil && (!strings.Contains(web, `"autoscalerMinReplicas":6`) || !strings.Contains(web, `"scalingEvent":"shop/sale"`)) {
			return fmt.Errorf("the workload is %s", web)
		}
		return err
	})
}

// fetchPage returns the address at which redirects end, and its body.
func fetchPage(address string) (final, body string, err error) {
	response, err := (&http.Client{Timeout: time.Minute}).Get(address)
	if err != nil {
		return "", "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %s", address, response.Status, text)
	}
	return response.Request.URL.String(), string(text), err
}
