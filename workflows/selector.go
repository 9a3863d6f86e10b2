package workflows

import "strings"

// PostponedSelector returns the label selector of those Argo Workflows of an installation that lack its
// labels. Argo copies the labels of a WorkflowTemplate only to a Workflow that it admits at once. One
// that has to wait, as under a limit of parallelism, only ever has the name of its template.
func PostponedSelector(installation string, pipelines []Pipeline) string {
	templates := make([]string, len(pipelines))
	for i := range pipelines {
		templates[i] = installation + "-" + pipelines[i].Name
	}
	return "!self-scaling.github.io/pipeline,workflows.argoproj.io/workflow-template in (" + strings.Join(templates, ",") + ")"
}
