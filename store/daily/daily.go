// Package daily stores daily results of each component, such as the accuracy of its
// forecasts, in one small table for each UTC day. Heads of the pipeline
// [schemas.DailyHead] name the tables. The table of the running day is replaced again and
// again, and has heads of its own, [schemas.TodayHead].
package daily

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
)

const (
	kind   = "daily"
	ext    = "json"
	schema = "daily.v1"
)

// Table has the results of one day.
type Table struct {
	Day time.Time `json:"day"` // the start of the day
	// Until is the end of the data if the day is still running.
	Until      time.Time   `json:"until,omitzero"`
	Components []Component `json:"components"` // sorted
}

// Of returns the results of a component. It adds the component if the table lacks it.
func (t *Table) Of(id schemas.ComponentID) *Component {
	i, ok := slices.BinarySearchFunc(t.Components, id, func(c Component, id schemas.ComponentID) int { return c.ID.Compare(id) })
	if !ok {
		t.Components = slices.Insert(t.Components, i, Component{ID: id})
	}
	return &t.Components[i]
}

// Unfinished returns the number of components whose review is not finished.
func (t *Table) Unfinished() (n int) {
	for i := range t.Components {
		if t.Components[i].Unfinished {
			n++
		}
	}
	return n
}

// Component has the results of one day for one component.
type Component struct {
	ID schemas.ComponentID `json:"component"`
	// Forecasts has no entry for a resource whose accuracy is unknown.
	Forecasts map[schemas.Resource]Accuracy `json:"forecasts,omitempty"`
	// Choice is the best way to scale the component from this day on. It is nil if there
	// is not enough data.
	Choice *schemas.Choice `json:"choice,omitempty"`
	// Evidence is what the SLO of the component has shown in the last weeks. It is nil without an SLO.
	Evidence *schemas.Evidence `json:"evidence,omitempty"`
	// Balance compares the day with one under the autoscaler alone. It is nil if too little
	// is known of the day.
	Balance *Balance `json:"balance,omitempty"`
	// NotReplayed says why the component cannot be replayed, if that is why it has no choice.
	NotReplayed string `json:"notReplayed,omitempty"`
	// Unfinished means that the review has failed for the component. Its choice is then that of
	// the day before.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Balance compares a day of a component under self-scaling with the same day under the
// component's autoscaler alone.
type Balance struct {
	// Shadow means that the floors were not written. Alone is then what has happened, and
	// With is what the floors would have done. Otherwise it is the other way round.
	Shadow bool    `json:"shadow,omitempty"`
	With   Scaling `json:"with"`
	Alone  Scaling `json:"alone"`
	// Tuned means that the autoscaler had a target, a window or a lowered minimum of self-scaling for a part of the day.
	Tuned bool `json:"tuned,omitempty"`
	// Spent adds up the hours of the pods that the component has more with self-scaling, minute by
	// minute, and Saved of those that it has less. Their difference is that of the hours of With and
	// Alone. Neither falls in the course of a day. Records of old versions lack both.
	Spent float64 `json:"spent,omitempty"`
	Saved float64 `json:"saved,omitempty"`
	// Starts counts the pods that were started, and Requests is what one pod requests at the end of
	// the day. Records of old versions lack both.
	Starts   *Starts          `json:"starts,omitempty"`
	Requests schemas.Requests `json:"requests,omitempty"`
	// Minutes is the number of minutes that are known. The others do not count.
	Minutes int `json:"minutes"`
	// SLOMinutes is the number of those in which the SLO has an answer, and SLOMissed of those in which it was
	// missed. Both have really happened, in either mode.
	SLOMinutes int `json:"sloMinutes,omitempty"`
	SLOMissed  int `json:"sloMissed,omitempty"`
	// Matched is the number of minutes in which a replay of what has happened gives the real
	// number of replicas, or one more or less.
	Matched int `json:"matched"`
	// Peaks is the number of times in which the component was short of pods, or would have been
	// with its autoscaler alone. Covered is the number of those in which it had enough pods
	// under self-scaling.
	Peaks   int `json:"peaks,omitempty"`
	Covered int `json:"covered,omitempty"`
	// Missed are the worst times in which the component was short of pods under
	// self-scaling, in the order of time.
	Missed []Peak `json:"missed,omitempty"`
}

// Starts adds up by how much the number of pods rises from one minute to the next.
type Starts struct {
	With  int `json:"with"`
	Alone int `json:"alone"`
}

// Scaling is what a way of scaling comes to.
type Scaling struct {
	// Short is the number of minutes in which the component needs more than the capacity of its
	// Ready pods.
	Short int `json:"short"`
	// Hours adds up the hours of all pods.
	Hours float64 `json:"hours"`
}

// Peak is a time in which a component is short of pods.
type Peak struct {
	Start   time.Time `json:"start"`
	Minutes int       `json:"minutes"`
	Needed  int32     `json:"needed"` // pods, at the worst minute
	Ready   int32     `json:"ready"`  // pods, at that minute
	Floor   int32     `json:"floor"`  // at that minute
}

// Accuracy compares the forecasts of a series with its usage. Error, Naive and Usage
// are sums over the same buckets, in cores or bytes.
type Accuracy struct {
	Forecaster string  `json:"forecaster"` // of the newest forecast
	Buckets    int     `json:"buckets"`
	Error      float64 `json:"error"` // of the forecasts, absolute
	Naive      float64 `json:"naive"` // of seasonal naive, which repeats the previous day
	Usage      float64 `json:"usage"`
}

// Add adds a bucket with its forecast, its usage, and the usage a day before. It
// ignores a bucket if one of them is unknown, which is NaN.
func (a *Accuracy) Add(forecast, usage, before float64) {
	if math.IsNaN(forecast + usage + before) {
		return
	}
	a.Buckets++
	a.Error += math.Abs(usage - forecast)
	a.Naive += math.Abs(usage - before)
	a.Usage += usage
}

// Percent returns 100 x (1 - error / usage), rounded and at least 0. It returns false
// if there was no usage.
func (a *Accuracy) Percent() (int32, bool) {
	if a.Usage <= 0 {
		return 0, false
	}
	return int32(math.Round(100 * max(0, 1-a.Error/a.Usage))), true
}

// Write stores the table of a day. If there is one for this or a later day, Write does nothing. Only
// a table with fewer unfinished components replaces that of its day: of the heads of one day, the
// newest one counts.
func Write(ctx context.Context, store *artifact.Store, version string, t Table) error {
	run := "daily-" + t.Day.Format(time.DateOnly)
	if n := t.Unfinished(); n > 0 {
		run += "-without-" + strconv.Itoa(n)
	}
	return write(ctx, store, schemas.DailyHead, run, version, t, t.Day.Add(24*time.Hour))
}

// Unfinished returns [Table.Unfinished] for the table of a head.
func Unfinished(head artifact.Head) int {
	n, _ := strconv.Atoi(head.Manifest.Labels[unfinishedLabel]) // a finished table has no label
	return n
}

const unfinishedLabel = "unfinished"

// WriteToday stores the table of the running day, up to t.Until. It does nothing if there is
// a newer one.
func WriteToday(ctx context.Context, store *artifact.Store, version string, t Table) error {
	return write(ctx, store, schemas.TodayHead, "today-"+t.Until.UTC().Format("20060102t1504"), version, t, t.Until)
}

func write(ctx context.Context, store *artifact.Store, p schemas.Pipeline, run, version string, t Table, to time.Time) error {
	stands := errors.New("the stored table is as complete")
	build := func(prev *artifact.Head) (artifact.Manifest, error) {
		if prev != nil && prev.Manifest.To.Equal(to) && Unfinished(*prev) <= t.Unfinished() {
			return artifact.Manifest{}, stands
		}
		f, err := Put(ctx, store, t)
		m := artifact.Manifest{Kind: kind, Writer: version, Files: []artifact.File{f}, From: t.Day, To: to}
		if n := t.Unfinished(); n > 0 {
			m.Labels = map[string]string{unfinishedLabel: strconv.Itoa(n)}
		}
		return m, err
	}
	if _, _, err := store.Advance(ctx, p, run, build, artifact.Monotonic()); !errors.Is(err, stands) {
		return err
	}
	return nil
}

// Put stores a table as a file, which no head names yet.
func Put(ctx context.Context, store *artifact.Store, t Table) (artifact.File, error) {
	data, err := json.Marshal(t)
	if err != nil {
		return artifact.File{}, schemas.Errorf(schemas.CodeInvalidData, "table of %s: %w", t.Day.Format(time.DateOnly), err)
	}
	to := t.Until
	if to.IsZero() {
		to = t.Day.Add(24 * time.Hour)
	}
	return store.PutFile(ctx, kind, t.Day, ext, data, artifact.FileMeta{Rows: int64(len(t.Components)), From: t.Day, To: to, Schema: schema})
}

// Read returns the table of a head.
func Read(ctx context.Context, store *artifact.Store, head artifact.Head) (t Table, err error) {
	for _, f := range head.Manifest.Files {
		if f.Schema != schema {
			continue
		}
		data, err := store.GetFile(ctx, f)
		if err != nil {
			return Table{}, err
		}
		if err := json.Unmarshal(data, &t); err != nil {
			return Table{}, schemas.Errorf(schemas.CodeInvalidData, "%s: %w", f.Key, err)
		}
		if span := store.Span(); span != (artifact.Span{}) {
			t.Components = slices.Clone(slices.DeleteFunc(t.Components, func(c Component) bool { return !span.Has(c.ID) }))
		}
		return t, nil
	}
	return Table{}, schemas.Errorf(schemas.CodeInvalidData, "head %s must name a file of schema %s, but names none", head.Key(), schema)
}
