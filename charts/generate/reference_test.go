package main

import (
	"os"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestEveryValueHasADescription(t *testing.T) {
	data, err := os.ReadFile("../self-scaling/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	values, err := parse(data)
	if err != nil {
		t.Fatal(err)
	}
	var check func(prefix string, mapping *yaml.Node)
	check = func(prefix string, mapping *yaml.Node) {
		for i := 0; i < len(mapping.Content); i += 2 {
			key, value := mapping.Content[i], mapping.Content[i+1]
			if !isLeaf(value) {
				check(prefix+key.Value+".", value)
			} else if comment(key) == "" {
				t.Errorf("%s%s has no description: write a comment above it in values.yaml", prefix, key.Value)
			}
		}
	}
	check("", values)
}
