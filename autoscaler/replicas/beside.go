package replicas

import (
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// BesideLive returns the part of a forecast that the planned floor covers where there are live floors. These
// cover a burst for its minutes, where the planned floor would hold its pods for the whole bucket. So the peaks
// of the rhythm's hour are lowered by the ratio of mean to peak that is usual for their bucket. On a day with an
// incident, they also stay near the highest peak of that bucket on earlier days: live floors follow the incident
// while it lasts, whereas a planned floor would go on for half an hour after its end, and spend the budget of the day.
func BesideLive(f *schemas.Forecast, r *schemas.Rhythm) *schemas.Forecast {
	out := f
	for b := range r.Means {
		since := r.Start.Add(time.Duration(b) * schemas.DefaultStep).Sub(f.Origin)
		share := float64(r.Means[b] / r.Peaks[b])
		if f.Step != schemas.DefaultStep || since < 0 || int(since/f.Step) >= f.PeakSteps() || !(0 <= share && share <= 1) {
			continue
		}
		if out == f {
			own := *f
			own.Peaks, out = slices.Clone(f.Peaks), &own
		}
		row := out.PeakRow(int(since / f.Step))
		for i, peak := range row {
			row[i] = peak * share
			if r.EarlierPeak > 0 {
				row[i] = min(row[i], NeedFactor*float64(r.Highest[b]))
			}
		}
	}
	return out
}

// besideLive returns the part of a forecast that the live floors of a decision leave to it. During an
// event, that is all of it.
func (in *Input) besideLive(d *schemas.Decision, r schemas.Resource) *schemas.Forecast {
	f := in.Forecasts[r]
	if in.Live == nil || d.Policy.QuantileFrom != schemas.FromReplay || r == schemas.Memory || (r == schemas.Custom) != (in.Live.Metric != "") {
		return f
	}
	out := BesideLive(f, &in.Live.Rhythm)
	if out != f {
		d.Replay += " The forecast-based floor leaves out short bursts, because real-time floors cover them."
	}
	return out
}

// citeForecast notes what a forecast says of the buckets of some demands, where these cover only a part of that.
func citeForecast(demands []schemas.Demand, f *schemas.Forecast) {
	for i := range demands {
		x := &demands[i]
		if x.Statistic != schemas.Peak {
			continue
		}
		if whole := f.PeakAt(int(x.Bucket.Sub(f.Origin)/f.Step), x.Level); whole != x.Usage {
			x.Forecast = whole
		}
	}
}
