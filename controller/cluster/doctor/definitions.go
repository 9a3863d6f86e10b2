package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// definition is the part of a CustomResourceDefinition that says which fields it stores.
type definition struct {
	Spec struct {
		Versions []struct {
			Name   string
			Schema struct{ OpenAPIV3Schema *field }
		}
	}
}

type field struct {
	Properties map[string]*field
	Items      *field
}

func (d *definition) root() *field {
	for _, v := range d.Spec.Versions {
		if v.Name == v1alpha1.Version {
			return v.Schema.OpenAPIV3Schema
		}
	}
	return nil
}

// missingIn returns the paths of the fields of f that another schema, which may be nil, lacks.
func (f *field) missingIn(other *field, path string) (missing []string) {
	switch {
	case other == nil:
		return []string{path}
	case f.Items != nil:
		return f.Items.missingIn(other.Items, path)
	}
	for _, name := range slices.Sorted(maps.Keys(f.Properties)) {
		missing = append(missing, f.Properties[name].missingIn(other.Properties[name], strings.TrimPrefix(path+"."+name, "."))...)
	}
	return missing
}

// definitions checks that the cluster's CRDs have every field of this version. Helm updates only those that it owns.
func (e *examination) definitions(ctx context.Context) Finding {
	const check = "CRDs"
	if e.way == nothing {
		return Finding{}
	}
	var problems, files []string
	for _, crd := range []struct {
		resource string
		text     []byte
	}{{v1alpha1.Resource, v1alpha1.CRD}, {v1alpha1.EventResource, v1alpha1.EventCRD}} {
		problem, err := e.outdated(ctx, crd.resource+"."+v1alpha1.Group, crd.text)
		if err != nil {
			return unasked(check, err)
		}
		if problem != "" {
			problems = append(problems, problem)
			files = append(files, "-f charts/self-scaling/files/"+crd.resource+".yaml")
		}
	}
	if len(problems) == 0 {
		return Finding{check, OK, "both have all fields of this version", ""}
	}
	return Finding{check, Failure, strings.Join(problems, "; "),
		"if the installation is older than this selfscale, upgrade it; otherwise run, in the sources of this version: kubectl apply --server-side --force-conflicts " + strings.Join(files, " ")}
}

// outdated says what a CRD of the cluster lacks, compared with ours, or returns "".
func (e *examination) outdated(ctx context.Context, name string, text []byte) (string, error) {
	var ours definition
	if err := yaml.Unmarshal(text, &ours); err != nil {
		return "", err
	}
	installed, err := slim.Get[definition](ctx, e.client, slim.Path("apiextensions.k8s.io/v1", "", "customresourcedefinitions", name))
	if apierrors.IsNotFound(err) {
		return name + " is not installed", nil
	}
	if err != nil {
		return "", err
	}
	missing := ours.root().missingIn(installed.root(), "")
	if len(missing) == 0 {
		return "", nil
	}
	return fmt.Sprintf("%s is outdated, so these fields cannot be stored: %s", name, some(missing, ", ")), nil
}

// some joins the first few items of a list, and counts the rest.
func some(items []string, separator string) string {
	const shown = 3
	if len(items) <= shown {
		return strings.Join(items, separator)
	}
	return fmt.Sprintf("%s%sand %d more", strings.Join(items[:shown], separator), separator, len(items)-shown)
}
