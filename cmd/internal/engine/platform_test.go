package engine

import (
	"testing"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/installation"
	"github.com/self-scaling/self-scaling/workflows"
)

func TestWorkflowsHaveTheLabelsOfTheInstallation(t *testing.T) {
	const instanceID, instance = "workflows.argoproj.io/controller-instanceid", "app.kubernetes.io/instance"
	server := clustertest.New(t, clustertest.Kind{APIVersion: "argoproj.io/v1alpha1", Kind: "Workflow", Resource: "workflows"})
	client, err := cluster.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	e, err := New(Options{Client: client, Namespace: "release", Installation: &installation.Installation{
		Name: "scaling", Engine: installation.Argo, Labels: map[string]string{instanceID: "blue", instance: "other"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.Submitter.Submit(t.Context(), workflows.Request{Pipeline: "cycle", RunID: "one"}); err != nil {
		t.Fatal(err)
	}
	if labels := server.List("workflows")[0].GetLabels(); labels[instanceID] != "blue" || labels[instance] != "scaling" {
		t.Errorf("the labels are %v", labels)
	}
}
