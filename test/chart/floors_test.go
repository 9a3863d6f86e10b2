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
