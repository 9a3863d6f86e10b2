package chart_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const severalClusters = `metrics: {clusterLabel: k8s_cluster, prometheusRule: {enabled: true}, dashboard: {enabled: true}}`

var (
	aggregation = regexp.MustCompile(`\b(?:sum|min|max|avg|count|group|topk|bottomk|quantile)\b(?: by \((\w+))?`)
	ourSelector = regexp.MustCompile(`selfscaling_\w+(\{k8s_cluster="\$cluster",)?`)
)

func TestNoAlertAddsUpClusters(t *testing.T) {
	var rules struct {
		Spec struct {
			Groups []struct {
				Rules []struct{ Alert, Expr string }
			}
		}
	}
	convert(t, find(t, mustRender(t, severalClusters), "PrometheusRule", "self-scaling"), &rules)
	sums := 0
	for _, rule := range rules.Spec.Groups[0].Rules {
		for _, m := range aggregation.FindAllStringSubmatch(rule.Expr, -1) {
			sums++
			if m[1] != "k8s_cluster" {
				t.Errorf("%s adds up all clusters in %s", rule.Alert, rule.Expr)
			}
		}
		if rule.Alert == "SelfScalingControllerStalled" && !strings.Contains(rule.Expr, "max_over_time(") {
			t.Errorf("a cluster whose series have ended is forgotten by %s", rule.Expr)
		}
	}
	if sums < 15 {
		t.Errorf("only %d aggregations were checked", sums)
	}
}

func TestTheDashboardShowsOneCluster(t *testing.T) {
	text, _, err := unstructured.NestedString(find(t, mustRender(t, severalClusters), "ConfigMap", "self-scaling-dashboard").Object, "data", "self-scaling.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Templating struct {
			List []struct{ Name, Query string }
		}
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal([]byte(text), &dashboard); err != nil {
		t.Fatal(err)
	}
	if v := dashboard.Templating.List[1]; v.Name != "cluster" || v.Query != "label_values(selfscaling_components, k8s_cluster)" {
		t.Errorf("the second variable is %+v, want the cluster", v)
	}
	selectors := 0
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			for _, m := range ourSelector.FindAllStringSubmatch(target.Expr, -1) {
				selectors++
				if m[1] == "" {
					t.Errorf("%s shows all clusters", target.Expr)
				}
			}
		}
	}
	if selectors < 25 {
		t.Errorf("only %d selectors were checked", selectors)
	}
}
