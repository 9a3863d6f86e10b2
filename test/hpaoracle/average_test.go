package hpaoracle

import (
	"math/rand/v2"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/kubernetes/pkg/controller/podautoscaler"
	"k8s.io/kubernetes/pkg/controller/podautoscaler/metrics"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
)

// external is a metric with a value in thousandths.
type external struct {
	metrics.MetricsClient
	value int64
}

func (e external) GetExternalMetric(string, string, labels.Selector) ([]int64, time.Time, error) {
	return []int64{e.value}, time.Time{}, nil
}

func TestAnAverageValueAsksForWhatKubernetesDoes(t *testing.T) {
	r, cfg := rand.New(rand.NewPCG(29, 2)), hpa.DefaultConfig()
	for range 20_000 {
		current, target := 1+r.Int32N(40), 1+r.Int64N(100)
		total := r.Int64N(2 * int64(current) * target)
		want, _, _, err := podautoscaler.NewReplicaCalculator(external{value: 1000 * total}, nil, 0, 0).
			GetExternalPerPodMetricReplicas(current, 1000*target, "load", tolerances(cfg.Tolerance), namespace, &metav1.LabelSelector{})
		if got := hpa.Average(&cfg, &hpa.Spec{}, current, float64(total), float64(target)); err != nil || got != want {
			t.Fatalf("%d over %d pods at %d each: %d, and the calculator says %d (%v)", total, current, target, got, want, err)
		}
	}
}
