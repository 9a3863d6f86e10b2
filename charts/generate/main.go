// Command generate writes the files of the Helm chart that follow from Go code, which are the
// pipelines and the CustomResourceDefinition. It also writes the pages of the documentation about
// the values and the policies. Run it with make generate.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
	"github.com/self-scaling/self-scaling/workflows"
)

//go:generate go run .

// The folders of the chart, of its files that templates read, and of the pages.
const (
	chart = "../self-scaling"
	dir   = chart + "/files"
	docs  = "../../docs/reference"
)

func main() {
	files, err := generate()
	for name, data := range files {
		if err == nil {
			err = os.WriteFile(name, data, 0o644)
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

// generate returns the content of each file by its path.
func generate() (map[string][]byte, error) {
	pipelines, err := yaml.Marshal(workflows.All())
	if err != nil {
		return nil, err
	}
	values, err := valuesPage(filepath.Join(chart, "values.yaml"))
	if err != nil {
		return nil, err
	}
	policy, err := policyPage()
	return map[string][]byte{
		filepath.Join(dir, "pipelines.yaml"):       append([]byte("# Generated from the Go package workflows. make generate writes it again.\n"), pipelines...),
		filepath.Join(dir, "scalingpolicies.yaml"): v1alpha1.CRD,
		filepath.Join(dir, "scalingevents.yaml"):   v1alpha1.EventCRD,
		filepath.Join(docs, "values.md"):           values,
		filepath.Join(docs, "policy.md"):           policy,
	}, err
}
