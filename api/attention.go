package api

import (
	"cmp"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// The causes for attention that are not the reason of a decision.
const (
	floorNotWritten   = "FloorNotWritten"
	maxReplicasTooLow = "MaxReplicasTooLow"
	budgetLimited     = "BudgetLimited"
	stillLowered      = "StillLowered"
)

// causes has the words for each cause for attention.
var causes = map[string]string{
	floorNotWritten:                    "The floor is not on the autoscaler",
	maxReplicasTooLow:                  "maxReplicas is too low for the next day",
	stillLowered:                       "minReplicas is still below your own value",
	budgetLimited:                      "The budget limits the floor",
	string(schemas.OverBudget):         "The floor is over the budget",
	string(schemas.InvalidPolicy):      "The ScalingPolicy is not valid",
	string(schemas.StaleSamples):       "No recent usage was measured",
	string(schemas.NoRequests):         "The pods have no CPU request",
	string(schemas.NoLoad):             "The rate at which work arrives is unknown",
	string(schemas.NoForecast):         "There is no forecast",
	string(schemas.InvalidForecast):    "The forecast is not valid",
	string(schemas.ForecastOutOfRange): "The forecast is too high to believe",
	string(schemas.TargetNotScalable):  "The workload cannot be scaled",
	string(schemas.NoAutoscaler):       "There is no autoscaler",
	string(schemas.NoRoom):             "There is no room for more pods",
	string(schemas.PluginError):        "A plugin has failed",
}

// causeInWords returns the words for a cause.
func causeInWords(code string) string { return cmp.Or(causes[code], code) }

// attentionOf returns why a component needs attention, or "". What the cluster shows counts before any run has seen it.
func attentionOf(c *wire.Component, f *facts, now time.Time) string {
	d := f.decided
	switch {
	case c.PolicyError != "":
		return string(schemas.InvalidPolicy)
	case c.Policy.Mode != schemas.Auto && c.Recorded != nil && c.AutoscalerMin != nil && *c.AutoscalerMin < c.Recorded.Own:
		return stillLowered
	case c.Policy.Mode == schemas.Off:
		return ""
	case c.Target != nil && (c.Target.Conflict != "" || !c.Target.Scalable):
		return string(schemas.TargetNotScalable)
	case d == nil:
		return ""
	case d.Reason.WantsAttention():
		return string(d.Reason)
	case f.lost || d.Mode == schemas.Auto && c.Policy.Mode == schemas.Auto && !d.Written(c, now) && d.Present(c, now) < d.FloorAt(now):
		return floorNotWritten
	case d.Short:
		return maxReplicasTooLow
	case d.BudgetLimited:
		return budgetLimited
	}
	return ""
}
