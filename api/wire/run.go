package wire

import (
	"time"

	"github.com/self-scaling/self-scaling/workflows"
)

// RunRequest asks for a run.
type RunRequest struct {
	Pipeline   string            `json:"pipeline" doc:"The pipeline" example:"infer"`
	Parameters map[string]string `json:"parameters,omitempty" nullable:"true" doc:"The values of the pipeline's parameters"`
}

// Run is one execution of a pipeline. All phases except Pending and Running are final.
type Run struct {
	ID         string            `json:"id"`
	Pipeline   string            `json:"pipeline"`
	Parameters map[string]string `json:"parameters,omitempty"`
	Phase      workflows.Phase   `json:"phase" enum:"Pending,Running,Succeeded,Failed,Stopped"`
	Message    string            `json:"message,omitempty" doc:"The reason for the phase"`
	Progress   Progress          `json:"progress" doc:"The number of finished steps, and of all steps that are known so far"`
	Submitted  time.Time         `json:"submitted"`
	Started    *time.Time        `json:"started,omitempty"`
	Finished   *time.Time        `json:"finished,omitempty"`
	Steps      []Step            `json:"steps,omitempty" doc:"Absent in lists"`
	Workflow   *Workflow         `json:"workflow,omitempty" doc:"The object in the cluster that represents the run"`
}

// Progress is the amount of finished work, in any unit. Total is 0 if it is unknown.
type Progress struct {
	Done  int `json:"done"`
	Total int `json:"total"`
}

// Step is the state of one step of a run or, if the step has shards, of one shard.
type Step struct {
	Step     string          `json:"step"`
	Shard    string          `json:"shard,omitempty"`
	Phase    workflows.Phase `json:"phase" enum:"Pending,Running,Succeeded,Failed,Stopped,Omitted"`
	Attempts int             `json:"attempts"`
	Progress Progress        `json:"progress"`
	ExitCode *int            `json:"exitCode,omitempty" doc:"The exit code of the last attempt: 0 is success, 65 bad data, 70 a bug, 75 a failure that may pass, and 78 bad configuration"`
	Message  string          `json:"message,omitempty"`
	Started  *time.Time      `json:"started,omitempty"`
	Finished *time.Time      `json:"finished,omitempty"`
}

// Workflow names the object in the cluster that represents a run.
type Workflow struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	UIURL     string `json:"uiUrl,omitempty" doc:"The address of the workflow in Argo's web UI; absent if the installation does not know its address"`
}

// RunList is a page of runs, the newest first.
type RunList struct {
	Items []Run  `json:"items" nullable:"false"`
	Next  string `json:"next,omitempty" doc:"Cursor of the next page; absent on the last"`
}

// NewRun returns a run for the REST interface.
func NewRun(r *workflows.Run) Run {
	w := Run{
		ID: r.ID, Pipeline: r.Pipeline, Parameters: r.Parameters, Phase: r.Phase, Message: r.Message,
		Progress: Progress(r.Progress()), Submitted: r.Submitted, Started: r.Started, Finished: r.Finished,
	}
	for _, s := range r.Steps {
		w.Steps = append(w.Steps, Step{s.Step, s.Shard, s.Phase, s.Attempts, Progress(s.Progress), s.ExitCode, s.Message, s.Started, s.Finished})
	}
	return w
}

// Pipeline is a pipeline that can be started.
type Pipeline struct {
	Name        string      `json:"name"`
	Description string      `json:"description"`
	Parameters  []Parameter `json:"parameters" nullable:"false"`
	Steps       []string    `json:"steps" nullable:"false"`
}

// Parameter is a setting of a run.
type Parameter struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Default     string `json:"default,omitempty"`
}

// PipelineList holds all pipelines.
type PipelineList struct {
	Items []Pipeline `json:"items" nullable:"false"`
}
