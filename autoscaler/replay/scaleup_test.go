package replay_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestTheScaleUpLimitNeverAllowsMoreThanThePolicies(t *testing.T) {
	mixed := []hpa.Policy{{Value: 10, Period: 10 * time.Minute}, {Value: 2, Period: 30 * time.Second}, {Percent: true, Value: 50, Period: time.Minute}}
	defaults := hpa.DefaultBehavior(hpa.DefaultConfig()).ScaleUp.Policies
	for name, tt := range map[string]struct {
		rules hpa.Rules
		want  *schemas.ScaleUpLimit
	}{
		"the defaults":             {hpa.Rules{Policies: defaults}, nil},
		"the smaller default":      {hpa.Rules{Policies: defaults, Select: hpa.MinChange}, &schemas.ScaleUpLimit{Pods: 4, Percent: 100, Smaller: true, PeriodSeconds: 60}},
		"a period between minutes": {hpa.Rules{Policies: []hpa.Policy{{Value: 3, Period: 90 * time.Second}}}, &schemas.ScaleUpLimit{Pods: 3, PeriodSeconds: 120}},
		"the largest of several":   {hpa.Rules{Policies: mixed}, &schemas.ScaleUpLimit{Pods: 2, Percent: 50, PeriodSeconds: 60}},
		"the smallest of several":  {hpa.Rules{Policies: mixed, Select: hpa.MinChange}, &schemas.ScaleUpLimit{Pods: 2, Percent: 50, Smaller: true, PeriodSeconds: 600}},
		"disabled":                 {hpa.Rules{Policies: defaults, Select: hpa.Disabled}, &schemas.ScaleUpLimit{PeriodSeconds: 60}},
	} {
		if diff := cmp.Diff(tt.want, replay.ScaleUpLimit(&hpa.Behavior{ScaleUp: tt.rules})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
