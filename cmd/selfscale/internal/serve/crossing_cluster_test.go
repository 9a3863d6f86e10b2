//go:build closedloop

package serve

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
)

const (
	hpas          = "horizontalpodautoscalers"
	policies      = "scalingpolicies"
	scalingEvents = "scalingevents"
	ourPrefix     = "self-scaling.github.io/"
)

var apiPaths = map[string]string{
	hpas: "/apis/autoscaling/v2", "deployments": "/apis/apps/v1", "configmaps": "/api/v1", disruptionBudgets: "/apis/policy/v1",
	policies: "/apis/self-scaling.github.io/v1alpha1", scalingEvents: "/apis/self-scaling.github.io/v1alpha1",
}

// fakeCluster is the outside world of a crossing: an API server with admission and refusals, HPAs that act at each
// tick, and pods that are Ready at once.
type fakeCluster struct {
	*clustertest.Server
	x       *crossing
	created int
	// answers has the answers to reads, by resource and request, until the resource changes. Encoding them again
	// would be much of a seed's work.
	answers map[string]map[string]*httptest.ResponseRecorder
}

func newFakeCluster(x *crossing, api *clustertest.Server) *fakeCluster {
	c := &fakeCluster{Server: api, x: x, answers: map[string]map[string]*httptest.ResponseRecorder{}}
	api.Admit = func(old, o *unstructured.Unstructured, manager string) {
		if o.GetKind() == "HorizontalPodAutoscaler" && x.admission {
			admission.Keep(old, o, manager, time.Now())
		}
		if o.GetKind() == "ScalingEvent" { // which nobody applies
			o.SetManagedFields(nil)
		}
		o.SetGeneration(old.GetGeneration())
		if !reflect.DeepEqual(old.Object["spec"], o.Object["spec"]) {
			o.SetGeneration(old.GetGeneration() + 1)
		}
	}
	x.note("admission keeps floors: %t", x.admission)
	for _, w := range x.workloads {
		c.create("deployments", w.namespace, fmt.Sprintf(`{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":%[1]q,"uid":"%[2]s-%[1]s","labels":{"tier":%[3]q}},`+
			`"spec":{"replicas":%[4]d,"selector":{"matchLabels":{"app":%[1]q}},"template":{"metadata":{"labels":{"app":%[1]q}},"spec":%[5]s}}}`, w.name, w.namespace, w.tier, w.pods, podSpec))
		c.applyHPA(w)
	}
	return c
}

const podSpec = `{"containers":[{"name":"a","resources":{"requests":{"cpu":"1"}}}]}`

func hpaSpec(w *workloadModel) string {
	return fmt.Sprintf(`{"maxReplicas":%d,"metrics":[{"resource":{"name":"cpu","target":{"averageUtilization":50,"type":"Utilization"}},"type":"Resource"}],`+
		`"minReplicas":%d,"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":%q}}`, mostPods, w.own, w.name)
}

// applyHPA is a deployment with a server-side apply.
func (c *fakeCluster) applyHPA(w *workloadModel) {
	c.created++
	uid := ""
	if c.Get(hpas, w.namespace, w.name) == nil {
		uid = fmt.Sprintf(`,"uid":"hpa-%d"`, c.created)
	}
	body := fmt.Sprintf(`{"apiVersion":"autoscaling/v2","kind":"HorizontalPodAutoscaler","metadata":{"name":%q,"annotations":{"team":"ours"}%s},"spec":%s}`, w.name, uid, hpaSpec(w))
	c.send(http.MethodPatch, hpas, w.namespace, "/"+w.name+"?force=true&fieldManager=flux", types.ApplyPatchType, body)
	c.noteMinReplicas(w)
}

func (c *fakeCluster) create(resource, namespace, body string) {
	c.send(http.MethodPost, resource, namespace, "?fieldManager=kubectl", "application/json", body)
}

func (c *fakeCluster) patch(resource, namespace, name, body string) {
	c.send(http.MethodPatch, resource, namespace, "/"+name+"?fieldManager=kubectl", types.MergePatchType, body)
}

// send makes a request of a user, which nothing refuses.
func (c *fakeCluster) send(method, resource, namespace, rest string, kind types.PatchType, body string) {
	q := httptest.NewRequest(method, apiPaths[resource]+"/namespaces/"+namespace+"/"+resource+rest, strings.NewReader(body))
	q.Header.Set("Content-Type", string(kind))
	answer := httptest.NewRecorder()
	delete(c.answers, resource)
	c.ServeHTTP(answer, q)
	if answer.Code >= http.StatusMultipleChoices {
		c.x.fail("%s %s: %s", method, q.URL, answer.Body)
	}
}

func (c *fakeCluster) delete(resource, namespace, name string) {
	delete(c.answers, resource)
	c.Delete(resource, namespace, name)
}

// read decodes an object.
func (c *fakeCluster) read(resource, namespace, name string, into any) {
	data, err := json.Marshal(c.Get(resource, namespace, name))
	if err = cmp.Or(err, json.Unmarshal(data, into)); err != nil {
		c.x.fail("%s %s/%s: %v", resource, namespace, name, err)
	}
}

// noteMinReplicas tells the model what an HPA has now.
func (c *fakeCluster) noteMinReplicas(w *workloadModel) {
	w.minReplicas, w.expires = 0, time.Time{}
	if o := c.Get(hpas, w.namespace, w.name); o != nil {
		n, _, _ := unstructured.NestedInt64(o.Object, "spec", "minReplicas")
		w.minReplicas = int(n)
		w.expires, _ = time.Parse(time.RFC3339, o.GetAnnotations()[ourPrefix+"expires"]) // without a floor, there is none
	}
}

// scale does the work of the HPAs.
func (c *fakeCluster) scale() {
	for _, w := range c.x.workloads {
		if pods := max(w.wanted, w.minReplicas); w.hasHPA && pods != w.pods {
			w.pods = pods
			c.patch("deployments", w.namespace, w.name, fmt.Sprintf(`{"spec":{"replicas":%d}}`, pods))
		}
	}
}

// RoundTrip answers a request of the controller.
func (c *fakeCluster) RoundTrip(q *http.Request) (*http.Response, error) {
	if err := q.Context().Err(); err != nil {
		return nil, err
	}
	_, path, _ := strings.Cut(q.URL.Path, "/namespaces/")
	parts := append(strings.Split(path, "/"), "", "")
	namespace, resource, name := parts[0], parts[1], parts[2]
	metrics, writes := strings.Contains(q.URL.Path, "metrics.k8s.io"), q.Method != http.MethodGet
	if metrics {
		resource = "podmetrics"
	}
	c.x.mu.Lock()
	defer c.x.mu.Unlock()
	answer := httptest.NewRecorder()
	answer.Header().Set("Content-Type", "application/json")
	switch code := c.x.refusal(namespace, resource, writes); {
	case code != 0:
		refuse(answer, code, resource, writes)
	case q.URL.Query().Has("watch"):
		return inProcess{c.Server}.RoundTrip(q)
	case resource == "pods" || resource == "podmetrics":
		c.listPods(answer, namespace, metrics)
	case writes:
		delete(c.answers, resource)
		c.ServeHTTP(answer, q)
	default:
		known := c.get(resource, q)
		return &http.Response{StatusCode: known.Code, Header: known.Header(), Body: io.NopCloser(bytes.NewReader(known.Body.Bytes())), Request: q}, nil
	}
	if w := c.x.find(namespace, name); w != nil && resource == hpas && writes && answer.Code == http.StatusOK {
		before := w.minReplicas
		c.noteMinReplicas(w)
		c.x.checkWrite(w, before)
	}
	return answer.Result(), nil
}

func (c *fakeCluster) get(resource string, q *http.Request) *httptest.ResponseRecorder {
	key := q.URL.String() + q.Header.Get("Accept")
	if c.answers[resource] == nil || resource == "" { // the version tells the time
		c.answers[resource] = map[string]*httptest.ResponseRecorder{}
	}
	if c.answers[resource][key] == nil {
		c.answers[resource][key] = httptest.NewRecorder()
		q = q.Clone(q.Context())
		q.Body = http.NoBody
		c.ServeHTTP(c.answers[resource][key], q)
	}
	return c.answers[resource][key]
}

func refuse(answer *httptest.ResponseRecorder, code int, resource string, writes bool) {
	reason, message := "ServiceUnavailable", "the server is unable to handle the request"
	if code == http.StatusForbidden {
		verb := map[bool]string{true: "patch", false: "list"}[writes]
		reason, message = "Forbidden", fmt.Sprintf("%[2]s is forbidden: User \"controller\" cannot %[1]s resource %[2]q", verb, resource)
	}
	answer.WriteHeader(code)
	fmt.Fprintf(answer, `{"apiVersion":"v1","kind":"Status","status":"Failure","code":%d,"reason":%q,"message":%q}`, code, reason, message)
}

// listPods lists the pods of a namespace, or their metrics. They share a steady load.
func (c *fakeCluster) listPods(answer *httptest.ResponseRecorder, namespace string, metrics bool) {
	var items []string
	born := crossingStart.Add(-48 * time.Hour)
	for _, w := range c.x.workloads {
		for i := 0; i < w.pods && w.namespace == namespace; i++ {
			meta := fmt.Sprintf(`"name":"%[1]s-%[2]d","namespace":%[3]q,"labels":{"app":%[1]q}`, w.name, i, namespace)
			if metrics {
				items = append(items, fmt.Sprintf(`{"metadata":{%s},"timestamp":%q,"containers":[{"name":"a","usage":{"cpu":"%.0fn","memory":"1Mi"}}]}`, meta, stamp(time.Now()), 1e9*usualCores/float64(w.pods)))
				continue
			}
			items = append(items, fmt.Sprintf(`{"metadata":{%s,"creationTimestamp":%q,"ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment","name":%[3]q,"uid":"%[4]s-%[3]s","controller":true}]},`+
				`"spec":%[5]s,"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True","lastTransitionTime":%[6]q}]}}`, meta, stamp(born), w.name, namespace, podSpec, stamp(born.Add(10*time.Second))))
		}
	}
	kind := `"apiVersion":"v1","kind":"PodList"`
	if metrics {
		kind = `"apiVersion":"metrics.k8s.io/v1beta1","kind":"PodMetricsList"`
	}
	fmt.Fprintf(answer, `{%s,"metadata":{},"items":[%s]}`, kind, strings.Join(items, ","))
}
