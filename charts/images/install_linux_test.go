package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// fakeCluster puts programs into the PATH that answer as those of a cluster do. Each field is an answer,
// and the defaults are those of a kind cluster with metrics-server.
type fakeCluster struct{ context, nodes, metrics, classes, release, pods, upgrade string }

func (f fakeCluster) start(t *testing.T) (calls func() string) {
	dir := t.TempDir()
	log := filepath.Join(dir, "calls")
	record := fmt.Sprintf(`echo "${0##*/} $*" >> %s`, log)
	for name, script := range map[string]string{
		"kubectl": fmt.Sprintf(`case "$*" in *current-context) echo '%s';; *nodes) echo '%s';; *apiservice*) printf '%s';; *storageclasses) echo '%s';; *pods*) echo '%s';; esac`,
			cmp.Or(f.context, "kind-edge"),
			cmp.Or(f.nodes, `{"items": [{"status": {"nodeInfo": {"architecture": "`+runtime.GOARCH+`"}}}]}`),
			cmp.Or(f.metrics, `{"status": {"conditions": [{"type": "Available", "status": "True"}]}}`),
			cmp.Or(f.classes, `{"items": [{"metadata": {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}]}`), f.pods),
		"helm":     fmt.Sprintf(`if [ "$1" != upgrade ]; then %s; else %s; fi`, cmp.Or(f.release, `echo "Error: release: not found" >&2; exit 1`), cmp.Or(f.upgrade, record)),
		"kind":     record,
		"minikube": record,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return func() string {
		text, _ := os.ReadFile(log) // it is not there without a call
		return string(text)
	}
}

func TestAnInstallationOnKindRunsTheImageThatWasBuilt(t *testing.T) {
	calls := fakeCluster{}.start(t)
	var said strings.Builder
	if err := run(t.Context(), []string{"-install", "--", "--set", "prometheus.url=http://prometheus"}, &said); err != nil {
		t.Fatal(err)
	}
	tag := regexp.MustCompile(`/selfscale:(\S+-[0-9a-f]{12})`).FindStringSubmatch(said.String())
	if tag == nil {
		t.Fatalf("no tag with the image's digest in: %s", &said)
	}
	want := regexp.MustCompile(`^kind load image-archive \S+ --name edge\nhelm upgrade self-scaling .* --kube-context kind-edge .*mode=standalone .*image.tag=` +
		regexp.QuoteMeta(tag[1]) + ` --set prometheus.url=http://prometheus\n$`)
	if !want.MatchString(calls()) {
		t.Errorf("the calls are\n%swant %s", calls(), want)
	}
}

func TestAnInstallationSaysWhatIsMissing(t *testing.T) {
	minikubeNodes := `{"items": [{"metadata": {"labels": {"minikube.k8s.io/name": "dev"}}, "status": {"nodeInfo": {"architecture": "amd64"}}}]}`
	mixedNodes := `{"items": [{"status": {"nodeInfo": {"architecture": "amd64"}}}, {"status": {"nodeInfo": {"architecture": "arm64"}}}]}`
	for want, cluster := range map[string]fakeCluster{
		"--kubelet-insecure-tls":                           {metrics: "{}"},
		"minikube addons enable metrics-server":            {context: "dev", nodes: minikubeNodes, metrics: `{"status": {"conditions": [{"type": "Available", "status": "False"}]}}`},
		"standalone.persistence.storageClassName":          {classes: `{"items": [{}]}`},
		"make install REGISTRY=":                           {context: "production"},
		"choose it with -arch":                             {nodes: mixedNodes},
		"has an installation with Argo Workflows or":       {release: `echo '{"mode": "cluster"}'`},
		"delete secret sh.helm.release.v1.self-scaling.v3": {release: `echo '{"mode": "standalone", "version": 3, "info": {"status": "pending-upgrade"}}'`},
		"cluster unreachable":                              {release: `echo "Error: cluster unreachable" >&2; exit 1`},
	} {
		t.Run(want, func(t *testing.T) {
			calls := cluster.start(t)
			var said strings.Builder
			err := run(t.Context(), []string{"-install"}, &said)
			if !strings.Contains(fmt.Sprint(err), want) || calls() != "" || said.Len() > 0 {
				t.Errorf("the error is %v, after the calls %q and the output %q; want only an error with %q", err, calls(), &said, want)
			}
		})
	}
}

// interrupter is a user who presses Ctrl+C when the output has all of some texts.
type interrupter struct {
	said  strings.Builder
	texts []string
	press func()
}

func (i *interrupter) Write(p []byte) (int, error) {
	i.said.Write(p)
	if !slices.ContainsFunc(i.texts, func(text string) bool { return !strings.Contains(i.said.String(), text) }) {
		i.press()
	}
	return len(p), nil
}

func TestAnInstallationShowsWhatItWaitsForAndLetsHelmRecordAnInterruption(t *testing.T) {
	fakeCluster{
		pods:    `{"items": [{"metadata": {"name": "p-0"}, "status": {"containerStatuses": [{"state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}}]}}]}`,
		upgrade: `trap 'echo recorded as failed; exit 1' INT; echo begun; for i in $(seq 300); do sleep 0.1; done`,
	}.start(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	user := &interrupter{texts: []string{"begun", "waiting for pod p-0: ImagePullBackOff: no such image"}, press: cancel}
	err := cluster{"kind-edge"}.install(ctx, "registry", "tag", nil, user)
	if !strings.Contains(fmt.Sprint(err), "run the same command") || !strings.Contains(user.said.String(), "recorded as failed") {
		t.Errorf("the error is %v, after the output %q", err, &user.said)
	}
}
