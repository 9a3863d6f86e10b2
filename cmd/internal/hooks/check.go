package hooks

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/cmd/internal/clusterflags"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/controller/cluster/admission"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/permissions"
	"github.com/self-scaling/self-scaling/schemas"
)

const checkHelp = `%[1]s check: compare the account's permissions with those it needs

Asks the API server whether the account has the permissions that -grant lists, and
whether the cluster has their resources. The test of the chart runs it as the account
of each program. With -admission, it also proves by a dry run that floors are kept
through deployments, and with -health that the API can read its store.

Example:
  %[1]s check -grant 'scaling=[{"apiGroups":["argoproj.io"],"resources":["workflows"],"verbs":["create"]}]'

Flags:
`

// Check is the command check of a program.
func Check(ctx context.Context, program string, args []string, stdout io.Writer) error {
	var grants []permissions.Grant
	flags := flag.NewFlagSet("check", flag.ContinueOnError)
	flags.Func("grant", "`namespace=rules` to ask about: the rules of a Role, in JSON; without a namespace, in all of them. May be repeated", func(text string) error {
		g, err := permissions.Parse(text)
		grants = append(grants, g)
		return err
	})
	var here clusterflags.Flags
	here.Register(flags)
	probe := flags.Bool("admission", false, "try the webhook or admission policy of the installation in -namespace")
	health := flags.String("health", "", "`URL` of the API's /v1/health (default: it is not asked)")
	if err := command.Parse(flags, fmt.Sprintf(checkHelp, program), args, stdout); err != nil {
		return err
	}
	if len(grants) == 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -grant must be given")
	}
	client, err := here.Connect()
	if err != nil {
		return err
	}
	r, err := permissions.Check(ctx, slim.For(client), grants)
	if err != nil {
		return err
	}
	var wrong []string
	if len(r.Denied) > 0 {
		wrong = append(wrong, "the account may not "+strings.Join(r.Denied, ", may not "))
	}
	if len(r.Absent) > 0 {
		wrong = append(wrong, "the API server has no "+strings.Join(r.Absent, ", has no "))
	}
	if len(wrong) > 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "%s", strings.Join(wrong, "; "))
	}
	fmt.Fprintf(stdout, "%s check: all %d rights are there\n", program, r.Checked)
	if *health != "" {
		if err := patiently(ctx, func() error { return askHealth(ctx, *health) }); err != nil {
			return err
		}
		fmt.Fprintf(stdout, "%s check: the store answers\n", program)
	}
	if !*probe {
		return nil
	}
	scope, err := here.Scope()
	if err != nil {
		return err
	}
	result := "a dry run shows that floors are kept through deployments"
	err = patiently(ctx, func() error {
		err := admission.Probe(ctx, client, scope.Namespaces...)
		if errors.Is(err, admission.ErrNoAutoscaler) {
			result = "admission is not proven, because " + err.Error()
			return nil
		}
		return err
	})
	if err != nil {
		return schemas.WithCode(schemas.CodeInvalidConfig, err)
	}
	fmt.Fprintf(stdout, "%s check: %s\n", program, result)
	return nil
}

// patiently tries for half a minute, because the test may run right after an installation.
func patiently(ctx context.Context, try func() error) error {
	for deadline := time.Now().Add(30 * time.Second); ; {
		err := try()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(2 * time.Second):
		}
	}
}

func askHealth(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -health: %w", err)
	}
	answer, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return schemas.WithCode(schemas.CodeUnavailable, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return schemas.Errorf(schemas.CodeUnavailable, "%s answers %s: the pod cannot read its store or the cluster, and its log says why", url, answer.Status)
	}
	return nil
}
