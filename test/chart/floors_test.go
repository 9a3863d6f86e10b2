package chart_test

import (
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chartutil"
)

// test/gitops tries what these objects do, and a cluster that serves MutatingAdmissionPolicies.
func TestWhatKeepsFloors(t *testing.T) {
	const webhook, policy = "MutatingWebhookConfiguration", "MutatingAdmissionPolicy MutatingAdmissionPolicyBinding"
	for _, tt := range []struct{ version, values, want string }{
		{"v1.30.0", ``, webhook},
		{"v1.30.0", `{mode: standalone}`, webhook},
		{"v1.29.0", ``, ""},
		{"v1.29.0", `{admissionPolicy: {keepFloors: webhook}}`, webhook},
		{"v1.34.0", `{admissionPolicy: {enabled: false}}`, ""},
		{"v1.34.0", `{controller: {enabled: false}, prometheus: {url: "http://p"}}`, ""},
		{"v1.36.0", `{admissionPolicy: {keepFloors: policy}}`, policy},
	} {
		values, err := chartutil.ReadValues([]byte(tt.values))
		if err != nil {
			t.Fatal(err)
		}
		objects, _, err := renderOn(t, tt.version, release, namespace, values)
		var kinds []string
		for _, o := range objects {
			if strings.HasPrefix(o.GetKind(), "Mutating") {
				kinds = append(kinds, o.GetKind())
			}
		}
		if got := strings.Join(kinds, " "); err != nil || got != tt.want {
			t.Errorf("%s with %s has %q (%v), want %q", tt.version, tt.values, got, err, tt.want)
		}
	}
}

func TestTheChartSuitsManagedClusters(t *testing.T) {
	for _, mode := range []string{"cluster", "standalone"} {
		objects, _, err := renderOn(t, "v1.34.0", release, namespace, map[string]any{"mode": mode, "admissionPolicy": map[string]any{"webhookPort": 10250}})
		if err != nil {
			t.Fatal(err)
		}
		var all string
		for _, o := range objects {
			text, err := o.MarshalJSON()
			if err != nil {
				t.Fatal(err)
			}
			all += string(text)
			if o.GetKind() == "MutatingWebhookConfiguration" && o.GetAnnotations()["admissions.enforcer/disabled"] != "true" {
				t.Errorf("%s: the admissions enforcer of AKS would change the webhook", mode)
			}
			if o.GetKind() == "CronWorkflow" && strings.Contains(string(text), `"suspend"`) {
				t.Errorf("%s: Helm would own spec.suspend of %s", mode, o.GetName())
			}
		}
		if !strings.Contains(all, `"containerPort":10250`) || !strings.Contains(all, "-webhook-port=10250") || strings.Contains(all, "9443") {
			t.Errorf("%s: the pod and its program must both have the port 10250, and nothing the default", mode)
		}
	}
}
