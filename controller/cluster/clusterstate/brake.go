package clusterstate

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
)

const (
	// pauseInterval is the time between two looks for a pause of the installation.
	pauseInterval = 3 * time.Second
	// keeperQPS limits the requests a second that keep and give back floors. They have a limit of their
	// own, so that a pause waits for nothing else. An autoscaler needs two.
	keeperQPS = 200
	// leaving is the time that a controller takes to give back what needs one. Its pod has 30 seconds.
	leaving = 20 * time.Second
)

// followPause tells of each pause of the installation and of its end, until ctx ends.
func (cl *Cluster) followPause(ctx context.Context) {
	failed := false
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		paused, err := cl.client.AllPaused(limited)
		if err != nil && !failed && ctx.Err() == nil {
			cl.opts.Log.Warn("a pause of all services would not be seen", "error", err)
		}
		if failed = err != nil; !failed && cl.paused.Swap(paused) != paused {
			cl.opts.Log.Info("the pause of all services has changed", "paused", paused)
			cl.change()
		}
	}, pauseInterval)
}

// Leave gives back the targets and windows, which are safe only while a controller writes live floors. A
// controller calls it after its work has ended, so ctx may have ended, too. If relieved is not nil, it
// reports whether another controller goes on, and then all stays.
func (cl *Cluster) Leave(ctx context.Context, relieved func(context.Context) bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaving)
	defer cancel()
	all, err := cl.quick.Autoscalers(ctx, cl.opts.Scope.Namespaces...)
	if err == nil {
		tuned := slices.ContainsFunc(all.All(), func(a *cluster.Autoscaler) bool { return a.HasTarget() || a.HasWindow() })
		if !tuned || relieved != nil && relieved(ctx) {
			return
		}
		var n int
		n, err = bind.ReleaseTuning(ctx, cl.quick, cl.opts.Clock.Now(), cl.opts.Scope.Namespaces...)
		cl.opts.Log.Info("targets and windows given back, because no controller is left", "autoscalers", n)
	}
	if err != nil {
		cl.opts.Log.Warn("targets and windows may stay; selfscale release --all gives them back", "error", err)
	}
}
