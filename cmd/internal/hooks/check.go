package hooks

import (
	"context"
	"flag"
	"fmt"
	"io"
	"strings"

	"github.com/self-scaling/self-scaling/cmd/internal/clusterflags"
	"github.com/self-scaling/self-scaling/cmd/internal/command"
	"github.com/self-scaling/self-scaling/controller/cluster/slim"
	"github.com/self-scaling/self-scaling/controller/cluster/slim/permissions"
	"github.com/self-scaling/self-scaling/schemas"
)

const checkHelp = `%[1]s check: compare the account's permissions with those it needs

Asks the API server whether the account has the permissions that -grant lists, and
whether the cluster has their resources. The test of the chart runs it as the account
of each program.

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
	if err := command.Parse(flags, fmt.Sprintf(checkHelp, program), args, stdout); err != nil {
		return err
	}
	if len(grants) == 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "flag -grant must be given")
	}
	var here clusterflags.Flags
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
	return nil
}
