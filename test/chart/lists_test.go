package chart_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const generated = "<!-- Generated: go -C test/chart test -run TheListOf -args -rewrite -->\n"

func source(t *testing.T, pattern string) string {
	t.Helper()
	names, err := filepath.Glob("../../" + pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("there is no %s (%v)", pattern, err)
	}
	var all strings.Builder
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

func TestTheListOfMetrics(t *testing.T) {
	parts := regexp.MustCompile(`fqName: "(\w+)", help: "(.*?)", .*constLabels: {(\w*).*variableLabels: {(.*?)}`)
	var rows []string
	for d := range descriptions(t) {
		m := parts.FindStringSubmatch(d.String())
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", m[1], strings.ReplaceAll(strings.Trim(m[3]+","+m[4], ","), ",", ", "), m[2]))
	}
	slices.Sort(rows)
	hold(t, "../../docs/reference/metrics.md", generated+`# Metrics

The controller and the API, or the standalone pod, serve these on port 9090, beside their version and the metrics of Go.

| metric | labels | meaning |
|---|---|---|
`+strings.Join(slices.Compact(rows), ""))
}

// Each reason has words on the page, and the manual has the same.
func TestTheListOfReasons(t *testing.T) {
	words := source(t, "api/web/page/words.js")
	var rows []string
	for _, reason := range regexp.MustCompile(`(?m)^\t\w+ +Reason = "(\w+)"`).FindAllStringSubmatch(source(t, "schemas/*.go"), -1) {
		m := regexp.MustCompile(`(?m)^  ` + reason[1] + `: {title: '(.*?)', .* text: '(.*)'},$`).FindStringSubmatch(words)
		if m == nil {
			t.Fatalf("words.js does not explain the reason %s", reason[1])
		}
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", reason[1], m[1], strings.ReplaceAll(m[2], `\'`, "'")))
	}
	slices.Sort(rows)
	hold(t, "../../docs/reference/reasons.md", generated+`# Reasons

Each decision about a workload's [floor](../how-it-works.md) has one of these reasons. The status of its ScalingPolicy, the command line and the metric
`+"`selfscaling_decisions_total`"+` show the reason, and the web UI shows the label beside it.
[Troubleshooting](../troubleshooting.md) has more remedies, and [Rules and limits](rules.md#safety-checks) explains the safety checks.

| reason | label in the web UI | meaning |
|---|---|---|
`+strings.Join(rows, ""))
}
