package bind

import (
	"flag"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

var orders = flag.Uint64("orders", 1000, "number of orders")

// mergeInto applies a merge patch, without managedFields.
func mergeInto(object, patch map[string]any) {
	for name, value := range patch {
		switch value := value.(type) {
		case nil:
			delete(object, name)
		case int32:
			object[name] = int64(value)
		case map[string]any:
			if object[name] == nil {
				object[name] = map[string]any{}
			}
			mergeInto(object[name].(map[string]any), value)
		default:
			object[name] = value
		}
	}
	delete(object, "managedFields")
}

// specOf returns a spec. A window below 0 is left out.
func specOf(least, most, target, window loan.Value) map[string]any {
	spec := map[string]any{"minReplicas": int64(least), "maxReplicas": int64(most), "metrics": []any{map[string]any{
		"type": "Resource", "resource": map[string]any{"name": "cpu", "target": map[string]any{"type": "Utilization", "averageUtilization": int64(target)}},
	}}}
	if window >= 0 {
		spec["behavior"] = cluster.Window(int32(window))
	}
	return spec
}

// Each step is one request, so every writer crashes, or is overtaken, after each of its requests. A request
// from an outdated copy is refused, and needs no step. test/internal/orders plays the same with an API
// server and its field managers, which takes much longer.
func TestAnyOrderOfRequestsEndsAtTheManifest(t *testing.T) {
	for seed := range *orders {
		random, now := rand.New(rand.NewPCG(seed, 0)), time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
		pick := func(of ...loan.Value) loan.Value { return of[random.IntN(len(of))] }
		a := &cluster.Autoscaler{Resource: cluster.HPAResource, Object: &unstructured.Unstructured{Object: map[string]any{"spec": specOf(2, 11, 60, loan.None)}}}
		manifest := [...]loan.Value{2, 11, 60, loan.None}
		backup, saved := a.Object.DeepCopy(), manifest
		request := func(w wish) bool {
			q := plan(a, w, now)
			mergeInto(a.Object.Object, q.patch)
			return q.due()
		}
		deploy := func(m [4]loan.Value) {
			old := a.Object.DeepCopy()
			if a.Object.Object["spec"] = specOf(m[0], m[1], m[2], m[3]); seed%2 == 1 {
				admission.Keep(old, a.Object, "tool", now)
			}
		}
		for range 1 + random.IntN(20) {
			switch random.IntN(12) {
			case 0, 1, 2:
				d := &schemas.Decision{Component: schemas.ComponentID{Service: "shop", Component: "web"}, Reason: schemas.FloorRaised, MinReplicas: int32(pick(0, 3, 5, 9)), Expires: now.Add(30 * time.Minute)}
				d.Policy.TunedTarget, d.Policy.TunedWindow = float64(pick(0, 75, 85))/100, int32(pick(0, 45, 75))
				if random.IntN(2) == 0 {
					d.Live, d.Moves = &schemas.Live{MaxReplicas: 9}, schemas.Moves{{From: now.Add(5 * time.Minute), MinReplicas: int32(pick(0, 3, 9))}}
				}
				request(wish{Intent: floor.Intent{Action: floor.Decide, Decision: d}})
			case 3, 4:
				now = now.Add(time.Duration(pick(0, 0, 6, 60)) * time.Minute)
				request(wish{Intent: floor.Intent{Action: floor.Tick}})
			case 5:
				request(wish{Intent: floor.Intent{Action: floor.Follow, Live: schemas.LiveFloor{Replicas: int32(pick(0, 5, 9))}}})
			case 6:
				request(wish{Intent: floor.Intent{Action: []floor.Action{floor.Expire, floor.Untune, floor.Withdraw, floor.Release}[random.IntN(4)]}})
			case 7, 8:
				manifest = [...]loan.Value{pick(1, 2, 4, 6), pick(7, 11), pick(50, 60, 90), pick(loan.None, 0, 300)}
				deploy(manifest)
			case 9: // echoes, which may become a contest for the other fields
				echoed := random.IntN(8)
				for i := range pick(1, 1, 1, 7) {
					m := manifest
					if i > 0 {
						request(wish{Intent: floor.Intent{Action: floor.Tick}})
					}
					for f, place := range [...]int{0, 2, 3} {
						if echoed>>f&1 == 1 {
							m[place] = loan.Field(f).Live(a.Object)
						}
					}
					deploy(m)
				}
			case 10:
				backup, saved = a.Object.DeepCopy(), manifest
			case 11:
				a.Object, manifest = backup.DeepCopy(), saved
			}
			if least := loan.Floor.Live(a.Object); least < manifest[0] || least > manifest[1] {
				t.Fatalf("seed %d: minReplicas is %d, outside of the bounds in %v", seed, least, manifest)
			}
		}
		sent := 0
		for sent < 3 && request(wish{Intent: floor.Intent{Action: floor.Remove}}) {
			sent++
		}
		if sent > 2 || len(a.Object.GetAnnotations()) > 0 || !reflect.DeepEqual(a.Object.Object["spec"], specOf(manifest[0], manifest[1], manifest[2], manifest[3])) {
			t.Fatalf("seed %d: %d requests of a release leave %v, want %v", seed, sent, a.Object.Object, manifest)
		}
	}
}
