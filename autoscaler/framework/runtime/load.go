package runtime

import (
	"fmt"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/schemas"
)

// lacksLoad says what to set for a component whose floors need a load that is not known, or returns "".
func lacksLoad(c *framework.Candidate) string {
	p, series := &c.Policy, c.Series[schemas.Custom]
	switch {
	case p.Load == "" && p.Queue != "" && series == nil && !p.Names(schemas.CPU) && !p.Names(schemas.Memory):
		return fmt.Sprintf("it scales on a queue (%s), which gets shorter with more pods: set load to a query for the work that arrives, and loadPerPod; if it is no queue, set metricKind to load", p.Queue)
	case p.Load == "":
	case c.LoadProblem != "":
		return "load: " + c.LoadProblem
	case series == nil || series.Metric != p.LoadName():
		return "load has not been measured yet: the next run asks for it, if the installation has prometheus.url"
	case p.LoadPerPod == "":
		return "load needs loadPerPod, the load that one pod serves"
	}
	return ""
}

// withLoad returns the status of a forecast cycle, or a rejection if the load is not known. That
// comes before the reasons that follow from it.
func withLoad(c *framework.Candidate, st *framework.Status) *framework.Status {
	switch st.Reason() {
	case "", schemas.NoRequests, schemas.NoForecast, schemas.InsufficientData, schemas.StaleSamples:
		if why := lacksLoad(c); why != "" {
			return framework.NewStatus(framework.Rejected, schemas.NoLoad, why)
		}
	}
	return st
}
