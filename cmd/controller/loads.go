package main

import (
	"flag"
	"log/slog"

	"github.com/self-scaling/self-scaling/controller"
	"github.com/self-scaling/self-scaling/controller/cluster/prometheus"
)

// loads are the flags for the queries that live floors follow.
type loads struct {
	allowed prometheus.Allowed
	labels  prometheus.Labels
}

func (l *loads) register(flags *flag.FlagSet) {
	flags.Var(&l.allowed, "load-metric", "`pattern` of the metrics that the load of a policy may read, as for the collector; the login is in $"+prometheus.LoginVariable)
	flags.Var(&l.labels, "prometheus-label", "`label=value` of the series of this cluster, as for the collector")
}

// open returns what asks the server at a URL, or nil if there is none or no query is allowed. A login
// that cannot be used costs only these live floors.
func (l *loads) open(url string, log *slog.Logger) controller.Loads {
	if url == "" || len(l.allowed) == 0 {
		return nil
	}
	source, err := prometheus.Open(url, "", nil, prometheus.Options{Labels: l.labels, Allowed: l.allowed, Log: log})
	if err != nil {
		log.Error("live floors cannot follow the loads of policies", "error", err)
		return nil
	}
	return source
}
