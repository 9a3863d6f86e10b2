package doctor_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/doctor"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

var now = time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)

var argo = []clustertest.Kind{
	{APIVersion: "argoproj.io/v1alpha1", Kind: "Workflow", Resource: "workflows"},
	{APIVersion: "argoproj.io/v1alpha1", Kind: "WorkflowTemplate", Resource: "workflowtemplates"},
	{APIVersion: "argoproj.io/v1alpha1", Kind: "CronWorkflow", Resource: "cronworkflows"},
	{APIVersion: "argoproj.io/v1alpha1", Kind: "WorkflowTaskResult", Resource: "workflowtaskresults"},
}

// core are resources that only these checks read.
var core = []clustertest.Kind{{APIVersion: "v1", Kind: "Secret", Resource: "secrets"}, {APIVersion: "v1", Kind: "Namespace", Resource: "namespaces"},
	{APIVersion: "admissionregistration.k8s.io/v1", Kind: "MutatingWebhookConfiguration", Resource: "mutatingwebhookconfigurations"},
	{APIVersion: "apiextensions.k8s.io/v1", Kind: "CustomResourceDefinition", Resource: "customresourcedefinitions"}}

var whole = string(v1alpha1.CRD) + "\n---\n" + string(v1alpha1.EventCRD) + "\n---\n" + `apiVersion: v1
kind: Namespace
metadata: {name: release, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: floors, labels: {app.kubernetes.io/part-of: self-scaling, self-scaling.github.io/installation: release}}
webhooks: [{clientConfig: {caBundle: eA==}}]
---
apiVersion: v1
kind: Secret
metadata: {name: self-scaling-s3, namespace: release}
data: {STORE_URL: eA==, AWS_ACCESS_KEY_ID: eA==, AWS_SECRET_ACCESS_KEY: eA==}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: workflow-controller, namespace: argo}
status: {readyReplicas: 1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: self-scaling-controller, namespace: release, labels: {app.kubernetes.io/part-of: self-scaling}}
status: {readyReplicas: 2}
---
apiVersion: argoproj.io/v1alpha1
kind: CronWorkflow
metadata: {name: self-scaling-infer, namespace: release, creationTimestamp: "2026-03-01T00:00:00Z", labels: {app.kubernetes.io/part-of: self-scaling}}
spec: {suspend: false}
status: {lastScheduledTime: "2026-03-09T11:45:00Z"}
---
apiVersion: metrics.k8s.io/v1beta1
kind: PodMetrics
metadata: {name: web-a, namespace: shop}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: shop, namespace: shop}
spec: {service: shop, mode: Auto}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop, uid: web}
spec:
  replicas: 0
  selector: {matchLabels: {app.kubernetes.io/name: web}}
  template:
    metadata: {labels: {app.kubernetes.io/name: web}}
    spec: {containers: [{name: a, resources: {requests: {cpu: 100m}}}]}
`

// examine returns the findings that are not ok, as "check verdict: message; remedy".
func examine(t *testing.T, kinds []clustertest.Kind, documents string, fail func(method, path string) *apierrors.StatusError) (ok int, rest []string) {
	t.Helper()
	server := clustertest.New(t, kinds...)
	server.Load("kubectl", documents)
	server.Fail = fail
	client, err := cluster.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	err = doctor.Examine(t.Context(), client, doctor.Options{Now: now}, func(f doctor.Finding) {
		if f.Verdict == doctor.OK {
			ok++
			return
		}
		rest = append(rest, f.Check+" "+string(f.Verdict)+": "+f.Message+"; "+f.Remedy)
	})
	if err != nil {
		t.Fatal(err)
	}
	return ok, rest
}

func kinds() []clustertest.Kind {
	return append(append(clustertest.Kinds(), argo...), core...)
}

// withAPI are the kinds of a cluster in which somebody asks for the API. Nobody has any
// right in it: an API server in memory leaves what a review asks unanswered.
func withAPI() []clustertest.Kind {
	return append(kinds(), clustertest.Kind{APIVersion: "v1", Kind: "Service", Resource: "services"},
		clustertest.Kind{APIVersion: "authorization.k8s.io/v1", Kind: "SelfSubjectAccessReview", Resource: "selfsubjectaccessreviews"})
}

const api = `
---
apiVersion: v1
kind: Service
metadata:
  name: self-scaling-api
  namespace: release
  labels: {app.kubernetes.io/part-of: self-scaling, app.kubernetes.io/component: api}
spec:
  selector: {app.kubernetes.io/component: api}
  ports: [{name: http, port: 80, targetPort: http}]
`

const apiPod = `---
apiVersion: v1
kind: Pod
metadata: {name: api, namespace: release, labels: {app.kubernetes.io/component: api}}
spec: {containers: [{name: api, ports: [{name: http, containerPort: 8080}]}]}
status: {conditions: [{type: Ready, status: "True"}]}
`

func TestAWholeInstallationHasNoFindings(t *testing.T) {
	ok, rest := examine(t, kinds(), whole, nil)
	if diff := cmp.Diff([]string(nil), rest); diff != "" || ok != 13 {
		t.Errorf("%d checks are ok, want 13; the rest (-want +got):\n%s", ok, diff)
	}
}

// without returns the objects of a whole installation but those that contain one of the texts.
func without(texts ...string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(whole, "\n---\n"), func(doc string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(doc, text) })
	}), "\n---\n")
}

// What an installation does not need is not asked for.
func TestOnlyWhatTheInstallationNeedsIsChecked(t *testing.T) {
	const config = "\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c, namespace: release, labels: {app.kubernetes.io/part-of: self-scaling}}\ndata: {installation.yaml: '{engine: jobs}'}\n"
	for _, tt := range []struct {
		name      string
		kinds     []clustertest.Kind
		documents string
		ok        int
	}{
		{"a cluster without an installation", kinds(), without("namespace: release") + "---\n", 7},
		{"one pod", append(clustertest.Kinds(), core...), strings.Replace(without("kind: Secret", "kind: CronWorkflow"),
			"kind: Deployment\nmetadata: {name: self-scaling-controller", "kind: StatefulSet\nmetadata: {name: self-scaling-standalone", 1), 10},
		{"plain Jobs", append(clustertest.Kinds(), core...), without("CronWorkflow") + config, 11},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if ok, rest := examine(t, tt.kinds, tt.documents, nil); ok != tt.ok || len(rest) > 0 {
				t.Errorf("%d checks are ok, want %d; the rest: %q", ok, tt.ok, rest)
			}
		})
	}
}

// withArgument returns a whole installation whose controller has an argument.
func withArgument(arg string) string {
	return strings.Replace(whole, "status: {readyReplicas: 2}", fmt.Sprintf("spec: {template: {spec: {containers: [{name: a, args: [%q]}]}}}\nstatus: {readyReplicas: 2}", arg), 1)
}

const outdatedPod = `
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: standalone, namespace: release, labels: {app.kubernetes.io/part-of: self-scaling}}
status: {updateRevision: corrected}
---
apiVersion: v1
kind: Pod
metadata: {name: standalone-0, namespace: release, labels: {controller-revision-hash: broken}}
`

func TestEveryLackIsNamedWithARemedy(t *testing.T) {
	for _, tt := range []struct {
		name      string
		kinds     []clustertest.Kind
		documents string
		want      []string // parts of the one finding
	}{
		{"no metrics of any pod", kinds(), without("kind: PodMetrics\n"), []string{"metrics API warning:", "metrics-server"}},
		{"an old CRD of policies", kinds(), strings.ReplaceAll(whole, " budget:", " other:"), []string{"CRDs failure:", "spec.budget, spec.components.budget", "files/scalingpolicies.yaml"}},
		{"an old CRD of events", kinds(), strings.ReplaceAll(whole, " rampDown:", " other:"), []string{"CRDs failure:", "spec.rampDown", "files/scalingevents.yaml"}},
		{"no CRD of events", kinds(), without("kind: ScalingEvent\n"), []string{"CRDs failure:", "scalingevents.self-scaling.github.io is not installed"}},
		{"an entry that selects nothing", kinds(), withArgument(`-defaults=[{"namespaces":["shpo"]}]`), []string{"defaults warning:", "defaults[0] selects no workload in the namespace shpo"}},
		{"an invalid entry", kinds(), withArgument(`-defaults=[{"budget":0}]`), []string{"defaults failure:", "defaults[0] is invalid"}},
		{"a watched namespace is gone", kinds(), withArgument("-watch-namespaces=gone"), []string{"watched namespaces failure:", "namespace gone does not exist", "watchNamespaces"}},
		{"a pod that is not replaced", kinds(), without("name: self-scaling-controller") + outdatedPod, []string{"installation failure:", "before the last upgrade", "delete pod standalone-0"}},
		{"no admission", kinds(), without("kind: MutatingWebhook"), []string{"Floors warning:", "may delete the pods", "keepFloors"}},
		{"a webhook without a certificate", kinds(), strings.Replace(whole, "caBundle: eA==", "", 1), []string{"Floors warning:", "has no certificate"}},
		{"a pause", kinds(), whole + "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: self-scaling-pause, namespace: release}\n", []string{"Floors warning:", "resume --all"}},
		{"no Argo", append(clustertest.Kinds(), core...), without("CronWorkflow"),
			[]string{"Argo Workflows warning:", "does not serve workflows", "engine=jobs"}},
		{"Argo's resources without its controller", kinds(), strings.Replace(whole, "name: workflow-controller", "name: other", 1),
			[]string{"Argo Workflows warning:", "no Deployment workflow-controller"}},
		{"Argo's controller is down", kinds(), strings.Replace(whole, "status: {readyReplicas: 1}", "status: {}", 1),
			[]string{"Argo Workflows failure:", "argo/workflow-controller has no Ready pod", "describe deployment"}},
		{"Argo archives logs with a Secret of its own namespace", kinds(), whole + "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: workflow-controller-configmap, namespace: argo}\n" +
			"data: {artifactRepository: '{archiveLogs: true, s3: {accessKeySecret: {name: my-minio-cred, key: accesskey}}}'}\n",
			[]string{"Argo's log archive failure:", "needs the Secret my-minio-cred", "copy that Secret from namespace argo"}},
		{"a webhook that no request reaches", kinds(), whole + fmt.Sprintf(hpa, "Resource"), []string{"Floors failure:", "a dry run with HorizontalPodAutoscaler/web in shop has passed it unchanged", "webhookPort"}},
		{"no Secret", kinds(), without("kind: Secret\n"), []string{"store credentials failure:", "no Secret release/self-scaling-s3", "create secret generic"}},
		{"a Secret without an entry", kinds(), strings.Replace(whole, "AWS_SECRET_ACCESS_KEY: eA==", "other: eA==", 1),
			[]string{"store credentials failure:", "lacks AWS_SECRET_ACCESS_KEY"}},
		{"no Pod Security", kinds(), strings.Replace(whole, "enforce: restricted", "enforce: baseline", 1),
			[]string{"pod security warning:", "namespace release must have the label", "kubectl label --overwrite namespace release pod-security.kubernetes.io/enforce=restricted"}},
		{"the controller is down", kinds(), strings.Replace(whole, "status: {readyReplicas: 2}", "status: {}", 1),
			[]string{"installation failure:", "release/self-scaling-controller has no Ready pod"}},
		{"an API without a pod", withAPI(), whole + api, []string{"API failure:", "service release/self-scaling-api: none of its 0 pods is Ready", "get endpointslices,pods"}},
		{"an API that may not be reached", withAPI(), whole + api + apiPod, []string{"API warning:", "you may not forward ports", "create pods/portforward in namespace release"}},
		{"a schedule is suspended", kinds(), strings.Replace(whole, "suspend: false", "suspend: true", 1),
			[]string{"schedules warning:", "self-scaling-infer is suspended", "argo cron resume"}},
		{"a schedule stands still", kinds(), strings.Replace(whole, "2026-03-09T11:45:00Z", "2026-03-05T11:45:00Z", 1),
			[]string{"schedules failure:", "has not run since 2026-03-05T11:45:00Z"}},
		{"a policy that cannot be read", kinds(), strings.Replace(whole, "service: shop", "service: [shop]", 1),
			[]string{"ScalingPolicy failure:", "shop/shop", "kubectl edit"}},
		{"pods without requests", kinds(), strings.Replace(whole, "requests: {cpu: 100m}", "requests: {}", 1),
			[]string{"components warning: 1 found, 0 of them", "shop/web/web: its pods request neither cpu nor memory"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, rest := examine(t, tt.kinds, tt.documents, nil)
			if len(rest) != 1 {
				t.Fatalf("%d findings, want 1: %q", len(rest), rest)
			}
			for _, part := range tt.want {
				if !strings.Contains(rest[0], part) {
					t.Errorf("finding is %q, want one with %q", rest[0], part)
				}
			}
		})
	}
}

// The API server in memory leads to no Prometheus: an address that this machine reaches does.
func TestPrometheusIsAskedForItsMetrics(t *testing.T) {
	lacks := ""
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		result := `{"metric":{},"value":[0,"7"]}`
		if lacks != "" && strings.Contains(r.FormValue("query"), lacks) {
			result = ""
		}
		fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, result)
	}))
	defer server.Close()
	const installed = "\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: self-scaling-config, namespace: release, labels: {app.kubernetes.io/part-of: self-scaling}}\ndata: {installation.yaml: '{engine: argo, prometheus: \"%s\"}'}\n"
	const standalone = "\n---\napiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: self-scaling-standalone, namespace: release, labels: {app.kubernetes.io/part-of: self-scaling}}\n" +
		"spec: {template: {spec: {containers: [{name: standalone, args: ['--prometheus=%s']}]}}}\nstatus: {readyReplicas: 1}\n"
	for _, tt := range []struct{ name, documents, url, lacks, want string }{
		{"that has them", installed, server.URL, "", ""},
		{"that lacks one", installed, server.URL, "kube_pod_owner", "Prometheus failure: Prometheus at " + server.URL + " must have the metric kube_pod_owner"},
		{"of a standalone pod", standalone, server.URL, "kube_pod_owner", "Prometheus failure: "},
		{"that cannot be asked", installed, "http://prometheus.monitoring:9090", "", "/api/v1/namespaces/monitoring/services/http:prometheus:9090/proxy: "},
	} {
		t.Run(tt.name, func(t *testing.T) {
			lacks = tt.lacks
			_, rest := examine(t, kinds(), whole+fmt.Sprintf(tt.documents, tt.url), nil)
			if tt.want == "" && len(rest) > 0 || tt.want != "" && (len(rest) != 1 || !strings.Contains(rest[0], tt.want)) {
				t.Errorf("findings %q, want %q", rest, tt.want)
			}
		})
	}
}

func TestAServerThatIsAwayIsOneFinding(t *testing.T) {
	ok, rest := examine(t, kinds(), whole, func(string, string) *apierrors.StatusError {
		return apierrors.NewServiceUnavailable("down for maintenance")
	})
	if ok != 0 || len(rest) != 1 || !strings.Contains(rest[0], "Kubernetes failure: the API server does not answer") {
		t.Errorf("%d ok, findings %q; want the API server alone", ok, rest)
	}
}

func TestWhatMayNotBeReadIsNotGuessed(t *testing.T) {
	_, rest := examine(t, kinds(), whole, func(method, path string) *apierrors.StatusError {
		if method == http.MethodGet && strings.Contains(path, "/secrets/") {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, "self-scaling-s3", nil)
		}
		return nil
	})
	if len(rest) != 1 || !strings.HasPrefix(rest[0], "store credentials unknown:") || !strings.Contains(rest[0], "who may read") {
		t.Errorf("findings %q, want one that says that it is unknown", rest)
	}
}

// hpa is the autoscaler of shop/web, with the type of its metric.
const hpa = `---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: shop}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9, metrics: [{type: %s}]}
`

func TestAWorkloadThatScalesOnAMetricNeedsNoRequests(t *testing.T) {
	for kind, lacks := range map[string]bool{"Resource": true, "Pods": false} {
		_, rest := examine(t, kinds(), strings.NewReplacer("requests: {cpu: 100m}", "requests: {}", "replicas: 0", "replicas: 1").Replace(whole)+fmt.Sprintf(hpa, kind), nil)
		if got := slices.ContainsFunc(rest, func(f string) bool { return strings.Contains(f, "request neither") }); got != lacks {
			t.Errorf("with a metric of the type %s, the findings are %q", kind, rest)
		}
	}
}
