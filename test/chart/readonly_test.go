package chart_test

import (
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
)

// The hooks of an uninstall are among the objects.
func TestAReadOnlyInstallationMayChangeNoAutoscalerAndNoWorkload(t *testing.T) {
	for _, values := range []string{"engine: argo", "engine: jobs", "mode: standalone", "watchNamespaces: [shop]", "controller: {enabled: false}, prometheus: {url: 'http://p:9090'}"} {
		for _, o := range mustRender(t, "{readOnly: true, "+values+"}") {
			if strings.HasPrefix(o.GetAPIVersion(), "admissionregistration.k8s.io/") {
				t.Errorf("%s: %s is installed", values, id(o))
			}
			if o.GetKind() != "Role" && o.GetKind() != "ClusterRole" {
				continue
			}
			for _, rule := range decode[rbacv1.Role](t, o).Rules {
				writes := slices.ContainsFunc(rule.Verbs, func(verb string) bool { return !slices.Contains([]string{"get", "list", "watch"}, verb) })
				scales := slices.ContainsFunc(rule.APIGroups, func(group string) bool {
					return slices.Contains([]string{"autoscaling", "keda.sh", "autoscaling.k8s.io", "apps", "admissionregistration.k8s.io"}, group)
				})
				if writes && (scales || slices.Contains(rule.Resources, "rollouts")) {
					t.Errorf("%s: %s allows %v on %v", values, id(o), rule.Verbs, rule.Resources)
				}
			}
		}
	}
}
