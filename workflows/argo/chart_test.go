package argo_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"text/template"

	wfv1 "github.com/argoproj/argo-workflows/v3/pkg/apis/workflow/v1alpha1"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/workflows"
)

// workflowTemplates renders the chart's template for pipelines that the chart does not have.
// The functions are those of Helm's that the template calls. What belongs to the installation
// (images, resources, credentials) is left out.
func workflowTemplates(t *testing.T, pipelines []workflows.Pipeline) []*wfv1.WorkflowTemplate {
	t.Helper()
	const file = "../../charts/self-scaling/templates/workflows.yaml"
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	encode := func(v any) string {
		data, err := yaml.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSuffix(string(data), "\n")
	}
	decode := func(text string, v any) {
		if err := yaml.Unmarshal([]byte(text), v); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
	}
	tmpl := template.New(file)
	tmpl.Funcs(template.FuncMap{
		"fromYaml":      func(text string) (v map[string]any) { decode(cmp.Or(text, "{}"), &v); return v },
		"fromYamlArray": func(text string) (v []any) { decode(text, &v); return v },
		"toYaml":        encode,
		"quote":         func(v any) string { return fmt.Sprintf("%q", v) },
		"nindent": func(n int, text string) string {
			indent := "\n" + strings.Repeat(" ", n)
			return indent + strings.ReplaceAll(text, "\n", indent)
		},
		"int64":  number,
		"sub":    func(a, b any) int64 { return number(a) - number(b) },
		"list":   func(items ...any) []any { return items },
		"has":    func(item any, items []any) bool { return slices.Contains(items, item) },
		"append": func(items []any, item any) []any { return append(slices.Clip(items), item) },
		"join": func(separator string, items []any) string {
			var texts []string
			for _, item := range items {
				texts = append(texts, item.(string))
			}
			return strings.Join(texts, separator)
		},
		"sortAlpha": func(items []any) []any {
			return slices.SortedFunc(slices.Values(items), func(a, b any) int { return strings.Compare(a.(string), b.(string)) })
		},
		"dict": func(pairs ...any) map[string]any {
			dict := map[string]any{}
			for pair := range slices.Chunk(pairs, 2) {
				dict[pair[0].(string)] = pair[1]
			}
			return dict
		},
		"set": func(dict map[string]any, key string, value any) map[string]any { dict[key] = value; return dict },
		"include": func(name string, v any) (string, error) {
			switch name {
			case "self-scaling.argo":
				return "true", nil
			case "self-scaling.fullname":
				return "self-scaling", nil
			case "self-scaling.metadata": // of root, component, name, labels
				return encode(map[string]any{"name": v.([]any)[2], "labels": v.([]any)[3]}), nil
			}
			var text strings.Builder
			if tmpl.Lookup(name) == nil {
				return "", nil
			}
			err := tmpl.ExecuteTemplate(&text, name, v)
			return text.String(), err
		},
	})
	if _, err := tmpl.Parse(string(data)); err != nil {
		t.Fatal(err)
	}
	settings := map[string]any{}
	for _, p := range pipelines {
		for i := range p.Steps {
			settings[p.Steps[i].JobName()] = map[string]any{}
		}
	}
	none := map[string]any{}
	settings["image"], settings["schedules"], settings["controller"] = none, none, none
	settings["workflows"] = map[string]any{"deadlines": none, "ttl": none, "report": none}
	var text strings.Builder
	if err := tmpl.Execute(&text, map[string]any{"Files": files{"files/pipelines.yaml": encode(pipelines)}, "Values": settings, "Release": none}); err != nil {
		t.Fatal(err)
	}
	var out []*wfv1.WorkflowTemplate
	for _, doc := range strings.Split(text.String(), "\n---\n")[1:] {
		var w wfv1.WorkflowTemplate
		if err := yaml.UnmarshalStrict([]byte(doc), &w); err != nil {
			t.Fatalf("%v in\n%s", err, doc)
		}
		out = append(out, &w)
	}
	return out
}

// number converts what YAML and templates have for numbers.
func number(v any) int64 {
	switch v := v.(type) {
	case int:
		return int64(v)
	case float64:
		return int64(v)
	}
	return 0
}

// files stands for the files of a chart.
type files map[string]string

func (f files) Get(name string) string { return f[name] }
