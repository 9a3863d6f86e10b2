//go:build gitops

package gitops

import (
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiclient "github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/schemas"
)

var kwok = flag.String("kwok", "", "the `program` kwok")

// standalone is the built program with the arguments and the account that the chart gives it.
type standalone struct {
	*apiclient.Client
	url, pidFile string
	stop         func()
}

func (f *fleet) serve(t *testing.T, values string) *standalone {
	f.install(t, "mode=standalone,admissionPolicy.keepFloors=none,"+values, "standalone")
	return f.start(t)
}

// start runs the program of the StatefulSet that is installed.
func (f *fleet) start(t *testing.T) *standalone {
	var args []string
	given := must(run("", "kubectl", "get", "statefulset/self-scaling-standalone", "--namespace="+f.namespace, "--output=jsonpath={.spec.template.spec.containers[0].args}"))
	check(t, json.Unmarshal([]byte(given), &args))
	address := "127.0.0.1:" + freePort()
	s := &standalone{url: "http://" + address, pidFile: filepath.Join(t.TempDir(), "pid")}
	// In a container of 1 GiB, the program sets this limit itself.
	s.stop = daemon("sh", slices.Concat([]string{"-c", `echo $$ >"$0"; GOMEMLIMIT=768MiB exec "$@"`, s.pidFile, *selfscale}, args,
		[]string{"--data=" + f.store, "--listen=" + address, "--metrics-listen=", "--kubeconfig=" + f.kubeconfig("standalone")})...)
	t.Cleanup(s.stop)
	s.Client = must(apiclient.New(s.url, apiclient.Options{}))
	check(t, eventually(func() error { _, err := s.Status(t.Context()); return err }))
	return s
}

// cycle runs a cycle, and returns its duration.
func (s *standalone) cycle(t *testing.T) time.Duration {
	t.Helper()
	run := must(s.Follow(t.Context(), must(s.Start(t.Context(), wire.RunRequest{Pipeline: "cycle"}, "")).ID, func(*wire.Run) {}))
	if run.Phase != "Succeeded" {
		t.Fatalf("the cycle is %s: %s", run.Phase, run.Message)
	}
	return run.Finished.Sub(*run.Started)
}

// rest waits until a training and a review have succeeded, and no run is active.
func (s *standalone) rest(t *testing.T) {
	for deadline := time.Now().Add(time.Hour); time.Now().Before(deadline); time.Sleep(2 * time.Second) {
		succeeded, active := map[string]bool{}, false
		for run, err := range s.Runs(t.Context(), apiclient.Query{}) {
			check(t, err)
			if run.Phase == "Failed" && run.Pipeline != "cycle" { // the first one may come before the metrics
				t.Fatalf("run %s has failed: %s", run.ID, run.Message)
			}
			succeeded[run.Pipeline], active = succeeded[run.Pipeline] || run.Phase == "Succeeded", active || run.Finished == nil
		}
		if succeeded["train"] && succeeded["review"] && !active {
			return
		}
	}
	t.Fatal("the training and the review have not ended within an hour")
}

// usage returns the seconds of CPU that the program has used, and the most MiB that were resident.
func (s *standalone) usage() (seconds, mebibytes float64) {
	process := "/proc/" + strings.TrimSpace(string(must(os.ReadFile(s.pidFile))))
	stat := strings.Fields(string(must(os.ReadFile(process + "/stat"))))
	peak := regexp.MustCompile(`VmHWM:\s+(\d+) kB`).FindSubmatch(must(os.ReadFile(process + "/status")))
	number := func(text string) float64 { return must(strconv.ParseFloat(text, 64)) }
	return (number(stat[13]) + number(stat[14])) / 100, number(string(peak[1])) / 1024
}

// simulatePods starts the controllers of Deployments, a node of kwok, and a metrics API, until the test ends.
func simulatePods(t *testing.T) {
	kubeconfig := "--kubeconfig=" + os.Getenv("KUBECONFIG")
	t.Cleanup(daemon("kube-controller-manager", kubeconfig, "--secure-port=0", "--leader-elect=false", "--kube-api-qps=200", "--controllers=deployment,replicaset"))
	var module struct{ Dir string }
	check(t, json.Unmarshal([]byte(must(run("", "go", "-C", folder, "mod", "download", "-json", "sigs.k8s.io/kwok@v0.8.0"))), &module))
	stages := filepath.Join(module.Dir, "kustomize", "stage")
	t.Cleanup(daemon(*kwok, kubeconfig, "--manage-all-nodes", "--cidr=10.250.0.0/16", "--config="+stages+"/node/fast/node-initialize.yaml", "--config="+stages+"/pod/fast/pod-ready.yaml"))
	check(t, do("# YAML, not JSON\n{apiVersion: v1, kind: Node, metadata: {name: kwok}}", "kubectl", "apply", "--filename=-"))
	startMetricsAPI(t)
}

// startMetricsAPI serves the metrics API until the test ends.
func startMetricsAPI(t *testing.T) {
	metrics := httptest.NewTLSServer(http.HandlerFunc(serveMetrics))
	t.Cleanup(metrics.Close)
	manifests := fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: metrics, namespace: default}, spec: {type: ExternalName, externalName: localhost}}
---
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1beta1.metrics.k8s.io}, spec: {group: metrics.k8s.io, version: v1beta1,
groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, service: {namespace: default, name: metrics, port: %d}}}
`, metrics.Listener.Addr().(*net.TCPAddr).Port)
	check(t, do("# YAML, not JSON\n"+manifests, "kubectl", "apply", "--filename=-"))
	t.Cleanup(func() { check(t, do("", "kubectl", "delete", "apiservice/v1beta1.metrics.k8s.io")) })
	check(t, eventually(func() error { return do("", "kubectl", "get", "--raw=/apis/metrics.k8s.io/v1beta1") }))
}

// serveMetrics answers as metrics-server does, with the usual usage of each workload.
func serveMetrics(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	path := strings.Split(r.URL.Path, "/")
	switch {
	case r.URL.Path == "/apis/metrics.k8s.io/v1beta1":
		fmt.Fprint(w, `{"kind": "APIResourceList", "groupVersion": "metrics.k8s.io/v1beta1", "resources": [{"name": "pods", "namespaced": true, "kind": "PodMetrics", "verbs": ["list"]}]}`)
		return
	case len(path) != 7:
		http.NotFound(w, r)
		return
	}
	pods, err := client.Metadata.Resource(cluster.Pods).Namespace(path[5]).List(r.Context(), metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	var items []string
	for _, p := range pods.Items {
		workload := must(strconv.Atoi(strings.TrimPrefix(p.Labels["app"], "w")))
		items = append(items, fmt.Sprintf(`{"metadata": {"namespace": %q, "name": %q}, "timestamp": %q, "window": "15s", "containers": [{"name": "a", "usage": {"cpu": "%.0fm", "memory": "341Mi"}}]}`,
			p.Namespace, p.Name, time.Now().UTC().Format(time.RFC3339), 1000*cores(workload, time.Now())/podsOfAWorkload))
	}
	fmt.Fprintf(w, `{"kind": "PodMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "items": [%s]}`, strings.Join(items, ","))
}

// window is the time from the start of a cycle in which CPU and requests are counted. It is the same for each
// fleet, because the program also works every minute.
const window = time.Minute

// The program trains and reviews as in a night, and then runs a cycle. A tenth of the fleet shows how its needs grow.
func TestStandaloneWithAThousandWorkloads(t *testing.T) {
	if *kwok == "" {
		t.Skip("by hand, with -kwok and -selfscale")
	}
	simulatePods(t)
	var figures [2]map[string]float64
	for i, size := range []int{*workloads / 10, *workloads} {
		f := newFleet(t, fmt.Sprint("fleet-", size), size, 7)
		ready := func() error {
			return is(strings.Count(must(run("", "kubectl", "get", "pods", "--namespace="+f.namespace, "--no-headers")), "Running"), size*podsOfAWorkload)
		}
		for tries := 0; eventually(ready) != nil && tries < 10; tries++ {
			t.Log("waiting for the pods:", ready())
		}
		check(t, ready())
		s := f.serve(t, "")
		first := s.cycle(t)
		check(t, is(f.floors(), size))
		s.rest(t)
		if left := time.Until(time.Now().Truncate(schemas.DefaultStep).Add(schemas.DefaultStep)); left < window+10*time.Second { // a scheduled cycle would count, too
			time.Sleep(left + 5*time.Second)
			s.rest(t)
		}
		stored := func() (mebibytes float64) {
			f.files("", func(info fs.FileInfo) { mebibytes += float64((info.Size()+4095)/4096) / 256 })
			return mebibytes
		}
		night, _ := s.usage()
		before, begun := stored(), time.Now()
		took := s.cycle(t)
		time.Sleep(time.Until(begun.Add(window)))
		seconds, memory := s.usage()
		figures[i] = map[string]float64{"s of CPU": seconds - night, "MiB of memory": memory, "requests": float64(len(f.requests(begun)))}
		t.Logf("FIGURE %d workloads: a cycle takes %.0f s, and the first one beside training and review %.0f s; %.0f s of CPU until the review has ended; %.0f MiB are stored",
			size, took.Seconds(), first.Seconds(), night, before)
		if took > time.Minute || memory >= 1024 {
			t.Errorf("the program has had %.0f MiB; want a cycle within a minute, and less than 1 GiB", memory)
		}
		s.stop()
	}
	for name, small := range figures[0] {
		ratio := figures[1][name] / small
		t.Logf("FIGURE %s: %.1f, and with ten times the workloads %.1f, which is %.1f times", name, small, figures[1][name], ratio)
		if ratio > 11 {
			t.Errorf("want at most 11 times the %s", name)
		}
	}
}
