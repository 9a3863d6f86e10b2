package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// fakeCluster puts programs into the PATH that answer as those of a cluster do. Each field is an answer,
// and the defaults are those of a kind cluster with metrics-server.
type fakeCluster struct{ context, nodes, metrics, classes, release string }

func (f fakeCluster) start(t *testing.T) (calls func() string) {
	dir := t.TempDir()
	log := filepath.Join(dir, "calls")
	record := fmt.Sprintf(`echo "${0##*/} $*" >> %s`, log)
	for name, script := range map[string]string{
		"kubectl": fmt.Sprintf(`case "$*" in *current-context) echo '%s';; *nodes) echo '%s';; *apiservice*) printf '%s';; *storageclasses) echo '%s';; esac`,
			cmp.Or(f.context, "kind-edge"),
			cmp.Or(f.nodes, `{"items": [{"status": {"nodeInfo": {"architecture": "`+runtime.GOARCH+`"}}}]}`),
			cmp.Or(f.metrics, `{"status": {"conditions": [{"type": "Available", "status": "True"}]}}`),
			cmp.Or(f.classes, `{"items": [{"metadata": {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}]}`)),
		"helm":     fmt.Sprintf(`if [ "$1" = get ]; then %s; else %s; fi`, cmp.Or(f.release, `echo "Error: release: not found" >&2; exit 1`), record),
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
		"--kubelet-insecure-tls":                     {metrics: "{}"},
		"minikube addons enable metrics-server":      {context: "dev", nodes: minikubeNodes, metrics: `{"status": {"conditions": [{"type": "Available", "status": "False"}]}}`},
		"standalone.persistence.storageClassName":    {classes: `{"items": [{}]}`},
		"make install REGISTRY=":                     {context: "production"},
		"choose it with -arch":                       {nodes: mixedNodes},
		"has an installation with Argo Workflows or": {release: `echo '{"mode": "cluster"}'`},
		"cluster unreachable":                        {release: `echo "Error: cluster unreachable" >&2; exit 1`},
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
