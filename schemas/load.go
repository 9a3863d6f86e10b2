package schemas

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strconv"
	"time"
)

// The values of [Policy.MetricKind].
const (
	KindLoad  = "load"  // work that arrives, whatever the number of pods
	KindQueue = "queue" // work that waits
)

// DefaultMaxWait is the time for which work may wait in a queue, unless a policy states another.
const DefaultMaxWait = time.Minute

// Triggers describes the metrics that an autoscaler scales on besides CPU and memory.
type Triggers struct {
	// Target is the load that it wants for each pod, and Queue the length of the queue. 0 means
	// that it does not scale on that.
	Target float64 `json:"target,omitempty"`
	Queue  float64 `json:"queue,omitempty"`
	// Cooldown is the time without work after which it removes the last pod, if it may.
	Cooldown Duration `json:"cooldown,omitempty"`
	// Unknown names a metric that no replay can follow.
	Unknown string `json:"unknown,omitempty"`
}

// Shortage is a demand that maxReplicas pods cannot serve.
type Shortage struct {
	// Replicas is the highest number of pods that is needed, and Allowed is maxReplicas.
	Replicas int32 `json:"replicas"`
	Allowed  int32 `json:"allowed"`
	// From is the first time at which more are needed than allowed.
	From time.Time `json:"from"`
	// Announced is the name of the announced floor that needs them. It is empty if the forecast does.
	Announced string `json:"announced,omitempty"`
}

// String returns the warning.
func (s *Shortage) String() string {
	who := "the forecast"
	if s.Announced != "" {
		who = fmt.Sprintf("the scheduled floor %q", s.Announced)
	}
	return fmt.Sprintf("maxReplicas %d is too low from %s: %s needs up to %d pods", s.Allowed, s.From.UTC().Format("2006-01-02 15:04 UTC"), who, s.Replicas)
}

// LoadName returns the name of the metric that holds the results of the query [Policy.Load], or ""
// without a query. Another query has another name, and so a history of its own.
func (p *Policy) LoadName() string {
	if p.Load == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(p.Load))
	return fmt.Sprintf("load-%x", sum[:3])
}

// Serves returns the load that one pod serves: the stated one or else, as for CPU, the target of
// the autoscaler divided by 0.7. It is 0 if there is neither.
func (p *Policy) Serves(target float64) float64 {
	stated, _ := perPod(p.LoadPerPod)
	return cmp.Or(stated, target*10/7)
}

// CapacityFor is [Policy.Capacity] for any resource, of which a pod requests an amount.
func (p *Policy) CapacityFor(r Resource, request float64) Capacity {
	switch {
	case r != Custom:
		return p.Capacity(r)
	case p.LoadPerPod != "":
		return Capacity{p.Serves(request) / request, FromPolicy}
	}
	return Capacity{p.Serves(1), FromTarget}
}

const perPodRule = "must be a number from 0.001 to 1e14 in a string, such as \"2.5\""

func perPod(text string) (float64, bool) {
	if v, err := strconv.ParseFloat(text, 64); err == nil && v >= MinTarget && v <= MaxCustom {
		return v, true
	}
	return 0, false
}

func (p *Policy) validateLoad() error {
	switch _, ok := perPod(p.LoadPerPod); {
	case p.LoadPerPod != "" && !ok:
		return Errorf(CodeInvalidConfig, "loadPerPod %s, but is %.40q", perPodRule, p.LoadPerPod)
	case p.MaxWait < 0 || time.Duration(p.MaxWait) > maxDuration:
		return Errorf(CodeInvalidConfig, "maxWait must be from 0s to 24h, but is %s", p.MaxWait)
	case p.MetricKind != "" && p.MetricKind != KindLoad && p.MetricKind != KindQueue:
		return Errorf(CodeInvalidConfig, "metricKind must be load or queue, but is %.40q", p.MetricKind)
	}
	return nil
}
