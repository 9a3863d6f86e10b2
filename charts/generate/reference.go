package main

import (
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// parse returns the top mapping of a YAML document, with its comments and in its order.
func parse(data []byte) (*yaml.Node, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil {
		return nil, err
	}
	return document.Content[0], nil
}

// at returns the value under a path of keys, or nil.
func at(n *yaml.Node, path ...string) *yaml.Node {
	for _, key := range path {
		var value *yaml.Node
		for i := 0; n != nil && i+1 < len(n.Content) && n.Kind == yaml.MappingNode; i += 2 {
			if n.Content[i].Value == key {
				value = n.Content[i+1]
			}
		}
		n = value
	}
	return n
}

// valuesPage returns the page about the values of the chart. Its words are the comments of
// values.yaml.
func valuesPage(file string) ([]byte, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	values, err := parse(data)
	if err != nil {
		return nil, err
	}
	var general, sections strings.Builder
	for i := 0; i < len(values.Content); i += 2 {
		key, value := values.Content[i], values.Content[i+1]
		if isLeaf(value) {
			valueRows(&general, "", key, value)
			continue
		}
		fmt.Fprintf(&sections, "\n## %s\n\n", key.Value)
		if text := comment(key); text != "" {
			sections.WriteString(text + "\n\n")
		}
		sections.WriteString(valuesHead)
		for j := 0; j < len(value.Content); j += 2 {
			valueRows(&sections, key.Value+".", value.Content[j], value.Content[j+1])
		}
	}
	return []byte(`# Values of the chart

This page is generated from ` + "`charts/self-scaling/values.yaml`" + `. Helm refuses a value that is not on it.

` + valuesHead + general.String() + sections.String()), nil
}

const valuesHead = "| value | default | meaning |\n|---|---|---|\n"

// isLeaf reports whether a value stands in one line of the file.
func isLeaf(value *yaml.Node) bool {
	return value.Kind != yaml.MappingNode || value.Style&yaml.FlowStyle != 0
}

func valueRows(b *strings.Builder, prefix string, key, value *yaml.Node) {
	name := prefix + key.Value
	if isLeaf(value) {
		fmt.Fprintf(b, "| `%s` | %s | %s |\n", name, code(value), cell(comment(key)))
		return
	}
	if text := comment(key); text != "" {
		fmt.Fprintf(b, "| `%s` | | %s |\n", name, cell(text))
	}
	for i := 0; i < len(value.Content); i += 2 {
		valueRows(b, name+".", value.Content[i], value.Content[i+1])
	}
}

// comment returns the comment above a key as text.
func comment(key *yaml.Node) string {
	var lines []string
	for _, line := range strings.Split(key.HeadComment, "\n") {
		line = strings.TrimSpace(strings.TrimPrefix(line, "#"))
		lines = append(lines, strings.TrimSpace(strings.TrimPrefix(line, "--")))
	}
	return strings.TrimSpace(strings.Join(lines, " "))
}

// code returns a value as code, or nothing if it is empty.
func code(value *yaml.Node) string {
	short := *value
	short.Style |= yaml.FlowStyle
	data, err := yaml.Marshal(&short)
	text := strings.TrimSpace(string(data))
	if err != nil || text == `""` || text == "" {
		return ""
	}
	return "`" + cell(text) + "`"
}

func cell(text string) string { return strings.ReplaceAll(text, "|", "\\|") }

// policyPage returns the page about the settings of a ScalingPolicy. Its words are those of the
// CustomResourceDefinition.
func policyPage() ([]byte, error) {
	definition, err := parse(v1alpha1.CRD)
	if err != nil {
		return nil, err
	}
	versions := at(definition, "spec", "versions")
	spec := at(versions.Content[0], "schema", "openAPIV3Schema", "properties", "spec")
	var b strings.Builder
	b.WriteString(`# ScalingPolicy

This page is generated from the CustomResourceDefinition. ` + "`kubectl explain scalingpolicy.spec`" + ` shows the same.

A ScalingPolicy holds the settings of one group of workloads, which spec.service names. self-scaling creates one for each group that it finds.
The *floor* is the minReplicas that self-scaling sets on a workload's autoscaler.

` + "```yaml" + `
apiVersion: self-scaling.github.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: shop
spec:
  service: shop
  mode: Auto
  maxReplicas: 40
  components:
  - name: cart
    protection: strict
` + "```" + `

The settings beside ` + "`service`" + ` apply to all workloads of the group. An entry of ` + "`components`" + ` overrides them for one workload.

`)
	settings := at(spec, "properties")
	fields(&b, settings)
	b.WriteString("\n## announced\n\nAn entry has these fields:\n\n")
	fields(&b, at(settings, "announced", "items", "properties"))
	b.WriteString("\n## ignored\n\nAn entry has these fields:\n\n")
	fields(&b, at(settings, "ignored", "items", "properties"))
	b.WriteString("\n## components\n\nAn entry has these fields, and all settings above:\n\n")
	fields(&b, unlike(at(settings, "components", "items", "properties"), settings))
	return []byte(b.String()), nil
}

// unlike returns the fields that are not in another mapping.
func unlike(fields, other *yaml.Node) *yaml.Node {
	out := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; fields != nil && i < len(fields.Content); i += 2 {
		if at(other, fields.Content[i].Value) == nil {
			out.Content = append(out.Content, fields.Content[i], fields.Content[i+1])
		}
	}
	return out
}

// fields writes the table of the fields of a schema.
func fields(b *strings.Builder, properties *yaml.Node) {
	b.WriteString("| field | type | meaning |\n|---|---|---|\n")
	for i := 0; i < len(properties.Content); i += 2 {
		name, schema := properties.Content[i].Value, properties.Content[i+1]
		text := ""
		if d := at(schema, "description"); d != nil {
			text = d.Value
		}
		fmt.Fprintf(b, "| `%s` | %s | %s |\n", name, kind(schema), cell(text))
	}
}

// kind returns what the value of a field may be.
func kind(schema *yaml.Node) string {
	if values := at(schema, "enum"); values != nil {
		var names []string
		for _, v := range values.Content {
			if v.Tag == "!!str" {
				names = append(names, "`"+v.Value+"`")
			}
		}
		return strings.Join(names, ", ")
	}
	what := ""
	if t := at(schema, "type"); t != nil {
		what = t.Value
	}
	switch low, high := at(schema, "minimum"), at(schema, "maximum"); {
	case low != nil && high != nil:
		what += ", " + low.Value + " to " + high.Value
	case what == "array":
		what = "list"
	}
	return what
}
