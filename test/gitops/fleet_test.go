//go:build gitops

package gitops

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
)

// auditPolicy records each request of a ServiceAccount, also those that are refused.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules: [{level: Metadata, userGroups: ["system:serviceaccounts"]}]
`

// fleet is a namespace of Deployments with HPAs and policies in mode Auto, and a store with their history. Its
// installation has the same namespace.
type fleet struct {
	namespace string
	size      int
	store     string
}

const podsOfAWorkload = 3

// fleetObjects are the objects of one workload, with its name and its pods.
var fleetObjects = map[schema.GroupVersionResource]string{
	cluster.Deployments: `{apiVersion: apps/v1, kind: Deployment, metadata: {name: %[1]s}, spec: {replicas: %[2]d, selector: {matchLabels: {app: %[1]s}},
template: {metadata: {labels: {app: %[1]s}}, spec: {nodeName: kwok, containers: [{name: a, image: none, resources: {requests: {cpu: 250m}}}]}}}}`,
	cluster.HPAResource: `{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: %[1]s}, spec: {minReplicas: %[2]d, maxReplicas: 100,
scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: %[1]s}, metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]}}`,
	v1alpha1.GroupVersionResource: `{apiVersion: self-scaling.github.io/v1alpha1, kind: ScalingPolicy, metadata: {name: %[1]s}, spec: {service: %[1]s, mode: Auto, leadTime: 1m}}`,
}

func newFleet(t *testing.T, namespace string, size, days int) *fleet {
	if *selfscale == "" {
		t.Skip("by hand, with -selfscale")
	}
	f := &fleet{namespace, size, t.TempDir()}
	f.create(t)
	env := jobs.Env{Store: artifact.New(must(filebucket.New(f.store)), artifact.Options{}), Log: slog.New(slog.DiscardHandler), Run: "seed", Now: time.Now()}
	check(t, collector.New(f, collector.Options{Backfill: time.Duration(days) * 24 * time.Hour, ByDay: true})(t.Context(), env))
	return f
}

// create applies the namespace and the objects of the workloads.
func (f *fleet) create(t *testing.T) {
	check(t, do("apiVersion: v1\nkind: Namespace\nmetadata: {name: "+f.namespace+"}", "kubectl", "apply", "--server-side", "--filename=-"))
	errs := make([]error, f.size)
	for resource, format := range fleetObjects {
		objects := client.Dynamic.Resource(resource).Namespace(f.namespace)
		workqueue.ParallelizeUntil(t.Context(), 8, f.size, func(i int) {
			var o unstructured.Unstructured
			must(0, yaml.Unmarshal(fmt.Appendf(nil, format, fmt.Sprint("w", i), podsOfAWorkload), &o))
			_, errs[i] = objects.Apply(t.Context(), o.GetName(), &o, metav1.ApplyOptions{FieldManager: "tool"})
		})
		check(t, errors.Join(errs...))
	}
}

// cores is the usual usage of a workload. It always needs more pods than its own minimum.
func cores(workload int, at time.Time) float64 {
	return float64(2+workload%5) * (1.5 + math.Sin(2*math.Pi*float64(at.Unix())/86400+float64(workload)))
}

// Samples implements [schemas.UsageSource], with a reading for each minute.
func (f *fleet) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	request := .25
	setup := schemas.Setup{MinReplicas: podsOfAWorkload, MaxReplicas: 100, Requests: schemas.Requests{schemas.CPU: request}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
	for at := from; at.Before(to); at = at.Add(step) {
		noise := rand.New(rand.NewPCG(uint64(at.Unix()), 1))
		for i := range f.size {
			name, pods := fmt.Sprint("w", i), slices.Repeat([]int32{int32(cores(i, at)/(.7*request)) + 1}, 15)
			s := schemas.Sample{
				Component: schemas.ComponentID{Namespace: f.namespace, Service: name, Component: name}, Start: at, Replicas: &pods[0], CPURequest: &request,
				Minutes: map[schemas.Resource]schemas.Readings{}, Scaling: &schemas.Scaling{Pods: pods, Ready: pods, Floor: slices.Repeat([]int32{podsOfAWorkload}, 15), Setup: setup},
			}
			read := func(r schemas.Resource, level, spread float64) *schemas.Usage {
				u := &schemas.Usage{Count: 15}
				for range u.Count {
					v := level * math.Exp(spread*noise.NormFloat64())
					s.Minutes[r], u.Mean, u.Max = append(s.Minutes[r], v), u.Mean+v/15, max(u.Max, v)
				}
				return u
			}
			s.CPU, s.Memory = read(schemas.CPU, cores(i, at), .2), read(schemas.Memory, 1<<30, .02)
			if err := add(&s); err != nil {
				return err
			}
		}
	}
	return nil
}

// install applies some templates of the chart, and its accounts and Roles.
func (f *fleet) install(t *testing.T, values string, templates ...string) {
	args := []string{"template", "self-scaling", chart, "--namespace=" + f.namespace, "--set=watchNamespaces={" + f.namespace + "}," + strings.TrimSuffix(values, ",")}
	for _, name := range append(templates, "rbac", "serviceaccounts") {
		args = append(args, "--show-only=templates/"+name+".yaml")
	}
	manifests := must(run("", "helm", args...))
	check(t, do(manifests, "kubectl", "apply", "--server-side", "--force-conflicts", "--filename=-"))
}

// kubeconfig returns a file with the token of a program's ServiceAccount.
func (f *fleet) kubeconfig(program string) string {
	token := strings.TrimSpace(must(run("", "kubectl", "create", "token", "self-scaling-"+program, "--duration=3h", "--namespace="+f.namespace)))
	return file(f.namespace+"-"+program, strings.Replace(string(must(os.ReadFile(os.Getenv("KUBECONFIG")))), config.BearerToken, token, 1))
}

// infer runs the program inference, which lies beside selfscale, with its own account.
func (f *fleet) infer(flags ...string) error {
	return do("", "env", slices.Concat([]string{"KUBECONFIG=" + f.kubeconfig("inference"), filepath.Join(filepath.Dir(*selfscale), "inference"), "-store=file://" + f.store,
		fmt.Sprint("-run=infer-", time.Now().UnixMilli()), "-cluster", "-namespace=" + f.namespace, "-watch-namespaces=" + f.namespace}, flags)...)
}

// floors returns the number of HPAs that are above their own minimum.
func (f *fleet) floors() (n int) {
	for least := range strings.FieldsSeq(must(run("", "kubectl", "get", "hpa", "--namespace="+f.namespace, "--output=jsonpath={.items[*].spec.minReplicas}"))) {
		if least != fmt.Sprint(podsOfAWorkload) {
			n++
		}
	}
	return n
}

// files calls visit for each file in a folder of the store.
func (f *fleet) files(folder string, visit func(fs.FileInfo)) {
	must(0, filepath.WalkDir(filepath.Join(f.store, folder), func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if info, err := entry.Info(); err == nil { // a temporary file may be gone
			visit(info)
		}
		return nil
	}))
}

// decided returns the time at which the newest decisions were put on record.
func (f *fleet) decided() (at time.Time) {
	f.files("heads/"+string(schemas.DecisionsHead), func(info fs.FileInfo) {
		if info.ModTime().After(at) {
			at = info.ModTime()
		}
	})
	return at
}

// request is an entry of the audit log.
type request struct {
	Verb           string
	User           struct{ Username string }
	ObjectRef      struct{ Resource string }
	StageTimestamp time.Time
}

func (r *request) writes() bool { return !slices.Contains([]string{"get", "list", "watch"}, r.Verb) }

// requests returns what the accounts of the installation have asked of the API server since a time.
func (f *fleet) requests(since time.Time) (out []request) {
	for line := range bytes.Lines(must(os.ReadFile(folder + "/audit.log"))) {
		var r request
		if json.Unmarshal(line, &r) == nil && !r.StageTimestamp.Before(since) && strings.HasPrefix(r.User.Username, "system:serviceaccount:"+f.namespace+":") {
			out = append(out, r)
		}
	}
	return out
}

// writesTo returns the requests that write to a resource.
func writesTo(resource string, all []request) []request {
	return slices.DeleteFunc(slices.Clone(all), func(r request) bool { return !r.writes() || r.ObjectRef.Resource != resource })
}
