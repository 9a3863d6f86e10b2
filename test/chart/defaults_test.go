package chart_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestEachProgramThatResolvesSettingsGetsTheDefaults(t *testing.T) {
	const entries = "\ndefaults: [{mode: Auto, load: 'a{{$(B)', loadPerPod: '2'}]"
	for values, programs := range map[string][]string{
		"engine: argo":     {"controller", "api", "collector", "inference"},
		"engine: jobs":     {"controller", "api", "collector", "inference"},
		"mode: standalone": {"standalone"},
	} {
		text := func(values string) string {
			data, err := json.Marshal(mustRender(t, values))
			if err != nil {
				t.Fatal(err)
			}
			return string(data)
		}
		with := text(values + entries)
		if n := strings.Count(with, "-defaults="); n < len(programs) {
			t.Errorf("%s: %d programs get the defaults, want %v", values, n, programs)
		}
		if strings.Contains(with, "a{{") || strings.Contains(with, "$(B)") {
			t.Errorf("%s: Argo or Kubernetes would expand a part of the defaults", values)
		}
		if strings.Contains(text(values), "-defaults=") {
			t.Errorf("%s: there is a flag without any defaults", values)
		}
	}
}

func TestHelmRefusesABadEntryOfTheDefaults(t *testing.T) {
	for entry, want := range map[string]string{
		"{mod: Auto}":                      "mod",
		"{mode: auto}":                     "mode",
		"{namespaces: []}":                 "namespaces",
		"{namespaces: [bank]}":             "defaults[1]: the namespace bank is not watched",
		"{promoteAfter: 12h}":              "promoteAfter",
		"{promoteAfter: 7d, mode: Auto}":   "defaults[1]: promoteAfter begins in mode Shadow",
		"{maxAddedCores: -1}":              "maxAddedCores",
		"{hold: 25h}":                      "defaults[1]: hold must be from 0s to 24h",
		"{minReplicas: 5, maxReplicas: 2}": "defaults[1]: minReplicas must not be above maxReplicas",
		"{announced: [{name: sale}]}":      "must have either minReplicas or times",
		"{selector: {matchExpressions: [{key: a, operator: In}]}}": "must have values with In and NotIn",
	} {
		_, _, err := render(t, "watchNamespaces: [shop]\ndefaults: [{budget: 30}, "+entry+"]")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", entry, err, want)
		}
	}
}

func TestAnEntryOfTheDefaultsTakesEverySetting(t *testing.T) {
	data, err := os.ReadFile("../../charts/self-scaling/values.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct {
		Properties struct {
			Defaults struct {
				Items struct{ Properties map[string]any }
			}
		}
	}
	if err := json.Unmarshal(data, &schema); err != nil {
		t.Fatal(err)
	}
	for _, s := range schemas.AllSettings() {
		if schema.Properties.Defaults.Items.Properties[s.Name] == nil {
			t.Errorf("defaults in values.schema.json lacks the setting %s", s.Name)
		}
	}
}
