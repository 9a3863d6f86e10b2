package cli

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// UsageOptions select the usage of workloads with an autoscaler.
type UsageOptions struct {
	// History is a file with usage, or "" for the usage of a cluster.
	History string
	// File says what the file does not.
	File history.Options
	// HPA is a file with autoscalers and their workloads, or "".
	HPA string
	// Store is the folder or URL of a store with usage, or "".
	Store string
	// Prometheus is the server that knows the usage of the cluster. Without a name, it is searched
	// for in the cluster.
	Prometheus PrometheusOptions
	// Kubeconfig and Context select the cluster that the autoscalers are read from.
	Kubeconfig, Context string
	// Namespaces are those of the workloads, or nil for all. Selector selects autoscalers by
	// their labels.
	Namespaces []string
	Selector   string
	// Days is the number of days of usage to read.
	Days int
	// Anew says that days are read again from the server that an earlier report has read.
	Anew bool
	// Autoscaler describes the autoscaler of the components of a file. Fields that are nil are
	// not known.
	Autoscaler schemas.Settings
	// Triggers are its targets for the load of the file.
	Triggers schemas.Triggers
	// Load has the settings about the load of all workloads.
	Load schemas.Settings
	// Calendars and Zones are as in [RunOptions].
	Calendars, Zones []string
}

// register adds the flags. The function that it returns checks them.
func (o *UsageOptions) register(cmd *cobra.Command) func() error {
	var least, most, cpuPercent int32
	var leadTime time.Duration
	var all bool
	flags := cmd.Flags()
	flags.SortFlags = false
	registerPrometheus(flags, &o.Prometheus, "the one that is found in the cluster")
	flags.StringVar(&o.Kubeconfig, "kubeconfig", "", "kubeconfig `file` of the cluster whose autoscalers are read")
	flags.StringVar(&o.Context, "context", "", "context of the kubeconfig")
	flags.StringSliceVarP(&o.Namespaces, "namespace", "n", nil, "`namespaces` of the workloads (default: all)")
	flags.BoolVarP(&all, "all-namespaces", "A", false, "all namespaces, which is the default")
	flags.StringVarP(&o.Selector, "selector", "l", "", "`labels` of the HorizontalPodAutoscalers, such as team=shop")
	flags.StringVar(&o.History, "history", "", "`file` with the usage, instead of a cluster's")
	registerFile(flags, &o.File)
	flags.StringVar(&o.HPA, "hpa", "", "`file` with your HPAs or ScaledObjects and, for patches, their workloads, in YAML or JSON; it replaces the autoscalers of a cluster or a store")
	flags.StringVar(&o.Store, "store", "", "folder or URL of the store of an installation, to read the usage that it has measured")
	flags.IntVar(&o.Days, "days", 14, "days of usage to read; the first week is only learned from")
	flags.BoolVar(&o.Anew, "anew", false, "read all days again; the days that an earlier report has read are otherwise kept in the user's cache folder")
	flags.Int32Var(&least, "min", 0, "minReplicas of the HPA of a file's components, or of a store's that have none (default: the fewest replicas in the file)")
	flags.Int32Var(&most, "max", 0, "maxReplicas of that HPA (default: enough for every minute)")
	flags.Int32Var(&cpuPercent, "cpu-percent", 0, "target CPU utilization of that HPA, in percent of the request (default 70)")
	flags.DurationVar(&leadTime, "lead-time", 0, "time that their pods need from creation to Ready (default 2m)")
	capacity := flags.Int32("peak-percent", 0, "capacity of a pod: the highest CPU usage at which it serves well, in percent of its request (default: from its HPA's target and its limit)")
	checkLoad := registerLoad(cmd, &o.Triggers, &o.Load, "load", "loadPerPod", "maxWait", "metricKind")
	flags.Lookup("load").Usage += ", for the workloads that scale on a queue; it may have $namespace and $workload"
	registerCalendars(flags, &o.Calendars, &o.Zones)
	return func() error {
		server := o.Prometheus.Server
		switch {
		case o.History != "" && server != "":
			return usagef(cmd, "--history and --prometheus must not be given together: the usage is either in a file or on a server")
		case o.Store != "" && o.History+server != "":
			return usagef(cmd, "--store must not be given together with --history or --prometheus: the usage is in one place")
		case server != "" && !strings.Contains(server, "://") && strings.Count(server, "/") != 1:
			return usagef(cmd, "--prometheus must be a URL such as http://prometheus.example.org:9090, or a Service as namespace/name, but is %q", server)
		case o.HPA != "" && o.Selector != "":
			return usagef(cmd, "--hpa and --selector must not be given together: the file selects the autoscalers")
		case o.Triggers != schemas.Triggers{} && o.History == "":
			return usagef(cmd, "--load-target and --queue-target must be given together with --history: a cluster and a store know their autoscalers")
		case flags.Changed("load") && o.Store != "":
			return usagef(cmd, "--load must not be given together with --store: it is a query of Prometheus")
		case all && len(o.Namespaces) > 0:
			return usagef(cmd, "--namespace and --all-namespaces must not be given together")
		case o.Days < minReportDays || o.Days > maxReportDays:
			return usagef(cmd, "--days must be from %d to %d, but is %d", minReportDays, maxReportDays, o.Days)
		}
		o.Zones = withFileZone(o.Zones, o.File.Zone)
		a := &o.Autoscaler
		if flags.Changed("min") {
			a.MinReplicas = &least
		}
		if flags.Changed("max") {
			a.MaxReplicas = &most
		}
		if flags.Changed("cpu-percent") {
			a.CPUUtilization = &cpuPercent
		}
		if flags.Changed("peak-percent") {
			a.PeakUtilization = capacity
		}
		if flags.Changed("lead-time") {
			lead := schemas.Duration(leadTime)
			a.LeadTime = &lead
		}
		if err := refused(cmd, a, runFlag); err != nil {
			return err
		}
		if a.MinReplicas != nil && a.MaxReplicas != nil && *a.MaxReplicas < *a.MinReplicas {
			return usagef(cmd, "--max must be at least --min (%d), but is %d", *a.MinReplicas, *a.MaxReplicas)
		}
		return checkLoad()
	}
}

// ReportOptions are the flags of selfscale report.
type ReportOptions struct {
	UsageOptions
	// Protection is the price of a minute with too few pods, as in a policy.
	Protection string
	// Budget is that of a policy, in percent. It is nil for the default.
	Budget *int32
	Prices Prices
	GPUs   float64 // of a pod, where the source does not know them
	Output string  // TableOutput, CSVOutput or JSONOutput
	// Out is the file of a page with charts, or "". Write is a folder for policies and patches, or
	// "".
	Out, Write string
}

// Prices are those of what a pod requests for an hour. 0 means that a price is not known.
type Prices struct{ CoreHour, GiBHour, GPUHour float64 }

// reportForms are the forms of the answer.
var reportForms = []string{TableOutput, CSVOutput, JSONOutput}

func newReport(run Func[ReportOptions], console Console) *cobra.Command {
	var o ReportOptions
	var budget int32
	var check func() error
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Show what self-scaling would have saved your own services",
		Long: `report replays the last days of your own workloads minute by minute: with the
HorizontalPodAutoscaler as it is, with the floors that self-scaling would have set
under it, and with the changes that it recommends. It prints the number of bad minutes,
and what the pods cost. It only reads. It needs no installation and changes nothing.

The first week of the usage is only learned from. The floors of each later day come from
the week before it.

--write makes each patch from the object that it changes. With a file of usage, pass your
autoscalers and their workloads with --hpa, such as the output of "helm template".

A minute is bad if the Ready pods serve less than the demand, or if work waits too long.
Without prices, the cost is in replica-hours: the hours of all pods together.

` + fileHelp,
		Example: `  # the workloads of kubectl's cluster, with the usage that its Prometheus knows
  selfscale report

  # with the Prometheus at a URL, and the namespace shop
  selfscale report --prometheus https://prometheus.example.org --namespace shop

  # a page with charts to pass on, and the advice as files to review
  selfscale report --out report.html --write advice

  # from a file, with an HPA from 2 to 40 replicas at 60 % of the CPU request
  selfscale report --history usage.csv --min 2 --max 40 --cpu-percent 60

  # in money, for a spreadsheet
  selfscale report --history usage.csv --price-core-hour 0.03 --price-gib-hour 0.004 -o csv`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := check(); err != nil {
				return err
			}
			if o.Prices.CoreHour < 0 || o.Prices.GiBHour < 0 {
				return usagef(cmd, "--price-core-hour and --price-gib-hour must not be negative")
			}
			if v := o.Prices.GPUHour; !(v >= 0 && o.GPUs >= 0) || math.IsInf(v+o.GPUs, 0) {
				return usagef(cmd, "--price-gpu-hour and --gpu-request must be numbers from 0 on, but are %v and %v", v, o.GPUs)
			}
			if o.Prices.GPUHour > 0 && o.History+o.Store != "" && !cmd.Flags().Changed("gpu-request") {
				return usagef(cmd, "--price-gpu-hour must be given together with --gpu-request: a file and a store do not know the GPUs")
			}
			if err := checkProtection(cmd, o.Protection); err != nil {
				return err
			}
			if cmd.Flags().Changed("budget") {
				o.Budget = &budget
			}
			if err := refused(cmd, &schemas.Settings{Budget: o.Budget}, policyFlag); err != nil {
				return err
			}
			if err := checkOutput(cmd, o.Output, reportForms); err != nil {
				return err
			}
			return run(cmd.Context(), o, console)
		},
	}
	check = o.register(cmd)
	flags := cmd.Flags()
	registerOutput(cmd, &o.Output, reportForms)
	flags.StringVar(&o.Out, "out", "", "`file` for a page with charts, to open in a browser and to pass on, such as report.html")
	flags.StringVar(&o.Write, "write", "", "`folder` for the recommendations as ScalingPolicies, and as patches for the HPAs and for the sizes of pods")
	flags.Float64Var(&o.Prices.CoreHour, "price-core-hour", 0, "`price` of a CPU core for an hour, in any currency")
	flags.Float64Var(&o.Prices.GiBHour, "price-gib-hour", 0, "`price` of a GiB of memory for an hour")
	flags.Float64Var(&o.Prices.GPUHour, "price-gpu-hour", 0, "`price` of a GPU for an hour")
	flags.Float64Var(&o.GPUs, "gpu-request", 0, "`number` of GPUs that a pod requests, if the source does not know it or the pod has a part of one")
	registerProtection(cmd, &o.Protection)
	flags.Int32Var(&budget, "budget", 100*schemas.DefaultBudget, "the most that floors may add to the replica-hours of the HPA alone, in `percent`, as in a ScalingPolicy")
	return cmd
}

func registerProtection(cmd *cobra.Command, protection *string) {
	cmd.Flags().StringVar(protection, "protection", schemas.DefaultPolicy().Protection, "price of a bad minute: economy, balanced, strict or a number, as in a ScalingPolicy")
}

func checkProtection(cmd *cobra.Command, protection string) error {
	if regexp.MustCompile(protectionPattern()).MatchString(protection) {
		return nil
	}
	return usagef(cmd, "--protection must be economy, balanced, strict or a number from 1 to 9999, but is %q", protection)
}

// The limits of --days. A choice needs a week, and less than three days show nothing.
const minReportDays, maxReportDays = 3, 90

// refused returns an error for the first setting with a flag that breaks its rule.
func refused(cmd *cobra.Command, s *schemas.Settings, flag func(schemas.Setting) string) (err error) {
	flags := map[string]string{}
	for _, setting := range schemas.AllSettings() {
		flags[setting.Name] = flag(setting)
	}
	s.Check(func(name, message string) {
		if flags[name] == "min" { // a policy has no minReplicas of 0, but the autoscaler that --min describes may
			if *s.MinReplicas == 0 {
				return
			}
			message = strings.Replace(message, "from 1 ", "from 0 ", 1)
		}
		if err == nil {
			err = usagef(cmd, "--%s %s", flags[name], message)
		}
	})
	return err
}

// protectionPattern returns the pattern of the setting protection.
func protectionPattern() string {
	all := schemas.AllSettings()
	return all[slices.IndexFunc(all, func(s schemas.Setting) bool { return s.Name == "protection" })].Tag.Get("pattern")
}
