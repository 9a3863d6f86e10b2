package cli

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/command-line.md again")

// The reference of the command line is made from the commands themselves.
func TestTheReferenceIsUpToDate(t *testing.T) {
	const file = root + "docs/reference/command-line.md"
	want := reference(newRoot(&Commands{}, "", Console{}))
	if *rewrite {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("%s differs, run go test ./cmd/selfscale/internal/cli -args -rewrite (-commands +page):\n%s", file, diff)
	}
}

// reference returns the page about all commands.
func reference(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString(`# Command line

This page is generated from the help of the commands.

`)
	for _, group := range root.Groups() {
		fmt.Fprintf(&b, "%s\n\n| command | purpose |\n|---|---|\n", strings.TrimSuffix(group.Title, ":"))
		for _, c := range root.Commands() {
			if c.GroupID == group.ID {
				fmt.Fprintf(&b, "| [`%s`](#%s) | %s |\n", c.Name(), anchor(c.CommandPath()), c.Short)
			}
		}
		b.WriteString("\n")
	}
	_, connection := splitFlags(named(root, "workloads").LocalFlags())
	b.WriteString(`## Connection

The commands that manage workloads or operate an installation need to find it. ` + "`kubectl selfscale`" + ` looks for it in
kubectl's own cluster. Otherwise, name it with these flags:

`)
	describeFlags(&b, connection)
	for _, c := range root.Commands() {
		describe(&b, c)
	}
	return strings.TrimRight(b.String(), "\n") + "\n"
}

func describe(b *strings.Builder, c *cobra.Command) {
	if !c.IsAvailableCommand() || c.Name() == "help" {
		return
	}
	c.InitDefaultHelpFlag()
	fmt.Fprintf(b, "## %s\n\n%s.\n\n", c.CommandPath(), c.Short)
	if c.Runnable() {
		fmt.Fprintf(b, "```text\n%s\n```\n\n", c.UseLine())
	}
	// What is indented in the help is a table or a list.
	code := false
	for _, line := range strings.Split(c.Long, "\n") {
		if indented := strings.HasPrefix(line, "  "); line != "" && indented != code {
			if code = indented; code {
				b.WriteString("```text\n")
			} else {
				b.WriteString("```\n\n")
			}
		}
		if line == "" && code {
			continue
		}
		b.WriteString(strings.TrimPrefix(line, "  ") + "\n")
	}
	if code {
		b.WriteString("```\n")
	}
	if c.Long != "" {
		b.WriteString("\n")
	}
	if c.Example != "" {
		b.WriteString("```shell\n")
		for _, line := range strings.Split(c.Example, "\n") {
			b.WriteString(strings.TrimPrefix(line, "  ") + "\n")
		}
		b.WriteString("```\n\n")
	}
	own, connection := splitFlags(c.LocalFlags())
	describeFlags(b, own)
	if connection.HasFlags() {
		b.WriteString("The flags of the [connection](#connection) apply, too.\n\n")
	}
	for _, sub := range c.Commands() {
		describe(b, sub)
	}
}

func describeFlags(b *strings.Builder, flags *pflag.FlagSet) {
	lines := 0
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Name == "help" || f.Hidden {
			return
		}
		if lines++; lines == 1 {
			b.WriteString("| flag | meaning |\n|---|---|\n")
		}
		kind, usage := pflag.UnquoteUsage(f)
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		if kind != "" {
			name += " " + kind
		}
		switch f.DefValue {
		case "", "false", "0", "0s", "[]":
		default:
			usage += " (default `" + f.DefValue + "`)"
		}
		fmt.Fprintf(b, "| `%s` | %s |\n", name, strings.ReplaceAll(usage, "|", "\\|"))
	})
	if lines > 0 {
		b.WriteString("\n")
	}
}
