package offline

import (
	"encoding/csv"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/manifests"
	"github.com/self-scaling/self-scaling/schemas"
)

// Change is a time at which the floor of a component changes.
type Change struct {
	Time      time.Time           `json:"time"`
	Component schemas.ComponentID `json:"component"`
	// MinReplicas is the floor from then on.
	MinReplicas int32 `json:"minReplicas"`
	// Patch is the command that gives the floor to the HPA of the component, if that is known.
	Patch string `json:"patch,omitempty"`
}

// floors returns the floors of the next day after a decision, the present one first. There are
// none if the decision has no forecast, or if an installation would not write them.
func floors(r *runtime.Result) []int32 {
	if !r.Decision.Reason.UsesForecast() || r.Candidate.Target.Hindrance() != "" {
		return nil
	}
	const steps = int(24*time.Hour/schemas.DefaultStep) - 1
	o := replicas.NewOutlook(r.Decision, schemas.DefaultStep, steps)
	o.Idle = map[schemas.Resource]float64{}
	for resource, f := range r.Forecasts {
		o.Idle[resource] = replicas.Idle(r.Candidate.Series[resource])
		o.Add(f)
	}
	return append([]int32{r.Decision.MinReplicas}, o.Floors()...)
}

// changes returns the plan of a component: each change of its floor, and the return to its own
// minReplicas at the end.
func changes(id schemas.ComponentID, floors []int32, own int32, from time.Time, hpa *manifests.Autoscaler) []Change {
	var out []Change
	for i, n := range append(slices.Clip(floors), own) {
		if i > 0 && n == out[len(out)-1].MinReplicas {
			continue
		}
		c := Change{Time: from.Add(time.Duration(i) * schemas.DefaultStep), Component: id, MinReplicas: n, Patch: patch(hpa, n)}
		out = append(out, c)
	}
	return out
}

// writePlan writes a plan as CSV, in the order of time.
func writePlan(w io.Writer, plan []Change) error {
	lines := csv.NewWriter(w)
	_ = lines.Write([]string{"time", "namespace", "service", "component", "minReplicas", "patch"})
	for _, c := range plan {
		_ = lines.Write([]string{c.Time.Format(time.RFC3339), c.Component.Namespace, c.Component.Service, c.Component.Component, strconv.Itoa(int(c.MinReplicas)), c.Patch})
	}
	lines.Flush()
	return lines.Error()
}
