package serve

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"github.com/self-scaling/self-scaling/api"
	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/demo"
	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/operator"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/samples"
	"github.com/self-scaling/self-scaling/workflows"
)

// demoWorld returns the environment with the simulated cluster, whose clock runs fast.
func demoWorld(o cli.ServeOptions) (*world, error) {
	state := ""
	if o.Data != "" {
		state = filepath.Join(o.Data, "demo.json")
	}
	cluster, err := demo.NewCluster(state)
	if err != nil {
		return nil, err
	}
	cluster.SetSpeed(o.Speed)
	return simulatedWorld(cluster)
}

// alone is a controller that has nothing else to run.
type alone struct{ *controller.Controller }

func (a alone) Run(ctx context.Context) error {
	a.Controller.Run(ctx)
	return nil
}

// simulatedWorld returns the environment of a simulated cluster.
func simulatedWorld(cluster *demo.Cluster) (*world, error) {
	values := demo.TrainValues{Cluster: cluster}
	profile, err := plugins.Profile(plugins.DefaultProfile)
	if err != nil {
		return nil, err
	}
	training := train.DefaultOptions()
	// Each night continues the training of the night before, and nights are short.
	training.Fit.Epochs = 3
	// The store may be in memory, so it keeps less data.
	retention := artifact.DefaultSweepOptions()
	retention.Heads[schemas.ForecastsHead] = 3 * 96
	retention.Heads[schemas.SamplesHead] = 96
	retention.Runs, retention.Grace = 24*time.Hour, 24*time.Hour
	return &world{
		control: func(c controller.Config, served *api.Config, metrics registerer) (loop, error) {
			c.Cluster, c.Usage = cmp.Or[controller.Cluster](c.Cluster, cluster), cmp.Or[controller.Usage](c.Usage, cluster)
			c.Metrics = controller.NewMetrics(0)
			metrics.MustRegister(c.Metrics)
			operator.Simulate(&c, served, metrics)
			control, err := controller.New(c)
			return alone{control}, err
		},
		connect: func(c *api.Config, _ *artifact.Store) {
			c.Services, c.TrainValues = demo.Services{Cluster: cluster}, values
		},
		clock: cluster.Clock(), simulation: cluster,
		collector: func(backfill time.Duration) jobs.Func {
			return collector.New(cluster.Source(), collector.Options{Backfill: backfill})
		},
		trainer: trainer.Config{Options: training},
		inference: func(ctx context.Context, env jobs.Env) error {
			values, err := values.TrainValues(ctx)
			if err != nil {
				return err
			}
			p := profile
			p.Horizon = framework.Duration(time.Duration(values.Future) * 24 * time.Hour)
			err = inference.New(inference.Config{
				HistoryDays: values.History,
				Framework:   autoscaler.Only(p, cluster.Binder()),
				Catalog:     func(context.Context) (inference.Catalog, error) { return cluster, nil },
			})(ctx, env)
			if err == nil {
				cluster.Decided(env.Now)
			}
			return err
		},
		// The first run reads the earlier usage. The first training starts five
		// minutes later.
		begin: &workflows.Request{
			Pipeline: "collect", RunID: "collect-first",
			Parameters: map[string]string{"now": cluster.Clock().Now().Format(time.RFC3339), "backfill": samples.DefaultRetention.String()},
		},
		retention: retention,
		run:       cluster.Run,
	}, nil
}
