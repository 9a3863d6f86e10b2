// Package clusterinference runs the step of package inference for a Kubernetes cluster. It
// uses the policies and workloads of the cluster, and binders that write to its autoscalers.
package clusterinference

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/catalog"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"

	"k8s.io/utils/clock"
)

// Options configure the cluster and the plugins.
type Options struct {
	Client *cluster.Client
	Scope  cluster.Scope
	// Inference configures the step. This package sets its catalog and its frameworks.
	Inference inference.Config
	// Profile is for components whose policy names no profile. Named returns the others.
	Profile runtime.Profile
	Named   func(name string) (runtime.Profile, error)
	// Own are additional plugins of the program.
	Own []framework.Plugin
}

// New returns the step. A run reads the cluster at its beginning, and the policies again while it
// writes. At its end it releases the floors that have expired or that a component may not have, even if the
// forecasts failed.
func New(o Options) jobs.Func {
	return func(ctx context.Context, env jobs.Env) error { return o.run(ctx, env) }
}

func (o Options) run(ctx context.Context, env jobs.Env) error {
	now := present{env.Now, time.Now()}
	profiles := plugins.ProfileNames()
	if !slices.Contains(profiles, o.Profile.Name) {
		profiles = append(profiles, o.Profile.Name)
	}
	known, err := catalog.Load(ctx, o.Client, o.Scope, profiles, env.Log)
	if err != nil {
		if schemas.CodeOf(err) == schemas.CodeUnavailable {
			return err
		}
		// The expiry is in the annotations, so no catalog is needed.
		return errors.Join(err, o.giveBack(ctx, env, nil, func(schemas.ComponentID, bool) string { return "" }))
	}
	quotas, err := o.Client.Quotas(ctx, o.Scope)
	if err != nil { // a decision must not depend on them
		env.Log.WarnContext(ctx, "the quotas of namespaces cannot be read", "error", err.Error())
	}
	unchecked := 0
	for _, c := range known.Components() {
		quotas.Limit(c)
		if quotas.Refused(c.ID.Namespace) {
			unchecked++
		}
	}
	if unchecked > 0 {
		env.Log.WarnContext(ctx, "some floors may exceed a quota, because listing resourcequotas is refused", "workloads", unchecked)
	}
	o.Client.NoteDisruptionBudgets(ctx, o.Scope, known.Components())
	shareCeilings(known)
	quick, err := o.Client.WithLimit(bind.QPS)
	if err != nil {
		return err
	}
	writer := bind.NewWriter(quick, known.Components())
	newest := &recheck{client: o.Client, scope: o.Scope, catalog: known, log: env.Log}
	writer.Stop, writer.Clock, writer.Patience = newest.stop, clock.RealClock{}, patience
	writer.Expiry = now
	events := bind.NewEvents(writer, known.About, env.Run, env.Now)
	own := append([]framework.Plugin{known.Filter(), bind.Floor(writer), bind.ScaledObject(writer), bind.OwnedHPA(writer), events}, o.Own...)
	c := o.Inference
	c.Catalog = func(context.Context) (inference.Catalog, error) { return newWitness(known), nil }
	c.Framework = func(name string, trained []models.Trained) (*runtime.Framework, error) {
		p := o.Profile
		if name != "" && name != p.Name {
			var err error
			if p, err = o.Named(name); err != nil {
				return nil, err
			}
		}
		return autoscaler.New(p, 0, trained, runtime.Options{Plugins: own})
	}
	var refused []error
	var postponed []*schemas.Decision
	frozen := 0
	c.Done = func(set forecasts.Set, results []runtime.Result) {
		if o.Inference.Done != nil {
			o.Inference.Done(set, results)
		}
		refused, frozen = forbidden(results)
		postponed = untried(results)
	}
	err = inference.New(c)(ctx, env)
	if len(postponed) > 0 {
		// The decisions are published, so the controller goes on if this run reaches its deadline.
		stop := func(id schemas.ComponentID, _ bool) string { return newest.stop(ctx, id) }
		written, failed := bind.NewKeeper(quick).Write(ctx, now.Now(), known.Components(), postponed, stop)
		env.Log.WarnContext(ctx, "the API server is slow: floors were written after the decisions were published", "late", len(postponed), "applied", len(written.Applied), "error", failed)
	}
	if ctx.Err() != nil {
		return cmp.Or(err, schemas.Errorf(schemas.CodeUnavailable, "the run was interrupted: %w", context.Cause(ctx)))
	}
	if frozen == 1 && byRule(err) { // it was the only floor to write
		err = nil
	}
	if err == nil && len(refused) > 0 && !o.hasSeveralRoles() {
		// The other floors are written, but somebody has to solve this problem.
		err = schemas.Errorf(schemas.CodeInvalidConfig, "%d of the floors could not be written: %w", len(refused), refused[0])
	}
	newest.read(ctx)
	err = errors.Join(err, o.giveBack(ctx, env, events, newest.giveBack))
	if sent, passed, failed := events.Send(ctx); failed != nil || passed > 0 {
		env.Log.WarnContext(ctx, "not all changed floors are Events", "sent", sent, "passed", passed, "error", failed)
	}
	return err
}

// hasSeveralRoles reports whether a missing permission concerns only one of the watched namespaces. It then fails
// no run that has written other floors: the decisions of that namespace tell of it.
func (o Options) hasSeveralRoles() bool { return len(o.Scope.Namespaces) > 1 }

// patience is the time for which a run writes floors before it publishes its decisions. It leaves room
// within the chart's deadline of five minutes. Only tests change it.
var patience = 2 * time.Minute

// untried returns the decisions for which the run had no time before it published them.
func untried(results []runtime.Result) (out []*schemas.Decision) {
	for i := range results {
		if r := &results[i]; r.Decision != nil && r.Decision.Pending && r.Status.Code() != framework.Error {
			out = append(out, r.Decision)
		}
	}
	return out
}

// forbidden returns the errors of decisions for which a permission is missing, and the number of
// those that a rule has refused.
func forbidden(results []runtime.Result) (denied []error, frozen int) {
	for i := range results {
		if err := results[i].Status.Err(); byRule(err) {
			frozen++
		} else if cluster.IsForbidden(err) {
			denied = append(denied, err)
		}
	}
	return denied, frozen
}

// byRule reports whether admission rules are the only cause of an error, such as a change freeze.
// That concerns single autoscalers, whose decisions tell of it, and fails no run.
func byRule(err error) bool { return onlyRefusals(err) && !unauthorized.MatchString(err.Error()) }

// onlyRefusals reports whether admission rules and missing permissions are the only causes of an error.
func onlyRefusals(err error) bool {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		return !slices.ContainsFunc(joined.Unwrap(), func(err error) bool { return !onlyRefusals(err) })
	}
	return apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsForbidden(err)
}

// unauthorized matches the words with which an API server tells of a missing permission.
var unauthorized = regexp.MustCompile(`cannot \w+ resource`)

// giveBack releases the floors that have expired, or for which why has a reason.
func (o Options) giveBack(ctx context.Context, env jobs.Env, events *bind.Events, why bind.GiveBack) error {
	if o.Client.ReadOnly { // the controller tells of floors that are left over
		return nil
	}
	back, err := bind.Sweep(ctx, o.Client, env.Now, why, o.Scope.Namespaces...)
	for _, b := range back {
		env.Log.InfoContext(ctx, "a floor was given back", "component", b.Component.String(), "autoscaler", b.Autoscaler, "reason", b.Why)
		if events != nil {
			events.GivenBack(b)
		}
	}
	if byRule(err) || o.hasSeveralRoles() && onlyRefusals(err) {
		env.Log.WarnContext(ctx, "not all floors could be given back", "error", err.Error())
	} else if err != nil {
		return fmt.Errorf("give floors back: %w", err)
	}
	return nil
}
