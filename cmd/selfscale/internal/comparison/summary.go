package comparison

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/forecast"
	"github.com/self-scaling/self-scaling/schemas"
)

// demoSummary is the content of summary.json: the report, and the keys of the first release.
type demoSummary struct {
	*Report
	Total struct {
		Outcomes
		comparedRuns
	} `json:"total"`
	Components []summaryComponent `json:"components"`
}

type summaryComponent struct {
	Service   string `json:"service"`
	Component string `json:"component"`
	// RelMAE is the error of the forecasts over that of repeating the day before, null if it is unknown.
	RelMAE *float64 `json:"relMAE"`
	comparedRuns
}

// comparedRuns are those with the autoscaler alone, and with floors under it.
type comparedRuns struct {
	Reactive  comparedRun `json:"reactive"`
	Selfscale comparedRun `json:"selfscale"`
}

type comparedRun struct {
	UnderProvisionedMinutes int     `json:"underProvisionedMinutes"`
	ReplicaHours            float64 `json:"replicaHours"`
}

func (o *Outcomes) comparedRuns() comparedRuns {
	return comparedRuns{comparedRun{o.Today.BadMinutes, o.Today.ReplicaHours}, comparedRun{o.SelfScaling.BadMinutes, o.SelfScaling.ReplicaHours}}
}

func (r *Report) demoSummary(relMAE map[*Subject]*float64) *demoSummary {
	s := &demoSummary{Report: r}
	s.Total.Outcomes, s.Total.comparedRuns = r.Total, r.Total.comparedRuns()
	for i := range r.Workloads {
		w := &r.Workloads[i]
		s.Components = append(s.Components, summaryComponent{w.of.ID.Service, w.of.ID.Component, relMAE[w.of], w.comparedRuns()})
	}
	return s
}

// forecastErrors tests forecasts of a day of CPU usage, one for each day after the first week. It needs
// the usage that [Judge] lets go of. A workload that allows no forecast is absent.
func forecastErrors(ctx context.Context, in *Input, subjects []*Subject) map[*Subject]*float64 {
	out := map[*Subject]*float64{}
	for _, w := range subjects {
		series := forecast.Series{Step: schemas.DefaultStep}
		for bucket := range slices.Chunk(w.CPU, int(schemas.DefaultStep/time.Minute)) {
			sum := 0.0
			for _, v := range bucket {
				sum += float64(v)
			}
			series.Values = append(series.Values, sum/float64(len(bucket)))
		}
		tested, err := series.Backtest(ctx, schemas.DefaultHorizon, int((in.To.Sub(in.From)-Week)/day))
		if err != nil {
			continue
		}
		if v := tested.Total(forecast.Name).RelMAE; !math.IsNaN(v) && !math.IsInf(v, 0) {
			out[w] = &v
		}
	}
	return out
}
