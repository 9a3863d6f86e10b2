package cli

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/comparison"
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
	registerPrometheus(flags, &o.Prometheus, "search the cluster for one")
	flags.StringVar(&o.Kubeconfig, "kubeconfig", "", "kubeconfig `file` of the cluster whose autoscalers are read")
	flags.StringVar(&o.Context, "context", "", "kubeconfig context to use")
	flags.StringSliceVarP(&o.Namespaces, "namespace", "n", nil, "`namespaces` of the workloads (default: all)")
	flags.BoolVarP(&all, "all-namespaces", "A", false, "read all namespaces, which is the default")
	flags.StringVarP(&o.Selector, "selector", "l", "", "select HorizontalPodAutoscalers by their `labels`, such as team=shop")
	flags.StringVar(&o.History, "history", "", "read the usage from this `file` instead of from Prometheus")
	registerFile(flags, &o.File)
	flags.StringVar(&o.HPA, "hpa", "", "YAML or JSON `file` with your HPAs or ScaledObjects, to use instead of those in the cluster or store; include their workloads to get patches for them")
	flags.StringVar(&o.Store, "store", "", "read the usage that an installation has measured from its store, at this folder or URL")
	flags.IntVar(&o.Days, "days", 14, "days of usage to read; the first week is used only for learning")
	flags.BoolVar(&o.Anew, "anew", false, "read all days again, instead of using those that an earlier report saved in your cache folder")
	flags.Int32Var(&least, "min", 0, "minReplicas of the HPA to simulate for workloads from a file, or from a store that has no HPA for them (default: the fewest replicas in the file)")
	flags.Int32Var(&most, "max", 0, "maxReplicas of the simulated HPA (default: enough for every minute)")
	flags.Int32Var(&cpuPercent, "cpu-percent", 0, "target CPU utilization of the simulated HPA, in percent of the request (default 70)")
	flags.DurationVar(&leadTime, "lead-time", 0, "time that a simulated pod needs from its creation until it is Ready (default 2m)")
	capacity := flags.Int32("peak-percent", 0, "capacity of a pod: the highest CPU usage at which it serves well, in percent of its request (default: inferred from its HPA's target and its CPU limit)")
	checkLoad := registerLoad(cmd, &o.Triggers, &o.Load, "load", "loadPerPod", "maxWait", "metricKind", "slo")
	flags.Lookup("load").Usage += ", for the workloads that scale on a queue; it may contain $namespace and $workload"
	flags.Lookup("slo").Usage += "; it may contain $namespace and $workload, and measures the capacity of a pod (in a file: a column slo_missed)"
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
		case flags.Changed("slo") && o.History+o.Store != "":
			return usagef(cmd, "--slo must not be given together with --history or --store: it is a query of Prometheus. A file needs the column slo_missed, and a store has the answers to the slo of each policy")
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
	// OffPeakMin is the offPeakMinReplicas to try instead of a lower minReplicas, or 0.
	OffPeakMin int32
	Prices     Prices
	GPUs       float64 // of a pod, where the source does not know them
	Output     string  // TableOutput, CSVOutput or JSONOutput
	// Out is the file of a page with charts, or "". Write is a folder for policies and patches, or
	// "".
	Out, Write string
}

// Prices are those of what a pod requests for an hour.
type Prices = comparison.Prices

// mostPrice is the highest price. It keeps all sums finite.
const mostPrice = 1e9

// currencyName matches the name or the sign of a currency.
var currencyName = regexp.MustCompile(`^[\pL\p{Sc}.]{0,8}$`)

// checkPrices returns an error for a price or a currency that is none. That of GPUs has a check of its own.
func checkPrices(cmd *cobra.Command, p Prices) error {
	switch {
	case !(0 <= p.CoreHour && p.CoreHour <= mostPrice && 0 <= p.GiBHour && p.GiBHour <= mostPrice):
		return usagef(cmd, "--price-core-hour and --price-gib-hour must be from 0 to %.0f, but are %v and %v", mostPrice, p.CoreHour, p.GiBHour)
	case !currencyName.MatchString(p.Currency):
		return usagef(cmd, "--price-currency must be up to 8 letters or a sign, such as EUR or $, but is %q", p.Currency)
	case p.Currency != "" && !p.Known():
		return usagef(cmd, "--price-currency must be given together with a price, such as --price-core-hour 0.03")
	}
	return nil
}

// reportForms are the forms of the answer.
var reportForms = []string{TableOutput, CSVOutput, JSONOutput}

func newReport(run Func[ReportOptions], console Console) *cobra.Command {
	var o ReportOptions
	var budget int32
	var check func() error
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Show what self-scaling would have saved on your own workloads",
		Long: `report simulates the last days of your own workloads minute by minute in three ways: with your
HorizontalPodAutoscaler (HPA) as it is, with self-scaling raising the HPA's minReplicas (the
floor), and with the recommended HPA settings as well. It needs no installation, and changes
nothing in your cluster.

For each way, it prints the bad minutes and the cost. In a bad minute, the load is more than the
Ready pods can serve, or queued work waits too long. The cost is in replica-hours (one pod for one
hour) or, if you give prices, in money for a month.

The recommendation is the largest saving that adds at most four bad minutes a week: a lower
minReplicas, an off-peak minimum, a higher target, or several of them.

The first week of usage is used only for learning. The floors for each later day are computed from
the week before it.

--write saves the recommendations as ScalingPolicies and patches. A patch needs the object that it
changes. So if the usage comes from a file, pass your autoscalers and their workloads with --hpa,
for example the output of "helm template".

` + fileHelp,
		Example: `  # all workloads in the current cluster, with usage from its Prometheus
  selfscale report

  # only the namespace shop, with usage from the Prometheus at this URL
  selfscale report --prometheus https://prometheus.example.org --namespace shop

  # an HTML report to share, and the recommendations as files to review
  selfscale report --out report.html --write advice

  # from a file, with an HPA from 2 to 40 replicas at 60 % of the CPU request
  selfscale report --history usage.csv --min 2 --max 40 --cpu-percent 60

  # in money, for a spreadsheet
  selfscale report --history usage.csv --price-core-hour 0.03 --price-gib-hour 0.004 --price-currency EUR -o csv`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := check(); err != nil {
				return err
			}
			if v := o.Prices.GPUHour; !(min(v, o.GPUs) >= 0 && max(v, o.GPUs) <= mostPrice) {
				return usagef(cmd, "--price-gpu-hour and --gpu-request must be numbers from 0 to %.0f, but are %v and %v", mostPrice, v, o.GPUs)
			}
			if err := checkPrices(cmd, o.Prices); err != nil {
				return err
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
			stated := schemas.Settings{Budget: o.Budget}
			if cmd.Flags().Changed("off-peak-min") {
				stated.OffPeakMinReplicas = &o.OffPeakMin
			}
			if err := refused(cmd, &stated, policyFlag); err != nil {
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
	flags.StringVar(&o.Out, "out", "", "write an HTML report with charts to this `file`, such as report.html")
	flags.StringVar(&o.Write, "write", "", "write the recommendations to this `folder`, as ScalingPolicies and as patches for HPAs and pod requests")
	flags.Float64Var(&o.Prices.CoreHour, "price-core-hour", 0, "`price` of a CPU core for an hour, which turns costs into money for a month")
	flags.Float64Var(&o.Prices.GiBHour, "price-gib-hour", 0, "`price` of a GiB of memory for an hour")
	flags.Float64Var(&o.Prices.GPUHour, "price-gpu-hour", 0, "`price` of a GPU for an hour")
	flags.StringVar(&o.Prices.Currency, "price-currency", "", "`name` of the currency of the prices, such as EUR")
	flags.Float64Var(&o.GPUs, "gpu-request", 0, "`number` of GPUs that a pod requests, if the usage data does not include it or the pod uses a fraction of a GPU")
	flags.Int32Var(&o.OffPeakMin, "off-peak-min", 0, "keep each minReplicas, and try this offPeakMinReplicas: the lowest `number` to which self-scaling may lower it in quiet hours (default: try both a lower minReplicas and an off-peak minimum of 3)")
	registerProtection(cmd, &o.Protection)
	flags.Int32Var(&budget, "budget", 100*schemas.DefaultBudget, "the most that floors may add to the replica-hours of the HPA alone, in `percent`, as in a ScalingPolicy")
	return cmd
}

func registerProtection(cmd *cobra.Command, protection *string) {
	cmd.Flags().StringVar(protection, "protection", schemas.DefaultPolicy().Protection, "how much extra capacity to spend on avoiding a bad minute: economy, balanced, strict or a number from 1 to 9999, as in a ScalingPolicy")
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
