package argo

import (
	"strings"

	wfv1 "github.com/argoproj/argo-workflows/v3/pkg/apis/workflow/v1alpha1"

	"github.com/self-scaling/self-scaling/workflows"
)

// annotationScheduled is the time for which a CronWorkflow scheduled a Workflow, in RFC 3339. A
// Workflow that is resubmitted keeps it.
const annotationScheduled = "workflows.argoproj.io/scheduled-time"

// Identity returns the run-id of a Workflow. The chart's WorkflowTemplates compute the same.
func Identity(w *wfv1.Workflow) string {
	if id := parameter(w, runIDParameter); id != "" {
		return id
	}
	if at := w.Annotations[annotationScheduled]; at != "" {
		return pipelineOf(w) + "-" + strings.NewReplacer(":", "", "+", "_").Replace(at)
	}
	return w.Name
}

// WorkflowName returns the name of the Workflow that a [Submitter] creates for a run-id.
func WorkflowName(runID string) string {
	return workflows.ObjectName(runID, 40)
}

// pipelineOf returns the name of a Workflow's pipeline, from its label or, if Argo has not added that,
// from the name of its template.
func pipelineOf(w *wfv1.Workflow) string {
	if p := w.Labels[LabelPipeline]; p != "" {
		return p
	}
	if ref := w.Spec.WorkflowTemplateRef; ref != nil {
		return ref.Name[strings.LastIndexByte(ref.Name, '-')+1:]
	}
	return ""
}

// parameter returns the value of an argument of a Workflow, or "".
func parameter(w *wfv1.Workflow, name string) string {
	if p := w.Spec.Arguments.GetParameterByName(name); p != nil && p.Value != nil {
		return p.Value.String()
	}
	return ""
}
