// Package workflows defines the pipelines: the steps of a run, their order and their parameters.
//
// A [Submitter] runs pipelines. There are three: workflows/argo uses Argo Workflows,
// workflows/batch uses Kubernetes Jobs, and workflows/local runs the steps in this process. The
// suite in workflows/workflowstest tests all of them.
package workflows

import (
	"fmt"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// The jobs: the programs that steps run.
const (
	CollectorJob = "collector"
	DatasetJob   = "dataset"
	TrainerJob   = "trainer"
	InferenceJob = "inference"
	ReviewJob    = "review"
)

// Step is one node of a pipeline.
type Step struct {
	// Name is unique within the pipeline.
	Name string `json:"name"`
	// Job is the program that the step runs. The default is Name.
	Job string `json:"job"`
	// Args are flags of the program for this step.
	Args []string `json:"args"`
	// DependsOn names the steps that must succeed before this one starts.
	DependsOn []string `json:"dependsOn"`
	// After names the steps that must end before this one starts. If one of them fails, this
	// step still runs, but the run fails.
	After []string `json:"after"`
	// FanOut names an earlier step that writes a list of shards. This step then runs once for
	// each shard, in parallel, with the flag -shard.
	FanOut string `json:"fanOut"`
	// Attempts is the largest number of attempts after temporary failures. 0 means one attempt.
	Attempts int `json:"attempts"`
}

// JobName returns the name of the program that the step runs.
func (s *Step) JobName() string {
	if s.Job != "" {
		return s.Job
	}
	return s.Name
}

// Requires returns the names of the steps that must succeed before this one starts: those of
// DependsOn, and that of FanOut.
func (s *Step) Requires() []string {
	if s.FanOut == "" || slices.Contains(s.DependsOn, s.FanOut) {
		return s.DependsOn
	}
	return append(slices.Clone(s.DependsOn), s.FanOut)
}

// Parameter is a setting of a run. A step that it concerns gets the flag -name=value, unless the
// value is empty.
type Parameter struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	// Default is the value if the request has none. If it is empty too, the default of the
	// programs applies.
	Default string `json:"default"`
	// Jobs names the programs that have the flag. The default is all of them.
	Jobs []string `json:"jobs"`
}

// concerns reports whether a step gets the parameter.
func (p *Parameter) concerns(s *Step) bool {
	return p.Jobs == nil || slices.Contains(p.Jobs, s.JobName())
}

// Pipeline is a directed acyclic graph of steps.
type Pipeline struct {
	Name        string      `json:"name"`
	Description string      `json:"description"`
	Parameters  []Parameter `json:"parameters"`
	// Steps are sorted: each step comes after those that it requires.
	Steps []Step `json:"steps"`
}

// The parameters. All pipelines have now, and those that measure have backfill.
var (
	now = Parameter{
		Name:        "now",
		Description: "the instant for which the run is made, RFC 3339; repeating a run with the same instant gives the same result",
	}
	backfill = Parameter{
		Name:        "backfill",
		Description: "how far back usage is read, as 336h, which needs a source that knows the past. Empty: only what is missing since the last run",
		Jobs:        []string{CollectorJob},
	}
)

// MaxAhead is the time by which a run may be ahead of the installation's clock. It allows for the
// different clocks of the machines. The decisions of a run for a later time would be the newest
// ones until then.
const MaxAhead = 5 * time.Minute

// ParseNow returns the time in a value of the parameter now. Clock is the time of the
// installation's clock.
func ParseNow(value string, clock time.Time) (time.Time, error) {
	t, err := time.Parse(time.RFC3339, value)
	if err != nil {
		return time.Time{}, schemas.Errorf(schemas.CodeInvalidConfig, "now must be a time as 2006-01-02T15:04:05Z, but is %.64q", value)
	}
	if t.After(clock.Add(MaxAhead)) {
		return time.Time{}, schemas.Errorf(schemas.CodeInvalidConfig, "now must be at most %s ahead of the clock, which shows %s, but is %s",
			MaxAhead, clock.UTC().Format(time.RFC3339), t.UTC().Format(time.RFC3339))
	}
	return t.UTC(), nil
}

// attempts is the largest number of attempts after temporary failures.
const attempts = 4

// Cycle returns the pipeline that measures usage, forecasts it and sets floors. It runs every 15
// minutes.
func Cycle() Pipeline {
	return Pipeline{
		Name:        "cycle",
		Description: "Measures usage, then forecasts it and decides and applies the floors.",
		Parameters:  []Parameter{now},
		Steps: []Step{
			// A second attempt is enough. More would delay the forecast, and the next cycle
			// reads the missing usage.
			{Name: CollectorJob, Job: CollectorJob, Attempts: 2},
			{Name: InferenceJob, Job: InferenceJob, After: []string{CollectorJob}, Attempts: attempts},
		},
	}
}

// Collect returns the pipeline that only measures usage.
func Collect() Pipeline {
	return Pipeline{
		Name:        "collect",
		Description: "Reads what every component used since the last run and adds it to the samples.",
		Parameters:  []Parameter{now, backfill},
		Steps: []Step{
			{Name: CollectorJob, Job: CollectorJob, Attempts: attempts},
		},
	}
}

// Train returns the pipeline that learns from the samples. It runs nightly and
// on demand.
func Train() Pipeline {
	return Pipeline{
		Name:        "train",
		Description: "Cuts the samples into datasets, trains on each of them and accepts the models that pass their backtest.",
		Parameters:  []Parameter{now},
		Steps:       train(nil),
	}
}

// train returns the steps of training.
func train(after []string) []Step {
	return []Step{
		{Name: DatasetJob, Job: DatasetJob, DependsOn: after, Attempts: attempts},
		{Name: TrainerJob, Job: TrainerJob, FanOut: DatasetJob, Attempts: attempts},
		// A separate step accepts the models, so that the head moves once, after all shards
		// are trained.
		{Name: "commit", Job: TrainerJob, Args: []string{"-commit"}, DependsOn: []string{TrainerJob}, Attempts: attempts},
	}
}

// Infer returns the pipeline that sets floors from the existing samples.
func Infer() Pipeline {
	return Pipeline{
		Name:        "infer",
		Description: "Forecasts every component's usage from the newest samples and decides and applies the floors.",
		Parameters:  []Parameter{now},
		Steps: []Step{
			{Name: InferenceJob, Job: InferenceJob, Attempts: attempts},
		},
	}
}

// Full returns the pipeline that runs all steps once, from measuring to setting floors. A new
// installation runs it first.
func Full() Pipeline {
	steps := append([]Step{{Name: CollectorJob, Job: CollectorJob, Attempts: attempts}}, train([]string{CollectorJob})...)
	return Pipeline{
		Name:        "full",
		Description: "Measures, trains, forecasts and decides.",
		Parameters:  []Parameter{now, backfill},
		Steps:       append(steps, Step{Name: InferenceJob, Job: InferenceJob, DependsOn: []string{"commit"}, Attempts: attempts}),
	}
}

// Review returns the pipeline that looks back on a day. The controller starts it when the day is
// measured to its end.
func Review() Pipeline {
	return Pipeline{
		Name:        "review",
		Description: "Judges yesterday's forecasts and floors, and chooses how each component is best scaled.",
		Parameters:  []Parameter{now},
		Steps: []Step{
			{Name: ReviewPlan, Job: ReviewJob, Args: []string{"-plan"}, Attempts: attempts},
			{Name: ReviewJob, Job: ReviewJob, FanOut: ReviewPlan, Attempts: attempts},
			// A shard that fails does not hold back the results of the others.
			{Name: "commit", Job: ReviewJob, Args: []string{"-commit"}, DependsOn: []string{ReviewPlan}, After: []string{ReviewJob}, Attempts: attempts},
		},
	}
}

// ReviewPlan is the step of [Review] that names its shards.
const ReviewPlan = "plan"

// All returns all pipelines.
func All() []Pipeline { return append(Pipelines(), Review()) }

// Pipelines returns the pipelines that need no [ReviewJob]. A controller that has only these reviews
// each day in its own process.
func Pipelines() []Pipeline { return []Pipeline{Cycle(), Collect(), Train(), Infer(), Full()} }

// Validate returns an error for the first rule that the pipeline breaks. Names consist of letters,
// digits and '-', and are unique. There is at least one step. A step refers to earlier steps only,
// so there are no cycles. A parameter concerns at least one step.
func (p *Pipeline) Validate() error {
	if !validName(p.Name) {
		return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline: name must be 1 to 63 lower-case letters, digits and '-', but is %q", p.Name)
	}
	if len(p.Steps) == 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: must have at least one step", p.Name)
	}
	parameters := map[string]bool{}
	for _, param := range p.Parameters {
		if !validName(param.Name) || parameters[param.Name] {
			return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: parameter must have a unique name of lower-case letters, digits and '-', but is %q", p.Name, param.Name)
		}
		parameters[param.Name] = true
		if !slices.ContainsFunc(p.Steps, func(s Step) bool { return param.concerns(&s) }) {
			return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: parameter %q must concern a step, but is for %v", p.Name, param.Name, param.Jobs)
		}
	}
	earlier := map[string]bool{}
	for i := range p.Steps {
		s := &p.Steps[i]
		if !validName(s.Name) {
			return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: step %d: name must be 1 to 63 lower-case letters, digits and '-', but is %q", p.Name, i+1, s.Name)
		}
		if earlier[s.Name] {
			return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: step names must be unique, but %q occurs twice", p.Name, s.Name)
		}
		for _, d := range append(slices.Clip(s.Requires()), s.After...) {
			if !earlier[d] {
				return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: step %q must refer to earlier steps, but refers to %q", p.Name, s.Name, d)
			}
		}
		if s.Attempts < 0 {
			return schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: step %q: attempts must not be negative, but is %d", p.Name, s.Name, s.Attempts)
		}
		earlier[s.Name] = true
	}
	return nil
}

// Outcome returns the phase of a run whose steps are done, and a message that explains it.
func (p *Pipeline) Outcome(steps []StepRecord) (Phase, string) {
	if message := p.Failure(steps); message != "" {
		return Failed, message
	}
	// Without a failure, only a stop can end a step early.
	if slices.ContainsFunc(steps, func(s StepRecord) bool { return s.Phase != Succeeded }) {
		return Stopped, "the run was stopped"
	}
	return Succeeded, ""
}

// Failure returns a message that names the first failed step, and each step that ran although a
// step before it had failed. It returns "" if no step failed.
func (p *Pipeline) Failure(steps []StepRecord) string {
	failed := slices.DeleteFunc(slices.Clone(steps), func(s StepRecord) bool { return s.Phase != Failed })
	if len(failed) == 0 {
		return ""
	}
	first := failed[0].Step
	if failed[0].Shard != "" {
		first += "[" + failed[0].Shard + "]"
	}
	message := "step " + first + ": " + failed[0].Message
	if len(failed) > 1 {
		message = fmt.Sprintf("%d steps failed; the first is %s: %s", len(failed), first, failed[0].Message)
	}
	for i := range p.Steps {
		s := &p.Steps[i]
		if slices.ContainsFunc(failed, func(f StepRecord) bool { return slices.Contains(s.After, f.Step) }) &&
			slices.ContainsFunc(steps, func(x StepRecord) bool { return x.Step == s.Name && x.Phase == Succeeded }) {
			message += "; " + s.Name + " used what there was before"
		}
	}
	return message
}

// Resolve returns the values of the parameters: the given ones, and defaults for the others. It
// leaves out empty values. A value for an unknown parameter is an error.
func (p *Pipeline) Resolve(values map[string]string) (map[string]string, error) {
	resolved := map[string]string{}
	known := make([]string, 0, len(p.Parameters))
	for _, param := range p.Parameters {
		known = append(known, param.Name)
		v, ok := values[param.Name]
		if !ok {
			v = param.Default
		}
		if v != "" {
			resolved[param.Name] = v
		}
	}
	for name := range values {
		if !slices.Contains(known, name) {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: parameter must be one of %v, but is %q", p.Name, known, name)
		}
	}
	return resolved, nil
}

// ParametersOf returns the names of the parameters that concern a step, sorted.
func (p *Pipeline) ParametersOf(s *Step) []string {
	var names []string
	for i := range p.Parameters {
		if p.Parameters[i].concerns(s) {
			names = append(names, p.Parameters[i].Name)
		}
	}
	slices.Sort(names)
	return names
}

// Flags returns the flags of a step for the resolved values of the parameters.
func (p *Pipeline) Flags(s *Step, values map[string]string) []string {
	var flags []string
	for _, name := range p.ParametersOf(s) {
		if v, ok := values[name]; ok {
			flags = append(flags, "-"+name+"="+v)
		}
	}
	return flags
}

func validName(s string) bool {
	if s == "" || len(s) > 63 || s[0] == '-' || s[len(s)-1] == '-' {
		return false
	}
	for i := range len(s) {
		c := s[i]
		if !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-') {
			return false
		}
	}
	return true
}
