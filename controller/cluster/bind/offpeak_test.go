package bind_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
)

// quietNight is a cluster in which an autoscaler's minimum of 6 is lowered to 3.
type quietNight struct {
	*fixture
	manifest, resource, field string
	before                    map[string]string
}

// eachNight runs a test for an HPA and a ScaledObject, each with and without admission.
func eachNight(t *testing.T, test func(*testing.T, *quietNight)) {
	scaled, _, _ := strings.Cut(scaledObject, "---")
	for _, kind := range []quietNight{
		{manifest: strings.Replace(userHPA, "minReplicas: 2", "minReplicas: 6", 1), resource: "horizontalpodautoscalers", field: "minReplicas"},
		{manifest: strings.Replace(scaled, "minReplicaCount: 1", "minReplicaCount: 6", 1), resource: "scaledobjects", field: "minReplicaCount"},
	} {
		for _, admission := range []bool{false, true} {
			t.Run(fmt.Sprint(kind.resource, ", admission ", admission), func(t *testing.T) {
				n := kind
				n.fixture = start(t, workload("Deployment", both))
				if admission {
					n.admit()
				}
				n.deploy(6)
				n.before = n.everything()
				n.offPeak = 3
				n.mustBind(6, now)
				n.want("at night", 3)
				test(t, &n)
			})
		}
	}
}

func (n *quietNight) deploy(minimum int) {
	n.mustApply("helm", strings.Replace(n.manifest, n.field+": 6", fmt.Sprint(n.field, ": ", minimum), 1))
}

func (n *quietNight) want(when string, minimum int64) {
	n.t.Helper()
	if got := n.number(n.resource, "web", n.field); got != minimum {
		n.t.Errorf("%s, %s is %d, want %d", when, n.field, got, minimum)
	}
}

func (n *quietNight) tick(after time.Duration) {
	n.t.Helper()
	if _, err := bind.Reconcile(n.t.Context(), n.client, now.Add(after), all("")); err != nil {
		n.t.Fatal(err)
	}
}

func (n *quietNight) patch(patch string) {
	n.t.Helper()
	a := n.autoscalers().All()[0]
	_, err := n.client.Dynamic.Resource(a.Resource).Namespace("default").Patch(n.t.Context(), "web", types.MergePatchType, []byte(patch), metav1.PatchOptions{FieldManager: "person"})
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *quietNight) wantRestored(when string) {
	n.t.Helper()
	if diff := cmp.Diff(n.before, n.everything()); diff != "" {
		n.t.Errorf("%s (-want +got):\n%s", when, diff)
	}
}

func TestADeploymentEndsAnOffPeakMinimumForAnHour(t *testing.T) {
	for _, minimum := range []int{6, 7, 2} {
		eachNight(t, func(t *testing.T, n *quietNight) {
			n.deploy(minimum)
			n.want("after the deployment", int64(minimum))
			n.tick(time.Minute)
			n.mustBind(int32(minimum), now.Add(15*time.Minute))
			n.want("after the next run", int64(minimum))
			n.mustBind(int32(minimum), now.Add(61*time.Minute))
			n.want("an hour later", int64(3))
			n.uninstall()
			n.want("after an uninstall", int64(minimum))
		})
	}
}

func TestWhatEndsAnOffPeakMinimumLeavesNoTrace(t *testing.T) {
	for name, end := range map[string]func(*quietNight){
		"an uninstall": func(n *quietNight) { n.uninstall() },
		"a late run":   func(n *quietNight) { n.tick(25 * time.Minute) },
		"the expiry":   func(n *quietNight) { n.tick(time.Hour) },
		"a doubt":      func(n *quietNight) { n.setLive(6, now.Add(time.Minute)) },
		"the last controller": func(n *quietNight) {
			if _, err := bind.ReleaseTuning(n.t.Context(), n.client, now); err != nil {
				n.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachNight(t, func(t *testing.T, n *quietNight) {
				end(n)
				n.want("at once", 6)
				n.tick(25 * time.Minute)
				n.wantRestored("afterwards")
			})
		})
	}
}

// Release 0.3.0 reads the decided floors up to the first entry that is none, and restores the recorded value if no
// floor is above it. It removes only the annotations that it knows.
func TestTheRecordOfAnOffPeakMinimumSuitsTheReleaseBefore(t *testing.T) {
	eachNight(t, func(t *testing.T, n *quietNight) {
		marks := n.autoscalers().All()[0].Object.GetAnnotations()
		delete(marks, "self-scaling.github.io/user-min-replicas-by")
		want := map[string]string{
			cluster.AnnotationComponent: "default/shop/web", "self-scaling.github.io/workload": "Deployment/web", cluster.AnnotationExpires: "2026-03-09T13:00:00Z",
			cluster.AnnotationFloor: "3", cluster.AnnotationUserMinReplicas: "6", cluster.AnnotationDecided: "none, off-peak 3 instead of 6 until 2026-03-09T12:25:00Z",
		}
		if diff := cmp.Diff(want, marks); diff != "" {
			t.Errorf("annotations (-want +got):\n%s", diff)
		}
		n.patch(`{"metadata":{"annotations":{"` + cluster.AnnotationDecided + `":"none, an entry of a later release"}}}`)
		n.tick(time.Minute)
		n.wantRestored("for a reader that does not know the entry")
	})
}

func TestALowerMaximumDoesNotMakeAnOffPeakMinimumPermanent(t *testing.T) {
	eachNight(t, func(t *testing.T, n *quietNight) {
		n.patch(`{"spec":{"` + strings.Replace(n.field, "min", "max", 1) + `":5}}`)
		n.tick(time.Minute)
		n.uninstall()
		n.want("after an uninstall", 5)
	})
}

// The day's number of 10 is in the policy, so the off-peak minimum of 7 is a floor, which admission keeps.
func TestAMinimumThatIsRaisedAtNightIsNotLoweredAgain(t *testing.T) {
	eachNight(t, func(t *testing.T, n *quietNight) {
		n.patch(`{"spec":{"` + strings.Replace(n.field, "min", "max", 1) + `":20}}`)
		n.offPeak, n.daytime = 7, 10
		n.mustBind(10, now)
		n.want("at night", 7)
		n.patch(`{"spec":{"` + n.field + `":9}}`)
		n.tick(time.Minute)
		n.want("after the change", 10)
		n.mustBind(10, now.Add(15*time.Minute))
		n.want("after the next run", 10)
	})
}
