//go:build compat

package compat

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"
)

// schema is the part of a JSON schema that says what is accepted.
type schema struct {
	Ref                 string             `json:"$ref"`
	Defs                map[string]*schema `json:"$defs"`
	Definitions         map[string]*schema
	Type                any
	Enum                []any
	Required            []string
	Properties          map[string]*schema
	Items               *schema
	Minimum, Maximum    *float64
	AllOf, AnyOf, OneOf []*schema
}

// walk visits a schema and all below it.
func (s *schema) walk(root *schema, path string, visit func(string, *schema)) {
	if s == nil {
		return
	}
	visit(path, s)
	if s.Ref != "" {
		root.Defs[filepath.Base(s.Ref)].walk(root, path, visit)
		root.Definitions[filepath.Base(s.Ref)].walk(root, path, visit)
	}
	for name, p := range s.Properties {
		p.walk(root, path+"."+name, visit)
	}
	s.Items.walk(root, path+"[]", visit)
	for _, others := range [][]*schema{s.AllOf, s.AnyOf, s.OneOf} {
		for _, o := range others {
			o.walk(root, path, visit)
		}
	}
}

func (f facts) addSchema(path string, s *schema) {
	f[path] = anything
	if s.Type != nil {
		for kind := range strings.FieldsSeq(strings.Trim(fmt.Sprint(s.Type), "[]")) {
			f[path+" as "+kind] = anything
		}
	}
	if s.Type == "integer" {
		f[path+" minimum"] = fmt.Sprint(atLeast, ptr.Deref(s.Minimum, math.Inf(-1)))
		f[path+" maximum"] = fmt.Sprint(atMost, ptr.Deref(s.Maximum, math.Inf(1)))
	}
	for _, v := range s.Enum {
		f[fmt.Sprintf("%s = %v", path, v)] = anything
	}
}

func chartFile(name string) []byte {
	return must(os.ReadFile(filepath.Join(*source, "charts/self-scaling", name)))
}

// addDefinition adds the names, fields and columns of a CRD.
func (f facts) addDefinition(t *testing.T, kind string, text []byte) {
	var definition struct {
		Spec struct {
			Names    struct{ ShortNames []string }
			Versions []struct {
				Name                     string
				Schema                   struct{ OpenAPIV3Schema schema }
				AdditionalPrinterColumns []struct{ Name string }
			}
		}
	}
	check(t, yaml.Unmarshal(text, &definition))
	for _, name := range definition.Spec.Names.ShortNames {
		f[kind+" short name "+name] = anything
	}
	for _, v := range definition.Spec.Versions {
		v.Schema.OpenAPIV3Schema.walk(nil, kind+" "+v.Name+" ", func(path string, s *schema) {
			f.addSchema(path, s)
			if s.Properties != nil {
				f[path+" requires"] = fmt.Sprint(s.Required)
			}
		})
		for _, c := range v.AdditionalPrinterColumns {
			f[kind+" "+v.Name+" column "+c.Name] = anything
		}
	}
}

func TestTheDefinitionOfEvents(t *testing.T) {
	f := facts{}
	f.addDefinition(t, "event", chartFile("files/scalingevents.yaml"))
	eachRelease(t, func(t *testing.T, r release) { r.holdsIfRecorded(t, "events", f) })
}

func TestChartAndPolicies(t *testing.T) {
	f := facts{}
	var values schema
	check(t, yaml.Unmarshal(chartFile("values.schema.json"), &values))
	values.walk(&values, "value ", f.addSchema)
	f.add(t, "default", must(yaml.YAMLToJSON(chartFile("values.yaml"))), exactly)

	f.addDefinition(t, "policy", chartFile("files/scalingpolicies.yaml"))
	for _, m := range regexp.MustCompile(`alert: (\w+)`).FindAllSubmatch(chartFile("files/alerts.yaml"), -1) {
		f["alert "+string(m[1])] = anything
	}
	eachRelease(t, func(t *testing.T, r release) {
		r.holds(t, "chart", f)
		r.recorded(t, "values.yaml", func() []byte { return chartFile("values.yaml") }) // which test/chart renders
	})
}

// A node keeps an image under its tag, so that new flags would reach an old program.
func TestEachReleaseHasItsOwnVersion(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release) {
		var was, is struct{ Version, AppVersion string }
		check(t, yaml.Unmarshal(r.recorded(t, "Chart.yaml", func() []byte { return chartFile("Chart.yaml") }), &was))
		check(t, yaml.Unmarshal(chartFile("Chart.yaml"), &is))
		if *record == "" && (was.Version == is.Version || was.AppVersion == is.AppVersion) {
			t.Errorf("Chart.yaml must have other versions than the release, %+v, but has %+v", was, is)
		}
	})
}
