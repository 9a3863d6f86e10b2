package prometheus

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// scrapes has the times between two scrapes: the usual one of the kubelets, that of the slowest of
// them, and that of kube-state-metrics.
type scrapes struct {
	usual, slowest, ofState time.Duration
	// wholePods means that the kubelets have no series of containers, as with cri-dockerd.
	wholePods bool
}

var usualScrapes = scrapes{time.Minute, time.Minute, time.Minute, false}

// usageWindow is the time in which the two newest scrapes of a container are looked for. cAdvisor
// stamps its samples itself, up to 20 seconds early.
func (s scrapes) usageWindow() time.Duration { return 2*s.slowest + 30*time.Second }

// stateWindow is the time in which the newest scrape of kube-state-metrics is looked for. It is
// short, because a pod that has gone seems to be there for as long.
func (s scrapes) stateWindow() time.Duration { return s.ofState + s.ofState/10 + 10*time.Second }

// lag is the number of minutes by which the usage of a pod and its state may be apart.
func (s scrapes) lag() int {
	return int((max(s.usual, s.ofState) + interval*3/4) / interval)
}

// probe measures the scrapes at a few times of a period. What it does not find stays as it was.
func (r *reader) probe(ctx context.Context, from, to time.Time) error {
	const look = 20 * time.Minute
	every := max(to.Sub(from)/2, r.step).Truncate(interval)
	distances := func(whole bool) question {
		s := r.share(0, r.shares)
		s.wholePods = whole
		usage := fmt.Sprintf("container_cpu_usage_seconds_total{%s%s}[%s]", s.cgroups(), s.in, promDuration(look))
		// The increase between two samples, by its rate, is the time between them.
		return question{fmt.Sprintf(`count_values("seconds", round(idelta(%s) / irate(%[1]s) > 0, 5))`, usage), from, to, every}
	}
	answers, err := r.askAll(ctx, []question{
		distances(false),
		{fmt.Sprintf(`max(count_over_time(kube_pod_owner{%s%s}[%s]))`, ofPods, r.share(0, r.shares).in, promDuration(look)), from, to, every},
	})
	if r.wholePods = false; err == nil && len(answers[0]) == 0 {
		answers[0], err = r.ask(ctx, distances(true))
		r.wholePods = len(answers[0]) > 0
	}
	if err != nil {
		return err
	}
	counts, all := map[time.Duration]float64{}, 0.
	for _, x := range answers[0] {
		if seconds, err := strconv.ParseFloat(string(x.Metric["seconds"]), 64); err == nil && seconds >= 0 && seconds <= look.Seconds() {
			for _, p := range x.Values {
				counts[time.Duration(max(seconds, 5))*time.Second] += float64(p.Value)
				all += float64(p.Value)
			}
		}
	}
	below := 0.
	for _, d := range slices.Sorted(maps.Keys(counts)) {
		if below < .5*all {
			r.usual = d
		}
		if below < .98*all {
			r.slowest = d
		}
		below += counts[d]
	}
	most := 0.
	for _, x := range answers[1] {
		for _, p := range x.Values {
			most = max(most, float64(p.Value))
		}
	}
	if most >= 1 {
		r.ofState = min(max(time.Duration(float64(look)/most), 15*time.Second), 5*time.Minute)
	}
	r.probed = r.probed || all > 0
	return nil
}
