package chart_test

import (
	"testing"
	"time"

	wfv1 "github.com/argoproj/argo-workflows/v3/pkg/apis/workflow/v1alpha1"

	"github.com/self-scaling/self-scaling/controller/schedule"
	"github.com/self-scaling/self-scaling/workflows"
)

// docs/reference/benchmarks.md has these numbers.
func TestPodsOfADay(t *testing.T) {
	for _, tt := range []struct {
		name, values string
		want         int
	}{
		{"Argo Workflows", ``, 195},
		{"Argo Workflows without a controller", `{controller: {enabled: false}, prometheus: {url: "http://p"}}`, 292},
		{"plain Jobs", `{engine: jobs}`, 195},
	} {
		t.Run(tt.name, func(t *testing.T) {
			objects := mustRender(t, tt.values)
			got := 0
			for _, o := range objects {
				switch o.GetKind() {
				case "CronWorkflow":
					c := decode[wfv1.CronWorkflow](t, o)
					template := workflowTemplates(t, objects)[c.Spec.WorkflowSpec.WorkflowTemplateRef.Name]
					s, err := schedule.Parse(c.Spec.Schedules, c.Spec.Timezone)
					if err != nil {
						t.Fatal(err)
					}
					for i := range template.Spec.Templates {
						if template.Spec.Templates[i].Container != nil {
							got += slots(s)
						}
					}
				case "ConfigMap":
					i := installed(t, o)
					if tt.name != "plain Jobs" || i == nil {
						continue
					}
					plans, err := i.Plans()
					if err != nil {
						t.Fatal(err)
					}
					for _, p := range workflows.All() {
						got += len(p.Steps) * slots(plans[p.Name].Schedule)
					}
				}
			}
			if got != tt.want {
				t.Errorf("%d pods, want %d", got, tt.want)
			}
		})
	}
}

// slots returns how many slots a schedule has on a day.
func slots(s schedule.Schedule) (n int) {
	day := time.Date(2026, 3, 16, 0, 0, 0, 0, time.UTC)
	for next := s.Next(day); !next.IsZero() && !next.After(day.Add(24*time.Hour)); next = s.Next(next) {
		n++
	}
	return n
}
