package doctor_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/doctor"
)

func TestANamespaceThatRefusesOneListIsNamed(t *testing.T) {
	objects := clustertest.New(t, kinds()...)
	objects.Load("kubectl", withArgument("-watch-namespaces=release"))
	for _, refused := range []string{"horizontalpodautoscalers", "verticalpodautoscalers", "pods", "replicasets", "scalingpolicies"} {
		mux := http.NewServeMux()
		mux.Handle("/", objects)
		mux.HandleFunc("/apis/authorization.k8s.io/v1/subjectaccessreviews", func(w http.ResponseWriter, r *http.Request) {
			var review authorizationv1.SubjectAccessReview
			if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
				t.Error(err)
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "status": {"allowed": %t}}`, review.Spec.ResourceAttributes.Resource != refused)
		})
		server := httptest.NewServer(mux)
		defer server.Close()
		client, err := cluster.NewClient(&rest.Config{Host: server.URL, QPS: -1})
		if err != nil {
			t.Fatal(err)
		}
		found := map[string]doctor.Finding{}
		if err := doctor.Examine(t.Context(), client, doctor.Options{Now: now}, func(f doctor.Finding) { found[f.Check] = f }); err != nil {
			t.Fatal(err)
		}
		if f := found["watched namespaces"]; f.Verdict != doctor.Failure || !strings.Contains(f.Message, "list its "+refused) {
			t.Errorf("without the right to list %s, the finding is %+v", refused, f)
		}
	}
}
