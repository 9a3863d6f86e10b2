package schemas_test

import (
	"testing"

	"github.com/self-scaling/self-scaling/schemas"
)

// A command is complete, or there is none.
func TestTheCommandThatFollowsAdvice(t *testing.T) {
	id := schemas.ComponentID{Namespace: "store", Service: "shop", Component: "web"}
	const target = `kubectl -n store patch hpa web --type=json -p='[{"op":"test","path":"/spec/metrics/0/resource/name","value":"cpu"},{"op":"replace","path":"/spec/metrics/0/resource/target/averageUtilization","value":80}]'`
	const window = `kubectl -n store patch hpa web --type=merge -p='{"spec":{"behavior":{"scaleDown":{"stabilizationWindowSeconds":900}}}}'`
	for _, tt := range []struct {
		name, autoscaler string
		best             schemas.Outcome
		want             string
	}{
		{"nothing", "HorizontalPodAutoscaler/web", schemas.Outcome{Target: .7}, ""},
		{"a target", "HorizontalPodAutoscaler/web", schemas.Outcome{Target: .8}, target},
		{"a window", "HorizontalPodAutoscaler/web", schemas.Outcome{Target: .7, StabilizationSeconds: 900}, window},
		{"both", "HorizontalPodAutoscaler/web", schemas.Outcome{Target: .8, StabilizationSeconds: 900}, target + " && " + window},
		{"in a ScaledObject", "ScaledObject/web", schemas.Outcome{Target: .8}, ""},
		{"without an autoscaler", "", schemas.Outcome{Target: .8}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := schemas.Choice{Floor: schemas.Outcome{Target: .7}, Best: tt.best}
			if got := c.Command(id, tt.autoscaler); got != tt.want {
				t.Errorf("%s\nwant %s", got, tt.want)
			}
		})
	}
	c := schemas.Choice{Floor: schemas.Outcome{Target: .7}, Best: schemas.Outcome{Target: .8}}
	if got := c.Command(schemas.ComponentID{Service: "shop", Component: "web"}, "HorizontalPodAutoscaler/web"); got != "" {
		t.Errorf("without a namespace, the command is %s", got)
	}
}

func TestAdviceIsPlain(t *testing.T) {
	c := schemas.Choice{
		Days: 7, Alone: schemas.Outcome{Target: .7, Short: 155, Hours: 100},
		Floor: schemas.Outcome{Quantile: .7, Target: .7, Short: 104, Hours: 107}, Best: schemas.Outcome{Quantile: .7, Target: .8, Short: 118, Hours: 101},
	}
	if got, want := c.Explain(), "In a simulation of the last 7 days, the autoscaler alone had 155 bad minutes. With floors, it had 104 bad minutes, for 7 % more replica-hours than the autoscaler alone."; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
	const advice = "Recommendation: a target CPU utilization of 80 % instead of 70 %. With that, the simulation had 118 bad minutes, for 1 % more replica-hours than the autoscaler alone."
	if got := c.Advice("HorizontalPodAutoscaler/web"); got != advice {
		t.Errorf("%s\nwant %s", got, advice)
	}
	if got, want := c.Advice("ScaledObject/web"), advice+" Set it in ScaledObject/web yourself, because self-scaling does not change triggers."; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}
