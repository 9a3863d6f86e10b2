// Inference is the step of the pipelines that forecasts and decides.
package main

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/calendarview"
	"github.com/self-scaling/self-scaling/autoscaler/plugins/manifest"
	"github.com/self-scaling/self-scaling/cmd/internal/clusterflags"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/cmd/internal/memory"
	"github.com/self-scaling/self-scaling/cmd/internal/stores"
	"github.com/self-scaling/self-scaling/cmd/internal/tracing"
	"github.com/self-scaling/self-scaling/cmd/internal/trainflags"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
)

const long = `
Forecasts the usage of every component from the newest samples and the newest
accepted models. Computes the floor of each component, the minimum number of its
replicas, from the forecast. Stores the forecasts and the decisions.

The decisions are in the store before the first floor is written. If a newer run
has decided, or if this run has ended before, it writes no floor and succeeds.

With -cluster, the ScalingPolicies of the cluster apply. The floor of a component
is written to its autoscaler: to spec.minReplicas of the user's
HorizontalPodAutoscaler, or to minReplicaCount of a ScaledObject of KEDA. If there
is no autoscaler and the policy says createHPA: true, the program makes a
HorizontalPodAutoscaler. It writes nothing for a component in mode Off or Shadow,
or if something else sets the number of its replicas. Every run also releases the
floors that have expired, and those of components that may not have one any more,
even if the forecasts fail. The decisions give the reasons. Changed floors are also
Events of the policy.

Without -cluster, one policy applies to all components. Its fields are those of a
decision's policy. A missing field has its default. Without -policy, the mode is
Shadow: the program decides and stores, but writes no floor. In mode Auto, each
decision that comes from a forecast is written to -manifests, as a
HorizontalPodAutoscaler that kubectl apply accepts.

The variable TRAIN_HISTORY_DAYS is the number of days that forecasts look back, 28
by default. TRAIN_FUTURE_DAYS is the number of days that they look ahead. The
default is that of the profile.

Examples:
  inference -store "$STORE_URL" -run infer-7 -cluster -namespace self-scaling
  inference -store file:///var/lib/self-scaling -run infer-7 -policy auto.yaml -manifests /tmp/hpas
`

// version is set by the linker.
var version string

func main() {
	memory.Limit()
	os.Exit(program().Main(os.Args[1:], os.Stdout, os.Stderr))
}

// settings are the step's own flags.
type settings struct {
	cluster                    clusterflags.Flags
	calendars                  trainflags.CalendarFlags
	profile, policy, manifests string
	days                       int
}

func program() jobs.Program {
	var s settings
	return jobs.Program{
		Name: "inference", Short: "forecast, decide and record", Long: long, Linked: version,
		Drivers: stores.Drivers,
		Flags: func(f *flag.FlagSet) {
			s.cluster.Register(f)
			f.StringVar(&s.profile, "profile", plugins.DefaultProfile, "profile that decides where a policy names none: `name` of one that ships, or a YAML file")
			f.StringVar(&s.policy, "policy", "", "YAML `file` with the policy of all components, without -cluster")
			f.StringVar(&s.manifests, "manifests", "", "`folder` to write HorizontalPodAutoscalers to, without -cluster")
			s.calendars.Register(f)
			f.IntVar(&s.days, "days", 0, "`days` of history that forecasts look back on (default: $TRAIN_HISTORY_DAYS, else 28)")
		},
		Step: tracing.Step("inference", s.step),
	}
}

func (s *settings) step(ctx context.Context, env jobs.Env) error {
	command.Adopt(env.Log)
	days, err := trainflags.HistoryDays(s.days, inference.DefaultHistoryDays)
	if err != nil {
		return err
	}
	profile, err := s.profileNamed(s.profile)
	if err != nil {
		return err
	}
	marked, err := s.calendars.Load()
	if err != nil {
		return err
	}
	marked.Log(env.Log)
	c := inference.Config{HistoryDays: days}
	if s.cluster.Cluster {
		step, err := s.onCluster(c, profile, marked)
		if err != nil {
			return err
		}
		return step(ctx, env)
	}
	wanted, err := readPolicy(s.policy)
	if err != nil {
		return err
	}
	c.Catalog = func(context.Context) (inference.Catalog, error) { return autoscaler.OnePolicy(wanted), nil }
	c.Framework = autoscaler.Only(profile, manifest.New(writer(s.manifests)), calendarview.New(marked))
	return inference.New(c)(ctx, env)
}

// profileNamed returns a profile with the horizon that operators have set.
func (s *settings) profileNamed(name string) (runtime.Profile, error) {
	p, err := autoscaler.Profile(name)
	if err != nil {
		return p, err
	}
	future, err := trainflags.FutureDays()
	if future > 0 {
		p.Horizon = framework.Duration(time.Duration(future) * 24 * time.Hour)
	}
	return p, err
}

// readPolicy returns the defaults, with what the file says over them.
func readPolicy(path string) (schemas.Policy, error) {
	if path == "" {
		return schemas.DefaultPolicy(), nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return schemas.Policy{}, schemas.Errorf(schemas.CodeInvalidConfig, "policy: %w", err)
	}
	data, err = yaml.YAMLToJSONStrict(data)
	if err != nil {
		return schemas.Policy{}, schemas.Errorf(schemas.CodeInvalidConfig, "policy %s: %w", path, err)
	}
	p, err := schemas.ParsePolicy(data)
	if err != nil {
		return p, schemas.Errorf(schemas.CodeInvalidConfig, "policy %s: %w", path, err)
	}
	return p, nil
}

// writer returns what writes one manifest a component into a folder, whole or
// not at all.
func writer(dir string) func(schemas.ComponentID, *autoscalingv2.HorizontalPodAutoscaler) error {
	return func(_ schemas.ComponentID, hpa *autoscalingv2.HorizontalPodAutoscaler) error {
		if dir == "" {
			return nil
		}
		data, err := manifest.Encode(hpa)
		if err != nil {
			return err
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return schemas.WithCode(schemas.CodeUnavailable, err)
		}
		name := filepath.Join(dir, hpa.Name+".yaml")
		temp := name + ".partial"
		if err := os.WriteFile(temp, data, 0o644); err != nil {
			return schemas.WithCode(schemas.CodeUnavailable, err)
		}
		return schemas.WithCode(schemas.CodeUnavailable, os.Rename(temp, name))
	}
}
