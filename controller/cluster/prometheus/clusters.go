package prometheus

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/self-scaling/self-scaling/schemas"
)

// The labels that name clusters, and those that differ between the shards of kube-state-metrics or
// the pods of one cluster.
var (
	ofClusters = regexp.MustCompile(`(?i)cluster([_.]?(name|id|uid))?$`)
	ofOne      = regexp.MustCompile(`(?i)(^|[_.])(instance|shard|node|nodename|host|hostname|ip|address|zone|pod|container|namespace|replicaset|hash|revision|version)($|[_.])`)
)

// OneCluster returns an error if the pods that the [Labels] select shortly before a time are those
// of several clusters. Workloads of the same name would be added up. A server that does not answer
// is no reason for an error here, because it gets more questions: [Source.Samples] checks it, too.
func (s *Source) OneCluster(ctx context.Context, at time.Time) error {
	if several, _ := s.clusters(ctx, s.matchers(), s.matchers(), at); several != nil {
		return several
	}
	return ctx.Err()
}

// clusters looks for a label that tells clusters apart. Either its name says so, or its values have
// the same workloads and other pods. The two servers of a pair have the same pods. In selects
// the workloads, and some the pods that are looked at.
func (s *Source) clusters(ctx context.Context, in, some string, at time.Time) (several, err error) {
	last := func(metric, labels string) string {
		return fmt.Sprintf("last_over_time(%s{%s}[%s])", metric, labels, promDuration(schemas.DefaultStep))
	}
	pods := last("kube_pod_owner", ofPods+some)
	targets, err := s.now(ctx, fmt.Sprintf("count without (%s, pod, uid, owner_is_controller) (%s)", byOwner, pods), at)
	labels := model.Metric{}
	for _, x := range targets {
		maps.Copy(labels, x.Metric)
	}
	var open []model.LabelName
	values := map[model.LabelName][]string{}
	for _, label := range slices.Sorted(maps.Keys(labels)) {
		var all []string
		for _, x := range targets {
			all = append(all, string(x.Metric[label]))
		}
		slices.Sort(all)
		all = slices.Compact(all)
		switch values[label] = all; {
		case len(all) < 2:
		case ofClusters.MatchString(string(label)) && all[0] != "":
			return s.several(label, all), nil
		case model.LegacyValidation.IsValidLabelName(string(label)) && !ofOne.MatchString(string(label)):
			open = append(open, label)
		}
	}
	for _, label := range open {
		spread := func(by, series string) string { // the number of the label's values
			return fmt.Sprintf("count by (%s) (count by (%[1]s, %s) (%s))", by, label, series)
		}
		workloads := last("kube_replicaset_owner", `owner_kind=~"Deployment|Rollout"`+in) + " or " + last("kube_pod_owner", `owner_kind="StatefulSet",`+ofPods+some)
		found, err := s.now(ctx, fmt.Sprintf("count(%s > 1) unless count(%s > 1)", spread(byOwner, workloads), spread(byPod+", uid", pods)), at)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 {
			return s.several(label, values[label]), nil
		}
	}
	return nil, err
}

func (s *Source) several(label model.LabelName, values []string) error {
	first := cmp.Or(values[0], absent)
	return schemas.Errorf(schemas.CodeInvalidConfig, "Prometheus at %s has the pods of %d clusters, such as %s and %s: name yours with --prometheus-label %s=%s, or prometheus.labels of the chart",
		s.url, len(values), first, values[1], label, first)
}

// absent is the value in [Labels] for series without a label.
const absent = "-"
