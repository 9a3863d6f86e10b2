package hooks

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/self-scaling/self-scaling/cmd/internal/clusterflags"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/controller/cluster/uninstall"
	"github.com/self-scaling/self-scaling/schemas"
)

const restoreHelp = ` restore: release every floor, as an uninstall does

Restores the user's own minimum in every autoscaler, and deletes the autoscalers that
self-scaling made. Their workloads keep the number of replicas that they have. The status
of each policy then says that its floors were released.
A step that fails is repeated until -timeout, unless a repetition cannot help.
It can be repeated, and needs no store. A watched namespace that is deleted or forbidden is
named in a warning. If all of them are, the command fails, unless -role is given.

With -remove, the command first deletes the objects that the programs of an installation
have made in its namespace, and waits until their pods have ended. Use it when everything
else is deleted. It takes at most half of -timeout for that, and releases the floors in
any case.

Flags:
`

// Restore is the command restore of a program.
func Restore(ctx context.Context, program, version string, args []string, stdout, stderr io.Writer) error {
	var c struct {
		scope   clusterflags.Flags
		log     command.Log
		version bool
	}
	var installation, role string
	var deleteRole bool
	timeout := 4 * time.Minute
	flags := flag.NewFlagSet("restore", flag.ContinueOnError)
	c.scope.Register(flags)
	c.log.Register(flags)
	flags.BoolVar(&c.version, "version", false, "print the version and end")
	flags.StringVar(&installation, "remove", "", "`name` of the installation in -namespace whose runs, Lease and pods of tests are deleted as well")
	flags.StringVar(&role, "role", "", "`name` of the Role that the chart has made for this command in each watched namespace")
	flags.BoolVar(&deleteRole, "delete-role", false, "delete the Role of -role and its RoleBinding at the end")
	flags.DurationVar(&timeout, "timeout", timeout, "when to give up")
	if err := command.Parse(flags, program+restoreHelp, args, stdout); err != nil {
		return err
	}
	if c.version {
		_, err := fmt.Fprintln(stdout, program, version)
		return err
	}
	log, err := c.log.Open(stderr)
	if err != nil {
		return err
	}
	if timeout < time.Second {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -timeout must be at least 1s, but is %s", timeout)
	}
	if installation != "" && c.scope.Namespace == "" {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -remove needs the flag -namespace")
	}
	if deleteRole && role == "" {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -delete-role needs the flag -role")
	}
	scope, err := c.scope.Scope()
	if err != nil {
		return err
	}
	client, err := c.scope.Connect()
	if err != nil {
		return err
	}
	if client, err = client.WithLimit(restoreQPS); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var left error
	if installation != "" { // first, because a run that goes on writes floors
		left = remove(ctx, client, program, c.scope.Namespace, installation, timeout/2, stdout)
	}
	n := 0
	err = again(ctx, log, func() error {
		released, err := bind.ReleaseAll(ctx, client, scope.Namespaces...)
		n += released
		return err
	})
	// Without the chart's Role, a refusal everywhere is more likely a mistake in the administrator's own Roles.
	var unread *bind.UnreadError
	if errors.As(err, &unread) && (role != "" || len(unread.Namespaces) < len(scope.Namespaces)) {
		log.Warn("if these namespaces still exist, restore their autoscalers with selfscale release --all", "error", err)
	} else if err != nil {
		return errors.Join(left, fmt.Errorf("%d floors were given back, but not all: %w", n, err))
	}
	if err := uninstall.Forget(ctx, client, scope.Namespaces...); err != nil { // which must not stop an uninstall
		log.Warn("some policies still show the released floors", "error", err)
	}
	if err := uninstall.ForgetEvents(ctx, client, scope.Namespaces...); err != nil {
		log.Warn("some ScalingEvents still show the released floors", "error", err)
	}
	if deleteRole && left == nil { // another attempt would need it
		if err := uninstall.DeleteRole(ctx, client, role, scope.Namespaces...); err != nil {
			log.Warn("the Role of the uninstall is left in some namespaces", "error", err)
		}
	}
	_, err = fmt.Fprintf(stdout, "%s: %d floors were given back\n", program, n)
	return errors.Join(left, err)
}

// remove deletes what an installation has made, within a limit.
func remove(ctx context.Context, client *cluster.Client, program, namespace, installation string, limit time.Duration, stdout io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	n, err := uninstall.Remove(ctx, client, namespace, installation)
	if err != nil {
		return fmt.Errorf("%d objects were removed, but not all: %w", n, err)
	}
	_, err = fmt.Fprintf(stdout, "%s: %d objects were removed\n", program, n)
	return err
}

// restoreQPS limits the requests a second. An uninstall of a large cluster gives back ten thousand
// floors, with two requests each, before the time of the chart's hook is over. (One request cannot
// both set a number and name its managers: the API server makes whoever sets it the manager.)
const restoreQPS = 400

// restorePause is the time between two tries of [again].
const restorePause = 2 * time.Second

// again tries until there is no error, or one that another try cannot mend, or ctx ends.
func again(ctx context.Context, log *slog.Logger, try func() error) error {
	for {
		err := try()
		switch schemas.CodeOf(err) {
		case "":
			return nil
		case schemas.CodeUnavailable, schemas.CodeConflict:
		default:
			return err
		}
		log.Warn("some floors are still held, which is tried again", "error", err)
		select {
		case <-ctx.Done():
			return schemas.WithCode(schemas.CodeUnavailable, err)
		case <-time.After(restorePause):
		}
	}
}
