//go:build gitops

package gitops

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

const chart = "../../charts/self-scaling"

// release installs or upgrades the chart with Helm 4, for the workloads of its own namespace.
func release(namespace string, values ...string) error {
	values = append(values, "watchNamespaces={"+namespace+"}", "crds.enabled=false")
	return do("", "helm4", "upgrade", "--install", "self-scaling", chart, "--namespace="+namespace, "--create-namespace", "--set="+strings.Join(values, ","))
}

// enforce does what the admissions enforcer of AKS does to a webhook, unless the annotation tells it not to.
func enforce(name string) error {
	if must(run("", "kubectl", "get", name, `--output=jsonpath={.metadata.annotations.admissions\.enforcer/disabled}`)) == "true" {
		return nil
	}
	return do("", "kubectl", "patch", name, "--field-manager=admissionsenforcer", "--type=json",
		`--patch=[{"op":"add","path":"/webhooks/0/namespaceSelector/matchExpressions/-","value":{"key":"control-plane","operator":"NotIn","values":["true"]}}]`)
}

func TestHelm4UpgradesAndRollsBackOnAKS(t *testing.T) {
	const webhook = "mutatingwebhookconfiguration/aks-self-scaling-floors"
	values := []string{"mode=standalone", "admissionPolicy.keepFloors=webhook"}
	check(t, release("aks", values...))
	check(t, do("", "kubectl", "patch", webhook, "--field-manager=self-scaling", "--type=json", `--patch=[{"op":"add","path":"/webhooks/0/clientConfig/caBundle","value":"eA=="}]`))
	check(t, errors.Join(enforce(webhook), release("aks", append(values, "commonLabels.version=next")...)))
	check(t, errors.Join(enforce(webhook), do("", "helm4", "rollback", "self-scaling", "1", "--namespace=aks")))

	// An earlier release had no annotation.
	check(t, errors.Join(do("", "kubectl", "annotate", webhook, "admissions.enforcer/disabled-"), enforce(webhook)))
	if err := release("aks", values...); err == nil || !strings.Contains(err.Error(), "admissionsenforcer") {
		t.Errorf("after the enforcer's change, the upgrade ends with %v; want a conflict", err)
	}
	check(t, do("", "helm4", "upgrade", "self-scaling", chart, "--namespace=aks", "--reuse-values", "--force-conflicts"))
	check(t, errors.Join(enforce(webhook), release("aks", values...)))
}

// Argo's full definitions let managers own single fields of the spec. The minimal ones of Argo 3.7 make it atomic.
func TestHelm4UpgradesASuspendedCronWorkflow(t *testing.T) {
	for _, minimal := range []bool{false, true} {
		namespace, kind := fmt.Sprint("cron-", minimal), "granular"
		if minimal {
			kind = "atomic"
		}
		definitions := definition("argoproj.io", "v1alpha1", "WorkflowTemplate", "workflowtemplates") + strings.Replace(definition("argoproj.io", "v1alpha1", "CronWorkflow", "cronworkflows"),
			"type: object,", "type: object, properties: {spec: {type: object, x-kubernetes-preserve-unknown-fields: true, x-kubernetes-map-type: "+kind+"}},", 1)
		check(t, do(definitions, "kubectl", "apply", "--filename=-"))
		check(t, eventually(func() error { return release(namespace) }))
		const cron = "cronworkflow/self-scaling-train"
		check(t, do("", "kubectl", "patch", cron, "--namespace="+namespace, "--field-manager=argo", "--type=merge", `--patch={"spec":{"suspend":true}}`))
		err := release(namespace, "commonLabels.version=next")
		if minimal { // as docs/argo-workflows-and-s3.md says
			check(t, is(err != nil && strings.Contains(err.Error(), `conflict with "argo"`), true))
			check(t, do("", "helm4", "upgrade", "self-scaling", chart, "--namespace="+namespace, "--reuse-values", "--force-conflicts"))
			continue
		}
		check(t, errors.Join(err, is(must(run("", "kubectl", "get", cron, "--namespace="+namespace, "--output=jsonpath={.spec.suspend}")), "true")))
	}
}

// silentWebhook installs the chart's webhook for a namespace, at an address that accepts connections and never
// answers. The API server waits for it as for one behind a firewall.
func silentWebhook(t *testing.T, namespace string) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	manifests := must(run("", "helm", "template", "self-scaling", chart, "--namespace="+namespace, "--kube-version=1.33.0",
		"--set=watchNamespaces={"+namespace+"},mode=standalone", "--show-only=templates/floors-webhook.yaml"))
	authority := base64.StdEncoding.EncodeToString(must(os.ReadFile(folder + "/apiserver.crt")))
	manifests = regexp.MustCompile(`service: \{.*\}`).ReplaceAllString(manifests, "{url: 'https://"+l.Addr().String()+"', caBundle: "+authority+"}")
	check(t, do(manifests, "kubectl", "apply", "--server-side", "--filename=-"))
	t.Cleanup(func() {
		check(t, errors.Join(do(manifests, "kubectl", "delete", "--filename=-"), l.Close()))
	})
}

func probe(t *testing.T, namespace string) error {
	own := *client
	own.Installation = namespace
	return admission.Probe(t.Context(), &own, namespace)
}

func TestADryRunProvesAdmission(t *testing.T) {
	for _, way := range ways {
		for _, keda := range []bool{false, true} {
			m := orders.Manifest{Namespace: way, Name: "a-probe", KEDA: keda, Min: 2, Max: 40, Target: 60}
			check(t, apply(m, "tool"))
			version := live(m).Object.GetResourceVersion()
			if err := probe(t, way); (err != nil) != (way == "none") || err != nil && !errors.Is(err, admission.ErrBypassed) {
				t.Errorf("%s, %s: the probe ends with %v", way, m.Resource().Resource, err)
			}
			check(t, is(live(m).Object.GetResourceVersion(), version))
			remove(m)
		}
	}
}

// The API server tells in its metrics how often it has called a webhook in vain.
func TestOnlyTheFirstWritesWaitForASilentWebhook(t *testing.T) {
	const namespace = "silent"
	check(t, do("", "kubectl", "create", "namespace", namespace))
	check(t, is(probe(t, namespace), admission.ErrNoAutoscaler))
	silentWebhook(t, namespace)
	var all []orders.Manifest
	for i := range 100 {
		all = append(all, orders.Manifest{Namespace: namespace, Name: fmt.Sprint("s", i), Min: 2, Max: 40, Target: 60})
		defer remove(all[i])
		check(t, apply(all[i], "tool"))
	}
	check(t, eventually(func() error {
		return is(strings.Contains(fmt.Sprint(probe(t, namespace)), "has waited for the webhook in vain"), true)
	}))
	failedCalls := func() int {
		count := regexp.MustCompile(`(?m)^apiserver_admission_webhook_fail_open_count\{name="floors.self-scaling.github.io".* (\d+)$`)
		return must(strconv.Atoi(count.FindStringSubmatch(must(run("", "kubectl", "get", "--raw=/metrics")))[1]))
	}
	write := func(floor int32, now time.Time) int {
		var components []*cluster.Component
		var decisions []*schemas.Decision
		for _, m := range all {
			target := &framework.Target{Name: m.Name, Scalable: true}
			components = append(components, &cluster.Component{ID: m.Component(), Replicas: 1, Target: target, Owner: cluster.Owner{User: live(m)}})
			decisions = append(decisions, m.Decision(floor, now))
		}
		before := failedCalls()
		written, err := bind.NewKeeper(client).Write(t.Context(), now, components, decisions, orders.Keep)
		check(t, errors.Join(err, is(len(written.Applied), len(all))))
		return failedCalls() - before
	}
	if n := write(12, time.Now()); n > 32 {
		t.Errorf("%d writes of 100 new floors have waited for the webhook, want at most the first 32", n)
	}
	if n := write(12, time.Now().Add(time.Minute)); n > 0 {
		t.Errorf("%d renewals have waited for the webhook", n)
	}
	all[99].Max = 30
	check(t, apply(all[99], "tool")) // no claim of self-scaling is left
}
