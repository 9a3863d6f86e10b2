package report_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/utils/ptr"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

func TestTheReportKeepsToItsBudgetAndNamesWhatThatLimits(t *testing.T) {
	var o cli.ReportOptions
	o.History = nineDays(t, "time,cpu,cpu_request", func(at int, _ float64) string {
		cores := .1
		if at/60%10 == 7 {
			cores = 8
		}
		return fmt.Sprintf("%d,%g,0.5", at, cores)
	})
	o.Budget = ptr.To[int32](10)
	tight := write(t, o, hpaOn(2, onCPU))
	if tight.SelfScaling.ReplicaHours > 1.2*tight.Today.ReplicaHours || !strings.Contains(tight.said, "The budget limits the floors of") {
		t.Errorf("with a budget of 10 %%: %+v\n%s", tight.Outcomes, tight.said)
	}
	o.Budget = ptr.To[int32](500)
	wide := write(t, o, hpaOn(2, onCPU))
	if 2*wide.SelfScaling.BadMinutes > tight.SelfScaling.BadMinutes || strings.Contains(wide.said, "The budget limits") || !strings.Contains(wide.files["policies/maps/web.yaml"], "budget: 500") {
		t.Errorf("with a budget of 500 %%: %+v\n%s\n%v", wide.Outcomes, wide.said, wide.files)
	}
}
