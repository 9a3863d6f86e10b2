// Package bind writes floors to the autoscalers of a cluster, and releases them.
//
// A floor is the minimum number of replicas of an autoscaler. A binder writes it
// to the user's own autoscaler: a HorizontalPodAutoscaler
// ([Floor]) or, with KEDA, its ScaledObject ([ScaledObject]). An annotation keeps
// the user's own number. [Release] restores that number when a decision does not
// exceed it, and when the component is switched off. [Sweep] restores it when the
// floor expires, [ReleaseAll] on uninstall. If the workload has no autoscaler and
// its policy says createHPA: true, [OwnedHPA] creates one, and deletes it with the
// floor.
//
// Package admission keeps a floor through the user's deployments. Without it, a deployment
// sets the user's own number, and [Reconcile] restores the floor.
//
// All of them only state a wish. One function, [floor.Next], decides what becomes of the record on an
// autoscaler, and one, send, writes it.
//
// If something else controls the number of replicas ([cluster.Owner]), the binders
// write nothing and release the existing floor.
package bind

import (
	"context"
	"fmt"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// The names of the binders in profiles.
const (
	FloorName        = "Floor"
	ScaledObjectName = "ScaledObject"
	OwnedHPAName     = "OwnedHPA"
)

// Writer writes the floors of one run, several at a time. It updates the autoscalers in the
// components after each write. It marks a decision that it could not write as pending, for
// [Keeper.Write].
type Writer struct {
	// Stop is asked before each write. If it returns a reason, such as a pause that has begun since the
	// components were read, the decision is rejected. It is optional, and is called from several
	// goroutines.
	Stop func(context.Context, schemas.ComponentID) string
	// Clock tells when a floor is written, which may be minutes after the time of its run. Scale-up policies
	// count from then. Without it, they count from the time of the run.
	Clock clock.PassiveClock
	// Expiry is the clock by which a decision has expired before it is written, because its run is late. It is optional.
	Expiry clock.PassiveClock
	// Patience is the time after the first write from which decisions are left pending, so that a slow API
	// server does not keep a run from publishing them. With 0, there is no limit.
	Patience time.Duration

	client     *cluster.Client
	sender     sender
	components map[schemas.ComponentID]*cluster.Component
	workloads  map[cluster.Ref]*sync.Mutex // two components may have the same autoscaler
	begun      func() time.Time            // the time of the first write
	yields     bool                        // to the record of a newer decision

	mu      sync.Mutex
	changes map[schemas.ComponentID]Change
}

// Change is a change of the minimum number of replicas in an autoscaler. A number is
// nil if there is no autoscaler, or if the field is not set.
type Change struct {
	Component     schemas.ComponentID
	Before, After *int32
}

// Change returns the change for a component, or false if there is none.
func (w *Writer) Change(id schemas.ComponentID) (Change, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c, ok := w.changes[id]
	return c, ok
}

// inCharge returns the number in the autoscaler that has the component's floor.
func inCharge(c *cluster.Component) *int32 {
	a := c.Owner.User
	if a == nil {
		a = c.Owner.Ours
	}
	return number(a)
}

func number(a *cluster.Autoscaler) *int32 {
	if a == nil {
		return nil
	}
	if n, ok := a.Live(); ok {
		return &n
	}
	return nil
}

func equal(a, b *int32) bool { return a == b || a != nil && b != nil && *a == *b }

// NewWriter returns a writer for the components of [cluster.Client.Components].
func NewWriter(client *cluster.Client, components []*cluster.Component) *Writer {
	w := &Writer{
		client: client, components: make(map[schemas.ComponentID]*cluster.Component, len(components)), workloads: map[cluster.Ref]*sync.Mutex{},
		begun: sync.OnceValue(time.Now), changes: map[schemas.ComponentID]Change{},
	}
	for _, c := range components {
		w.components[c.ID], w.workloads[c.Ref()] = c, &sync.Mutex{}
	}
	return w
}

type binder struct {
	*Writer
	name string
	bind func(context.Context, *cluster.Component, *framework.Candidate, *schemas.Decision) *framework.Status
}

// Floor returns the binder for users' HorizontalPodAutoscalers.
func Floor(w *Writer) framework.BindPlugin {
	return &binder{w, FloorName, w.users(cluster.HPAResource, "there is no HorizontalPodAutoscaler of the user's")}
}

// ScaledObject returns the binder for users' ScaledObjects.
func ScaledObject(w *Writer) framework.BindPlugin {
	return &binder{w, ScaledObjectName, w.users(cluster.ScaledObjectResource, "there is no ScaledObject")}
}

// OwnedHPA returns the binder for workloads that have no autoscaler.
func OwnedHPA(w *Writer) framework.BindPlugin {
	return &ownedHPA{binder{w, OwnedHPAName, w.bindOwned}}
}

// Name returns the binder's name.
func (b *binder) Name() string { return b.name }

// Concurrency implements [framework.ConcurrentBindPlugin].
func (*binder) Concurrency() int { return workers }

// Bind implements [framework.BindPlugin]. It skips components of other binders.
func (b *binder) Bind(ctx context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	component := b.components[c.Component]
	if component == nil {
		return framework.NewStatus(framework.Skip, "", c.Component.String()+" is not in the cluster")
	}
	if b.Expiry != nil && !b.Expiry.Now().Before(d.Expires) {
		return framework.NewStatus(framework.Rejected, d.Reason, "its run was so late that it had expired at "+d.Expires.UTC().Format(time.RFC3339))
	}
	if writes := component.Owner.User != nil || c.Policy.CreateHPA; writes && b.Patience > 0 && time.Since(b.begun()) > b.Patience {
		d.Pending = true
		return framework.NewStatus(framework.Rejected, d.Reason, fmt.Sprintf("the API server has not taken all floors within %s, so this one is written later", b.Patience))
	}
	workload := b.workloads[component.Ref()]
	workload.Lock()
	defer workload.Unlock()
	before := inCharge(component)
	status := b.bindComponent(ctx, component, c, d)
	d.Pending = status.Code() == framework.Error
	if after := inCharge(component); !equal(before, after) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.changes[component.ID] = Change{component.ID, before, after}
	}
	return status
}

func (b *binder) bindComponent(ctx context.Context, component *cluster.Component, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	if why := component.Target.Hindrance(); why != "" {
		if err := b.releaseAll(ctx, component); err != nil {
			return framework.AsStatus(err)
		}
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, why)
	}
	if b.Stop != nil {
		if why := b.Stop(ctx, component.ID); why != "" {
			return framework.NewStatus(framework.Rejected, schemas.NotManaged, why)
		}
	}
	named := *d
	named.Component = component.ID
	return b.bind(ctx, component, c, &named)
}

// users returns a function that writes decisions to the user's autoscalers of one
// kind.
func (w *Writer) users(kind schema.GroupVersionResource, none string) func(context.Context, *cluster.Component, *framework.Candidate, *schemas.Decision) *framework.Status {
	return func(ctx context.Context, c *cluster.Component, k *framework.Candidate, d *schemas.Decision) *framework.Status {
		if c.Owner.User == nil || c.Owner.User.Resource != kind {
			return framework.NewStatus(framework.Skip, "", none)
		}
		if c.Owner.Ours != nil { // the user has created an autoscaler since, which replaces this one
			if err := w.releaseOurs(ctx, c); err != nil {
				return framework.AsStatus(err)
			}
		}
		if why := asleep(c); why != "" && d.MinReplicas > 0 {
			if err := w.releaseAll(ctx, c); err != nil {
				return framework.AsStatus(err)
			}
			return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, why)
		}
		return w.carryOut(ctx, c.Owner.User, k.Now, wish{Intent: floor.Intent{Action: floor.Decide, Decision: d, Workload: loan.ScaleTarget(c.Owner.User.Object)}})
	}
}

// carryOut writes a decision, and says why it does not hold.
func (w *Writer) carryOut(ctx context.Context, a *cluster.Autoscaler, now time.Time, decision wish) *framework.Status {
	if w.Clock != nil {
		decision.Arrival = w.Clock.Now()
	}
	wished := always(decision)
	if w.yields {
		wished = unlessOutdated(decision)
	}
	done, err := w.sender.write(ctx, w.client, a, now, wished)
	switch marks := a.Object.GetAnnotations(); {
	case err != nil:
		return framework.AsStatus(err)
	case w.yields && outdated(decision.Decision, a):
		return framework.NewStatus(framework.Rejected, schemas.FloorKept, a.String()+" has the floor of a newer decision")
	case done.Foreign:
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, fmt.Sprintf("%s has a floor of the installation in namespace %.63q", a, marks[cluster.AnnotationInstallation]))
	case cluster.IsPaused(a.Object):
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, fmt.Sprintf("%s is paused by its annotation %s", a, cluster.AnnotationPaused))
	case decision.Workload != "" && decision.Workload != loan.ScaleTarget(a.Object):
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, fmt.Sprintf("%s no longer scales %s", a, decision.Workload))
	case marks[cluster.AnnotationContested] != "":
		return framework.NewStatus(framework.Rejected, schemas.TargetNotScalable, a.Contest())
	}
	return nil
}

// asleep explains why a floor would disable an autoscaler, or returns "". Kubernetes
// disables a HorizontalPodAutoscaler with a minReplicas above 0 while its workload
// has 0 replicas, unless the autoscaler itself has scaled it down.
func asleep(c *cluster.Component) string {
	a := c.Owner.User
	if a.Resource != cluster.HPAResource || c.Replicas > 0 || a.Bounds().Min > 0 || a.ScaledToZero() {
		return ""
	}
	return fmt.Sprintf("%s has 0 replicas, and a floor would disable %s", c.Ref(), a)
}
