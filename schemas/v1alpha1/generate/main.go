// Command generate writes scalingpolicies.yaml, the CustomResourceDefinition, from the
// skeleton beside this file and the table of settings, and scalingevents.yaml from its types.
package main

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"

	"github.com/self-scaling/self-scaling/schemas"
)

const file = "scalingpolicies.yaml"

//go:embed skeleton.yaml
var skeleton string

func main() {
	events, err := generateEvents()
	if err == nil {
		err = errors.Join(os.WriteFile(file, []byte(generate()), 0o644), os.WriteFile(eventFile, events, 0o644))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

// generate returns the definition: the skeleton with the schema of all settings in place of
// each line that says "settings".
func generate() string {
	var out strings.Builder
	out.WriteString("# Generated from skeleton.yaml and schemas.Settings. make generate writes it again.\n")
	for line := range strings.Lines(skeleton) {
		indent, found := strings.CutSuffix(line, "# settings\n")
		if !found {
			out.WriteString(line)
			continue
		}
		for _, s := range schemas.AllSettings() {
			for _, l := range property(&s) {
				out.WriteString(indent + l + "\n")
			}
		}
	}
	return out.String()
}

// property returns the schema of a setting, line by line.
func property(s *schemas.Setting) []string {
	lines := []string{s.Name + ":", fmt.Sprintf("  description: %q", s.Doc)}
	add := func(l ...string) { lines = append(lines, l...) }
	tags := func(names ...string) {
		for _, name := range names {
			if v, ok := s.Tag.Lookup(name); ok {
				add("  " + name + ": " + v)
			}
		}
	}
	switch s.Type {
	case reflect.TypeFor[*schemas.Mode]():
		// YAML reads an unquoted Off as false, which schemas.Mode takes for Off.
		add("  x-kubernetes-preserve-unknown-fields: true", `  enum: ["`+strings.ReplaceAll(s.Tag.Get("enum"), ",", `", "`)+`", false]`)
	case reflect.TypeFor[*int32]():
		add("  type: integer", "  format: int32")
		tags("minimum", "maximum")
	case reflect.TypeFor[*bool]():
		add("  type: boolean")
	case reflect.TypeFor[*schemas.Duration]():
		add("  type: string", `  pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`, "  maxLength: 32", "  x-kubernetes-validations:",
			`  - rule: "duration(self) >= duration('0s') && duration(self) <= duration('24h')"`, "    message: must be from 0s to 24h")
	case reflect.TypeFor[schemas.Announcements]():
		add(list(s.Type.Elem(), 50, "    required: [name]", "    x-kubernetes-validations:",
			`    - rule: "has(self.minReplicas) != has(self.times)"`, "      message: must have either minReplicas or times",
			`    - rule: "!has(self.date) || !has(self.days)"`, "      message: must not have both date and days")...)
	case reflect.TypeFor[schemas.IgnoredPeriods]():
		add(list(s.Type.Elem(), 20, "    required: [name, from, to]")...)
	default:
		add("  type: string")
		if values := s.Tag.Get("enum"); values != "" {
			add("  enum: [" + strings.ReplaceAll(values, ",", ", ") + "]")
		} else {
			tags("minLength", "maxLength", "pattern")
		}
	}
	return lines
}

// list returns the schema of a list of named items, without its own name. Rules are further lines for an item.
func list(item reflect.Type, most int, rules ...string) []string {
	lines := []string{"  type: array", fmt.Sprint("  maxItems: ", most), "  x-kubernetes-list-type: map", "  x-kubernetes-list-map-keys: [name]", "  items:", "    type: object"}
	lines = append(append(lines, rules...), "    properties:")
	for _, f := range reflect.VisibleFields(item) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		lines = append(lines, "      "+name+":", fmt.Sprintf("        description: %q", f.Tag.Get("doc")))
		switch f.Type.Kind() {
		case reflect.Int32:
			lines = append(lines, "        type: integer", "        format: int32")
		case reflect.Slice:
			lines = append(lines, "        type: array", "        minItems: 1", "        maxItems: 7", "        x-kubernetes-list-type: set", "        items: {type: string, enum: ["+f.Tag.Get("enum")+"]}")
		default:
			lines = append(lines, "        type: string")
		}
		for _, tag := range []string{"minimum", "maximum", "minLength", "maxLength", "pattern"} {
			if v, ok := f.Tag.Lookup(tag); ok {
				lines = append(lines, "        "+tag+": "+v)
			}
		}
	}
	return lines
}
