// Package lead elects a leader among several processes, with a Lease of Kubernetes. The
// leader works, and the others wait. Two leaders at a time do no harm: the election only
// avoids duplicate work.
package lead

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clientset"
	"github.com/self-scaling/self-scaling/schemas"
)

// Options configure an [Elector]. Namespace, Name and Identity are required.
type Options struct {
	Namespace, Name string
	// Identity is the unique name of this process, such as the name of its pod.
	Identity string
	Log      *slog.Logger // the default discards everything
}

// times has the times of an election.
type times struct {
	duration time.Duration // the time after which a lease without a renewal ends
	renew    time.Duration // the time for which the leader tries to renew it before it stops its work
	retry    time.Duration // between two tries
}

// Elector takes part in the election.
type Elector struct {
	client  kubernetes.Interface
	opts    Options
	times   times
	leading atomic.Bool
}

// New returns an elector with its own connection, so that a renewal does not wait for
// other requests.
func New(config *rest.Config, o Options) (*Elector, error) {
	if o.Namespace == "" || o.Name == "" || o.Identity == "" {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "lease: a namespace, a name and an identity must be given")
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	t := times{duration: 15 * time.Second, renew: 10 * time.Second, retry: 2 * time.Second}
	config = rest.CopyConfig(config)
	config.Timeout = t.renew
	client, err := cluster.NewClient(config)
	if err != nil {
		return nil, err
	}
	all, err := clientset.For(client)
	if err != nil {
		return nil, err
	}
	return &Elector{client: all, opts: o, times: t}, nil
}

// Leading reports whether this process holds the lease.
func (e *Elector) Leading() bool { return e.leading.Load() }

// Run calls work whenever this process holds the lease, until ctx ends. The context of
// work ends when ctx ends or the lease is lost. Work must return soon after that. When
// ctx ends, Run then releases the lease, so that another process continues at once. When
// the lease is lost, Run takes part in the election again. If work does not return before
// another process may take the lease, Run returns an error, and the process should end.
func (e *Elector) Run(ctx context.Context, work func(context.Context)) error {
	for ctx.Err() == nil {
		if err := e.term(ctx, work); err != nil {
			return err
		}
	}
	return nil
}

// Relieved reports whether another process holds the lease, or takes it in the time that a waiting one
// needs. Call it after [Elector.Run].
func (e *Elector) Relieved(ctx context.Context) bool {
	return wait.PollUntilContextTimeout(ctx, e.times.retry/4, 3*e.times.retry, true, func(ctx context.Context) (bool, error) {
		lease, err := e.client.CoordinationV1().Leases(e.opts.Namespace).Get(ctx, e.opts.Name, metav1.GetOptions{})
		if err != nil || lease.Spec.RenewTime == nil {
			return false, nil
		}
		holder := ptr.Deref(lease.Spec.HolderIdentity, "")
		return holder != "" && holder != e.opts.Identity && time.Since(lease.Spec.RenewTime.Time) < e.times.duration, nil
	}) == nil
}

// term waits for the lease and holds it until ctx ends or the lease is lost.
func (e *Elector) term(ctx context.Context, work func(context.Context)) error {
	o := e.opts
	// The election continues after the end of ctx until work returns.
	electing, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	begun, ended := make(chan struct{}), make(chan struct{})
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: o.Namespace, Name: o.Name},
			Client:     e.client.CoordinationV1(),
			LockConfig: resourcelock.ResourceLockConfig{Identity: o.Identity},
		},
		LeaseDuration: e.times.duration, RenewDeadline: e.times.renew, RetryPeriod: e.times.retry, Name: o.Name,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(held context.Context) {
				close(begun)
				defer close(ended)
				e.leading.Store(true)
				o.Log.Info("leading", "lease", o.Name, "identity", o.Identity)
				working, cancel := context.WithCancel(held)
				defer cancel()
				defer context.AfterFunc(ctx, cancel)()
				work(working)
			},
			OnStoppedLeading: func() {},
			OnNewLeader: func(identity string) {
				if identity != o.Identity {
					o.Log.Info("another leads", "lease", o.Name, "leader", identity)
				}
			},
		},
	})
	if err != nil {
		return schemas.WithCode(schemas.CodeInvalidConfig, err)
	}
	over := make(chan struct{})
	go func() {
		defer close(over)
		elector.Run(electing)
	}()
	defer e.leading.Store(false)
	select {
	case <-ctx.Done():
	case <-over: // the lease is lost
		o.Log.Warn("lease lost", "lease", o.Name)
		return e.await(begun, ended, e.times.duration-e.times.renew)
	}
	err = e.await(begun, ended, e.times.duration)
	stop()
	<-over
	if err == nil {
		e.giveBack(context.WithoutCancel(ctx))
	}
	return err
}

// giveBack releases the lease, so that others need not wait for its end. The library can
// do that too, but fails if the server has completed an interrupted renewal.
func (e *Elector) giveBack(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, e.times.renew)
	defer cancel()
	leases := e.client.CoordinationV1().Leases(e.opts.Namespace)
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		lease, err := leases.Get(ctx, e.opts.Name, metav1.GetOptions{})
		if err != nil || ptr.Deref(lease.Spec.HolderIdentity, "") != e.opts.Identity {
			return err
		}
		lease.Spec.HolderIdentity, lease.Spec.LeaseDurationSeconds = ptr.To(""), ptr.To[int32](1)
		_, err = leases.Update(ctx, lease, metav1.UpdateOptions{})
		return err
	})
	if err != nil && !apierrors.IsNotFound(err) {
		e.opts.Log.Warn("lease was not given back; it runs out", "lease", e.opts.Name, "error", err)
	}
}

// await waits until work has returned, if it has started.
func (e *Elector) await(begun, ended <-chan struct{}, patience time.Duration) error {
	select {
	case <-begun:
	default:
		return nil
	}
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-ended:
		return nil
	case <-timer.C:
		return schemas.Errorf(schemas.CodeInternal, "lease %s: work must end within %s after the lease does, but goes on", e.opts.Name, patience)
	}
}
