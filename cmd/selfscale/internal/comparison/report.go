// Package comparison simulates workloads with and without self-scaling, and writes the result as a table,
// as CSV or as a page. The arithmetic is that of package savings.
//
// The demo consists of this package, so it must import nothing that takes long to compile. Whatever reads a
// cluster, a manifest or a store belongs in package report.
package comparison

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/replay"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/terminal"
	"github.com/self-scaling/self-scaling/schemas"
)

// Report is the answer. Its JSON is that of -o json.
type Report struct {
	Source string `json:"source"`
	// From and To limit the days that are judged.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Priced says that the costs are in money.
	Priced bool `json:"priced"`
	// Currency is that of the prices, if the user has named it.
	Currency  string     `json:"currency,omitempty"`
	Total     Outcomes   `json:"total"`
	Workloads []Workload `json:"workloads"`
	// Sizes is what the advice on the size of pods saves. Of the totals, only Recommended includes it.
	Sizes *Saved `json:"sizes,omitempty"`
	// Notes say what is assumed.
	Notes []string `json:"notes"`
}

// Outcomes are those of the same days with the autoscaler as it is, with the floors of
// self-scaling, with the settings of each night as well, with an autoscaler alone that is tuned in
// the same way, and with exactly what the report recommends.
type Outcomes struct {
	Today       Outcome `json:"today"`
	SelfScaling Outcome `json:"selfScaling"`
	Advised     Outcome `json:"advised"`
	TunedHPA    Outcome `json:"tunedHPA"`
	Recommended Outcome `json:"recommended"`
	// Applied is with tuning: apply and nothing else. Advised also has the recommended minimums, which only people set.
	Applied Outcome `json:"applied"`
}

// Outcome is what some days come to.
type Outcome struct {
	// BadMinutes is the number of minutes in which the demand was more than the capacity
	// of the Ready pods.
	BadMinutes   int     `json:"badMinutes"`
	ReplicaHours float64 `json:"replicaHours"`
	PodStarts    int     `json:"podStarts"`
	// Cost is in money, or 0 without prices.
	Cost float64 `json:"cost,omitempty"`
	// CostPerMonth is what 30 such days cost.
	CostPerMonth float64 `json:"costPerMonth,omitempty"`
	// SizedHours counts the hours of a pod with another CPU request in proportion to it. Only Recommended has it.
	SizedHours float64 `json:"sizedHours,omitempty"`
}

// Workload is a row of the report.
type Workload struct {
	Namespace   string         `json:"namespace,omitempty"`
	Name        string         `json:"name"`
	Autoscaler  string         `json:"autoscaler,omitempty"`
	MinReplicas int32          `json:"minReplicas"`
	MaxReplicas int32          `json:"maxReplicas"`
	Targets     map[string]int `json:"targets"` // percent of the request, by resource
	// CapacityPercent is the CPU usage that a pod is taken to serve, in percent of its request.
	// Capacity says it with its reason.
	CapacityPercent int    `json:"capacityPercent,omitempty"`
	Capacity        string `json:"capacity,omitempty"`
	// SLO is what its SLO has shown about that capacity. It is absent without one.
	SLO *schemas.SLOStatus `json:"slo,omitempty"`
	// Days is the number of days whose usage is known.
	Days int `json:"days"`
	Outcomes
	// AtLeast says that the CPU usage was often capped, so that the cost of floors is a lower bound.
	AtLeast bool   `json:"atLeast,omitempty"`
	Advice  Advice `json:"advice"`
	Load    *Load  `json:"load,omitempty"`
	Size    *Size  `json:"size,omitempty"`
	// Withheld has a sentence for each saving that a safety rule holds back.
	Withheld []string `json:"withheld,omitempty"`
	// Match is the share of minutes, in percent, in which the replay has as many replicas as
	// there really were: one more or less, or a tenth. It is absent if that is not known.
	Match *int `json:"match,omitempty"`

	of     *Subject
	saving *savings.Saving
	// borrows says that tuning: apply can set its target and window. Condition is that of the highest such target, or "".
	borrows   bool
	condition string
}

// Subject returns the workload that the row is about.
func (w *Workload) Subject() *Subject { return w.of }

// Advice says what to change.
type Advice struct {
	Text string `json:"text"`
	// SelfScaling says that floors are worth their price. CPUPercent and MinReplicas are for the
	// workload's own autoscaler. They are absent if the present ones are right.
	SelfScaling bool  `json:"selfScaling"`
	CPUPercent  int   `json:"cpuPercent,omitempty"`
	MinReplicas int32 `json:"minReplicas,omitempty"`
	// OffPeakMinReplicas is that setting of its policy.
	OffPeakMinReplicas int32 `json:"offPeakMinReplicas,omitempty"`
	// LoadTarget is the target for a load other than CPU, for each pod.
	LoadTarget float64 `json:"loadTarget,omitempty"`
	// StabilizationSeconds is the stabilization window for scaling down.
	StabilizationSeconds int32 `json:"stabilizationSeconds,omitempty"`
	// Apply says that self-scaling should set target and window, and give them back with its floors.
	Apply bool `json:"apply,omitempty"`
	// MaxTargetPercent is the maxTarget of its policy, if the default would add too many bad minutes.
	MaxTargetPercent int32 `json:"maxTargetPercent,omitempty"`
	// Skipped says that the workload was not replayed. Text says why.
	Skipped bool `json:"skipped,omitempty"`
}

// Week is the time that a choice needs.
const Week = tuning.Days * day

// TooShort returns the error for usage of less than three days.
func TooShort(in *Input) error {
	return schemas.Errorf(schemas.CodeInvalidData, "%s: the usage must cover at least 3 whole days (UTC), and better %d, but covers %d", in.Source, 2*tuning.Days, in.To.Sub(in.From)/day)
}

// Judged returns the first day that is judged. The week before it is only learned from.
func (in *Input) Judged() (time.Time, error) {
	from := in.From.Add(Week)
	if !from.Before(in.To) {
		// Without a week before it, a day has the floors of a new installation.
		from = in.From.Add(2 * day)
		in.Notes = append(in.Notes, "The nightly tuning needs a week of usage. Days before that are simulated with the default quantile and your present CPU target.")
	}
	if !from.Before(in.To) {
		return from, TooShort(in)
	}
	return from, nil
}

// Options are the settings that all workloads are replayed with.
type Options struct {
	// Protection is the price of a minute with too few pods, as in a policy.
	Protection string
	// Budget is that of a policy, in percent. It is nil for the default.
	Budget *int32
	// OffPeakMin is the offPeakMinReplicas to try instead of a lower minReplicas, or 0.
	OffPeakMin int32
	Prices     Prices
}

// Judge replays all workloads, as many at a time as there are processors.
func Judge(ctx context.Context, in *Input, subjects []*Subject, o *Options, c terminal.Console) (*Report, error) {
	from, err := in.Judged()
	if err != nil {
		return nil, err
	}
	r := &Report{Source: in.Source, From: from, To: in.To, Priced: o.Prices.Known(), Currency: o.Prices.Currency, Workloads: make([]Workload, len(subjects)), Notes: in.Notes}
	stage := c.Progress.Stage("simulating", len(subjects))
	defer stage.Fail()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i, w := range subjects {
		g.Go(func() (err error) {
			if err := ctx.Err(); err != nil {
				return err
			}
			r.Workloads[i], err = row(w, in, from, o)
			stage.Add(1)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	stage.Done()
	whole, short, replayed := int(in.To.Sub(from)/day), 0, 0
	for i := range r.Workloads {
		w := &r.Workloads[i]
		r.Total.add(&w.Outcomes)
		if !w.Advice.Skipped {
			replayed++
		}
		if !w.Advice.Skipped && w.Days < whole {
			short++
		}
	}
	if short > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("Some days are left out for %s of %d, because less than 90 %% of the usage on those days is known.", Counted(short, "workload", "workloads"), replayed))
	}
	// The largest gain comes first, and what was not replayed last.
	slices.SortStableFunc(r.Workloads, func(a, b Workload) int {
		return cmp.Or(
			cmp.Compare(rank(&a), rank(&b)), cmp.Compare(b.Today.BadMinutes, a.Today.BadMinutes),
			cmp.Compare(b.Today.ReplicaHours, a.Today.ReplicaHours), cmp.Compare(a.of.Label(), b.of.Label()),
		)
	})
	r.Notes = slices.Concat(r.sizes(), r.withheld(), r.instead(), r.notLowered(o.OffPeakMin), r.Notes, r.sloNotes(), r.caveats())
	return r, nil
}

func rank(w *Workload) int {
	if w.Advice.Skipped {
		return 1
	}
	return 0
}

// row replays a workload.
func row(w *Subject, in *Input, from time.Time, o *Options) (Workload, error) {
	w.Check()
	out := Workload{
		Namespace: w.Namespace, Name: w.Name, Autoscaler: w.Autoscaler, MinReplicas: w.MinReplicas, MaxReplicas: w.MaxReplicas,
		Targets: map[string]int{}, of: w, Advice: Advice{Text: "not simulated: " + w.Left, Skipped: true},
	}
	for r, u := range w.Targets {
		out.Targets[string(r)] = int(100*u + .5)
	}
	if w.Left != "" {
		return out, nil
	}
	described := w.Replayed(in.From)
	out.SLO = w.SLOStatus()
	described.OffPeakMin = o.OffPeakMin
	if o.Budget != nil {
		described.Budget = float64(*o.Budget) / 100
	}
	if c, ok := described.Capacity[schemas.CPU]; ok {
		out.CapacityPercent, out.Capacity = int(100*c.Share+.5), c.String()
	}
	s, err := savings.Of(described, from, in.To, tuning.PriceOf(o.Protection))
	if err != nil {
		return out, schemas.Errorf(schemas.CodeOf(err), "simulate %s: %w", w.Label(), err)
	}
	var size *savings.Size
	if w.Sizer != nil {
		size, err = w.Sizer(&out, described, s, from, in.To, o.Prices)
	}
	if size != nil && err == nil {
		err = s.Resize(size, from, in.To, tuning.PriceOf(o.Protection))
	}
	if err != nil {
		return out, fmt.Errorf("simulate other sizes of %s: %w", w.Label(), err)
	}
	if described.Load() == schemas.Custom {
		out.carry(described)
	}
	for _, values := range w.Series() {
		*values = nil // there may be a thousand workloads
	}
	out.saving, out.Days, out.AtLeast = s, s.Days, s.Capped
	price := PodPrice(w, o.Prices)
	out.Outcomes = Outcomes{OutcomeOf(&s.Today, price), OutcomeOf(&s.Floors, price), OutcomeOf(&s.Advised, price), OutcomeOf(&s.Tuned, price), w.resized(&s.Recommended, size, o.Prices), OutcomeOf(&s.Applied, price)}
	out.Withheld = append(out.Withheld, s.Withheld...)
	out.borrows = described.Borrows()
	if s.HighestTarget > 0 {
		out.condition = described.Condition(s.HighestTarget)
	}
	out.Advice = Advice{
		Text: s.Advice.Text, SelfScaling: s.Advice.Floors, CPUPercent: int(100*s.Advice.Target + .5), MinReplicas: s.Advice.MinReplicas,
		StabilizationSeconds: int32(s.Advice.Stabilization / time.Second), Apply: s.Advice.Apply, Skipped: s.Days == 0,
		OffPeakMinReplicas: s.Advice.OffPeakMinReplicas, MaxTargetPercent: int32(100*s.Advice.MaxTarget + .5),
	}
	if out.Load != nil {
		out.Advice.CPUPercent, out.Advice.LoadTarget = 0, s.Advice.Target*out.Load.PerPod
	}
	if m := s.Match; m.Compared > 0 {
		share := 100 * m.Near / m.Compared
		out.Match = &share
	}
	return out, nil
}

// PodPrice returns the price of a pod for an hour.
func PodPrice(w *Subject, p Prices) float64 {
	return w.Reserves(schemas.CPU)*p.CoreHour + w.Reserves(schemas.Memory)/(1<<30)*p.GiBHour + w.GPUs*p.GPUHour
}

// resized returns an outcome of pods with another size, which may be nil.
func (w *Subject) resized(t *replay.Totals, size *savings.Size, prices Prices) Outcome {
	pod := &Subject{Requests: schemas.Requests{schemas.CPU: w.Requests[schemas.CPU], schemas.Memory: w.Requests[schemas.Memory]}, Footprint: w.Footprint}
	for r, v := range cmp.Or(size, &savings.Size{}).Requests {
		if pod.Requests[r] > 0 {
			pod.Requests[r] += w.Added(r, v)
		}
	}
	out := OutcomeOf(t, PodPrice(pod, prices))
	out.SizedHours = out.ReplicaHours
	if w.Requests[schemas.CPU] > 0 {
		out.SizedHours *= pod.Reserves(schemas.CPU) / w.Reserves(schemas.CPU)
	}
	return out
}

// OutcomeOf returns what the totals of a replay come to, at a price for a replica-hour.
func OutcomeOf(t *replay.Totals, price float64) Outcome {
	cost := t.ReplicaHours() * price
	return Outcome{BadMinutes: t.UnderProvisionedMinutes, ReplicaHours: t.ReplicaHours(), PodStarts: t.Starts, Cost: cost, CostPerMonth: PerMonth(cost, t.Minutes)}
}

// PerMonth returns what a month costs at the rate of some minutes.
func PerMonth(cost float64, minutes int) float64 {
	return cost * wire.Month.Minutes() / float64(max(1, minutes))
}

func (o *Outcomes) add(x *Outcomes) {
	for _, p := range [][2]*Outcome{{&o.Today, &x.Today}, {&o.SelfScaling, &x.SelfScaling}, {&o.Advised, &x.Advised}, {&o.TunedHPA, &x.TunedHPA}, {&o.Recommended, &x.Recommended}, {&o.Applied, &x.Applied}} {
		p[0].BadMinutes += p[1].BadMinutes
		p[0].ReplicaHours += p[1].ReplicaHours
		p[0].PodStarts += p[1].PodStarts
		p[0].Cost += p[1].Cost
		p[0].CostPerMonth += p[1].CostPerMonth
		p[0].SizedHours += p[1].SizedHours
	}
}

// Counted returns a number with its noun.
func Counted(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
