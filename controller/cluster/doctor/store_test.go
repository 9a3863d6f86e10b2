package doctor_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/cluster/doctor"
	"github.com/self-scaling/self-scaling/controller/cluster/portforward/portforwardtest"
)

func TestTheStoreIsProvenByARequest(t *testing.T) {
	for status, want := range map[int]doctor.Verdict{http.StatusOK: doctor.OK, http.StatusServiceUnavailable: doctor.Failure, http.StatusNotFound: doctor.Unknown} {
		health := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		defer health.Close()
		objects, pod := clustertest.New(t, kinds()...), portforwardtest.New(t, health)
		objects.Load("kubectl", whole)
		mux := http.NewServeMux()
		mux.Handle("/", objects)
		for _, path := range []string{"services", "pods", "pods/"} {
			mux.Handle("/api/v1/namespaces/release/"+path, pod)
		}
		mux.HandleFunc("/apis/authorization.k8s.io/", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "status": {"allowed": true}}`)
		})
		server := httptest.NewServer(mux)
		defer server.Close()
		client, err := cluster.NewClient(&rest.Config{Host: server.URL})
		if err != nil {
			t.Fatal(err)
		}
		found := map[string]doctor.Finding{}
		if err := doctor.Examine(t.Context(), client, doctor.Options{Now: now}, func(f doctor.Finding) { found[f.Check] = f }); err != nil {
			t.Fatal(err)
		}
		if found["store"].Verdict != want {
			t.Errorf("with the status %d, the findings are %+v and %+v; want %s", status, found["API"], found["store"], want)
		}
	}
}
