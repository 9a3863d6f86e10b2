package admission

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/self-scaling/self-scaling/controller/cluster"
)

// These tests run the webhook's handler. Those in test/gitops hold the chart's policy to the same results
// on a real API server.

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func hpa(least, target, window int) *unstructured.Unstructured {
	var o unstructured.Unstructured
	must(0, o.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"}, "spec": {
		"scaleTargetRef": {"kind": "Deployment", "name": "web"}, "minReplicas": %d, "maxReplicas": 40,
		"metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": %d}}}],
		"behavior": {"scaleDown": {"stabilizationWindowSeconds": %d}}}}`, least, target, window)))
	return &o
}

func annotate(o *unstructured.Unstructured, name, value string) {
	must(0, unstructured.SetNestedField(o.Object, value, "metadata", "annotations", name))
}

// overridden returns an HPA with 12, 80 % and 60 s in place of the user's 2, 60 % and 300 s.
func overridden() *unstructured.Unstructured {
	o := hpa(12, 80, 60)
	o.SetAnnotations(map[string]string{
		cluster.AnnotationComponent: "default/shop/web", cluster.AnnotationExpires: time.Now().Add(time.Hour).UTC().Format(time.RFC3339),
		cluster.AnnotationFloor: "12", cluster.AnnotationUserMinReplicas: "2", cluster.AnnotationTarget: "80", cluster.AnnotationUserTarget: "60",
		cluster.AnnotationWindow: "60", cluster.AnnotationUserWindow: "300",
	})
	return o
}

// review sends an update to the webhook, and returns what the API server would store, and the warnings.
func review(t *testing.T, old, sent *unstructured.Unstructured, manager string) (*cluster.Autoscaler, []string) {
	t.Helper()
	raw := func(v any) runtime.RawExtension { return runtime.RawExtension{Raw: must(json.Marshal(v))} }
	request := &admissionv1.AdmissionRequest{UID: "1", OldObject: raw(old), Object: raw(sent), Options: raw(metav1.UpdateOptions{FieldManager: manager})}
	w := httptest.NewRecorder()
	handler().ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(raw(admissionv1.AdmissionReview{Request: request}).Raw)))
	var answer admissionv1.AdmissionReview
	err := json.Unmarshal(w.Body.Bytes(), &answer)
	if err != nil || !answer.Response.Allowed || answer.Response.UID != "1" {
		t.Fatalf("%v: the answer is %s, want it to allow the request", err, w.Body)
	}
	data := request.Object.Raw
	if answer.Response.Patch != nil {
		data = must(must(jsonpatch.DecodePatch(answer.Response.Patch)).Apply(data))
	}
	var stored unstructured.Unstructured
	must(0, stored.UnmarshalJSON(data))
	return &cluster.Autoscaler{Resource: cluster.HPAResource, Object: &stored}, answer.Response.Warnings
}

func TestWhatAnUpdateLeaves(t *testing.T) {
	type object = *unstructured.Unstructured
	applied := func(_, sent object) {
		annotate(sent, corev1.LastAppliedConfigAnnotation, string(must(sent.MarshalJSON())))
	}
	clientSide := func(old, sent object) {
		applied(old, sent)
		for name, value := range old.GetAnnotations() {
			annotate(sent, name, value)
		}
	}
	patch := func(old, sent object) { sent.SetAnnotations(old.GetAnnotations()) }
	for _, tt := range []struct {
		name, manager string
		sent          object
		change        func(old, sent object)
		live, own     string // minReplicas, target and window
		warnings      int
	}{
		{name: "the same manifest", sent: hpa(2, 60, 300), live: "12 80 60", own: "2 60 300"},
		{name: "new values", sent: hpa(3, 65, 200), live: "12 80 60", own: "3 65 200"},
		{name: "higher values", sent: hpa(20, 90, 200), live: "20 90 60", own: "20 90 200"},
		{name: "a lower target", sent: hpa(2, 35, 300), live: "12 35 60", own: "2 35 300"},
		{name: "a lower maximum", sent: hpa(2, 60, 300), live: "5 80 60", own: "2 60 300", change: func(_, sent object) {
			must(0, unstructured.SetNestedField(sent.Object, int64(5), "spec", "maxReplicas"))
		}},
		{name: "an expired record", sent: hpa(2, 60, 300), live: "2 60 300", own: "2 60 300", change: func(old, _ object) {
			annotate(old, cluster.AnnotationExpires, time.Now().Add(-time.Second).UTC().Format(time.RFC3339))
		}},
		{name: "a pause", sent: hpa(2, 60, 300), live: "2 60 300", own: "2 60 300", change: func(_, sent object) { annotate(sent, cluster.AnnotationPaused, "true") }},
		{name: "another workload", sent: hpa(2, 60, 300), live: "2 60 300", own: "2 60 300", change: func(_, sent object) {
			must(0, unstructured.SetNestedField(sent.Object, "green", "spec", "scaleTargetRef", "name"))
		}},
		{name: "the HPA of a ScaledObject", sent: hpa(2, 60, 300), live: "2 60 300", own: "2 60 300", change: func(old, _ object) {
			old.SetOwnerReferences([]metav1.OwnerReference{{Kind: "ScaledObject"}})
		}},
		{name: "a write of self-scaling", manager: cluster.FieldManager, sent: hpa(2, 60, 300), live: "2 60 300", own: "2 60 300"},
		{name: "a patch of something else", sent: hpa(12, 80, 60), change: patch, live: "12 80 60", own: "2 60 300"},
		{name: "our values by kubectl apply", manager: clientSideApply, sent: hpa(12, 80, 60), change: clientSide, live: "12 80 60", own: "12 80 60"},
		{name: "only the floor by kubectl apply", manager: clientSideApply, sent: hpa(12, 60, 300), change: clientSide, live: "12 80 60", own: "12 60 300"},
		{name: "a copy of the live object by kubectl apply", manager: clientSideApply, sent: overridden(), change: applied, live: "12 80 60", own: "2 60 300"},
		{name: "live values that Argo CD has copied", manager: "argocd-controller", sent: hpa(12, 80, 60), change: clientSide, live: "12 80 60", own: "2 60 300"},
		{name: "our values by a replacement", sent: hpa(12, 80, 60), live: "12 80 60", own: "2 60 300", warnings: 3},
		{name: "the floor by Helm 3", manager: helm, sent: hpa(12, 60, 300), change: patch, live: "12 80 60", own: "2 60 300", warnings: 1},
		{name: "the floor by a server-side apply", sent: hpa(12, 60, 300), live: "12 80 60", own: "2 60 300", warnings: 1, change: func(old, sent object) {
			patch(old, sent)
			sent.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: "tool", Operation: "Apply", FieldsV1: &metav1.FieldsV1{Raw: []byte(`{"f:spec":{"f:minReplicas":{}}}`)}}})
		}},
		{name: "the annotation that the warning advises", sent: hpa(12, 80, 60), live: "12 80 60", own: "12 60 300", change: func(old, sent object) {
			patch(old, sent)
			annotate(sent, cluster.AnnotationUserMinReplicas, "12")
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			old := overridden()
			if tt.change != nil {
				tt.change(old, tt.sent)
			}
			a, warnings := review(t, old, tt.sent, cmp.Or(tt.manager, "tool"))
			number := func(n int32, _ bool) int32 { return n }
			live := fmt.Sprint(number(a.Live()), number(a.LiveTarget()), number(a.LiveWindow()))
			own := fmt.Sprint(number(a.UserMin()), number(a.UserTarget()), number(a.UserWindow()))
			if live != tt.live || own != tt.own {
				t.Errorf("the HPA has %s and the user %s, want %s and %s", live, own, tt.live, tt.own)
			}
			if len(warnings) != tt.warnings || tt.warnings > 0 && !strings.HasSuffix(warnings[0], cluster.AnnotationUserMinReplicas+"=12") {
				t.Errorf("the warnings are %q, want %d with the remedy", warnings, tt.warnings)
			}
		})
	}
}

func TestABodyThatIsNoReviewIsABadRequest(t *testing.T) {
	for _, body := range []string{"", "{}", `{"request": {"uid": "` + strings.Repeat("x", largestReview) + `"}}`} {
		w := httptest.NewRecorder()
		handler().ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body)))
		if w.Code != http.StatusBadRequest {
			t.Errorf("a body of %d bytes has the status %d, want 400", len(body), w.Code)
		}
	}
}
