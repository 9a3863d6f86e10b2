package prometheus_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// rollout returns the samples of two buckets, which are read one after the other. In minute 12, a pod
// that uses one core is replaced. The new one has used three cores for its start since minute 8, and uses
// two for the first ten minutes in which it is Ready.
func rollout(t *testing.T) (all []schemas.Sample) {
	s := answer(t, func(query string, start, end time.Time) (int, string) {
		var series []string
		add := func(labels string, from, to int, value func(minute int) float64) {
			var values []string
			for at := start; !at.After(end); at = at.Add(time.Minute) {
				if m := int(at.Sub(midnight) / time.Minute); from <= m && m < to {
					values = append(values, fmt.Sprintf(`[%d,"%g"]`, at.Unix(), value(m)))
				}
			}
			series = append(series, fmt.Sprintf(`{"metric":{"namespace":"ns","container":"a",%s},"values":[%s]}`, labels, strings.Join(values, ",")))
		}
		const old, fresh = `"pod":"shop-web-6b-x2x4z"`, `"pod":"shop-web-7c-b5k9w"`
		one := func(int) float64 { return 1 }
		switch {
		case strings.Contains(query, "kube_pod_status_ready"):
			add(old, -100, 12, one)
			add(fresh, 12, 100, one)
		case strings.Contains(query, "kube_pod_status_phase"):
			add(old, -100, 12, one)
			add(fresh, 8, 100, one)
		case isCPU(query):
			add(old, -100, 12, one)
			add(fresh, 8, 100, func(m int) float64 {
				switch {
				case m < 12:
					return 3
				case m < 22:
					return 2
				}
				return 1
			})
		}
		return 200, `{"status":"success","data":{"resultType":"matrix","result":[` + strings.Join(series, ",") + `]}}`
	}, scaled)
	for _, from := range []time.Time{midnight, midnight.Add(step)} {
		got, err := collect(t, s, from, from.Add(step))
		if err != nil || len(got) != 1 {
			t.Fatalf("%d samples, %v", len(got), err)
		}
		all = append(all, got[0])
	}
	return all
}

func TestWarmUpAfterARolloutIsNoDemand(t *testing.T) {
	for _, s := range rollout(t) {
		if s.CPU == nil || s.CPU.Max != 1 {
			t.Errorf("from %s on, one core of work is measured as %v", s.Start, s.Minutes[schemas.CPU])
		}
	}
}

func TestTheCPUOfAStartIsRecorded(t *testing.T) {
	all := rollout(t)
	if during, after := all[0].Scaling.Setup.StartCPU, all[1].Scaling.Setup.StartCPU; during != 3 || after != 0 {
		t.Errorf("a start takes %v cores in the bucket of the rollout and %v in the next, want 3 and none", during, after)
	}
}

func TestARolloutIsRecordedInEachBucketThatSeesIt(t *testing.T) {
	for _, s := range rollout(t) {
		if got, want := s.Scaling.Setup.Rollouts, midnight.Add(12*time.Minute); len(got) != 1 || !got[0].Equal(want) {
			t.Errorf("from %s on, the rollouts are %v, want one at %s", s.Start, got, want)
		}
	}
}
