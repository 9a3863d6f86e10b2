package client

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// The explanation must name the origin of the target utilization.
func TestAnExplanationSaysWhereATargetComesFrom(t *testing.T) {
	at := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	const row = "  cpu, mean      50 %  0.7 cores  12:00         5  60 % of 0.25 cores\n"
	const legend = "  QUANTILE is the probability that the usage stays below FORECAST.\n"
	for from, want := range map[string]string{
		"HorizontalPodAutoscaler/web": row + legend + "  The target of 60 % for cpu comes from HorizontalPodAutoscaler/web.\n",
		schemas.FromPolicy:            row + legend + "  The target of 60 % for cpu comes from the policy.\n",
		schemas.FromDefault:           row + legend,
		"":                            row + legend, // a record from before it was noted
	} {
		var b strings.Builder
		err := tell(cli.Console{Out: &b}, &wire.Component{
			ID: wire.ComponentID{Namespace: "prod", Service: "shop", Component: "web"}, Policy: wire.Policy{Mode: schemas.Auto}, Autoscaler: "HorizontalPodAutoscaler/web",
			Decision: &wire.Decision{
				Time: at, Run: "infer-1", From: at, To: at.Add(17 * time.Minute), MinReplicas: 5, Reason: schemas.FloorRaised, Message: "why", Expires: at.Add(time.Hour), Applied: true,
				Demands: []wire.Demand{{Resource: schemas.CPU, Statistic: schemas.Mean, Level: .5, Usage: .7, Bucket: at, Request: .25, Utilization: .6, UtilizationFrom: from, Replicas: 5}},
			},
		}, cli.TableOutput)
		if err != nil || !strings.HasSuffix(b.String(), want) {
			t.Errorf("from %q: %v\n%s\nwant %q in it", from, err, &b, want)
		}
	}
}

func TestAnExplanationNamesTheMetricsOfTheAutoscaler(t *testing.T) {
	at := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	var b strings.Builder
	err := tell(cli.Console{Out: &b}, &wire.Component{
		ID: wire.ComponentID{Service: "shop", Component: "web"}, Policy: wire.Policy{Mode: schemas.Auto}, NotForecast: []string{"jobs of HorizontalPodAutoscaler/web is not forecast, because it is a queue"},
		Decision: &wire.Decision{
			Time: at, From: at, To: at.Add(17 * time.Minute), MinReplicas: 9, Reason: schemas.FloorRaised,
			Demands: []wire.Demand{{Resource: schemas.Custom, Metric: "http_requests", Statistic: schemas.Peak, Level: .8, Usage: 840, Bucket: at, Request: 100, Utilization: 1, Replicas: 9}},
		},
	}, cli.TableOutput)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"\njobs of HorizontalPodAutoscaler/web is not forecast, because it is a queue.\n",
		"  http_requests, peak      80 %       840  12:00         9  100\n",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("it lacks %q:\n%s", want, &b)
		}
	}
}

func TestExplainNamesTheNextAnnouncedFloor(t *testing.T) {
	at := time.Date(2026, 3, 13, 18, 0, 0, 0, time.UTC)
	var b strings.Builder
	err := tell(cli.Console{Out: &b}, &wire.Component{
		ID: wire.ComponentID{Service: "shop", Component: "web"}, Policy: wire.Policy{Mode: schemas.Auto},
		NextFloor: &wire.NextFloor{Name: "Friday evening", Start: at, End: at.Add(5 * time.Hour), MinReplicas: 20},
	}, cli.TableOutput)
	const want = "The scheduled floor \"Friday evening\" is 20 replicas, from 2026-03-13 18:00 UTC\nto 2026-03-13 23:00 UTC.\n"
	if err != nil || !strings.Contains(b.String(), want) {
		t.Errorf("%v\n%s\nwant %q in it", err, &b, want)
	}
}

// An explanation fits a terminal, but a command that people copy is in one piece.
func TestExplainBreaksProseButNoCommand(t *testing.T) {
	const patch, merge = `kubectl -n prod patch hpa web --type=json -p='[{"op":"replace","path":"/spec/metrics/0/resource/target/averageUtilization","value":80}]'`, `kubectl -n prod patch hpa web --type=merge -p='{"spec": {}}'`
	var b strings.Builder
	err := tell(cli.Console{Out: &b, Width: 50}, &wire.Component{
		ID: wire.ComponentID{Service: "shop", Component: "web"}, Policy: wire.Policy{Mode: schemas.Auto},
		Decision: &wire.Decision{Reason: schemas.FloorRaised, Advice: "With a target of 80 %, it would have been 2 minutes, with as many pods. To accept it, run " + patch + " && " + merge},
	}, cli.TableOutput)
	const want = "\nWith a target of 80 %, it would have been 2\nminutes, with as many pods. To accept it, run:\n" + patch + "\n" + merge + "\n"
	if err != nil || !strings.Contains(b.String(), want) {
		t.Errorf("%v\n%s\nwant in it:\n%s", err, &b, want)
	}
}

// The list of decisions fits a terminal, and says what the floors follow from.
func TestDecisionsFitATerminal(t *testing.T) {
	at := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	id := wire.ComponentID{Namespace: "prod", Service: "shop", Component: "web"}
	demands := []wire.Demand{
		{Resource: schemas.CPU, Usage: 5.001, Bucket: at, Replicas: 29},
		{Resource: schemas.Memory, Usage: 1 << 30, Bucket: at.Add(time.Hour), Replicas: 4},
	}
	all := []wire.Decision{
		{Time: at, Component: id, MinReplicas: 20, Applied: true, Reason: schemas.FloorRaised, Message: strings.Repeat("long ", 40), Demands: demands,
			Clamps: []wire.Clamp{{Name: "MaxReplicas", Before: 29, After: 20, Message: "maxReplicas is 20"}, {Name: "Hold", Before: 20, After: 20, Message: "nothing"}}},
		{Time: at, Component: id, MinReplicas: 29, Reason: schemas.FloorRaised, Demands: demands},
		{Time: at, Component: id, MinReplicas: 1, Applied: true, Reason: schemas.InsufficientData, Message: "cpu has been measured for 3 hours, but must be for a day"},
	}
	var b strings.Builder
	if err := show(cli.Console{Out: &b}, cli.TableOutput, tableOfDecisions(all, cli.TableOutput)); err != nil {
		t.Fatal(err)
	}
	const want = `TIME (UTC)   WORKLOAD       PLANNED  REASON            MESSAGE
03-09 12:00  prod/shop/web       20  FloorRaised       cpu 5.001 cores at 12:00;
                                                       maxReplicas is 20
03-09 12:00  prod/shop/web       29  FloorRaised       not written: cpu 5.001
                                                       cores at 12:00
03-09 12:00  prod/shop/web        1  InsufficientData  cpu has been measured for
                                                       3 hours, but must be for
                                                       a day
`
	if diff := cmp.Diff(want, b.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAFloorThatSomebodyHasRemovedIsNotApplied(t *testing.T) {
	at, least := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), int32(2)
	x := wire.Component{
		ID: wire.ComponentID{Service: "shop", Component: "web"}, Policy: wire.Policy{Mode: schemas.Auto}, Autoscaler: "HorizontalPodAutoscaler/web", AutoscalerMin: &least, FloorLost: true,
		Decision: &wire.Decision{Time: at, From: at, To: at, MinReplicas: 6, Reason: schemas.FloorRaised, Expires: at.Add(time.Hour), Applied: true},
	}
	var b strings.Builder
	if err := tell(cli.Console{Out: &b}, &x, cli.TableOutput); err != nil {
		t.Fatal(err)
	}
	if want := "The floor is 2 replicas: something else has reset minReplicas in"; !strings.Contains(b.String(), want) {
		t.Errorf("the explanation is\n%s\nwant %q in it", &b, want)
	}
	b.Reset()
	if err := tableOfComponents([]wire.Component{x}).Print(&b); err != nil || !strings.Contains(b.String(), "FloorRaised (not applied)") {
		t.Errorf("%v, the list is\n%s", err, &b)
	}
}

func TestTheFloorThatHoldsNowIsExplained(t *testing.T) {
	at, three := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC), int32(3)
	for _, tt := range []struct {
		mode schemas.Mode
		want []string
	}{
		{schemas.Auto, []string{"The floor is 3 replicas, instead of your own minReplicas of 2.", "3 from 12:00, 9 from 12:05, 4 from 12:20 UTC."}},
		{schemas.Shadow, []string{"The floor is 3 replicas, but mode Shadow does not write it to the autoscaler,"}},
		{schemas.Off, []string{"The floor is 2 replicas: in mode Off, your own minReplicas applies."}},
	} {
		x := wire.Component{
			ID: wire.ComponentID{Service: "shop", Component: "web"}, Policy: wire.Policy{Mode: tt.mode, MinReplicas: 2}, Floor: &three,
			Decision: &wire.Decision{Time: at, From: at, To: at, MinReplicas: 9, Reason: schemas.FloorRaised, Expires: at.Add(time.Hour), Applied: true,
				Moves: []wire.Move{{From: at, MinReplicas: 3}, {From: at.Add(5 * time.Minute), MinReplicas: 9}, {From: at.Add(20 * time.Minute), MinReplicas: 4}}},
		}
		var b strings.Builder
		if err := tell(cli.Console{Out: &b, Width: 200}, &x, cli.TableOutput); err != nil {
			t.Fatal(err)
		}
		for _, want := range tt.want {
			if !strings.Contains(b.String(), want) {
				t.Errorf("in mode %s, the explanation is\n%s\nwant %q in it", tt.mode, &b, want)
			}
		}
	}
}

func TestALiveFloorIsExplained(t *testing.T) {
	for want, live := range map[string]wire.LiveFloor{
		"The real-time floor is 7 replicas. When it was set, the usage rose.": {Replicas: 7, Message: "the usage rose"},
		"There is no real-time floor now: nothing is known.":                  {Message: "nothing is known"},
		"There is no real-time floor now: your own minReplicas is enough":     {},
	} {
		x := wire.Component{
			Policy: wire.Policy{Mode: schemas.Auto}, LiveFloor: &live,
			Decision: &wire.Decision{MinReplicas: 3, Reason: schemas.FloorRaised, Applied: true, Live: &wire.Live{Price: 250, MaxReplicas: 12}},
		}
		var b strings.Builder
		if err := tell(cli.Console{Out: &b, Width: 300}, &x, cli.TableOutput); err != nil || !strings.Contains(b.String(), want) || !strings.Contains(b.String(), "250") {
			t.Errorf("%v, the explanation is\n%s\nwant the price and %q in it", err, &b, want)
		}
	}
}

func TestABriefExplanationNamesARaisedAndAWithdrawnTarget(t *testing.T) {
	const raised = "raised the CPU target from 50 to 68 %. That holds if a pod serves peaks of 100 % of its request, as you have stated."
	const withdrawn = "Warning: the CPU target of 80 % was withdrawn."
	for _, paused := range []bool{false, true} {
		x := wire.Component{Policy: wire.Policy{Mode: schemas.Auto}, Paused: paused, Floors: []wire.FloorSource{{Title: "Your own minReplicas"}}, Decision: &wire.Decision{
			Applied: true, Policy: &wire.Policy{CPUUtilization: 50, TunedTarget: 68, Capacity: "100 % of its request, as you have stated"},
			Watch: &schemas.TargetWatch{Withdrawals: []schemas.Withdrawal{{Message: "the CPU target of 80 % was withdrawn"}}},
		}}
		var b strings.Builder
		err := tell(cli.Console{Out: &b, Width: 200}, &x, cli.TableOutput)
		if text := strings.Join(strings.Fields(b.String()), " "); err != nil || strings.Contains(text, raised) == paused || !strings.Contains(text, withdrawn) {
			t.Errorf("paused: %v, %v, the explanation is\n%s", paused, err, &b)
		}
	}
}

func TestTheFloorItsReasonAndAWarningComeFirst(t *testing.T) {
	has := int32(9)
	x := wire.Component{
		Policy: wire.Policy{Mode: schemas.Auto, MinReplicas: 2}, AutoscalerMin: &has, FloorWhy: "This is a real-time floor.",
		Decision: &wire.Decision{MinReplicas: 3, Applied: true, Live: &wire.Live{}, Shortage: &wire.Shortage{Replicas: 14, Allowed: 10}},
	}
	var b strings.Builder
	const want = "The floor is 9 replicas, instead of your own minReplicas of 2.\nThis is a real-time floor.\nWarning: maxReplicas 10 is too low"
	err := tell(cli.Console{Out: &b}, &x, cli.TableOutput)
	if _, rest, _ := strings.Cut(b.String(), "\n"); err != nil || !strings.HasPrefix(rest, want) {
		t.Errorf("%v, the explanation is\n%s\nwant below its title\n%s", err, &b, want)
	}
}
