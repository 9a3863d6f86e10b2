package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/uninstall"
	"github.com/self-scaling/self-scaling/schemas"
)

// Pause is selfscale pause and selfscale resume.
func Pause(ctx context.Context, o cli.PauseOptions, c cli.Console) error {
	api, err := connect(ctx, o.ServerOptions)
	if err != nil {
		return err
	}
	defer api.Close()
	if o.Selector != "" {
		return pauseSelected(ctx, api, o, c)
	}
	return pause(ctx, api, o, c)
}

// pause pauses or resumes one service, or the installation.
func pause(ctx context.Context, api *Connection, o cli.PauseOptions, c cli.Console) (err error) {
	s := service{o.Namespace, o.Service}
	if s.name != "" && s.namespace == "" {
		if s, err = api.service(ctx, "", s.name); err != nil {
			return api.notAService(ctx, o, err)
		}
	}
	var restoring *restoration
	switch {
	case o.Paused && s.name == "":
		restoring = observeRestoration(ctx, api.Client)
	case o.Paused:
		restoring = observeRestoration(ctx, api.Client, s)
	}
	p, err := setPause(ctx, api, s, o, sentencesOnly(c, o.Output))
	if err != nil {
		return err
	}
	var result *restored
	if restoring != nil {
		result, err = restoring.wait(ctx)
		result.write(sentencesOnly(c, o.Output).Out, c.Log)
	}
	_, failed := cli.WriteAnswer(c.Out, o.Output, struct {
		*wire.Pause
		*restored
	}{p, result})
	return cmp.Or(err, failed)
}

// setPause begins or ends a pause, and says so. It does not wait for its effect.
func setPause(ctx context.Context, api *Connection, s service, o cli.PauseOptions, c cli.Console) (*wire.Pause, error) {
	p, err := api.Pause(ctx, s.namespace, s.name, o.Paused)
	if err != nil {
		if status, failed := api.Status(ctx); failed == nil && status.Paused == nil {
			return nil, schemas.Errorf(schemas.CodeInvalidConfig, "this server has no pause, because it is an earlier release: use selfscale manage --mode Off")
		}
		return nil, api.notAService(ctx, o, err)
	}
	what := "the installation"
	if s.name != "" {
		what = "group " + s.String()
	}
	state := "is resumed: workloads in mode Auto get floors again"
	switch {
	case o.Paused:
		state = "is paused"
	case p.Paused:
		state = "stays paused, because the whole installation is paused: run selfscale resume --all"
	}
	_, err = fmt.Fprintln(c.Out, what, state)
	return p, err
}

// notAService returns the error of a pause. If the user has named a workload instead of a service, it says
// what to run instead.
func (c *Connection) notAService(ctx context.Context, o cli.PauseOptions, err error) error {
	if schemas.CodeOf(err) != schemas.CodeNotFound {
		return err
	}
	x, lookup := c.component(ctx, schemas.ComponentID{Service: o.Namespace, Component: o.Service})
	if lookup != nil {
		return err
	}
	whole := service{x.ID.Namespace, x.ID.Service}
	if !o.Paused {
		return schemas.Errorf(schemas.CodeNotFound, "%s is one workload, but a pause applies to a whole group: run `selfscale resume %s`", name(x.ID), whole)
	}
	return schemas.Errorf(schemas.CodeNotFound, "%s is one workload, but a pause applies to a whole group: run `selfscale pause %s`, or stop only this workload with `selfscale manage %[1]s --mode Off`", name(x.ID), whole)
}

// isPaused reports whether the workloads of a service are paused. It follows a change that has succeeded, so
// a failure is no error.
func (c *Connection) isPaused(ctx context.Context, namespace, name string) bool {
	if known := c.listed[service{namespace, name}]; len(known) > 0 {
		return known[0].Paused
	}
	first, err := take(c.Components(ctx, client.Query{Namespace: namespace, Service: name, Page: 1}), 1)
	return err == nil && len(first.Items) > 0 && first.Items[0].Paused
}

// releaseQPS limits the requests a second of a release. An autoscaler needs two.
const releaseQPS = 200

// Release is selfscale release.
func Release(ctx context.Context, o cli.ReleaseOptions, c cli.Console) error {
	config, _, err := cluster.Config(o.Kubeconfig, o.Context)
	if err != nil {
		return err
	}
	config.QPS, config.Burst = releaseQPS, releaseQPS
	client, err := cluster.NewClient(config)
	if err != nil {
		return err
	}
	client.Installation = o.Installation
	// A namespace that may not be read fails the command, but only after the others are restored.
	var unread *bind.UnreadError
	borrowed, incomplete := bind.ListBorrowed(ctx, client, o.Namespaces...)
	if incomplete != nil && !errors.As(incomplete, &unread) {
		return incomplete
	}
	summary := fmt.Sprintf("autoscalers to restore: %d; nothing was changed", len(borrowed))
	if !o.DryRun {
		n, err := bind.ReleaseAll(ctx, client, o.Namespaces...)
		if ctx.Err() != nil { // unlike other commands, this one has written something
			err = schemas.Errorf(schemas.CodeUnavailable, "interrupted; run it again for the rest")
		}
		if errors.As(err, &unread) {
			incomplete = err
		} else if err != nil {
			return fmt.Errorf("%d of %d autoscalers were restored: %w", n, len(borrowed), err)
		}
		summary = fmt.Sprintf("autoscalers restored: %d", n)
		if o.Installation == "" { // a policy does not tell which installation it belongs to
			if err := uninstall.Forget(ctx, client, o.Namespaces...); err != nil {
				fmt.Fprintln(c.Log, "Warning: some policies still show the released floors:", err)
			}
		}
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, cli.List[bind.Borrowed]{Items: borrowed}); done {
		return cmp.Or(err, incomplete)
	}
	for _, b := range borrowed {
		fmt.Fprintf(c.Out, "%s in %s: %s\n", b.Autoscaler, b.Namespace, strings.Join(b.Changes, ", "))
	}
	_, err = fmt.Fprintln(c.Out, summary)
	return cmp.Or(err, incomplete)
}
