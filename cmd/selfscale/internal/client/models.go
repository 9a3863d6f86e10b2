package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/api/rollback"
	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/models"
)

// newEntry summarizes a record and its models.
func newEntry(r models.Record, trained []models.Trained) wire.ModelEntry {
	var tally models.Tally
	for _, t := range trained {
		tally.Add(t.Model)
	}
	return view.ModelEntry(r, tally.Summary())
}

// detail has all data of one model.
type detail struct {
	wire.ModelDetail
	shards []schemas.Model // its Models, decoded
}

// modelLine returns the entries of a store or, without one, of an installation.
func modelLine(ctx context.Context, o cli.ModelsOptions) ([]wire.ModelEntry, error) {
	if o.Store == "" {
		api, err := connect(ctx, o.Server)
		if err != nil {
			return nil, err
		}
		defer api.Close()
		all, err := take(api.ModelLine(ctx, client.Query{}), 0)
		return all.Items, err
	}
	store, err := OpenStore(ctx, o.Store, true)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	var entries []wire.ModelEntry
	current := false
	for r, err := range models.Line(ctx, store.Store) {
		if err != nil {
			return nil, err
		}
		trained, err := models.Read(ctx, store.Store, r.Head)
		e := newEntry(r, trained)
		switch {
		case err != nil && schemas.CodeOf(err) == schemas.CodeUnavailable:
			return nil, err
		case err != nil:
			e.Damage = err.Error()
		case !current:
			e.Current, current = true, true
		}
		entries = append(entries, e)
	}
	if len(entries) == 0 {
		return nil, store.Nothing("models")
	}
	return entries, nil
}

// ListModels is selfscale models list.
func ListModels(ctx context.Context, o cli.ModelsOptions, c cli.Console) error {
	entries, err := modelLine(ctx, o)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, cli.List[wire.ModelEntry]{Items: entries}); done {
		return err
	}
	if len(entries) == 0 {
		_, err := fmt.Fprintln(c.Out, "No model has been trained yet. All workloads use the pretrained models that ship with the program.")
		return err
	}
	t := cli.NewTable(
		cli.Left(""), cli.Right("NUMBER"), cli.Left("RUN"), cli.Left("LEARNED FROM"),
		cli.Wide(cli.Right("WORKLOADS")), cli.Wide(cli.Right("NETWORKS")),
		cli.Right("LOSS"), cli.Wide(cli.Right("BASELINE")), cli.Left("IN USE"), cli.Right("GAIN"), cli.Left("NOTE"),
	)
	for _, e := range entries {
		mark := ""
		if e.Current {
			mark = "*"
		}
		t.Row(mark, strconv.FormatUint(e.Number, 10), e.Run, days(e), strconv.Itoa(e.Components), fmt.Sprintf("%d of %d", e.Networks, e.Shards), score(e.Loss), score(e.BankLoss), inUse(e), medianGain(e), note(e))
	}
	return show(c, o.Output, t)
}

// note returns a short remark on a record, or "".
func note(e wire.ModelEntry) string {
	var said []string
	if e.RolledBackFrom != "" {
		said = append(said, "rolled back from "+e.RolledBackFrom)
	}
	if e.Hold {
		said = append(said, "held")
	}
	if e.Reason != "" {
		said = append(said, e.Reason)
	}
	if e.Damage != "" {
		said = append(said, "cannot be used: "+e.Damage)
	}
	return strings.Join(said, "; ")
}

// ShowModel is selfscale models show.
func ShowModel(ctx context.Context, o cli.ShowModelOptions, c cli.Console) error {
	d, err := find(ctx, o.ModelsOptions, o.Model)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, d); done {
		return err
	}
	return sideBySide(c.Out, d)
}

// CompareModels is selfscale models compare.
func CompareModels(ctx context.Context, o cli.CompareModelsOptions, c cli.Console) error {
	first, err := find(ctx, o.ModelsOptions, o.First)
	if err != nil {
		return err
	}
	second, err := find(ctx, o.ModelsOptions, o.Second)
	if err != nil {
		return err
	}
	if done, err := cli.WriteAnswer(c.Out, o.Output, cli.List[detail]{Items: []detail{first, second}}); done {
		return err
	}
	return sideBySide(c.Out, first, second)
}

// find returns the model with a name that the user has given.
func find(ctx context.Context, o cli.ModelsOptions, name string) (detail, error) {
	found, err := modelDetail(ctx, o, name)
	if err != nil {
		return detail{}, err
	}
	d := detail{*found, make([]schemas.Model, len(found.Models))}
	for i, record := range found.Models {
		if err := json.Unmarshal(record, &d.shards[i]); err != nil {
			return d, schemas.Errorf(schemas.CodeInvalidData, "model %s: %w", name, err)
		}
	}
	return d, nil
}

func modelDetail(ctx context.Context, o cli.ModelsOptions, name string) (*wire.ModelDetail, error) {
	if o.Store == "" {
		api, err := connect(ctx, o.Server)
		if err != nil {
			return nil, err
		}
		defer api.Close()
		return api.ModelDetail(ctx, name)
	}
	store, err := OpenStore(ctx, o.Store, true)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	_, current, err := models.Latest(ctx, store.Store)
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		return nil, store.Nothing("models")
	}
	if err != nil {
		return nil, err
	}
	d, err := view.ModelDetail(ctx, store.Store, current, name)
	return &d, err
}

// sideBySide prints models as the columns of a table.
func sideBySide(w io.Writer, all ...detail) error {
	columns := []cli.Column{cli.Left("")}
	for _, d := range all {
		heading := d.Run
		if d.Current {
			heading += " (current)"
		}
		columns = append(columns, cli.Left(heading))
	}
	t := cli.NewTable(columns...)
	row := func(name string, value func(d *detail) string) {
		cells := []string{name}
		for i := range all {
			cells = append(cells, value(&all[i]))
		}
		t.Row(cells...)
	}
	row("record", func(d *detail) string { return strconv.FormatUint(d.Number, 10) })
	row("learned from", func(d *detail) string { return days(d.ModelEntry) })
	row("in use", func(d *detail) string { return inUse(d.ModelEntry) })
	row("median gain", func(d *detail) string { return medianGain(d.ModelEntry) })
	row("workloads", func(d *detail) string { return strconv.Itoa(d.Components) })
	row("examples", func(d *detail) string { return strconv.Itoa(d.Examples) })
	row("training steps", func(d *detail) string { return strconv.Itoa(d.Steps) })
	row("networks", func(d *detail) string { return fmt.Sprintf("trained in %d of %d shards", d.Networks, d.Shards) })
	row("loss", func(d *detail) string { return score(d.Loss) })
	row("baseline loss", func(d *detail) string { return score(d.BankLoss) })
	row("code", func(d *detail) string { return d.CodeVersion })
	row("seed", func(d *detail) string { return strconv.FormatUint(d.Seed, 10) })
	row("data", func(d *detail) string { return sums(d, func(m *schemas.Model) string { return m.DatasetSum }) })
	row("weights", func(d *detail) string { return sums(d, func(m *schemas.Model) string { return m.WeightsSum }) })
	row("note", func(d *detail) string { return note(d.ModelEntry) })
	if err := t.Print(w); err != nil {
		return err
	}
	fmt.Fprintln(w)
	if err := learning(w, all); err != nil {
		return err
	}
	if err := standings(w, all); err != nil {
		return err
	}
	for _, d := range all {
		for i, m := range d.shards {
			fmt.Fprintf(w, "\n%s, shard %s: %s", d.Run, schemas.ShardID(i), m.Verdict)
		}
	}
	_, err := fmt.Fprintln(w)
	return err
}

// standings prints the accuracy of the forecasters, with a line for each forecaster and part
// of the day.
func standings(w io.Writer, all []detail) error {
	columns := []cli.Column{cli.Left("\nforecaster"), cli.Left("\nsteps")}
	for _, d := range all {
		columns = append(columns,
			cli.Right(d.Run+"\nloss"), cli.Right("\nMAE"), cli.Right("\nseries"))
	}
	t := cli.NewTable(columns...)
	type line struct{ forecaster, steps string }
	seen := map[line]bool{}
	for _, d := range all {
		for _, s := range d.Standings {
			l := line{s.Forecaster, s.Steps}
			if seen[l] {
				continue
			}
			seen[l] = true
			cells := []string{l.forecaster, l.steps}
			for _, other := range all {
				cells = append(cells, other.standing(l.forecaster, l.steps)...)
			}
			t.Row(cells...)
		}
	}
	return t.Print(w)
}

func (d *detail) standing(forecaster, steps string) []string {
	for _, s := range d.Standings {
		if s.Forecaster == forecaster && s.Steps == steps {
			return []string{score(&s.RelLoss), score(&s.RelMAE), strconv.Itoa(s.Series)}
		}
	}
	return []string{"-", "-", "0"}
}

// RollBackModel returns the function of selfscale models rollback, which records the time of
// the request.
func RollBackModel(version string, now func() time.Time) func(context.Context, cli.RollbackOptions, cli.Console) error {
	return func(ctx context.Context, o cli.RollbackOptions, c cli.Console) error {
		done, err := rollBack(ctx, o, version, now)
		if err != nil {
			return err
		}
		return tellRollBack(c.Out, o, done)
	}
}

// rollBack rolls back the models in a store or, without a store, in an installation.
func rollBack(ctx context.Context, o cli.RollbackOptions, version string, now func() time.Time) (wire.RolledBack, error) {
	ask := wire.Rollback{Model: o.Model, Reason: o.Reason, Hold: o.Hold, DryRun: o.DryRun}
	if o.Store == "" {
		api, err := connect(ctx, o.Server)
		if err != nil {
			return wire.RolledBack{}, err
		}
		defer api.Close()
		done, err := api.RollBack(ctx, ask)
		if err != nil {
			return wire.RolledBack{}, err
		}
		return *done, nil
	}
	store, err := OpenStore(ctx, o.Store, o.DryRun)
	if err != nil {
		return wire.RolledBack{}, err
	}
	defer store.Close()
	if _, err := store.Latest(ctx, schemas.ModelsHead); errors.Is(err, artifact.ErrNotFound) {
		return wire.RolledBack{}, store.Nothing("models")
	}
	return rollback.Roll(ctx, store.Store, version, now(), 0, ask)
}

func tellRollBack(w io.Writer, o cli.RollbackOptions, done wire.RolledBack) error {
	if wrote, err := cli.WriteAnswer(w, o.Output, done); wrote {
		return err
	}
	if !done.Changed {
		_, err := fmt.Fprintf(w, "the models of %s are current already; nothing was changed\n", done.Run)
		return err
	}
	is, then := "are", "the next training starts from them, and replaces them if it is better"
	if o.DryRun {
		is = "would be"
	}
	if done.Hold {
		then = "no training replaces them until you run 'selfscale models rollback' without --pin"
	}
	_, err := fmt.Fprintf(w, "the models of %s %s current from the next inference run on, instead of those of %s (record %d); %s\n", done.Run, is, done.Before, done.Number, then)
	return err
}

func days(e wire.ModelEntry) string {
	return e.From.UTC().Format(time.DateOnly) + " to " + e.To.UTC().Format(time.DateOnly)
}

func score(v *float64) string {
	if v == nil || math.IsNaN(*v) {
		return "-"
	}
	return strconv.FormatFloat(*v, 'f', 4, 64)
}

// sums shortens the hashes of all shards.
func sums(d *detail, of func(*schemas.Model) string) string {
	const most = 4
	var out []string
	for i := range d.Models {
		if i == most {
			out = append(out, fmt.Sprintf("and %d more", len(d.Models)-most))
			break
		}
		sum := of(&d.shards[i])
		out = append(out, sum[:min(12, len(sum))])
	}
	return strings.Trim(strings.Join(out, " "), " ")
}
