//go:build gitops

package gitops

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

type step func(orders.Manifest) error

func applied(manager string, least, most, target, window int32) step {
	return func(m orders.Manifest) error {
		m.Min, m.Max, m.Target, m.Window = least, most, target, window
		return apply(m, manager)
	}
}

func patched(patch string) step {
	return func(m orders.Manifest) error {
		data := patch
		if m.KEDA {
			data = strings.ReplaceAll(patch, "Replicas", "ReplicaCount")
		}
		_, err := objects(m).Patch(context.Background(), m.Name, types.MergePatchType, []byte(data), metav1.PatchOptions{FieldManager: "person"})
		return err
	}
}

func annotated(name, value string) step {
	return patched(fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, name, value))
}

func replaced(m orders.Manifest) error {
	o := m.Object()
	o.SetResourceVersion(live(m).Object.GetResourceVersion())
	_, err := objects(m).Update(context.Background(), o, metav1.UpdateOptions{})
	return err
}

// The manifest has 2 to 40 replicas, 60 % and 300 s. self-scaling has set 12, 80 % and 60 s. No controller
// runs, and no request may fail.
func TestPolicyAndWebhookAgree(t *testing.T) {
	same := applied("tool", 2, 40, 60, 300)
	for _, tt := range []struct {
		name       string
		steps      []step
		held, back string // the values afterwards, and after a release
	}{
		{"the same manifest", []step{same}, "12 80 60", "2 60 300"},
		{"by one tool after the other", []step{same, applied("other", 2, 40, 60, 300), same}, "12 80 60", "2 60 300"},
		{"new values", []step{applied("tool", 3, 40, 65, 200)}, "12 80 60", "3 65 200"},
		{"higher values", []step{applied("tool", 20, 40, 90, 200)}, "20 90 60", "20 90 200"},
		{"a lower target", []step{applied("tool", 2, 40, 35, 300)}, "12 35 60", "2 35 300"},
		{"an echo", []step{applied("tool", 3, 40, 65, 200), applied("tool", 12, 40, 80, 60)}, "12 80 60", "3 65 200"},
		{"no minimum", []step{same, applied("tool", 0, 40, 60, 300)}, "12 80 60", "1 60 300"},
		{"a removed minimum", []step{patched(`{"spec":{"minReplicas":null}}`)}, "12 80 60", "1 60 300"},
		{"a removed behavior", []step{patched(`{"spec":{"behavior":null}}`)}, "12 80 0", "2 60 0"},
		{"a lower maximum alone", []step{patched(`{"spec":{"maxReplicas":5}}`)}, "5 80 60", "2 60 300"},
		{"a lower maximum with an echo", []step{applied("tool", 12, 5, 60, 300)}, "5 80 60", "2 60 300"},
		{"the largest maximum", []step{patched(`{"spec":{"maxReplicas":2147483647}}`)}, "12 80 60", "2 60 300"},
		{"a replacement", []step{replaced}, "12 80 60", "2 60 300"},
		{"removed annotations", []step{patched(`{"metadata":{"annotations":null}}`), same}, "12 80 60", "2 60 300"},
		{"an expired record", []step{annotated(cluster.AnnotationExpires, time.Now().Add(-time.Second).UTC().Format(time.RFC3339)), same}, "2 60 300", "2 60 300"},
		{"another workload", []step{patched(`{"spec":{"minReplicas":3,"scaleTargetRef":{"name":"green"}}}`)}, "3 80 60", "3 60 300"},
		{"a pause", []step{annotated(cluster.AnnotationPaused, "true"), same}, "2 60 300", "2 60 300"},
		{"a record of another installation", []step{annotated(cluster.AnnotationInstallation, "other"), same}, "2 60 300", "2 60 300"},
		{"an unreadable expiry", []step{annotated(cluster.AnnotationExpires, "never"), same}, "2 60 300", "2 60 300"},
		{"an edited floor", []step{annotated(cluster.AnnotationFloor, "9999"), same}, "2 80 60", "2 60 300"},
		{"an unreadable number of the user", []step{annotated(cluster.AnnotationUserMinReplicas, "-x"), same}, "2 80 60", "2 60 300"},
	} {
		for _, way := range ways[:2] {
			for _, keda := range []bool{false, true} {
				m := orders.Manifest{Namespace: way, Name: "web", KEDA: keda, Min: 2, Max: 40, Target: 60, Window: 300}
				t.Run(tt.name+"/"+way+"/"+m.Resource().Resource, func(t *testing.T) {
					of := func(want string) string {
						if keda { // it has only a minimum, which is 0 by default
							return strings.Fields(strings.Replace(want, "1 ", "0 ", 1))[0] + " 0 0"
						}
						return want
					}
					defer remove(m)
					check(t, errors.Join(same(m), decide(m, 12, true)))
					for _, step := range tt.steps {
						check(t, step(m))
					}
					check(t, is(values(m), of(tt.held)))
					check(t, bind.Release(t.Context(), client, live(m)))
					check(t, is(values(m), of(tt.back)))
				})
			}
		}
	}
}

// The manifest has 10 to 40 replicas, and self-scaling has lowered the minimum to 3. No controller runs.
func TestAdmissionNeverKeepsAnOffPeakMinimum(t *testing.T) {
	for _, tt := range []struct {
		name       string
		step       step
		held, back int32 // the minimum afterwards, and after a release
	}{
		{"the same manifest", applied("tool", 10, 40, 60, 300), 10, 10},
		{"by another tool", applied("other", 10, 40, 60, 300), 10, 10},
		{"a higher minimum", applied("tool", 12, 40, 60, 300), 12, 12},
		{"a lower minimum", applied("tool", 2, 40, 60, 300), 2, 2},
		{"a replacement", replaced, 10, 10},
		{"an echo", applied("tool", 3, 40, 60, 300), 3, 10},
		{"a lower maximum alone", patched(`{"spec":{"maxReplicas":5}}`), 3, 5},
	} {
		for _, way := range ways {
			for _, keda := range []bool{false, true} {
				m := orders.Manifest{Namespace: way, Name: "night", KEDA: keda, Min: 10, Max: 40, Target: 60, Window: 300}
				t.Run(tt.name+"/"+way+"/"+m.Resource().Resource, func(t *testing.T) {
					defer remove(m)
					minimum := func() string { return strings.Fields(values(m))[0] }
					d := m.Decision(10, time.Now())
					d.Policy.MinReplicas, d.Policy.OffPeakMinReplicas = 10, 3
					d.OffPeak = &schemas.OffPeak{MinReplicas: 3, Until: d.Expires}
					check(t, apply(m, "tool"))
					check(t, errors.Join(orders.Decide(t.Context(), client, live(m), d), is(minimum(), "3")))
					check(t, errors.Join(tt.step(m), is(minimum(), fmt.Sprint(tt.held))))
					check(t, errors.Join(reconcile(way), is(minimum(), fmt.Sprint(tt.held))))
					check(t, errors.Join(bind.Release(t.Context(), client, live(m)), is(minimum(), fmt.Sprint(tt.back))))
				})
			}
		}
	}
}

// The manifest has 10 to 40 replicas, which is enough for an event of 8. No controller runs during the step.
func TestAnEventKeepsItsPodsWhenTheUserLowersTheirMinimum(t *testing.T) {
	for _, tt := range []struct {
		name       string
		step       step
		held, back string // the minimum afterwards, and after a release
	}{
		{"the same manifest", applied("tool", 10, 40, 60, 300), "10", "10"},
		{"a higher minimum", applied("tool", 12, 40, 60, 300), "12", "12"},
		{"a minimum that is still enough", applied("tool", 9, 40, 60, 300), "9", "9"},
		{"a minimum below the event", applied("tool", 2, 40, 60, 300), "8", "2"},
		{"a lower maximum too", applied("tool", 2, 5, 60, 300), "5", "2"},
		{"a patch", patched(`{"spec":{"minReplicas":7}}`), "8", "7"},
	} {
		for _, way := range ways[:2] {
			for _, keda := range []bool{false, true} {
				m := orders.Manifest{Namespace: way, Name: "sale", KEDA: keda, Min: 10, Max: 40, Target: 60, Window: 300}
				t.Run(tt.name+"/"+way+"/"+m.Resource().Resource, func(t *testing.T) {
					defer remove(m)
					minimum := func() string { return strings.Fields(values(m))[0] }
					check(t, apply(m, "tool"))
					check(t, errors.Join(schedule(t.Context(), m, 8), is(minimum(), "10")))
					check(t, errors.Join(tt.step(m), is(minimum(), tt.held)))
					check(t, errors.Join(reconcile(way), is(minimum(), tt.held)))
					check(t, errors.Join(bind.Release(t.Context(), client, live(m)), is(minimum(), tt.back)))
				})
			}
		}
	}
}

// The manifest has the night's number of 3, and the policy the day's number of 10. The off-peak minimum of 5 is then a floor.
func TestAMinimumThatIsRaisedAtNightEndsAnOffPeakFloor(t *testing.T) {
	for _, way := range ways {
		for _, keda := range []bool{false, true} {
			m := orders.Manifest{Namespace: way, Name: "night", KEDA: keda, Min: 3, Max: 40, Target: 60, Window: 300}
			t.Run(way+"/"+m.Resource().Resource, func(t *testing.T) {
				defer remove(m)
				minimum := func() string { return strings.Fields(values(m))[0] }
				d := m.Decision(10, time.Now())
				d.Policy.MinReplicas, d.Policy.OffPeakMinReplicas = 10, 3
				d.OffPeak = &schemas.OffPeak{MinReplicas: 5, Until: d.Expires}
				check(t, apply(m, "tool"))
				check(t, errors.Join(orders.Decide(t.Context(), client, live(m), d), is(minimum(), "5")))
				check(t, errors.Join(applied("tool", 8, 40, 60, 300)(m), reconcile(way), is(minimum(), "10")))
				check(t, errors.Join(bind.Release(t.Context(), client, live(m)), is(minimum(), "8")))
			})
		}
	}
}

// An operator that applies after each change would otherwise never stop.
func TestARepeatedApplyChangesNothing(t *testing.T) {
	for _, way := range ways[:2] {
		m := orders.Manifest{Namespace: way, Name: "again", Min: 2, Max: 40, Target: 60, Window: 300}
		defer remove(m)
		check(t, errors.Join(apply(m, "kubectl"), decide(m, 12, true)))
		check(t, do(text(m), "kubectl", "diff", "--server-side", "--filename=-"))
		time.Sleep(time.Second) // managedFields have whole seconds
		check(t, apply(m, "kubectl"))
		version := live(m).Object.GetResourceVersion()
		time.Sleep(time.Second)
		check(t, errors.Join(apply(m, "kubectl"), reconcile(way), is(live(m).Object.GetResourceVersion(), version)))
	}
}

func TestAManifestOfTheFirstVersion(t *testing.T) {
	for _, way := range ways[:2] {
		m := orders.Manifest{Namespace: way, Name: "old"}
		defer remove(m)
		deploy := func(least int) error {
			return do(fmt.Sprintf("apiVersion: autoscaling/v1\nkind: HorizontalPodAutoscaler\nmetadata: {name: old}\n"+
				"spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: old}, minReplicas: %d, maxReplicas: 40, targetCPUUtilizationPercentage: 60}", least),
				"kubectl", "apply", "--server-side", "--namespace="+way, "--filename=-")
		}
		check(t, deploy(2))
		check(t, errors.Join(decide(m, 12, true), deploy(3), is(values(m), "12 80 60")))
		check(t, errors.Join(bind.Release(t.Context(), client, live(m)), is(values(m), "3 60 0")))
	}
}

func TestTheWebhookMayChangeOnlyItsCertificate(t *testing.T) {
	for path, value := range map[string]string{"rules/0/resources/0": "pods", "failurePolicy": "Fail", "clientConfig/url": "https://127.0.0.1:1", "clientConfig/caBundle": ""} {
		changed := must(run("", "kubectl", "patch", "mutatingwebhookconfiguration/webhook-self-scaling-floors", "--dry-run=server", "--output=json", "--type=json",
			fmt.Sprintf(`--patch=[{"op":"replace","path":"/webhooks/0/%s","value":%q}]`, path, value)))
		err := do(changed, "kubectl", "replace", "--as="+account, "--dry-run=server", "--filename=-")
		if (err != nil) != (value != "") || err != nil && !strings.Contains(err.Error(), "may only change the caBundle") {
			t.Errorf("a change of %s: %v", path, err)
		}
	}
}

var count = flag.Uint64("orders", 40, "number of orders for each way")

func TestAReleaseLeavesTheLastManifest(t *testing.T) {
	for _, way := range ways {
		t.Run(way, func(t *testing.T) {
			for seed := range *count {
				orders.Play(t, config, way, way != "none", seed)
			}
			for _, seed := range orders.Rare {
				orders.Play(t, config, way, way != "none", seed)
			}
		})
	}
}
