package defaults_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/internal/defaults"
	"github.com/self-scaling/self-scaling/schemas"
)

func parse(t *testing.T, text string) defaults.List {
	t.Helper()
	list, err := defaults.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestABadEntryIsNamedWithItsCause(t *testing.T) {
	for text, want := range map[string]string{
		"{mode: Auto}":                       "defaults must be a list",
		"[":                                  "defaults must be JSON or YAML",
		"[{promoteAfter: 12h}]":              "promoteAfter must be whole days from 1d to 28d",
		"[{promoteAfter: 7d, mode: Auto}]":   "promoteAfter begins in mode Shadow",
		"[{maxAddedCores: -1}]":              "maxAddedCores must be from 0 to",
		"[null]":                             "defaults[0]: an entry must be a map",
		"[{}, {mod: Auto}]":                  `defaults[1]: json: unknown field "mod"`,
		"[{name: web, mode: auto}]":          "defaults[0] (web): mode: must be Off, Shadow or Auto",
		"[{namespaces: []}]":                 "namespaces must not be empty",
		"[{namespaces: ['team-*']}]":         "without wildcards",
		"[{minReplicas: 5, maxReplicas: 2}]": "minReplicas must not be above maxReplicas",
		"[{selector: {matchExpressions: [{key: a, operator: In}]}}]": "defaults[0]: selector:",
	} {
		list, err := defaults.Parse(text)
		if err == nil {
			last := list[len(list)-1]
			err = fmt.Errorf("%s: %w", last.Source(), last.Err())
		}
		if schemas.CodeOf(err) != schemas.CodeInvalidConfig || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", text, err, want)
		}
	}
}

func TestTheChartsEscapesAreRead(t *testing.T) {
	e := parse(t, `[{"load":"x\u007b\u007b\u0024(A)","mode":false}]`)[0]
	if *e.Load != "x{{$(A)" || *e.Mode != schemas.Off {
		t.Errorf("the load is %q and the mode %s", *e.Load, *e.Mode)
	}
}

func TestTheFirstEntryWithASettingCounts(t *testing.T) {
	list := parse(t, "[{namespaces: [bank], mode: Shadow}, {name: web, selector: {matchLabels: {tier: web}}, mode: Auto, budget: 30}, {budget: 10}]")
	for _, tt := range []struct{ namespace, tier, mode, budget string }{
		{"bank", "web", "defaults[0]", "defaults[1] (web)"},
		{"shop", "web", "defaults[1] (web)", "defaults[1] (web)"},
		{"shop", "db", "", "defaults[2]"},
	} {
		var m defaults.Merged
		m.AddEntries(list.In(tt.namespace).Matching(map[string]string{"tier": tt.tier}))
		if m.Sources["mode"] != tt.mode || m.Sources["budget"] != tt.budget {
			t.Errorf("%+v: the sources are %v", tt, m.Sources)
		}
	}
}

func TestTheDigestChangesOnlyWithTheEntries(t *testing.T) {
	digest := func(text string) string { return parse(t, text).In("shop").Digest() }
	if digest("") != "" || digest("[{budget: 10}]") == digest("[{budget: 20}]") || digest("[{budget: 10}]") != digest("[{namespaces: [bank]}, {budget: 10}]") {
		t.Error("the digest must be empty without entries, and depend on exactly those of the namespace")
	}
}

func TestAnInvalidEntryKeepsOnlyWhatIsCertain(t *testing.T) {
	const lunch, typo = `{name: lunch, start: "13:00", end: "14:00", minReplicas: 5}`, `{name: typo, minReplicas: 5, timeZone: Europe/Madird}`
	for _, tt := range []struct {
		entry             string
		elsewhere, budget bool // whether it reaches another namespace, and has its budget
		announced         int
	}{
		{"{namespaces: [shop], mode: Auto, budget: 30, announced: [" + lunch + "," + typo + "]}", false, true, 1},
		{"{namespaces: [shop], mode: shadow, budget: 30, hold: 99h}", false, true, 0},
		{"{namespaces: [shop], budget: 30, minReplicas: 5, maxReplicas: 2}", false, false, 0},
		{"{namespaces: [shop], budget: 30, selectr: {}}", false, false, 0},
		{"{namespace: shop, budget: 30}", true, false, 0},
		{"{namespaces: ['shop-*'], budget: 30}", true, false, 0},
		{"7", true, false, 0},
	} {
		list := parse(t, "["+tt.entry+", {mode: Auto}]")
		e := list.In("shop").Matching(nil).ForMode()
		if e.Err() == nil || *e.Mode != schemas.Shadow || (e.Budget != nil) != tt.budget || len(e.Announced) != tt.announced || (list.In("bank").ForMode() == e) != tt.elsewhere {
			t.Errorf("%s: the entry for the mode is %+v, want %+v", tt.entry, e, tt)
		}
	}
}

func TestAnEntryThatSelectsNothingGetsAWarning(t *testing.T) {
	workloads := []defaults.Workload{{Namespace: "shop", Labels: map[string]string{"tier": "web"}}, {Namespace: "unlabelled"}}
	for entry, want := range map[string]string{
		"{namespaces: [shop], selector: {matchLabels: {tier: web}}}":      "",
		"{namespaces: [unlabelled], selector: {matchLabels: {tier: db}}}": "",
		"{namespaces: [refused]}":                                         "",
		"{name: careful, namespaces: [shop, paymets]}":                    "defaults[0] (careful) selects no workload in the namespace paymets",
		"{namespaces: [shop], selector: {matchLabels: {tier: db}}}":       "defaults[0] selects no workload;",
		"{budget: 0}": "defaults[0] is invalid",
	} {
		got := strings.Join(parse(t, "["+entry+"]").Warnings(workloads, map[string]error{"refused": errors.New("forbidden")}), "")
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: the warning is %q, want %q", entry, got, want)
		}
	}
}
