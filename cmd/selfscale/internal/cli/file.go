package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// registerFile adds the flags for what a file of usage does not say.
func registerFile(flags *pflag.FlagSet, o *history.Options) {
	flags.Func("file-timezone", "`ZONE` of times without a time zone in the file, such as UTC or Europe/Madrid", func(text string) (err error) {
		o.Zone, err = history.ParseZone(text)
		return err
	})
	flags.Func("file-label", "`LABEL=VALUE` of the rows to read, if the file has several clusters; may be given several times", func(text string) error {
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
		{"cpu-request", "CPU `QUANTITY` that a pod requests, such as 250m, if the file does not say it", schemas.CPU},
		{"memory-request", "memory `QUANTITY` that a pod requests, such as 128Mi, if the file does not say it", schemas.Memory},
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
const fileHelp = `The file is CSV, Parquet, JSON of Prometheus or a log of "kubectl top pods". A table has a
row for each component and time:

  time,service,component,cpu,memory,replicas,cpu_request,memory_request
  2026-01-31T06:00:00Z,shop,cart,0.83,268435456,3,250m,128Mi

Only the time and one of cpu and memory are required. cpu is in cores and memory in bytes,
both summed over the component's pods. Other names of columns, units, separators and forms of
dates are understood, and so are tables that Grafana exports. Rows of one component are at
most an hour apart. What is missing is unknown, and a component with 0 replicas uses nothing.`
