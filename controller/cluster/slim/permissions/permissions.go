// Package permissions compares the permissions of an account with those that it needs,
// and the resources that it needs with those that the cluster has. A test of the chart
// calls it, because an administrator may have written the Roles.
package permissions

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/schemas"
)

// Grant has the intended permissions of an account in one namespace or, if that is
// empty, in all of them.
type Grant struct {
	Namespace string
	Rules     []rbacv1.PolicyRule
}

// Parse reads a grant as NAMESPACE=RULES. RULES are the rules of a Role, in JSON. It
// returns schemas.CodeInvalidConfig if s is not valid.
func Parse(s string) (Grant, error) {
	namespace, rules, ok := strings.Cut(s, "=")
	g := Grant{Namespace: namespace}
	if !ok {
		return g, schemas.Errorf(schemas.CodeInvalidConfig, "grant must be a namespace, '=' and the rules of a Role as JSON, but is %q", s)
	}
	d := json.NewDecoder(strings.NewReader(rules))
	d.DisallowUnknownFields()
	if err := d.Decode(&g.Rules); err != nil {
		return g, schemas.Errorf(schemas.CodeInvalidConfig, "grant in namespace %q: rules of a Role: %w", namespace, err)
	}
	return g, nil
}

// optional has resources that a cluster may lack. Self-scaling uses them if they exist.
var optional = map[string]bool{
	"keda.sh/scaledobjects":                     true,
	"autoscaling.k8s.io/verticalpodautoscalers": true,
	"argoproj.io/rollouts":                      true,
}

// Report is the result of a comparison.
type Report struct {
	// Checked is the number of checked permissions.
	Checked int
	// Denied describes the permissions that the account lacks, sorted.
	Denied []string
	// Absent has the resources that the API server lacks, except optional ones, as
	// group/resource, sorted.
	Absent []string
}

// Check asks the API server about every permission of the grants, for the account of
// the client. It returns schemas.CodeUnavailable if the server does not answer.
func Check(ctx context.Context, client slim.API, grants []Grant) (Report, error) {
	var r Report
	served, err := resources(ctx, client, grants)
	if err != nil {
		return r, err
	}
	seen := map[authorizationv1.ResourceAttributes]bool{}
	absent := map[string]bool{}
	for _, g := range grants {
		for _, rule := range g.Rules {
			for _, a := range attributes(g.Namespace, rule) {
				if seen[a] {
					continue
				}
				seen[a] = true
				if name := a.Group + "/" + a.Resource; !served[name+slash(a.Subresource)] && !optional[name] {
					absent[name+slash(a.Subresource)] = true
				}
				allowed, err := client.May(ctx, a)
				if err != nil {
					return r, cluster.Error("ask for the right to "+words(a), err)
				}
				if r.Checked++; !allowed {
					r.Denied = append(r.Denied, words(a))
				}
			}
		}
	}
	for name := range absent {
		r.Absent = append(r.Absent, strings.TrimPrefix(name, "/"))
	}
	slices.Sort(r.Denied)
	slices.Sort(r.Absent)
	return r, nil
}

// attributes returns the single permissions of a rule.
func attributes(namespace string, rule rbacv1.PolicyRule) []authorizationv1.ResourceAttributes {
	names := rule.ResourceNames
	if len(names) == 0 {
		names = []string{""}
	}
	var out []authorizationv1.ResourceAttributes
	for _, group := range rule.APIGroups {
		for _, resource := range rule.Resources {
			resource, sub, _ := strings.Cut(resource, "/")
			for _, verb := range rule.Verbs {
				for _, name := range names {
					out = append(out, authorizationv1.ResourceAttributes{
						Namespace: namespace, Verb: verb, Group: group, Resource: resource, Subresource: sub, Name: name,
					})
				}
			}
		}
	}
	return out
}

// words describes a permission.
func words(a authorizationv1.ResourceAttributes) string {
	s := a.Verb + " " + a.Resource
	if a.Group != "" {
		s += "." + a.Group
	}
	s += slash(a.Subresource)
	if a.Name != "" {
		s += " " + a.Name
	}
	if a.Namespace == "" {
		return s + " in all namespaces"
	}
	return s + " in namespace " + a.Namespace
}

func slash(sub string) string {
	if sub == "" {
		return ""
	}
	return "/" + sub
}

// resources returns the resources of the API server in the groups of the grants, in any
// version, as group/resource or group/resource/subresource. A group whose own server
// does not answer has none.
func resources(ctx context.Context, client slim.API, grants []Grant) (map[string]bool, error) {
	groups, err := client.Groups(ctx)
	if err != nil {
		return nil, cluster.Error("list API groups", err)
	}
	named := map[string]bool{}
	for _, g := range grants {
		for _, rule := range g.Rules {
			for _, group := range rule.APIGroups {
				named[group] = true
			}
		}
	}
	served := map[string]bool{}
	for _, g := range groups.Groups {
		if !named[g.Name] {
			continue
		}
		for _, v := range g.Versions {
			list, err := client.Resources(ctx, v.GroupVersion)
			if err != nil {
				continue
			}
			for _, r := range list {
				served[g.Name+"/"+r.Name] = true
			}
		}
	}
	return served, nil
}
