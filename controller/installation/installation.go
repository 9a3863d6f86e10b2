// Package installation reads installation.yaml, the settings of an installation that the chart gives
// to the controller and the API.
package installation

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/controller/schedule"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/workflows"
)

// Path is the path of the file in a pod.
const Path = "/etc/self-scaling/config/installation.yaml"

// Installation is the content of the file. Name and Engine are required, and so is Jobs for the engine
// jobs.
type Installation struct {
	// Name is the prefix of the names of objects.
	Name string `json:"name"`
	// Engine runs the pipelines.
	Engine Engine `json:"engine"`
	// Labels are labels for the objects of runs.
	Labels map[string]string `json:"labels,omitempty"`
	// Schedules configures when pipelines run. With the engine argo, CronWorkflows start the
	// runs, and the controller starts only those that they missed.
	Schedules Schedules `json:"schedules"`
	// Prometheus is the URL of the server from which the collector reads usage. Without it the
	// collector reads usage from the controller.
	Prometheus string `json:"prometheus,omitempty"`
	// Backfill is the length of the usage history that the first run of the installation reads
	// from Prometheus. With 0 there is no such run.
	Backfill schemas.Duration `json:"backfill,omitempty"`
	// Training configures trainings without a schedule.
	Training Training `json:"training"`
	// Retention configures what the store keeps.
	Retention Retention `json:"retention,omitzero"`

	// Parallelism limits the pods of one run that exist at once. The default is 4.
	Parallelism int32 `json:"parallelism,omitempty"`
	// Jobs configures the pods of each program. The fields below configure the pods of all
	// programs. Only the engine jobs uses them. For argo, the chart's WorkflowTemplates have the
	// same settings.
	Jobs             map[string]Job                `json:"jobs,omitempty"`
	Env              []corev1.EnvVar               `json:"env,omitempty"`
	EnvFrom          []corev1.EnvFromSource        `json:"envFrom,omitempty"`
	Volumes          []corev1.Volume               `json:"volumes,omitempty"`
	VolumeMounts     []corev1.VolumeMount          `json:"volumeMounts,omitempty"`
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	NodeSelector     map[string]string             `json:"nodeSelector,omitempty"`
	Tolerations      []corev1.Toleration           `json:"tolerations,omitempty"`

	PodAnnotations     map[string]string          `json:"podAnnotations,omitempty"`
	PodSecurityContext *corev1.PodSecurityContext `json:"podSecurityContext,omitempty"`
}

// Engine is the program that runs the pipelines.
type Engine string

// The engines.
const (
	Argo Engine = "argo" // Argo Workflows
	Jobs Engine = "jobs" // plain Kubernetes Jobs
)

// Schedules has the schedule of each pipeline. A pipeline without one runs only on demand.
type Schedules struct {
	// Timezone is an IANA name. The default is Etc/UTC.
	Timezone string    `json:"timezone,omitempty"`
	Cycle    *Schedule `json:"cycle,omitempty"`
	Train    *Schedule `json:"train,omitempty"`
	// Collect and Infer are the two halves of Cycle.
	Collect *Schedule `json:"collect,omitempty"`
	Infer   *Schedule `json:"infer,omitempty"`
}

// Schedule configures when a pipeline runs.
type Schedule struct {
	Enabled bool `json:"enabled"`
	// Cron holds expressions of five fields.
	Cron []string `json:"cron"`
	// StartingDeadlineSeconds is the longest delay after which a missed run may still start. The
	// default is 600.
	StartingDeadlineSeconds int64 `json:"startingDeadlineSeconds,omitempty"`
	// Suspend stops new runs of the pipeline.
	Suspend bool `json:"suspend,omitempty"`
}

// Deadline returns StartingDeadlineSeconds as a duration, or its default.
func (s *Schedule) Deadline() time.Duration {
	return time.Duration(cmp.Or(s.StartingDeadlineSeconds, 600)) * time.Second
}

// Training configures trainings without a schedule. The controller starts one when a component has
// enough history for the first time, and when forecasts are no better than the usage of the day before.
type Training struct {
	// OnDemand turns such trainings on. The default is true.
	OnDemand *bool `json:"onDemand,omitempty"`
	// Interval is the shortest time between a training and a later one without a schedule. The
	// default is 6 hours.
	Interval schemas.Duration `json:"interval,omitempty"`
}

// Retention configures how long the store keeps data that is no longer in use.
type Retention struct {
	// Enabled turns the deletion on. The default is true.
	Enabled *bool `json:"enabled,omitempty"`
	// Cron has the times of the deletion, in the time zone of the schedules. The default is half
	// past two at night.
	Cron []string `json:"cron,omitempty"`
	// Models is the number of the newest trainings that are kept. The default is 31.
	Models int `json:"models,omitempty"`
	// Runs is the time for which the records of runs and their intermediate files are kept. The
	// default is 14 days.
	Runs schemas.Duration `json:"runs,omitempty"`
	// Grace is the least age of deleted data. The default is 2 days.
	Grace schemas.Duration `json:"grace,omitempty"`
	// Forecasts, Decisions, Balances and OldStore are those of [artifact.Expiry]. The defaults are
	// those of [artifact.DefaultExpiry].
	Forecasts *schemas.Duration `json:"forecasts,omitempty"`
	Decisions *schemas.Duration `json:"decisions,omitempty"`
	Balances  *schemas.Duration `json:"balances,omitempty"`
	OldStore  bool              `json:"oldStore,omitempty"`
}

func (r *Retention) expiry() artifact.Expiry {
	e := artifact.DefaultExpiry()
	for age, given := range map[*time.Duration]*schemas.Duration{&e.Forecasts: r.Forecasts, &e.Decisions: r.Decisions, &e.Balances: r.Balances} {
		if given != nil {
			*age = time.Duration(*given)
		}
	}
	if e.Decisions != 0 && (e.Forecasts == 0 || e.Forecasts > e.Decisions) { // their heads lead to the forecasts
		e.Decisions = e.Forecasts
	}
	e.OldStore = r.OldStore
	return e
}

// Sweep returns what the store keeps and when the rest is deleted. It returns false if nothing is ever
// deleted.
func (i *Installation) Sweep() (artifact.SweepOptions, schedule.Schedule, bool, error) {
	r := &i.Retention
	o := artifact.DefaultSweepOptions()
	if r.Enabled != nil && !*r.Enabled {
		return o, schedule.Schedule{}, false, nil
	}
	cron := r.Cron
	if len(cron) == 0 {
		cron = []string{"30 2 * * *"}
	}
	s, err := schedule.Parse(cron, i.Schedules.Timezone)
	if err != nil {
		return o, s, false, invalid("retention: %w", err)
	}
	if r.Models < 0 {
		return o, s, false, invalid("retention.models must be at least 1, or 0 for %d, but is %d", o.Heads[schemas.ModelsHead], r.Models)
	}
	o.Heads[schemas.ModelsHead] = cmp.Or(r.Models, o.Heads[schemas.ModelsHead])
	o.Runs, o.Grace = cmp.Or(time.Duration(r.Runs), o.Runs), cmp.Or(time.Duration(r.Grace), o.Grace)
	if o.Runs < o.Grace {
		return o, s, false, invalid("retention.runs must be at least retention.grace, %s, but is %s", o.Grace, o.Runs)
	}
	o.Expiry = r.expiry()
	if err := o.Validate(); err != nil {
		return o, s, false, invalid("retention: %w", err)
	}
	return o, s, true, nil
}

// Job configures the pods of a program.
type Job struct {
	Image           string                      `json:"image"`
	ImagePullPolicy corev1.PullPolicy           `json:"imagePullPolicy,omitempty"`
	ServiceAccount  string                      `json:"serviceAccount,omitempty"`
	Args            []string                    `json:"args,omitempty"` // before those of the pipeline
	Env             []corev1.EnvVar             `json:"env,omitempty"`  // besides those of all steps
	Resources       corev1.ResourceRequirements `json:"resources,omitzero"`
	// Timeout is the time limit of an attempt; 0 means none.
	Timeout schemas.Duration `json:"timeout,omitempty"`
}

// Read returns the content of a file. It returns schemas.CodeInvalidConfig if the file cannot be read,
// has an unknown key or breaks a rule.
func Read(path string) (*Installation, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "installation: %w", err)
	}
	i, err := Parse(data)
	if err != nil {
		return nil, fmt.Errorf("installation %s: %w", path, err)
	}
	return i, nil
}

// Parse reads the content of the file.
func Parse(data []byte) (*Installation, error) {
	var i Installation
	if err := yaml.UnmarshalStrict(data, &i); err != nil {
		return nil, schemas.WithCode(schemas.CodeInvalidConfig, err)
	}
	return &i, i.Validate()
}

var validName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)

const (
	maxName        = 36 // leaves room for the name of a pipeline and the suffix of Argo
	maxParallelism = 1000
	maxBackfill    = 800 * 24 * time.Hour
)

// Validate reports the first field that breaks a rule.
func (i *Installation) Validate() error {
	if len(i.Name) > maxName || !validName.MatchString(i.Name) {
		return invalid("name must be 1 to %d lower-case letters, digits and '-', beginning and ending with a letter or a digit, but is %q", maxName, i.Name)
	}
	if i.Engine != Argo && i.Engine != Jobs {
		return invalid("engine must be argo or jobs, but is %q", i.Engine)
	}
	if _, err := i.Plans(); err != nil {
		return err
	}
	if i.Prometheus != "" {
		// The error does not repeat the value, which may contain a password.
		u, err := url.Parse(i.Prometheus)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
			return invalid("prometheus must be a URL as http://prometheus.monitoring:9090, without a user")
		}
	}
	if b := time.Duration(i.Backfill); b < 0 || b > maxBackfill {
		return invalid("backfill must be from 0s to %s, but is %s", maxBackfill, b)
	}
	if i.Backfill > 0 && i.Prometheus == "" {
		return invalid("backfill must be 0s where there is no prometheus to ask, but is %s", i.Backfill)
	}
	if d := time.Duration(i.Training.Interval); d != 0 && (d < time.Hour || d > 7*24*time.Hour) {
		return invalid("training.interval must be from 1h to 168h, but is %s", d)
	}
	if _, _, _, err := i.Sweep(); err != nil {
		return err
	}
	if i.Parallelism < 0 || i.Parallelism > maxParallelism {
		return invalid("parallelism must be from 1 to %d, or 0 for 4, but is %d", maxParallelism, i.Parallelism)
	}
	return i.validateJobs()
}

func (i *Installation) validateJobs() error {
	programs := []string{workflows.CollectorJob, workflows.DatasetJob, workflows.TrainerJob, workflows.InferenceJob, workflows.ReviewJob}
	for _, name := range slices.Sorted(maps.Keys(i.Jobs)) {
		j := i.Jobs[name]
		switch {
		case !slices.Contains(programs, name):
			return invalid("jobs must be those of %v, but has %q", programs, name)
		case j.Image == "":
			return invalid("jobs.%s.image must be given", name)
		case j.Timeout < 0:
			return invalid("jobs.%s.timeout must not be negative, but is %s", name, j.Timeout)
		}
		switch j.ImagePullPolicy {
		case "", corev1.PullAlways, corev1.PullIfNotPresent, corev1.PullNever:
		default:
			return invalid("jobs.%s.imagePullPolicy must be Always, IfNotPresent or Never, but is %q", name, j.ImagePullPolicy)
		}
	}
	for _, name := range programs {
		if _, ok := i.Jobs[name]; !ok && i.Engine == Jobs && name != workflows.ReviewJob {
			return invalid("jobs.%s must be given where the engine is jobs", name)
		}
	}
	return nil
}

// Plan is the schedule of one pipeline.
type Plan struct {
	Schedule schedule.Schedule
	Deadline time.Duration
	Suspend  bool
}

// Plans returns the schedules that are enabled, by pipeline.
func (i *Installation) Plans() (map[string]Plan, error) {
	plans := map[string]Plan{}
	for _, x := range []struct {
		pipeline string
		s        *Schedule
	}{{"cycle", i.Schedules.Cycle}, {"train", i.Schedules.Train}, {"collect", i.Schedules.Collect}, {"infer", i.Schedules.Infer}} {
		if x.s == nil || !x.s.Enabled {
			continue
		}
		s, err := schedule.Parse(x.s.Cron, i.Schedules.Timezone)
		if err != nil {
			return nil, invalid("schedules.%s: %w", x.pipeline, err)
		}
		// The engine finds a run by its run-id for a day. An older slot must not get a run.
		if d := x.s.StartingDeadlineSeconds; d < 0 || d > 12*60*60 {
			return nil, invalid("schedules.%s.startingDeadlineSeconds must be from 1 to 43200, or 0 for 600, but is %d", x.pipeline, d)
		}
		plans[x.pipeline] = Plan{Schedule: s, Deadline: x.s.Deadline(), Suspend: x.s.Suspend}
	}
	return plans, nil
}

func invalid(format string, args ...any) error {
	return schemas.Errorf(schemas.CodeInvalidConfig, format, args...)
}
