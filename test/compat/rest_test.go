//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

// oasdiff runs without becoming a dependency of the module.
const oasdiff = "github.com/oasdiff/oasdiff@v1.39.0"

// serve starts a server on a free port, and returns its URL when it is ready.
func serve(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	free := must(net.Listen("tcp", "127.0.0.1:0"))
	check(t, free.Close())
	cmd.Args = append(cmd.Args, "--listen", free.Addr().String())
	log := must(os.Create(filepath.Join(t.TempDir(), "log")))
	defer log.Close()
	cmd.Stderr = log
	check(t, cmd.Start())
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }() // the end of the test kills it
	t.Cleanup(func() { <-ended })
	url := "http://" + free.Addr().String()
	for limit := time.After(3 * time.Minute); get(url+"/readyz") == nil; {
		select {
		case <-time.After(100 * time.Millisecond):
			continue
		case <-ended:
		case <-limit:
		}
		t.Fatalf("%s is not ready:\n%s", cmd, must(os.ReadFile(log.Name())))
	}
	return url
}

// get returns the body of a successful answer, or nil.
func get(url string) []byte {
	answer, err := (&http.Client{Timeout: time.Minute}).Get(url)
	if err != nil {
		return nil
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return nil
	}
	return must(io.ReadAll(answer.Body))
}

func TestOpenAPI(t *testing.T) {
	dir := t.TempDir()
	url := serve(t, command(t, dir, "selfscale serve --demo --speed 1"))
	eachRelease(t, func(t *testing.T, r release) {
		for name, route := range map[string]string{"openapi.json": "/openapi.json", "legacy.json": "/v1/api-export"} {
			today := get(url + route)
			check(t, os.WriteFile(filepath.Join(dir, "today.json"), today, 0o666))
			check(t, os.WriteFile(filepath.Join(dir, "released.json"), r.recorded(t, name, func() []byte { return today }), 0o666))
			if *record != "" {
				continue
			}
			var changes []struct {
				ID, Operation, Path, Text string
				Level                     int // 1 is a remark
			}
			check(t, json.Unmarshal(output(t, goCommand(t, dir, "run", oasdiff, "changelog", "--format", "json", "released.json", "today.json")), &changes))
			var breaks []string
			for _, c := range changes {
				// A new reason is an addition. A field that is gone is a break, even if it was optional.
				if c.Level > 1 && !strings.HasSuffix(c.ID, "enum-value-added") || strings.HasSuffix(c.ID, "property-removed") {
					breaks = append(breaks, fmt.Sprintf("openapi %s %s: %s: %s", c.Operation, c.Path, c.ID, c.Text))
				}
			}
			r.forbids(t, breaks)
		}
	})
}

// workload is a component of the made-up usage in a cluster.
const workload = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: store}
spec:
  replicas: 5
  selector: {matchLabels: {app.kubernetes.io/component: cart}}
  template:
    metadata: {labels: {app.kubernetes.io/part-of: shop, app.kubernetes.io/name: shop, app.kubernetes.io/component: cart}}
    spec: {containers: [{name: cart, image: cart, resources: {requests: {cpu: 250m, memory: 128Mi}}}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: cart, namespace: store}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: cart}
  minReplicas: 2
  maxReplicas: 40
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
`

// serveStore returns the URL of a REST interface over the store in a folder.
func serveStore(t *testing.T, dir string) string {
	cluster := clustertest.New(t, append(clustertest.Kinds(), clustertest.Kind{APIVersion: "argoproj.io/v1alpha1", Kind: "Workflow", Resource: "workflows"})...)
	cluster.Load("kubectl", workload)
	check(t, os.WriteFile(filepath.Join(dir, "kubeconfig"), []byte(cluster.Kubeconfig()), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "installation.yaml"), []byte("{name: self-scaling, engine: argo}"), 0o666))
	cmd := command(t, dir, "api -namespace self-scaling -auth none -config installation.yaml -metrics-listen 127.0.0.1:0 -store "+storeURL(dir))
	cmd.Env = append(cmd.Env, "KUBECONFIG=kubeconfig")
	url := serve(t, cmd)
	// A server that is ready may not have read the store and the cluster yet.
	for range 1800 {
		if c := string(get(url + "/v1/components/store/shop/cart")); strings.Contains(c, `"decision"`) && strings.Contains(c, `"target"`) {
			return url
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Fatal("the server shows no decision of the store")
	return ""
}
