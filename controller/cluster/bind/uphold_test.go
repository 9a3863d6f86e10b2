package bind_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// apply is a server-side apply without force, as Helm, kubectl, Terraform and
// Flux make one.
func (f *fixture) apply(manager, document string) error {
	resource, name := cluster.HPAResource, "web"
	document, _, _ = strings.Cut(document, "---\n")
	if strings.Contains(document, "kind: ScaledObject") {
		resource = cluster.ScaledObjectResource
	}
	_, err := f.client.Dynamic.Resource(resource).Namespace("default").
		Patch(f.t.Context(), name, types.ApplyPatchType, []byte(document), metav1.PatchOptions{FieldManager: manager})
	return err
}

func (f *fixture) mustApply(manager, document string) {
	f.t.Helper()
	if err := f.apply(manager, document); err != nil {
		f.t.Fatalf("%s: %v", manager, err)
	}
}

func (f *fixture) reconcile(at time.Time) bind.Reconciled {
	f.t.Helper()
	done, err := bind.Reconcile(f.t.Context(), f.client, at, all(""))
	if err != nil {
		f.t.Fatal(err)
	}
	return done
}

func (f *fixture) mustBind(floor int32, at time.Time) {
	f.t.Helper()
	if st := f.bind(floor, at); !st.IsSuccess() {
		f.t.Fatal(st.Message())
	}
}

var web = schemas.ComponentID{Namespace: "default", Service: "shop", Component: "web"}

// A deployment succeeds while there is a floor. The floor is restored at once, and
// its release restores the number of the last deployment.
func TestADeploymentUnderAFloor(t *testing.T) {
	keda, _, _ := strings.Cut(scaledObject, "---\n")
	for _, kind := range []struct {
		name, manifest, resource, field, number string
		own, open                               int64 // with that number, and without
	}{
		{"HorizontalPodAutoscaler", userHPA, "horizontalpodautoscalers", "minReplicas", "  minReplicas: 2\n", 2, 1},
		{"ScaledObject", keda, "scaledobjects", "minReplicaCount", "  minReplicaCount: 1\n", 1, 0},
	} {
		for _, tt := range []struct {
			name, manager string
			number        string // in the manifest that is deployed
			floor, after  int64
		}{
			{"of the same manifest", "helm", kind.number, 5, kind.own},
			{"of the same manifest by somebody else", "ci", kind.number, 5, kind.own},
			{"of another number", "helm", "  " + kind.field + ": 3\n", 5, 3},
			{"of the very number of the floor, which is an echo", "helm", "  " + kind.field + ": 5\n", 5, kind.own},
			{"of a higher one", "helm", "  " + kind.field + ": 7\n", 7, 7},
			{"that leaves the number open", "helm", "", 5, kind.open},
		} {
			t.Run(kind.name+"/"+tt.name, func(t *testing.T) {
				f := start(t, workload("Deployment", both))
				f.mustApply("helm", kind.manifest)
				f.mustBind(5, now)
				f.mustApply(tt.manager, strings.Replace(kind.manifest, kind.number, tt.number, 1))
				f.reconcile(now.Add(time.Second))
				if got := f.number(kind.resource, "web", kind.field); got != tt.floor {
					t.Errorf("%s is %d after the deployment, want %d", kind.field, got, tt.floor)
				}
				f.server.Writes()
				if f.reconcile(now.Add(2 * time.Second)); len(f.server.Writes()) > 0 {
					t.Error("a second look writes something")
				}
				f.mustApply(tt.manager, strings.Replace(kind.manifest, kind.number, tt.number, 1))
				if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
					t.Fatal(err)
				}
				if got := f.number(kind.resource, "web", kind.field); got != tt.after {
					t.Errorf("%s is %d after the floor, want %d", kind.field, got, tt.after)
				}
				// The field is theirs again: they may leave it out.
				f.mustApply(tt.manager, strings.Replace(kind.manifest, kind.number, "", 1))
				if got := f.number(kind.resource, "web", kind.field); tt.manager == "helm" && got != kind.open {
					t.Errorf("%s is %d where it is left out after the floor, want %d", kind.field, got, kind.open)
				}
			})
		}
	}
}

// A deployment removes what its manifest no longer has, as without a floor.
func TestTheOtherFieldsStayWithWhoAppliedThem(t *testing.T) {
	behavior := "  behavior: {scaleDown: {stabilizationWindowSeconds: 60}}\n"
	for name, release := range map[string]bool{"under a floor": false, "after a floor": true} {
		t.Run(name, func(t *testing.T) {
			f := start(t, workload("Deployment", both))
			f.mustApply("helm", userHPA)
			f.mustBind(5, now)
			if release {
				if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
					t.Fatal(err)
				}
			}
			f.mustApply("helm", strings.Replace(userHPA, behavior, "", 1))
			spec, _ := f.server.Get("horizontalpodautoscalers", "default", "web").Object["spec"].(map[string]any)
			if _, ok := spec["behavior"]; ok || spec["metrics"] == nil {
				t.Errorf("spec is %v, want it without the behavior", spec)
			}
		})
	}
}

func TestALowerMaximumHoldsForTheFloor(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustApply("helm", userHPA)
	f.mustBind(6, now)
	f.mustApply("helm", strings.Replace(userHPA, "maxReplicas: 8", "maxReplicas: 4", 1))
	if done := f.reconcile(now); f.number("horizontalpodautoscalers", "web", "minReplicas") != 4 || len(done.Restored) != 1 {
		t.Errorf("minReplicas is %d, %+v; want a floor of 4 again", f.number("horizontalpodautoscalers", "web", "minReplicas"), done)
	}
}

// A floor needs two writes, and so does its release. The second one may fail, or
// never happen.
func TestWhatIsHalfWrittenIsMended(t *testing.T) {
	for name, tt := range map[string]struct {
		write, mend func(*fixture)
		least       int64 // between the two
	}{
		"a floor, by the controller": {
			func(f *fixture) { f.bind(5, now) }, func(f *fixture) { f.reconcile(now) }, 5},
		"a floor, by the next run": {
			func(f *fixture) { f.bind(5, now) }, func(f *fixture) { f.mustBind(5, now) }, 5},
		"a floor, when it is released": {
			func(f *fixture) { f.bind(5, now) }, func(f *fixture) { _, _ = bind.ReleaseAll(f.t.Context(), f.client) }, 5},
		"a release, by the controller": {
			func(f *fixture) { f.bind(2, now) }, func(f *fixture) { f.reconcile(now) }, 2},
		"a release, by the next run": {
			func(f *fixture) { f.bind(2, now) }, func(f *fixture) { f.mustBind(2, now) }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, workload("Deployment", both))
			f.mustApply("helm", userHPA)
			if tt.least == 2 {
				f.mustBind(6, now)
			}
			patches := 0
			f.server.Fail = func(method, _ string) *apierrors.StatusError {
				if method == http.MethodPatch {
					patches++
				}
				if patches > 1 {
					return apierrors.NewInternalError(fmt.Errorf("away"))
				}
				return nil
			}
			tt.write(f)
			if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); patches != 2 || got != tt.least {
				t.Fatalf("minReplicas is %d after %d patches, want %d and that the second fails", got, patches, tt.least)
			}
			f.server.Fail = nil
			other := strings.Replace(userHPA, "minReplicas: 2", "minReplicas: 3", 1)
			if err := f.apply("helm", other); !apierrors.IsConflict(err) {
				t.Fatalf("%v, want the conflict that is to be mended", err)
			}
			tt.mend(f)
			f.mustApply("helm", other)
		})
	}
}

// contest applies a manifest every ten seconds until no floor is written any more,
// and returns that time.
func (f *fixture) contest(manager string) time.Time {
	f.t.Helper()
	f.mustApply(manager, userHPA)
	f.mustBind(5, now)
	at := now
	for i := range 6 {
		at = at.Add(10 * time.Second)
		f.mustApply(manager, userHPA)
		want := bind.Reconciled{Restored: []schemas.ComponentID{web}}
		if i == 5 {
			want = bind.Reconciled{Contested: []schemas.ComponentID{web}}
		}
		if diff := cmp.Diff(want, f.reconcile(at)); diff != "" {
			f.t.Fatalf("after deployment %d (-want +got):\n%s", i+1, diff)
		}
	}
	f.server.Writes()
	return at
}

func (f *fixture) conflict() string {
	f.t.Helper()
	components, err := f.client.Components(f.t.Context(), cluster.Scope{})
	if err != nil {
		f.t.Fatal(err)
	}
	return components[0].Owner.Conflict
}

// A tool that applies its manifest all the time wins, for a while.
func TestAContestedFloorIsLeftAlone(t *testing.T) {
	f := start(t, workload("Deployment", both))
	at := f.contest("argocd-controller")
	want := "HorizontalPodAutoscaler/web: minReplicas is set to 2 by argocd-controller again and again; " +
		"leave minReplicas out of its manifest, and set minReplicas in the ScalingPolicy instead; the next try is after 2026-03-09T13:01:00Z"
	if got := f.conflict(); got != want {
		t.Errorf("conflict is\n%q, want\n%q", got, want)
	}
	f.mustApply("argocd-controller", userHPA)
	f.reconcile(at.Add(59 * time.Minute))
	if _, err := bind.Sweep(t.Context(), f.client, at.Add(59*time.Minute), all(want)); err != nil {
		t.Fatal(err)
	}
	if w := f.server.Writes(); len(w) != 1 {
		t.Errorf("wrote %v, want nothing but what the tool writes", w)
	}
}

func TestAContestEnds(t *testing.T) {
	for name, end := range map[string]func(f *fixture, at time.Time){
		"after an hour": func(f *fixture, at time.Time) { f.reconcile(at.Add(time.Hour)) },
		"when the manifest leaves the number out": func(f *fixture, at time.Time) {
			f.mustApply("kustomize-controller", strings.Replace(userHPA, "  minReplicas: 2\n", "", 1))
			f.reconcile(at)
		},
		"when the service is switched off": func(f *fixture, at time.Time) {
			_, _ = bind.Reconcile(f.t.Context(), f.client, at, all("the mode is Off"))
		},
		"with the installation": func(f *fixture, _ time.Time) { _, _ = bind.ReleaseAll(f.t.Context(), f.client) },
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, workload("Deployment", both))
			at := f.contest("kustomize-controller")
			end(f, at)
			if got := f.conflict(); got != "" {
				t.Errorf("conflict is %q, want none", got)
			}
			if marks := f.server.Get("horizontalpodautoscalers", "default", "web").GetAnnotations(); len(marks) > 0 {
				t.Errorf("annotations are %v, want none", marks)
			}
			f.mustBind(5, at)
			if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != 5 {
				t.Errorf("minReplicas is %d, want a floor of 5 again", got)
			}
		})
	}
}

// Occasional deployments do not count as a contest.
func TestDeploymentsAreNoContest(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustApply("helm", userHPA)
	for i := range 20 {
		at := now.Add(time.Duration(i) * 3 * time.Minute)
		f.mustBind(5, at)
		f.mustApply("helm", userHPA)
		if done := f.reconcile(at); len(done.Restored) != 1 {
			t.Fatalf("deployment %d: %+v, want the floor again", i+1, done)
		}
	}
}

// KEDA updates a ScaledObject immediately after a change.
func TestSomebodyWritesWhileAFloorIsWritten(t *testing.T) {
	f := start(t, workload("Deployment", both))
	f.mustApply("helm", userHPA)
	patches := 0
	f.server.Fail = func(method, _ string) *apierrors.StatusError {
		if method != http.MethodPatch {
			return nil
		}
		if patches++; patches == 2 {
			o := f.server.Get("horizontalpodautoscalers", "default", "web")
			o.Object["status"] = map[string]any{"desiredReplicas": 5}
			data, err := o.MarshalJSON()
			if err != nil {
				t.Error(err)
			}
			f.server.Load("kube-controller-manager", string(data))
		}
		return nil
	}
	f.mustBind(5, now)
	if patches != 3 {
		t.Fatalf("%d patches, want one more after a conflict", patches)
	}
	// The manager of the number is still known. If its manifest omits the number, the field
	// is not set.
	f.mustApply("helm", strings.Replace(userHPA, "  minReplicas: 2\n", "", 1))
	if _, err := bind.ReleaseAll(t.Context(), f.client); err != nil {
		t.Fatal(err)
	}
	if got := f.number("horizontalpodautoscalers", "web", "minReplicas"); got != 1 {
		t.Errorf("minReplicas is %d, want 1", got)
	}
}
