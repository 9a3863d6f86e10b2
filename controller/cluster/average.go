package cluster

import (
	"math"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"

	"github.com/self-scaling/self-scaling/schemas"
)

// Average is a metric that each pod reports. The status of an autoscaler has its mean over the pods
// that do, beside the number of all pods. Their product would grow with each pod that a floor starts.
// The zero value is a metric that does not depend on pods.
type Average struct {
	// settles is the time after Ready from which a pod reports its share of the work, and nothing else.
	settles time.Duration
}

func averageOf(m *autoscalingv2.MetricSpec) Average {
	switch {
	case m.ContainerResource != nil:
		return Average{schemas.WarmAfter}
	case m.Pods != nil:
		return Average{time.Minute}
	}
	return Average{}
}

// Load returns the load behind the product of the mean and a number of pods, of which some are Ready.
// Youngest is the shortest time for which one of those has been. The load is NaN if it is unknown.
func (a Average) Load(product float64, pods, ready int32, youngest time.Duration) float64 {
	switch {
	case a.settles == 0:
		return product
	case ready == 0 || youngest < a.settles:
		return math.NaN()
	case ready < pods:
		return product * float64(ready) / float64(pods)
	}
	return product
}

// OfExistingPods corrects the product of an autoscaler's average and its currentReplicas. That number
// is the workload's spec.replicas, but the average is over the pods that exist: more during a surge
// or a canary, and fewer under a quota.
//
// Call it only if the autoscaler's desiredReplicas equal its currentReplicas. Otherwise it has just
// scaled, its average is from before, and the pods that a floor has added would look like load.
func OfExistingPods(product float64, replicas, pods int32) float64 {
	if replicas <= 0 || pods <= 0 {
		return product
	}
	return product * float64(pods) / float64(replicas)
}

// servedBy returns the loads as the pods of their workload have them.
func (all triggers) servedBy(pods []*Pod, now time.Time) (out []schemas.Metric) {
	ready, youngest := int32(0), time.Duration(math.MaxInt64)
	for _, p := range pods {
		if p.Ready {
			ready, youngest = ready+1, min(youngest, now.Sub(p.ReadySince))
		}
	}
	for _, t := range all {
		if t.kind != schemas.KindLoad {
			continue
		}
		m := t.Metric
		m.Usage = nil
		if t.Usage != nil {
			product, over := t.Usage.Mean, t.replicas
			if t.resting && len(pods) > 0 {
				over = int32(len(pods))
				product = OfExistingPods(product, t.replicas, over)
			}
			if v := t.average.Load(product, over, ready, youngest); v <= schemas.MaxCustom { // not NaN either
				m.Usage = &schemas.Usage{Mean: v, Max: v, Count: 1}
			}
		}
		out = append(out, m)
	}
	return out
}
