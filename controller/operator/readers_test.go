package operator_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/controller/cluster/clusterstate"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/internal/eventcluster"
	"github.com/self-scaling/self-scaling/controller/internal/events"
	"github.com/self-scaling/self-scaling/controller/operator"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

var quiet = slog.New(slog.DiscardHandler)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// workload returns the manifests of the workload web in a namespace.
func workload(namespace, settings string) string {
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: %[1]s}
spec: {replicas: 4, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: a, resources: {requests: {cpu: 500m, memory: 1Gi}}}]}}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: %[1]s}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 30,
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]}
---
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata: {name: web, namespace: %[1]s}
spec: {service: web, %[2]s}
---
`, namespace, settings)
}

func start(t *testing.T, manifests string) (*clustertest.Server, *cluster.Client) {
	server := clustertest.New(t, clustertest.Kinds()...)
	server.Load("helm", manifests)
	client, err := cluster.NewClient(server.Config())
	check(t, err)
	client.Installation = "home"
	return server, client
}

// readers returns whether each reader finds the workload of the namespace shop in mode Auto, with valid settings.
func readers(t *testing.T, client *cluster.Client, scope cluster.Scope) map[string]bool {
	t.Helper()
	ctx, id, usable := t.Context(), schemas.ComponentID{Namespace: "shop", Service: "web", Component: "web"}, map[string]bool{}
	known, err := catalog.Load(ctx, client, scope, plugins.ProfileNames(), quiet)
	check(t, err)
	usable["the run"] = known.Problem(id) == nil && known.Policy(id).Mode == schemas.Auto

	found, err := clusterstate.New(client, clusterstate.Options{Scope: scope}).Discover(ctx)
	check(t, err)
	last := found[len(found)-1]
	usable["the control loop"] = last.ID == id && last.Problem == "" && last.Mode == schemas.Auto

	var c api.Config
	operator.ConfigureAPI(&c, operator.Options{Client: client, Scope: scope, Log: quiet}, nil, nil)
	shown, err := c.Services.Components(ctx)
	check(t, err)
	usable["the REST API"] = shown[len(shown)-1].PolicyError == "" && shown[len(shown)-1].Policy.Mode == schemas.Auto

	checked, err := c.ScalingEvents.Check(ctx, schemas.ScalingEvent{Namespace: "shop", Name: "sale", Spec: schemas.EventSpec{Duration: schemas.Duration(time.Hour), Replicas: 12}})
	check(t, err)
	usable["events"] = checked.Status.Total.Planned == 12
	return usable
}

func TestAllReadersAgreeAboutAPolicy(t *testing.T) {
	const second = "apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: second, namespace: shop}\nspec: {service: web, leadTime: soon}"
	for manifests, want := range map[string]bool{
		workload("shop", "mode: Auto, profile: classic"): true,
		workload("shop", "mode: Auto, profile: clasic"):  false,
		workload("shop", "mode: Auto") + second:          false,
	} {
		_, client := start(t, manifests)
		for reader, got := range readers(t, client, cluster.Scope{}) {
			if got != want {
				t.Errorf("for %s, the policy is usable: %t, want %t, with\n%s", reader, got, want, manifests)
			}
		}
	}
}

func forbid(server *clustertest.Server, prefix, resource string) {
	server.Fail = func(_, path string) *apierrors.StatusError {
		if strings.Contains(path, prefix+resource) {
			return apierrors.NewForbidden(schema.GroupResource{Resource: resource}, "", errors.New("no Role"))
		}
		return nil
	}
}

func TestANamespaceThatRefusesAffectsNoReaderElsewhere(t *testing.T) {
	for _, resource := range []string{"", "pods", "deployments", "replicasets", "horizontalpodautoscalers", "scaledobjects", "scalingpolicies", "scalingevents", "resourcequotas"} {
		server, client := start(t, workload("bank", "mode: Auto")+workload("shop", "mode: Auto"))
		forbid(server, "/namespaces/bank/", resource)
		scope := cluster.Scope{Namespaces: []string{"bank", "shop"}}
		for reader, usable := range readers(t, client, scope) {
			if !usable {
				t.Errorf("without the %q of another namespace, %s loses the workload", resource, reader)
			}
		}
		known, err := catalog.Load(t.Context(), client, scope, nil, quiet)
		check(t, err)
		if why := known.GiveBack(schemas.ComponentID{Namespace: "bank", Service: "web", Component: "web"}, false); why != "" {
			t.Errorf("without the %q of its namespace, a run releases a floor, because %s", resource, why)
		}
	}
}

func TestTheAPINamesANamespaceWhosePodsItCannotList(t *testing.T) {
	server, client := start(t, workload("bank", "mode: Auto")+workload("shop", "mode: Auto"))
	forbid(server, "/namespaces/shop/", "pods")
	var c api.Config
	operator.ConfigureAPI(&c, operator.Options{Client: client, Scope: cluster.Scope{Namespaces: []string{"bank", "shop"}}, Log: quiet}, nil, nil)
	_, err := c.Services.Components(t.Context())
	check(t, err)
	got, err := c.Services.(api.OverrideLister).Overrides(t.Context())
	check(t, err)
	if fmt.Sprint(got.Unread, got.Unlisted) != "[] [shop]" {
		t.Errorf("the answer is %+v, want shop to be unlisted, and its autoscalers to be read", got)
	}
}

func TestANamespaceThatRefusesPoliciesStopsNoPauseElsewhere(t *testing.T) {
	server, client := start(t, workload("bank", "mode: Auto")+workload("shop", "mode: Auto"))
	server.Delete("scalingpolicies", "bank", "web")
	server.Delete("scalingpolicies", "shop", "web")
	server.Fail = func(method, path string) *apierrors.StatusError {
		if method == "POST" && strings.Contains(path, "/namespaces/bank/") {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "scalingpolicies"}, "web", errors.New("exceeded quota"))
		}
		return nil
	}
	var c api.Config
	operator.ConfigureAPI(&c, operator.Options{Client: client, Log: quiet}, nil, nil)
	check(t, c.Services.(api.Pauser).Pause(t.Context(), "shop", "web", true))
	if !cluster.IsPaused(server.Get("scalingpolicies", "shop", "web")) {
		t.Error("the policy is not paused")
	}
}

// settings returns what decides whether the control loop starts a run early.
func settings(t *testing.T, loop *clusterstate.Cluster) controller.Component {
	t.Helper()
	found, err := loop.Discover(t.Context())
	check(t, err)
	return found[0]
}

func TestEachChangeOfASettingAsksForARun(t *testing.T) {
	for _, setting := range []string{
		`"minReplicas":3`, `"offPeakMinReplicas":1`, `"maxReplicas":9`, `"cpuUtilization":40`, `"memoryUtilization":40`, `"peakUtilization":150`, `"quantile":99`,
		`"protection":"strict"`, `"budget":200`, `"tuning":"apply"`, `"maxTarget":60`, `"leadTime":"10m"`, `"hold":"30m"`, `"maxStep":2`,
		`"createHPA":true`, `"profile":"classic"`, `"load":"sum(rate(x[2m]))","loadPerPod":"5"`, `"maxWait":"5m"`, `"metricKind":"load"`, `"slo":"late > bool 0"`,
	} {
		_, client := start(t, workload("shop", "mode: Auto"))
		loop := clusterstate.New(client, clusterstate.Options{})
		before := settings(t, loop)
		_, err := client.Dynamic.Resource(v1alpha1.GroupVersionResource).Namespace("shop").Patch(t.Context(), "web", types.MergePatchType, []byte(`{"spec":{`+setting+`}}`), metav1.PatchOptions{FieldManager: "other"})
		check(t, err)
		if after := settings(t, loop); after.Problem != "" || after.Settings == before.Settings {
			t.Errorf("%s asks for no run: %s", setting, after.Problem)
		}
	}
}

func TestEventsUseTheCacheBesideADeletedNamespace(t *testing.T) {
	server, client := start(t, workload("shop", "mode: Auto")+
		"apiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingEvent\nmetadata: {name: sale, namespace: shop, creationTimestamp: '"+time.Now().UTC().Format(time.RFC3339)+"'}\nspec: {selector: {}, duration: 1h, replicas: 12}")
	forbid(server, "/namespaces/gone/", "")
	state := clusterstate.New(client, clusterstate.Options{Scope: cluster.Scope{Namespaces: []string{"gone", "shop"}}})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	go state.Run(ctx)
	for cached := false; !cached; time.Sleep(10 * time.Millisecond) {
		check(t, ctx.Err())
		_, cached = state.Source().Cache.Autoscalers()
		cached = cached && state.Source().CachedPolicies() != nil
	}
	before := server.Lists("horizontalpodautoscalers") + server.Lists("scalingpolicies")
	runner := events.NewRunner(events.Options{Cluster: eventcluster.New(state.Source()), Clock: clock.RealClock{}, Log: quiet})
	for range 6 {
		_, _ = runner.Turn(ctx, time.Now()) // a turn on an outdated cache may meet a conflict
	}
	floor, _ := (&cluster.Autoscaler{Resource: cluster.HPAResource, Object: server.Get("horizontalpodautoscalers", "shop", "web")}).Live()
	if lists := server.Lists("horizontalpodautoscalers") + server.Lists("scalingpolicies") - before; floor != 12 || lists > 0 {
		t.Errorf("minReplicas is %d after %d lists of autoscalers and policies, want 12 and none", floor, lists)
	}
}
