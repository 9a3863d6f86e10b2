package cli

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
	"github.com/self-scaling/self-scaling/schemas"
)

// YAMLOutput is a form that users of Kubernetes know.
const YAMLOutput = terminal.YAMLOutput

// ServerOptions select an installation and the form of its answers.
type ServerOptions struct {
	// Server is the URL of its API, or "" for an installation behind the API server of a
	// cluster. Token is the bearer token.
	Server, Token string
	// CA is a PEM file with the authorities that certify the server, or "" for those of the system.
	CA string
	// Cluster is that cluster. Its Namespace is the namespace of the installation, or "" to
	// search for it.
	Cluster ClusterOptions
	// Account is a service account, namespace/name, whose permissions are used. The default
	// is one that the installation has for people.
	Account string
	// As and AsGroups are the user and the groups to act as in the cluster, or empty for the
	// kubeconfig's user.
	As       string
	AsGroups []string
	// Output is TableOutput, JSONOutput or YAMLOutput, unless it is said otherwise.
	Output string
}

// The environment variables that replace missing flags.
const (
	serverVariable = "SELFSCALE_SERVER"
	tokenVariable  = "SELFSCALE_TOKEN"
)

// defaultServer is the address of `selfscale serve`.
const defaultServer = "http://127.0.0.1:8080"

// serverFlags are the flags that name an installation.
var serverFlags = []string{"server", "token", "ca", "kubeconfig", "context", "installed-in", "account", "as", "as-group"}

// clusterFlags are the flags for an installation behind the API server of a cluster.
var clusterFlags = serverFlags[3:]

// forms are the forms of most answers.
var forms = []string{TableOutput, WideOutput, JSONOutput, YAMLOutput}

// register adds all flags.
func (o *ServerOptions) register(cmd *cobra.Command, do *Commands) {
	registerOutput(cmd, &o.Output, forms)
	o.registerServer(cmd, do)
}

func (o *ServerOptions) registerServer(cmd *cobra.Command, do *Commands) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.Server, "server", "", "`URL` of self-scaling's REST API (default: $"+serverVariable+", else "+defaultServer+")")
	flags.StringVar(&o.Token, "token", "", "bearer `token`, for example from kubectl create token (default: $"+tokenVariable+")")
	flags.StringVar(&o.CA, "ca", "", "PEM `file` with the CA certificate of the server (default: the system's CAs)")
	completeBy(cmd, "server", cobra.NoFileCompletions)
	completeBy(cmd, "token", cobra.NoFileCompletions)
	o.registerCluster(cmd, do)
}

// registerCluster adds the flags for an installation behind the API server of a cluster.
func (o *ServerOptions) registerCluster(cmd *cobra.Command, do *Commands) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.Cluster.Kubeconfig, "kubeconfig", "", "reach the installation through the API server of this kubeconfig `file`")
	flags.StringVar(&o.Cluster.Context, "context", "", "reach the installation through the cluster of this kubeconfig context")
	flags.StringVar(&o.Cluster.Namespace, "installed-in", "", "`namespace` that self-scaling is installed in (default: search all namespaces)")
	flags.StringVar(&o.Account, "account", "", "ServiceAccount whose token is used, as `namespace/name` (default: one that the chart creates for users)")
	flags.StringVar(&o.As, "as", "", "`user` to impersonate, as in kubectl")
	flags.StringArrayVar(&o.AsGroups, "as-group", nil, "`group` to impersonate, as in kubectl; can be repeated")
	completeBy(cmd, "context", completions(do, Contexts, o))
	for _, free := range []string{"installed-in", "account", "as", "as-group"} {
		completeBy(cmd, free, cobra.NoFileCompletions)
	}
}

func registerOutput(cmd *cobra.Command, form *string, forms []string) {
	cmd.Flags().StringVarP(form, "output", "o", TableOutput, "output format: "+oneOf(forms))
	complete(cmd, "output", forms...)
}

func (o *ServerOptions) check(cmd *cobra.Command) error {
	if err := o.checkServer(cmd); err != nil {
		return err
	}
	return checkOutput(cmd, o.Output, forms)
}

func (o *ServerOptions) checkServer(cmd *cobra.Command) error {
	o.Token = cmp.Or(o.Token, os.Getenv(tokenVariable))
	through := isPlugin(cmd) && o.Server == "" && os.Getenv(serverVariable) == ""
	for _, f := range clusterFlags {
		if !cmd.Flags().Changed(f) {
			continue
		}
		if o.Server != "" {
			return usagef(cmd, "--server and --%s must not be given together: a server is either at a URL or in a cluster", f)
		}
		through = true
	}
	if err := o.checkIdentity(cmd); err != nil {
		return err
	}
	if through && o.CA != "" {
		return usagef(cmd, "--ca goes with --server: the API server of the cluster leads to the API, and certifies itself as the kubeconfig says")
	}
	if !through {
		o.Server = cmp.Or(o.Server, os.Getenv(serverVariable), defaultServer)
	}
	return nil
}

// checkIdentity checks the flags that say whose permissions are used in a cluster.
func (o *ServerOptions) checkIdentity(cmd *cobra.Command) error {
	if namespace, name, ok := strings.Cut(o.Account, "/"); o.Account != "" && (!ok || namespace == "" || name == "" || strings.Contains(name, "/")) {
		return usagef(cmd, "--account must have the form namespace/name, but is %q", o.Account)
	}
	if len(o.AsGroups) > 0 && o.As == "" {
		return usagef(cmd, "--as-group goes with --as, but there is none")
	}
	return nil
}

func checkOutput(cmd *cobra.Command, form string, forms []string) error {
	if slices.Contains(forms, form) {
		return nil
	}
	return usagef(cmd, "--output must be %s, but is %q", oneOf(forms), form)
}

// StartOptions are the flags of selfscale train and selfscale infer.
type StartOptions struct {
	ServerOptions
	Pipeline string
	Wait     bool
}

// RunsOptions are the flags of selfscale runs.
type RunsOptions struct {
	ServerOptions
	Run               string // one run; "" for the newest ones
	Pipeline, Phase   string
	Limit             int
	Stop, Retry, Wait bool
	Watch             bool
}

// DecisionsOptions are the flags of selfscale decisions.
type DecisionsOptions struct {
	ServerOptions
	Component *schemas.ComponentID
	Reason    string
	Since     time.Duration // 0 for all
	Limit     int
	Watch     bool
}

// ExplainOptions are the flags of selfscale explain.
type ExplainOptions struct {
	ServerOptions
	Component schemas.ComponentID
}

// BalanceOptions are the flags of selfscale balance.
type BalanceOptions struct {
	ServerOptions
	Namespace string
	Component *schemas.ComponentID
}

// DoctorOptions are the flags of selfscale doctor.
type DoctorOptions struct {
	ClusterOptions
	WatchNamespaces []string
	Labels          string
	Secret          string
	Output          string
}

// modes are the values of --mode.
var modes = []string{string(schemas.Off), string(schemas.Shadow), string(schemas.Auto)}

// parseMode reads a mode in upper or lower case.
func parseMode(cmd *cobra.Command, s string) (schemas.Mode, error) {
	for _, m := range []schemas.Mode{schemas.Off, schemas.Shadow, schemas.Auto} {
		if strings.EqualFold(s, string(m)) {
			return m, nil
		}
	}
	return "", usagef(cmd, "--mode must be Off, Shadow or Auto, but is %q", s)
}

func newStart(pipeline, short string, do *Commands, console Console) *cobra.Command {
	o := StartOptions{Pipeline: pipeline}
	cmd := &cobra.Command{
		Use:     pipeline,
		Short:   short,
		Example: "  selfscale " + pipeline + "\n  selfscale " + pipeline + " --wait",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.check(cmd); err != nil {
				return err
			}
			return do.Start(cmd.Context(), o, console)
		},
	}
	cmd.Flags().BoolVar(&o.Wait, "wait", false, "wait until the run ends, and exit with an error if it fails")
	o.register(cmd, do)
	return cmd
}

func newRuns(do *Commands, console Console) *cobra.Command {
	var o RunsOptions
	cmd := &cobra.Command{
		Use:   "runs [run]",
		Short: "List pipeline runs, or show, wait for, stop or retry one",
		Long: `runs lists the latest runs. A run is one execution of a pipeline, such as cycle, which collects
usage and computes floors every 15 minutes by default. If a run has failed, MESSAGE says why.
Name a run to show it, wait for it, stop it or retry it.`,
		Example: `  selfscale runs --pipeline train
  selfscale runs train-2026-03-09T000500Z --wait
  selfscale runs train-2026-03-09T000500Z --retry`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usagef(cmd, "runs takes at most one run, but was given %d", len(args))
			}
			if err := o.check(cmd); err != nil {
				return err
			}
			if len(args) == 1 {
				o.Run = args[0]
			}
			chosen := 0
			for _, c := range []bool{o.Stop, o.Retry} {
				if c {
					chosen++
				}
			}
			switch {
			case o.Run == "" && (chosen > 0 || o.Wait):
				return usagef(cmd, "--stop, --retry and --wait are about one run, but none is named")
			case chosen > 1:
				return usagef(cmd, "--stop and --retry must not be given together")
			case o.Run != "" && o.Watch:
				return usagef(cmd, "--watch lists runs: wait for the end of one with --wait")
			case o.Limit < 1:
				return usagef(cmd, "--limit must be at least 1, but is %d", o.Limit)
			}
			if err := checkWatch(cmd, o.Watch, o.Output); err != nil {
				return err
			}
			return do.Runs(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.Pipeline, "pipeline", "", "list only runs of this pipeline: cycle, collect, train, infer, full or review")
	flags.StringVar(&o.Phase, "phase", "", "list only runs in this phase: Pending, Running, Succeeded, Failed or Stopped")
	complete(cmd, "pipeline", "cycle", "collect", "train", "infer", "full", "review")
	complete(cmd, "phase", "Pending", "Running", "Succeeded", "Failed", "Stopped")
	flags.IntVar(&o.Limit, "limit", 20, "number of runs to list")
	flags.BoolVar(&o.Stop, "stop", false, "stop the run")
	flags.BoolVar(&o.Retry, "retry", false, "start the same run again, under a new ID")
	flags.BoolVar(&o.Wait, "wait", false, "wait until the run ends, and exit with an error if it fails")
	registerWatch(cmd, &o.Watch)
	o.register(cmd, do)
	completeNames(cmd, do, RunIDs, &o.ServerOptions)
	return cmd
}

func newDecisions(do *Commands, console Console) *cobra.Command {
	var o DecisionsOptions
	var namespace, since string
	cmd := &cobra.Command{
		Use:   "decisions [" + componentArgument + "]",
		Short: "List the floors that were planned and why, newest first",
		Long: `decisions lists the latest decisions. A decision is the record of the forecast-based floor that one
run planned for a workload. PLANNED is its highest floor until the next run; selfscale workloads
shows the present floor. MESSAGE gives the usage that the floor was computed from. -o wide adds
the full reason, the run, and whether the floor was written to the autoscaler.

` + aboutNames,
		Example: `  selfscale decisions --reason FloorRaised --since 24h
  selfscale decisions cart --namespace prod --limit 5
  selfscale decisions --watch`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := errors.Join(o.check(cmd), checkWatch(cmd, o.Watch, o.Output)); err != nil {
				return err
			}
			if o.Limit < 1 {
				return usagef(cmd, "--limit must be at least 1, but is %d", o.Limit)
			}
			if o.Since, err = parseSince(cmd, since); err != nil {
				return err
			}
			if o.Component, err = oneComponent(cmd, args, namespace, false); err != nil {
				return err
			}
			return do.Decisions(cmd.Context(), o, console)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.Reason, "reason", "", "list only decisions with this reason, such as FloorRaised or StaleSamples")
	complete(cmd, "reason", reasons...)
	registerSince(cmd, &since)
	flags.IntVar(&o.Limit, "limit", 20, "number of decisions to list")
	registerNamespace(cmd, &namespace)
	registerWatch(cmd, &o.Watch)
	o.register(cmd, do)
	completeNames(cmd, do, Components, &o.ServerOptions)
	return cmd
}

// reasons are the reasons of decisions that the shell completes.
var reasons = []string{
	string(schemas.FloorRaised), string(schemas.FloorLowered), string(schemas.FloorKept), string(schemas.FloorAnnounced), string(schemas.FloorReleased),
	string(schemas.NotManaged), string(schemas.InvalidPolicy), string(schemas.InsufficientData), string(schemas.StaleSamples), string(schemas.NoRequests),
	string(schemas.NoForecast), string(schemas.InvalidForecast), string(schemas.ForecastOutOfRange), string(schemas.TargetNotScalable),
	string(schemas.NoAutoscaler), string(schemas.CoolingDown), string(schemas.BudgetExhausted), string(schemas.NothingToGain), string(schemas.PluginError),
}

func registerWatch(cmd *cobra.Command, watch *bool) {
	cmd.Flags().BoolVarP(watch, "watch", "w", false, "after listing, keep printing changes until you press Ctrl+C")
}

func checkWatch(cmd *cobra.Command, watch bool, form string) error {
	if watch && form != TableOutput && form != WideOutput {
		return usagef(cmd, "--watch must have the output table or wide, but has %s", form)
	}
	return nil
}

func newExplain(do *Commands, console Console) *cobra.Command {
	var o ExplainOptions
	var namespace string
	cmd := &cobra.Command{
		Use:   "explain " + componentArgument,
		Short: "Say why a workload has its floor",
		Long: `explain shows what asks for a workload's minReplicas now: your own value, the forecast-based floor,
the real-time floor and an event. It names any limit that cuts them, and marks the one that wins.

-o wide adds how the forecast-based floor was computed, and where each setting comes from. As a
check, it computes that floor again from the stored inputs, and tells you if the result differs.

` + aboutNames,
		Example: `  selfscale explain cart
  selfscale explain prod/shop/cart -o wide`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.check(cmd); err != nil {
				return err
			}
			id, err := oneComponent(cmd, args, namespace, true)
			if err != nil {
				return err
			}
			o.Component = *id
			return do.Explain(cmd.Context(), o, console)
		},
	}
	registerNamespace(cmd, &namespace)
	o.register(cmd, do)
	completeNames(cmd, do, Components, &o.ServerOptions)
	return cmd
}

func newBalance(do *Commands, console Console) *cobra.Command {
	var o BalanceOptions
	cmd := &cobra.Command{
		Use:   "balance [" + componentArgument + "]",
		Short: "Show the daily savings, compared with your autoscalers alone",
		// selfscale savings has taken its place.
		Hidden: true,
		Long: `balance compares each day with the same day under your autoscalers alone. It shows the bad minutes,
in which the load is more than the Ready pods can serve, and the cost in replica-hours (one pod for
one hour). Rows for mode Auto compare what really happened with a simulation of the autoscaler
alone. Rows for mode Shadow show what the floors would have done. If you name a workload, the
command also lists its worst periods of bad minutes.

` + aboutNames,
		Example: `  selfscale balance
  selfscale balance --namespace prod
  selfscale balance prod/shop/cart`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := o.check(cmd); err != nil {
				return err
			}
			if len(args) > 0 {
				if o.Component, err = oneComponent(cmd, args, o.Namespace, false); err != nil {
					return err
				}
			}
			return do.Balance(cmd.Context(), o, console)
		},
	}
	registerNamespace(cmd, &o.Namespace)
	o.register(cmd, do)
	completeNames(cmd, do, Components, &o.ServerOptions)
	return cmd
}

func newDoctor(run Func[DoctorOptions], console Console) *cobra.Command {
	var o DoctorOptions
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check whether a cluster is ready for self-scaling, and explain each problem",
		Long: `doctor checks whether the cluster of your kubeconfig has what self-scaling needs. Run it before
and after you install. It checks versions, the metrics API, Argo Workflows, credentials and
schedules. It also lists the workloads, and says why any of them cannot be scaled. It changes
nothing. The exit code is 78 if a problem keeps self-scaling from working.`,
		Example: `  selfscale doctor --installed-in self-scaling`,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkOutput(cmd, o.Output, forms); err != nil {
				return err
			}
			return run(cmd.Context(), o, console)
		},
	}
	o.ClusterOptions.register(cmd)
	flags := cmd.Flags()
	flags.StringSliceVar(&o.WatchNamespaces, "watch-namespaces", nil, "namespaces in which to look for workloads (default: all)")
	flags.StringVar(&o.Labels, "labels", "", "`presets` of the labels that name and group workloads, as in the Helm value discovery.labels")
	flags.StringVar(&o.Secret, "secret", "", "Secret with the store's URL and credentials (default: self-scaling-s3)")
	registerOutput(cmd, &o.Output, forms)
	return cmd
}
