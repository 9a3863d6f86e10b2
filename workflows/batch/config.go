package batch

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/workflows"
)

// Job configures the pods that run one program.
type Job struct {
	// Image has the program in /bin, such as /bin/collector.
	Image           string
	ImagePullPolicy corev1.PullPolicy
	ServiceAccount  string
	Resources       corev1.ResourceRequirements
	// Args are flags of the installation, before those of the step.
	Args []string
	// Env is what only this program has in its environment.
	Env []corev1.EnvVar
	// Timeout is the time limit of an attempt. The default is no limit.
	Timeout time.Duration
}

// Config configures a [Submitter]. Client, Namespace, Store, Jobs and Pipelines are
// required, and so is Shards if a pipeline fans out.
type Config struct {
	Client    kubernetes.Interface
	Namespace string
	// Name is the name of the installation. The default is self-scaling.
	Name      string
	Labels    map[string]string
	Pipelines []workflows.Pipeline
	// Jobs has an entry for each program, such as workflows.CollectorJob.
	Jobs map[string]Job

	Store   string // URL of the store, without credentials
	Env     []corev1.EnvVar
	EnvFrom []corev1.EnvFromSource
	// Shards returns the list of shards that a step wrote to the store. An error with
	// schemas.CodeNotFound means that the step wrote none; any other error is temporary.
	Shards func(ctx context.Context, runID, step string) ([]string, error)

	// Record stores the record of a run that has ended, because the run's ConfigMap is
	// deleted later. It is called before Wait returns, and may be called twice. An error
	// is logged and does not fail the run. Record is optional.
	Record func(ctx context.Context, r workflows.Run) error

	Volumes          []corev1.Volume
	VolumeMounts     []corev1.VolumeMount
	ImagePullSecrets []corev1.LocalObjectReference
	NodeSelector     map[string]string
	Tolerations      []corev1.Toleration
	PodAnnotations   map[string]string
	// PodSecurityContext replaces the default, which has the user and the group 65532.
	PodSecurityContext *corev1.PodSecurityContext

	// Parallelism limits the pods of one fan-out that run at once. The default is 4.
	Parallelism int32
	Clock       clock.Clock  // the default is the real one
	Logger      *slog.Logger // the default discards everything
}

const (
	// keepSucceeded and keepFailed are the times for which the objects of finished runs
	// are kept.
	keepSucceeded, keepFailed = 24 * time.Hour, 7 * 24 * time.Hour
	// resync is the time after which everything is read again without a change.
	resync = 30 * time.Second
)

func (c Config) complete() (Config, error) {
	if c.Client == nil || c.Namespace == "" || c.Store == "" {
		return c, schemas.Errorf(schemas.CodeInvalidConfig, "batch submitter: a client, a namespace and the store's URL must be given")
	}
	c.Name = cmp.Or(c.Name, partOf)
	c.Parallelism = cmp.Or(c.Parallelism, 4)
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	for _, p := range c.Pipelines {
		if err := p.Validate(); err != nil {
			return c, err
		}
		for i := range p.Steps {
			s := &p.Steps[i]
			if c.Jobs[s.JobName()].Image == "" {
				return c, schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: step %q needs an image for the program %s", p.Name, s.Name, s.JobName())
			}
			if s.FanOut != "" && c.Shards == nil {
				return c, schemas.Errorf(schemas.CodeInvalidConfig, "pipeline %s: step %q fans out, so that Shards must be given", p.Name, s.Name)
			}
		}
	}
	return c, nil
}
