package clusterstate

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
)

const (
	// leaving is the time that a controller takes to give back what needs one. Its pod has 30 seconds.
	leaving = 20 * time.Second
	// signingOff is the number of policies whose status it writes at a time.
	signingOff = 16
)

// Leave gives back the targets, windows and lowered minimums, which are safe only while a controller runs. A
// controller calls it after its work has ended, so ctx may have ended, too. If relieved is not nil, it
// reports whether another controller goes on, and then all stays.
func (cl *Cluster) Leave(ctx context.Context, relieved func(context.Context) bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaving)
	defer cancel()
	all, err := cl.quick.SharedAutoscalers(ctx, cl.opts.Scope.Namespaces...)
	if err == nil {
		tuned := slices.ContainsFunc(all.All(), func(a *cluster.Autoscaler) bool { return a.HasTarget() || a.HasWindow() || a.HasOffPeak() })
		if !tuned || relieved != nil && relieved(ctx) {
			return
		}
		var n int
		n, err = bind.ReleaseTuning(ctx, cl.quick, cl.opts.Clock.Now(), cl.opts.Scope.Namespaces...)
		cl.opts.Log.Info("targets and windows given back, because no controller is left", "autoscalers", n)
		err = errors.Join(err, cl.signOff(ctx))
	}
	if err != nil {
		cl.opts.Log.Warn("targets and windows may stay; selfscale release --all gives them back", "error", err)
	}
}

// signOff says in the policies that no controller moves floors. Otherwise the next run would borrow the
// targets and windows again.
func (cl *Cluster) signOff(ctx context.Context) error {
	policies, _, err := cl.quick.Policies(ctx, cl.opts.Scope.Namespaces...)
	all := slices.Collect(maps.Values(policies))
	errs := make([]error, len(all))
	workqueue.ParallelizeUntil(ctx, signingOff, len(all), func(i int) {
		status := all[i].Status
		status.MovesFloors = false
		_, errs[i] = cl.quick.UpdateStatus(ctx, all[i], status)
	})
	return cmp.Or(err, cmp.Or(errs...), ctx.Err())
}
