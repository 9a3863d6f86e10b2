package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

func TestTheDefinitionIsUpToDate(t *testing.T) {
	if diff := cmp.Diff(string(v1alpha1.CRD), generate()); diff != "" {
		t.Errorf("run make generate (-checked in +generated):\n%s", diff)
	}
}

func TestTheDefinitionOfEventsIsUpToDate(t *testing.T) {
	generated, err := generateEvents()
	if diff := cmp.Diff(string(v1alpha1.EventCRD), string(generated)); err != nil || diff != "" {
		t.Errorf("run make generate (-checked in +generated): %v\n%s", err, diff)
	}
}
