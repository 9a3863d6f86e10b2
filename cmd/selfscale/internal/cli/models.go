package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

// ModelsOptions are the flags that all commands about models have.
type ModelsOptions struct {
	Store  string // a folder or a URL, or "" for the installation at Server
	Server ServerOptions
	Output string // TableOutput, JSONOutput or YAMLOutput
}

// ShowModelOptions are the flags of selfscale models show.
type ShowModelOptions struct {
	ModelsOptions
	Model string // a run-id, a number or "current"
}

// CompareModelsOptions are the flags of selfscale models compare.
type CompareModelsOptions struct {
	ModelsOptions
	First, Second string
}

// RollbackOptions are the flags of selfscale models rollback.
type RollbackOptions struct {
	ModelsOptions
	Model  string
	Reason string
	Hold   bool
	DryRun bool
}

func (o *ModelsOptions) register(cmd *cobra.Command, do *Commands) {
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&o.Store, "store", "", "folder or URL of a store to read, instead of an installation")
	registerOutput(cmd, &o.Output, forms)
	o.Server.registerServer(cmd, do)
}

// complete checks flags that name a store or an installation.
func (o *ModelsOptions) complete(cmd *cobra.Command) error {
	if o.Store == "" {
		if err := o.Server.checkServer(cmd); err != nil {
			return err
		}
		return checkOutput(cmd, o.Output, forms)
	}
	if err := alone(cmd); err != nil {
		return err
	}
	return checkOutput(cmd, o.Output, forms)
}

// takes returns the argument check of a command that names n models.
func takes(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return usagef(cmd, "%s must be given %s, but was given %d", cmd.Name(), map[int]string{1: "one model", 2: "two models"}[n], len(args))
		}
		return nil
	}
}

func newModels(do *Commands, console Console) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "models",
		Short: "List, show and compare models, and go back to an earlier one",
		Long: `models shows the trained models of an installation or of a store, and goes back to an
earlier one.

Every training stores a record: the weights that each workload's real-time floors use, the
network for 15-minute forecasts, the scores of all forecasters on a day that was not trained on,
the hash of the data, the version of the code and the seed. Where a training has found
nothing better, the record keeps the weights from before, which may be the pretrained ones.
The newest record is current. Records are never changed: a rollback adds a new record.

A model is named by the run that trained it, by the number of its record, or by
the word current.`,
		Example: `  kubectl selfscale models list
  selfscale models compare train-20260310t000000z current --store result/store
  selfscale models rollback train-20260310t000000z --store result/store --reason "floors too low since Monday"`,
		Args:                       unknownCommand,
		RunE:                       func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SuggestionsMinimumDistance: 2,
	}
	cmd.AddCommand(newModelsList(do, console), newModelsShow(do, console), newModelsCompare(do, console), newModelsRollback(do, console))
	return cmd
}

func newModelsList(do *Commands, console Console) *cobra.Command {
	var o ModelsOptions
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the records, the newest first",
		Long: `list prints one line a record, the newest first; * marks the current one.

  learned from   the first and the last day of the usage
  in use         pretrained, or for how many workloads real-time floors have weights
                 that were trained on their own usage
  gain           how much lower the forecast error of those weights is than that of the
                 pretrained ones, on hours that no training has seen; the median
  loss           mean pinball loss of the network for 15-minute forecasts on the newest day,
                 in units of the baseline's mean absolute error; only if it was trained
  baseline       the loss of the statistical models, which need no neural network
  networks       number of shards in which that network is a trained one, and of all shards`,
		Example: `  selfscale models list --store result/store
  selfscale models list --store 's3://bucket/prefix?endpoint=minio:9000' -o json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.complete(cmd); err != nil {
				return err
			}
			return do.ListModels(cmd.Context(), o, console)
		},
	}
	o.register(cmd, do)
	return cmd
}

func newModelsShow(do *Commands, console Console) *cobra.Command {
	var o ShowModelOptions
	cmd := &cobra.Command{
		Use:   "show MODEL",
		Short: "Show one model with its data, code and scores",
		Long: `show prints the data and the code that a model was made from, and its scores. For each
workload, it says which weights its real-time floors use, what they have gained over the
pretrained ones, and how this training has ended.

A score is the error of a forecaster divided by that of repeating the day before. It
is a geometric mean over all series, for each part of the next day. Below 1 is better.
"loss" weighs forecasts that are too low more than those that are too high. "MAE"
weighs both alike.`,
		Example: `  selfscale models show current --store result/store
  selfscale models show 12 --store result/store -o json`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(cmd); err != nil {
				return err
			}
			o.Model = args[0]
			return do.ShowModel(cmd.Context(), o, console)
		},
	}
	o.register(cmd, do)
	return cmd
}

func newModelsCompare(do *Commands, console Console) *cobra.Command {
	var o CompareModelsOptions
	cmd := &cobra.Command{
		Use:   "compare MODEL MODEL",
		Short: "Compare two models",
		Long: `compare prints the data, the code and the scores of two models side by side.

Each model was tested on the newest day before its own training. Their errors are
therefore not comparable, but their scores are: see 'selfscale models show --help'.`,
		Example: `  selfscale models compare train-20260310t000000z current --store result/store
  selfscale models compare 11 12 --store result/store -o json`,
		Args: takes(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(cmd); err != nil {
				return err
			}
			o.First, o.Second = args[0], args[1]
			return do.CompareModels(cmd.Context(), o, console)
		},
	}
	o.register(cmd, do)
	return cmd
}

func newModelsRollback(do *Commands, console Console) *cobra.Command {
	var o RollbackOptions
	cmd := &cobra.Command{
		Use:   "rollback MODEL",
		Short: "Go back to an earlier model",
		Long: `rollback makes an earlier model the current one, by a new record that names it.
Nothing is deleted: the same command goes forward again.

The next inference run forecasts with this model. The next training starts from it,
says so in its verdict, and replaces it if the new model is accepted. With --pin,
trainings store their models but do not replace this one, until the next rollback
without --pin.

Without --store, the command asks an installation to do it. You need the permission to
update models there.`,
		Example: `  selfscale models rollback train-20260310t000000z --store result/store --reason "floors too low since Monday"

  # in an installation, through the cluster of the kubeconfig
  kubectl selfscale models rollback train-20260310t000000z

  # and stay there until told otherwise
  selfscale models rollback 11 --store result/store --pin

  # what would happen
  selfscale models rollback 11 --store result/store --dry-run`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(cmd); err != nil {
				return err
			}
			if len(o.Reason) > 500 || strings.ContainsAny(o.Reason, "\n\r") {
				return usagef(cmd, "--reason must be one line of at most 500 bytes, but has %d bytes", len(o.Reason))
			}
			o.Model = args[0]
			return do.RollBackModel(cmd.Context(), o, console)
		},
	}
	o.register(cmd, do)
	cmd.Flags().Lookup("store").Usage = "folder or URL of a store to write into, instead of asking an installation"
	cmd.Flags().StringVar(&o.Reason, "reason", "", "reason, which the record keeps")
	cmd.Flags().BoolVar(&o.Hold, "pin", false, "keep the model current after later trainings")
	cmd.Flags().BoolVar(&o.DryRun, "dry-run", false, "print the change, but do not make it")
	return cmd
}
