//go:build gitops

package gitops

import (
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/test/internal/orders"
)

var (
	argocd     = flag.String("argocd", "", "the `program` argocd, with its servers")
	argocdCRDs = flag.String("argocd-crds", "", "`folder` manifests/crds of Argo CD")
)

const argocdSettings = `apiVersion: v1
kind: Namespace
metadata: {name: argocd}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, labels: {app.kubernetes.io/part-of: argocd}}
data: {resource.inclusions: "[{apiGroups: [%s], kinds: ['*'], clusters: ['*']}]"}
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: unused}
---
apiVersion: v1
kind: Secret
metadata: {name: cluster, labels: {argocd.argoproj.io/secret-type: cluster}}
stringData: {name: test, server: %q, config: '{"bearerToken": %q, "tlsClientConfig": {"insecure": true}}'}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default}
spec: {sourceRepos: ["*"], destinations: [{server: "*", namespace: "*"}], clusterResourceWhitelist: [{group: "*", kind: "*"}]}
`

type application struct {
	orders.Manifest
	side, recipe, tuning string
}

func (a *application) manifest() string {
	var annotations, ignored string
	options := fmt.Sprint("ServerSideApply=", a.side == "server")
	switch a.recipe {
	case "diff": // with a server-side apply, that of the manual
		annotations = `argocd.argoproj.io/compare-options: "ServerSideDiff=true,IncludeMutationWebhook=true"`
	case "ignored":
		options, ignored = options+", RespectIgnoreDifferences=true", "{group: autoscaling, kind: HorizontalPodAutoscaler, jsonPointers: [/spec/minReplicas]}"
	}
	return fmt.Sprintf(`---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: %s, annotations: {%s}}
spec:
  project: default
  source: {repoURL: "file://%s/git", path: %[1]s, targetRevision: main}
  destination: {name: test, namespace: %[4]s}
  ignoreDifferences: [%s]
  syncPolicy: {automated: {selfHeal: true}, syncOptions: [%s]}
`, a.Name, annotations, folder, a.Namespace, ignored, options)
}

// startArgoCD applies some manifests, and runs Argo CD's controller and repository server until the test ends.
func startArgoCD(t *testing.T, manifests string) {
	check(t, do("", "kubectl", "apply", "--server-side", "--kustomize="+*argocdCRDs))
	check(t, eventually(func() error { return do(manifests, "kubectl", "apply", "--namespace=argocd", "--filename=-") }))
	redis, repository := freePort(), freePort()
	t.Cleanup(daemon("redis-server", "--bind", "127.0.0.1", "--port", redis, "--save", ""))
	t.Setenv("TMPDIR", folder)
	t.Setenv("ARGOCD_GPG_ENABLED", "false")
	t.Setenv("ARGOCD_FAKE_IN_CLUSTER", "true")
	t.Setenv("ARGOCD_BINARY_NAME", "argocd-repo-server")
	t.Cleanup(daemon(*argocd, "--address=127.0.0.1", "--port="+repository, "--metrics-address=127.0.0.1", "--metrics-port="+freePort(), "--redis=127.0.0.1:"+redis, "--disable-tls"))
	t.Setenv("ARGOCD_BINARY_NAME", "argocd-application-controller")
	t.Cleanup(daemon(*argocd, "--namespace=argocd", "--repo-server=127.0.0.1:"+repository, "--repo-server-plaintext", "--metrics-port="+freePort(), "--redis=127.0.0.1:"+redis))
	time.Sleep(10 * time.Second)
}

// Argo CD's own controller and repository server keep the autoscalers, with selfHeal.
func TestArgoCD(t *testing.T) {
	if *argocd == "" {
		t.Skip("make test-argocd runs it")
	}
	var all []*application
	manifests := fmt.Sprintf(argocdSettings, "autoscaling", config.Host, config.BearerToken)
	for _, way := range ways {
		for _, side := range []string{"client", "server"} {
			for _, recipe := range []string{"diff", "plain", "left-out", "ignored"} {
				for _, tuning := range []string{"advise", "apply"} {
					a := &application{orders.Manifest{Namespace: way, Name: strings.Join([]string{way, side, recipe, tuning}, "-"), Min: 2, Max: 40, Target: 60}, side, recipe, tuning}
					if recipe == "left-out" {
						a.Min = 0
					}
					defer remove(a.Manifest)
					all, manifests = append(all, a), manifests+a.manifest()
				}
			}
		}
	}
	applications := client.Dynamic.Resource(schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "applications"}).Namespace("argocd")
	status := func(a *application, path ...string) string {
		s, _, _ := unstructured.NestedString(must(applications.Get(t.Context(), a.Name, metav1.GetOptions{})).Object, append([]string{"status"}, path...)...)
		return s
	}
	git := func(args ...string) string {
		return strings.TrimSpace(must(run("", "git", append([]string{"-C", folder + "/git", "-c", "user.name=test", "-c", "user.email=test@example.org"}, args...)...)))
	}
	commit := func() {
		for _, a := range all {
			file("git/"+a.Name+"/hpa.json", text(a.Manifest))
		}
		git("init", "--initial-branch=main")
		git("add", ".")
		git("commit", "--message=change")
	}
	// settle works as the controller of self-scaling until Argo CD has seen the commit, and for a while longer.
	settle := func() {
		head := git("rev-parse", "HEAD")
		for _, a := range all {
			must(applications.Patch(t.Context(), a.Name, types.MergePatchType, []byte(`{"metadata":{"annotations":{"argocd.argoproj.io/refresh":"normal"}}}`), metav1.PatchOptions{}))
		}
		for range 2 {
			for range 10 {
				check(t, reconcile(ways...))
				time.Sleep(time.Second)
			}
			for _, a := range all {
				if err := eventually(func() error {
					return errors.Join(is(status(a, "sync", "revision"), head), is(status(a, "operationState", "phase"), "Succeeded"))
				}); err != nil {
					t.Fatalf("%s: %v: %s", a.Name, err, status(a, "operationState", "message"))
				}
			}
		}
	}
	holds := func(floor int32) {
		for _, a := range all {
			got, sync := values(a.Manifest), status(a, "sync", "status")
			t.Logf("floor %d: %-32s %-9s %s", floor, a.Name, sync, got)
			want := fmt.Sprint(min(floor, a.Max), map[string]string{"advise": " 60 0", "apply": " 80 60"}[a.tuning])
			if a.Namespace != "none" && (got != want || a.recipe == "diff" && a.side == "server" && sync != "Synced") {
				t.Errorf("%s is %s with %s, want %s", a.Name, sync, got, want)
			}
		}
	}
	commit()
	startArgoCD(t, manifests)
	settle()
	for _, floor := range []int32{6, 8} {
		for _, a := range all {
			check(t, decide(a.Manifest, floor, a.tuning == "apply"))
		}
		settle()
		holds(floor)
	}
	for _, a := range all {
		switch {
		case a.recipe == "diff" || a.recipe == "plain":
			a.Min = 3
		case a.Namespace != "none":
			a.Max = 5
		default:
			a.Max = 30
		}
	}
	commit()
	settle()
	holds(8)
	for _, a := range all {
		if err := released(a.Manifest); err != nil {
			t.Errorf("%s: %v", a.Name, err)
		}
	}
}
