package cli

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// ReplayOptions are the flags of selfscale replay.
type ReplayOptions struct {
	UsageOptions
	// Workloads are the names of some workloads; none means all.
	Workloads []string
	// Policies are the policies to try.
	Policies []TriedPolicy
	// Targets are target CPU utilizations to try, in percent.
	Targets []int
	// Quantile is that of all floors, in percent, or 0 for the best of each day.
	Quantile int
	// OffPeakMin is an off-peak minimum to try, or 0.
	OffPeakMin int32
	Protection string
	Output     string // TableOutput, CSVOutput or JSONOutput
	Plot       string // file for a chart, or ""
}

// TriedPolicy is a policy with the name of its file.
type TriedPolicy struct {
	Name string
	v1alpha1.ScalingPolicy
}

func newReplay(run Func[ReplayOptions], console Console) *cobra.Command {
	var o ReplayOptions
	var check func() error
	var policy, against, targets string
	cmd := &cobra.Command{
		Use:   "replay [[NAMESPACE/]WORKLOAD...]",
		Short: "Try other ways to scale your own workloads on their last days",
		Long: `replay tries several ways to scale workloads on their last days, minute by minute, and
prints what each comes to: the present HPA, a lower target, a longer stabilization, floors by
a timetable, floors as of yesterday, two published rules, self-scaling, and a perfect
forecast. It reads what selfscale report reads, and changes nothing.

The published rules are last week's maximum of the next half hour, as in the KEDA trigger of
Grafana Mimir, and half the most pods of this hour of the week, from 3 to 10, as in Mercari's
Tortoise.

--policy and --against try ScalingPolicies from files. --target tries target utilizations,
with the HPA alone and with self-scaling. With a --plot, the ways are drawn as points: the
best ones are at the lower left.`,
		Example: `  selfscale replay shop/web
  selfscale replay --history usage.csv --target 60..90 --plot frontier.svg
  selfscale replay --history usage.csv --policy new.yaml --against old.yaml`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := check(); err != nil {
				return err
			}
			o.Workloads = args
			for _, f := range []struct{ flag, path string }{{"policy", policy}, {"against", against}} {
				if f.path == "" {
					continue
				}
				p, err := readPolicy(f.path)
				if err != nil {
					return usagef(cmd, "--%s: %w", f.flag, err)
				}
				o.Policies = append(o.Policies, p)
			}
			if o.Targets, err = parseTargets(targets); err != nil {
				return usagef(cmd, "--target %s", err)
			}
			if o.Quantile < 0 || o.Quantile > 99 {
				return usagef(cmd, "--quantile must be from 1 to 99, but is %d", o.Quantile)
			}
			if cmd.Flags().Changed("off-peak-min") && (o.OffPeakMin < 1 || o.OffPeakMin > schemas.MaxReplicas) {
				return usagef(cmd, "--off-peak-min must be from 1 to %d, but is %d", schemas.MaxReplicas, o.OffPeakMin)
			}
			if o.OffPeakMin > 0 && o.Quantile > 0 {
				return usagef(cmd, "--off-peak-min needs the nightly tuning, which --quantile turns off: leave one of them out")
			}
			if err := checkProtection(cmd, o.Protection); err != nil {
				return err
			}
			if ext := strings.ToLower(filepath.Ext(o.Plot)); o.Plot != "" && ext != ".png" && ext != ".svg" {
				return usagef(cmd, "--plot must name a file that ends in .png or .svg, but is %q", o.Plot)
			}
			if err := checkOutput(cmd, o.Output, reportForms); err != nil {
				return err
			}
			return run(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&policy, "policy", "", "`file` with a ScalingPolicy to try")
	flags.StringVar(&against, "against", "", "`file` with another ScalingPolicy to try")
	flags.StringVar(&targets, "target", "", "target CPU `utilizations` to try, in percent, such as 75 or 60..90")
	flags.IntVar(&o.Quantile, "quantile", 0, "quantile of the forecast that floors cover, in percent (default: the best of each day)")
	flags.Int32Var(&o.OffPeakMin, "off-peak-min", 0, "also try self-scaling with this offPeakMinReplicas: the lowest `number` to which it may lower minReplicas in quiet hours")
	flags.StringVar(&o.Plot, "plot", "", "`file` for a chart of all ways, .png or .svg")
	registerOutput(cmd, &o.Output, reportForms)
	registerProtection(cmd, &o.Protection)
	check = o.register(cmd)
	return cmd
}

// readPolicy reads a ScalingPolicy.
func readPolicy(path string) (TriedPolicy, error) {
	out := TriedPolicy{Name: filepath.Base(path)}
	file, err := os.Open(path)
	if err != nil {
		return out, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, 1<<20+1))
	if err != nil {
		return out, err
	}
	if len(data) > 1<<20 {
		return out, schemas.Errorf(schemas.CodeInvalidConfig, "%s must be a %s of at most 1 MiB, but is larger", path, v1alpha1.Kind)
	}
	if err := yaml.UnmarshalStrict(data, &out.ScalingPolicy); err != nil {
		return out, schemas.Errorf(schemas.CodeInvalidConfig, "%s must be a %s: %w", path, v1alpha1.Kind, err)
	}
	if out.Kind != v1alpha1.Kind {
		return out, schemas.Errorf(schemas.CodeInvalidConfig, "%s must be a %s, but is a %q", path, v1alpha1.Kind, out.Kind)
	}
	out.Spec.Check(func(name, message string) {
		if err == nil {
			err = schemas.Errorf(schemas.CodeInvalidConfig, "%s: %s %s", path, name, message)
		}
	})
	return out, err
}

// parseTargets reads a percentage, or a range of which every fifth percentage is tried.
func parseTargets(text string) ([]int, error) {
	if text == "" {
		return nil, nil
	}
	first, last, ranged := strings.Cut(text, "..")
	if !ranged {
		last = first
	}
	from, err1 := strconv.Atoi(strings.TrimSpace(first))
	to, err2 := strconv.Atoi(strings.TrimSpace(last))
	if err1 != nil || err2 != nil || from < 10 || to > 200 || to < from {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "must be a percentage from 10 to 200 or a range such as 60..90, but is %q", text)
	}
	out := []int{from}
	for t := from - from%5 + 5; t < to; t += 5 {
		out = append(out, t)
	}
	if to > from {
		out = append(out, to)
	}
	return out, nil
}
