package bind_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
)

// KEDA has copied a record to its HPA, and has missed that the ScaledObject no longer has it.
func TestAReleaseRemovesTheCopyOfKEDA(t *testing.T) {
	const hpa = `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: keda-hpa-web
  ownerReferences: [{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, name: web, uid: so, controller: true}]
  annotations: {team: shop, RECORD}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 5, maxReplicas: 8}
`
	record := map[string]string{"floor": "5", "user-min-replicas": "2", "expires": "2100-01-01T00:00:00Z", "installation": "ours"}
	var spelled []string
	for name, value := range record {
		spelled = append(spelled, "self-scaling.github.io/"+name+": '"+value+"'")
	}
	for installation, left := range map[string]int{"ours": 1, "": 1, "another": 1 + len(record)} {
		f := start(t, strings.Replace(hpa, "RECORD", strings.Join(spelled, ", "), 1))
		f.client.Installation = installation
		before := f.server.Get("horizontalpodautoscalers", "default", "keda-hpa-web")
		if n, err := bind.ReleaseAll(t.Context(), f.client); n != 0 || err != nil {
			t.Errorf("as %q: %d floors released, %v; want none", installation, n, err)
		}
		after := f.server.Get("horizontalpodautoscalers", "default", "keda-hpa-web")
		if got := after.GetAnnotations(); len(got) != left || got["team"] != "shop" {
			t.Errorf("as %q: the annotations are %v, want %d with that of the user", installation, got, left)
		}
		if diff := cmp.Diff(before.Object["spec"], after.Object["spec"]); diff != "" {
			t.Errorf("as %q: the spec is KEDA's (-before +after):\n%s", installation, diff)
		}
	}
}

// A team has left KEDA, and keeps the HPA that KEDA once made. No ScaledObject and no owner is left.
func TestAnHPAFromKEDAGetsItsValuesBack(t *testing.T) {
	for name, metadata := range map[string]string{
		"keda-hpa-web": "name: keda-hpa-web, uid: hpa",
		"web":          "name: web, uid: hpa, labels: {scaledobject.keda.sh/name: web}",
	} {
		for way, restore := range map[string]func(*fixture){
			"expiry":    func(f *fixture) { f.reconcile(now.Add(2 * time.Hour)) },
			"uninstall": (*fixture).uninstall,
			"pause": func(f *fixture) {
				if _, err := bind.Reconcile(t.Context(), f.client, now, all(cluster.Paused)); err != nil {
					f.t.Fatal(err)
				}
			},
		} {
			t.Run(name+"/"+way, func(t *testing.T) {
				f := start(t, workload("Deployment", both)+strings.Replace(userHPA, "name: web, uid: hpa", metadata, 1))
				before := f.everything()
				f.target = .68
				f.mustBind(7, now)
				restore(f)
				if diff := cmp.Diff(before, f.everything()); diff != "" {
					t.Errorf("afterwards all should be as before (-want +got):\n%s", diff)
				}
			})
		}
	}
}

func TestAReleaseGoesOnPastAForbiddenNamespaceAndNamesIt(t *testing.T) {
	f := start(t, `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, annotations: {self-scaling.github.io/floor: "6", self-scaling.github.io/user-min-replicas: "2"}}
spec: {minReplicas: 6, maxReplicas: 8}`)
	f.server.Fail = func(_, path string) *apierrors.StatusError {
		if strings.Contains(path, "/namespaces/gone/") {
			return apierrors.NewForbidden(cluster.HPAResource.GroupResource(), "", errors.New("no Role"))
		}
		return nil
	}
	for released, namespaces := range [][]string{{"gone"}, {"gone", "default"}} {
		listed, _ := bind.ListUnrestored(t.Context(), f.client, namespaces...)
		n, err := bind.ReleaseAll(t.Context(), f.client, namespaces...)
		var unread *bind.UnreadError
		if n != released || len(listed) != released || !errors.As(err, &unread) || strings.Join(unread.Namespaces, ",") != "gone" {
			t.Errorf("in %v, %d of %d floors were released (%v), want %d, and an error that names gone", namespaces, n, len(listed), err, released)
		}
	}
}

func TestAReleaseGoesOnPastAServerErrorAndFails(t *testing.T) {
	f := start(t, `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, annotations: {self-scaling.github.io/floor: "6", self-scaling.github.io/user-min-replicas: "2"}}
spec: {minReplicas: 6, maxReplicas: 8}`)
	f.server.Fail = func(_, path string) *apierrors.StatusError {
		switch {
		case strings.Contains(path, "/namespaces/broken/"):
			return apierrors.NewServiceUnavailable("try again")
		case strings.Contains(path, "/namespaces/gone/"):
			return apierrors.NewForbidden(cluster.HPAResource.GroupResource(), "", errors.New("no Role"))
		}
		return nil
	}
	for released, namespaces := range [][]string{{"broken", "gone"}, {"broken", "gone", "default"}} {
		n, err := bind.ReleaseAll(t.Context(), f.client, namespaces...)
		var unread *bind.UnreadError
		if n != released || !apierrors.IsServiceUnavailable(err) || errors.As(err, &unread) {
			t.Errorf("in %v, %d floors were released (%v), want %d, and an error that no uninstall passes over", namespaces, n, err, released)
		}
	}
}
