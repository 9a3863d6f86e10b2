package view

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// floorTable has one row for each thing that can set the minReplicas of an autoscaler.
type floorTable struct {
	c   *wire.Component
	n   *Newest        // nil without a decision, and in mode Off
	d   *wire.Decision // the whole of n
	now time.Time

	own, offPeak, forecast, realTime, event, limit, other wire.FloorSource
}

// Floors says why the autoscaler of a component has its minReplicas. The decision d is the whole of n, which may be nil.
func (v *View) Floors(ctx context.Context, c *wire.Component, n *Newest, d *wire.Decision, now time.Time) []wire.FloorSource {
	t := floorTable{c: c, n: n, d: d, now: now}
	floor := *cmp.Or(c.AutoscalerMin, &c.Policy.MinReplicas)
	if n != nil && c.Policy.Mode == schemas.Auto {
		floor = n.Present(c, now)
	}
	t.fill(floor)
	if t.realTime.Replicas != nil {
		t.realTime.Why += v.latestUsage(ctx, c.ID, t.liveTerms().Metric)
	}
	if why := t.withheld(); why != "" {
		t.limit.Why = strings.TrimSpace(why + " " + t.cut())
	}
	if c.Target != nil && c.Autoscaler == "" {
		t.withoutAutoscaler()
	}
	rows := []wire.FloorSource{t.own, t.offPeak, t.forecast, t.realTime, t.event, t.limit, t.other}
	return slices.DeleteFunc(rows, func(row wire.FloorSource) bool { return row.Source == "" })
}

// withoutAutoscaler removes what the rows say about a minReplicas, because there is none to explain.
func (t *floorTable) withoutAutoscaler() {
	t.own.Replicas = nil
	t.own.Why = "The workload has no autoscaler that could hold a floor."
	if conflict := t.c.Target.Conflict; conflict != "" {
		t.own.Why = "It is unknown, and the workload gets no floor: " + strings.TrimSuffix(conflict, ".") + "."
	}
	t.limit = wire.FloorSource{Source: t.limit.Source, Title: t.limit.Title, Why: strings.TrimSpace(t.withheld() + " " + t.cut())}
	t.other = wire.FloorSource{}
	for _, row := range []*wire.FloorSource{&t.own, &t.offPeak, &t.forecast, &t.realTime, &t.event} {
		row.Wins = false
	}
}

// fill computes the rows, and marks the one that explains a number.
func (t *floorTable) fill(floor int32) {
	own := t.c.Policy.MinReplicas
	if t.n != nil {
		own = t.n.Own
	}
	if r := t.c.Recorded; r != nil {
		own = r.Own
	}
	t.own = wire.FloorSource{Source: wire.OwnMinimum, Title: "Your own minReplicas", Replicas: &own}
	t.offPeak = t.offPeakRow(floor)
	t.forecast = t.forecastRow()
	t.realTime = t.realTimeRow()
	t.event = t.eventRow()
	t.limit = wire.FloorSource{Source: wire.FloorLimit, Title: "Limit", Why: t.cut()}
	t.decide(floor)
}

// decide marks the winner. Of equal floors, the one that lasts longest wins.
func (t *floorTable) decide(floor int32) {
	asked := int32(0)
	for _, row := range []*wire.FloorSource{&t.forecast, &t.realTime, &t.event} {
		asked = max(asked, *cmp.Or(row.Replicas, new(int32)))
	}
	paced := floor < asked && t.c.Policy.ScaleUp != nil
	if floor < asked {
		t.limit.Why = fmt.Sprintf("self-scaling has computed a floor of %s, but the autoscaler has a minReplicas of %d.", replicas.Count(asked, "replica"), floor) + t.refusal()
	}
	if paced {
		t.limit.Replicas = &floor
		t.limit.Why = fmt.Sprintf("self-scaling has computed a floor of %s, but behavior.scaleUp of the autoscaler limits how fast minReplicas may rise.", replicas.Count(asked, "replica"))
	}
	for _, row := range []*wire.FloorSource{&t.own, &t.event, &t.offPeak, &t.forecast, &t.realTime, &t.limit} {
		if row.Replicas != nil && *row.Replicas == floor {
			row.Wins = true
			return
		}
	}
	t.other = wire.FloorSource{
		Source: wire.OtherWriter, Title: "The autoscaler", Replicas: &floor, Wins: true,
		Why: "Nothing above asks for this number. Either a change is not written yet, or the controller cannot write it.",
	}
}

// refusal gives the cause for which the newest run has not written its floor in a further sentence, or returns "".
func (t *floorTable) refusal() string {
	if !t.current() {
		return ""
	}
	_, cause, refused := strings.Cut(t.d.Message, schemas.NotApplied)
	if !refused {
		return ""
	}
	return " The newest run did not write it: " + strings.TrimSuffix(cause, ".") + "."
}

// why explains the winner in a sentence.
func (t *floorTable) why() string {
	switch {
	case t.event.Wins:
		return "The ScalingEvent " + t.c.ScalingEvent + " has set this floor."
	case t.realTime.Wins:
		return "This is a real-time floor: " + t.realTimeReason() + "."
	case t.offPeak.Wins, t.own.Wins && t.n.FloorAt(t.now) < *t.own.Replicas && t.offPeak.Why != "":
		return t.offPeak.Why
	}
	return cmp.Or(t.limit.Why, t.other.Why, t.forecast.Why)
}

// withheld says why the floors of runs are not written, or returns "".
func (t *floorTable) withheld() string {
	switch {
	case t.c.Paused:
		return "The workload is paused, so it gets no floor until you run selfscale resume."
	case t.c.Policy.Mode == schemas.Off:
		return "The mode is Off, so the workload gets no floor."
	case t.c.PolicyError != "":
		return "The ScalingPolicy is not valid, so the workload is in mode Shadow until you correct it."
	case t.c.Withheld != "" && t.c.AutoscalerMin != nil && *t.c.AutoscalerMin != *t.own.Replicas:
		return "The installation is read-only, so a floor from before that stays until you run selfscale release --all."
	case t.c.Withheld != "":
		return "The installation is read-only, so it writes no floor."
	case t.c.Policy.Mode == schemas.Shadow:
		return "The mode is Shadow, so the forecast-based and the real-time floor are only shown."
	}
	return ""
}

// current reports whether there is a decision that has not expired.
func (t *floorTable) current() bool { return t.n != nil && t.now.Before(t.n.Expires) }

// planned returns the present forecast-based floor, or 0. The one that the autoscaler has recorded counts, unless a
// current decision has not reached it.
func (t *floorTable) planned() int32 {
	if r := t.c.Recorded; r != nil && len(r.Decided) > 0 && (!t.current() || t.n.Applied) {
		return r.Decided[0].MinReplicas
	}
	if !t.current() {
		return 0
	}
	return t.n.FloorAt(t.now)
}

// liveTerms returns the terms of real-time floors, which are empty if the decision has none.
func (t *floorTable) liveTerms() *wire.Live {
	if t.n == nil || t.d.Live == nil {
		return &wire.Live{}
	}
	return t.d.Live
}

func (t *floorTable) forecastRow() wire.FloorSource {
	row := wire.FloorSource{Source: wire.ForecastFloor, Title: "Forecast-based floor"}
	floor := t.planned()
	if floor > *t.own.Replicas {
		row.Replicas = &floor
	}
	switch {
	case row.Replicas != nil && !t.current():
		row.Why = "An earlier run wrote it, and the controller has not removed it yet. Check that the controller runs."
	case t.c.Policy.Mode == schemas.Off:
	case t.n == nil:
		row.Why = "No run has computed a floor yet."
	case !t.current():
		row.Why = "The last floor expired at " + clockOf(t.n.Expires) + ", because no run renewed it."
	case row.Replicas != nil:
		row.Why = t.forecastReason(floor)
	case !t.n.Reason.HasFloor():
		row.Why = "self-scaling sets no floor: " + cmp.Or(t.d.Message, string(t.n.Reason)) + "."
	case t.cut() != "":
		row.Why = "The limit below leaves no room above your own minReplicas."
	default:
		row.Why = "Your own minReplicas is enough for the load that is expected now."
	}
	return row
}

// forecastReason says what a forecast-based floor follows from.
func (t *floorTable) forecastReason(floor int32) string {
	if from := t.c.Sources["minReplicas"]; floor == t.c.Policy.MinReplicas && (from == "" || from != t.c.Autoscaler) {
		return fmt.Sprintf("The policy has a minReplicas of %d, which is the lower bound of this floor.", floor)
	}
	if floor != t.d.MinReplicas {
		until := t.n.Expires
		if i := slices.IndexFunc(t.n.Moves, func(m schemas.Move) bool { return m.From.After(t.now) }); i >= 0 {
			until = t.n.Moves[i].From
		}
		return "The run of " + clockOf(t.n.Made) + " planned this floor for the usage that is expected until " + clockOf(until) + "."
	}
	if n := len(t.d.Clamps); n > 0 && t.d.Clamps[n-1].After > t.d.Clamps[n-1].Before {
		k := t.d.Clamps[n-1]
		return fmt.Sprintf("The floor is %s instead of %d, because %s.", replicas.Count(k.After, "replica"), k.Before, k.Message)
	}
	if len(t.d.Demands) == 0 {
		return "The newest run set this floor: " + t.d.Message + "."
	}
	m := schemas.Demand(slices.MaxFunc(t.d.Demands, func(a, b wire.Demand) int { return cmp.Compare(a.Replicas, b.Replicas) }))
	if m.Resource == schemas.Memory && t.d.Memory != nil {
		return "The load that is expected around " + clockOf(m.Bucket) + " needs the memory of so many pods."
	}
	text := fmt.Sprintf("The forecast expects a %s %s of %s around %s", m.Statistic, replicas.Name(&m), replicas.Quantity(m.Resource, cmp.Or(m.Forecast, m.Usage)), clockOf(m.Bucket))
	text += ", and each pod should handle at most " + replicas.Quantity(m.Resource, m.Request*m.Utilization) + "."
	switch covered := " This floor covers " + replicas.Quantity(m.Resource, m.Usage) + " of that peak"; {
	case m.Forecast == 0:
		return text
	case t.d.Live != nil:
		return text + covered + ", and leaves short bursts to the real-time floor."
	default:
		return text + covered + ", because it is for only a part of that quarter hour."
	}
}

// cut says which limit keeps the present floor below what the workload needs, or returns "".
func (t *floorTable) cut() string {
	if !t.current() {
		return ""
	}
	clamps := make([]schemas.Clamp, len(t.d.Clamps))
	for i, k := range t.d.Clamps {
		clamps[i] = schemas.Clamp(k)
	}
	planned, asked := max(t.planned(), t.n.Own), t.n.Asked(t.c, t.now)
	if text := cmp.Or(sizing.Cut(clamps, planned), sizing.Capped(t.d.Message, asked)); text != "" {
		return "The workload " + text + "."
	}
	return ""
}

func (t *floorTable) realTimeRow() wire.FloorSource {
	row := wire.FloorSource{Source: wire.RealTimeFloor, Title: "Real-time floor"}
	live := cmp.Or(t.c.LiveFloor, &wire.LiveFloor{})
	switch {
	case live.Replicas > 0 && (t.current() || t.c.Policy.Mode != schemas.Shadow): // in mode Shadow, no autoscaler has it
		// A policy's new maxReplicas reaches the autoscaler only with the next run.
		floor := min(live.Replicas, max(t.c.Policy.MaxReplicas, *cmp.Or(t.c.AutoscalerMin, new(int32))))
		row.Replicas = &floor
		row.Why = sentence(t.realTimeReason())
	case !t.current() || !t.n.Reason.HasFloor():
	case t.d.Live == nil:
		row.Why = "It is off. The nightly tuning turns it on where it pays, and where the policy allows it."
	case live.Message != "":
		row.Why = "There is none, because " + live.Message + "."
	default:
		row.Why = "The latest usage needs no more pods."
	}
	return row
}

// readAt finds the time of the reading with which a real-time floor began. Its message stays while its number does.
var readAt = regexp.MustCompile(` at (\d\d:\d\d UTC)`)

func (t *floorTable) realTimeReason() string {
	since := readAt.FindStringSubmatch(t.c.LiveFloor.Message)
	if since == nil {
		return t.c.LiveFloor.Message
	}
	return "it is computed each minute from the latest usage, and has been unchanged since " + since[1]
}

func (t *floorTable) eventRow() wire.FloorSource {
	row := wire.FloorSource{Source: wire.EventFloor, Title: "Event or hold"}
	if r := t.c.Recorded; r != nil && r.Event > 0 {
		row.Replicas = &r.Event
		row.Why = "The ScalingEvent " + r.EventName + " asks for it until " + r.EventUntil.UTC().Format("2006-01-02 15:04 UTC") + "."
	}
	if t.c.ScalingEvent != "" { // then it is the number of the autoscaler, which may be below what the event asks for
		row.Replicas = t.c.AutoscalerMin
	}
	return row
}

// offPeakRow is empty unless the policy has an off-peak minimum.
func (t *floorTable) offPeakRow(floor int32) wire.FloorSource {
	if t.n == nil || t.d.OffPeak == nil {
		return wire.FloorSource{}
	}
	o := t.d.OffPeak
	row := wire.FloorSource{Source: wire.OffPeakMinimum, Title: "Off-peak minimum", Why: sentence(o.Message)}
	switch {
	case o.MinReplicas == 0:
	case floor < *t.own.Replicas || t.withheld() != "":
		row.Replicas = &o.MinReplicas
		row.Why = "This is a quiet hour: " + o.Message + "."
	case t.n.FloorAt(t.now) < *t.own.Replicas:
		row.Why = "The newest run lowered minReplicas, but a doubt has restored yours since: a deployment, an event, a missed objective, or usage that is missing or higher than usual."
	default:
		row.Why = fmt.Sprintf("The run of %s lowered the minimum to %d, but that does not apply now.", clockOf(t.n.Made), o.MinReplicas)
	}
	return row
}

// latestUsage gives the newest quarter hour of a component's history in a sentence, or "" if that cannot be read in time.
func (v *View) latestUsage(ctx context.Context, id wire.ComponentID, metric string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	until := v.State().Samples
	answer, ok, err := v.History(ctx, schemas.ComponentID(id), until.Add(-schemas.DefaultStep), until, nil)
	var history wire.History
	if err != nil || !ok || json.Unmarshal(answer.Body, &history) != nil || len(history.Buckets) == 0 {
		return ""
	}
	b := history.Buckets[len(history.Buckets)-1]
	name, resource, usage := "CPU usage", schemas.CPU, b.CPU
	if metric != "" {
		name, resource, usage = "the load", schemas.Custom, b.Custom
	}
	if usage == nil {
		return ""
	}
	return fmt.Sprintf(" In the quarter hour from %s, %s had a mean of %s and a peak of %s.",
		clockOf(b.Start), name, replicas.Quantity(resource, usage.Mean), replicas.Quantity(resource, usage.Max))
}

// sentence gives a message a capital and a full stop.
func sentence(message string) string {
	if message == "" {
		return ""
	}
	return strings.ToUpper(message[:1]) + strings.TrimSuffix(message[1:], ".") + "."
}
