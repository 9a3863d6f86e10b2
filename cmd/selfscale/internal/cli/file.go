package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// registerFile adds the flags for what a file of usage does not say.
func registerFile(flags *pflag.FlagSet, o *history.Options) {
	flags.Func("file-time-zone", "time `ZONE` for timestamps in the file that have none, such as UTC or Europe/Madrid", func(text string) (err error) {
		o.Zone, err = history.ParseZone(text)
		return err
	})
	flags.Func("file-label", "read only the rows with this `LABEL=VALUE`, if the file covers several clusters; can be repeated", func(text string) error {
		name, value, _ := strings.Cut(text, "=")
		if name == "" || value == "" {
			return schemas.Errorf(schemas.CodeInvalidConfig, "must be a label or column and its value, such as cluster=eu-1, but is %q", text)
		}
		if o.Labels == nil {
			o.Labels = map[string]string{}
		}
		o.Labels[name] = value
		return nil
	})
	for _, f := range []struct {
		name, usage string
		resource    schemas.Resource
	}{
		{"cpu-request", "CPU `QUANTITY` that a pod requests, such as 250m, if the file has no such column", schemas.CPU},
		{"memory-request", "memory `QUANTITY` that a pod requests, such as 128Mi, if the file has no such column", schemas.Memory},
	} {
		flags.Func(f.name, f.usage, func(text string) error {
			v, err := history.ParseRequest(f.resource, text)
			if err != nil {
				return err
			}
			if o.Requests == nil {
				o.Requests = schemas.Requests{}
			}
			o.Requests[f.resource] = v
			return nil
		})
	}
}

// fileHelp describes the files that run, backtest and report read.
const fileHelp = `The usage file can be CSV, Parquet, the JSON result of a Prometheus query, or a log of
"kubectl top pods". A table has one row for each workload (the column component) and time:

  time,service,component,cpu,memory,replicas,cpu_request,memory_request
  2026-01-31T06:00:00Z,shop,cart,0.83,268435456,3,250m,128Mi

Only time and either cpu or memory are required. cpu is in cores and memory is in bytes, both
summed over the workload's pods. Other common column names, units, separators and date formats
are recognized, as are Grafana's exports. A workload's rows must be at most an hour apart. A
missing value counts as unknown, not as zero. A workload with 0 replicas counts as using nothing.`
