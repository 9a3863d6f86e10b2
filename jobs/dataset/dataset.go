// Package dataset is the step that prepares the training. It converts the last weeks
// of every component to dense series with the same buckets, and divides the components
// into shards that can be trained in parallel.
//
// Package datasets reads the result. The step can also write the list of shards to a
// file for the fan-out of a pipeline.
package dataset

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/datasets"
	"github.com/self-scaling/self-scaling/store/samples"
)

const (
	kind = "dataset"
	ext  = "parquet"
)

// Defaults of [Options].
const (
	DefaultDays      = schemas.DefaultHistoryDays
	DefaultShardSize = 1024
)

// Options configure a dataset. The zero value works.
type Options struct {
	// Days is the number of days of history. The default is [DefaultDays]. If
	// the table has less, the series are shorter.
	Days int
	// ShardSize is the largest number of components in a shard. The default is
	// [DefaultShardSize]. Components are assigned in alphabetical order, so
	// that equal tables give equal shards.
	ShardSize int
	// ShardsFile is the file for the list of shard ids, as a JSON array. It is
	// optional.
	ShardsFile string
	// RunFile is the file for the run-id under which the shards are stored. It
	// is optional.
	RunFile string
}

func (o Options) validate() error {
	if o.Days < 0 || o.Days > 800 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "days must be from 1 to 800, but is %d", o.Days)
	}
	if o.ShardSize < 0 {
		return schemas.Errorf(schemas.CodeInvalidConfig, "shard size must be at least 1, but is %d", o.ShardSize)
	}
	return nil
}

// New returns the step.
func New(opts Options) jobs.Func {
	return func(ctx context.Context, env jobs.Env) error {
		shards, err := Build(ctx, opts, env)
		if err != nil {
			return err
		}
		return env.FanOut(shards, opts.RunFile, opts.ShardsFile)
	}
}

// Build creates the dataset of a run and returns the ids of its shards. A repeated run
// returns the existing dataset.
func Build(ctx context.Context, opts Options, env jobs.Env) ([]string, error) {
	if err := opts.validate(); err != nil {
		return nil, err
	}
	opts.Days, opts.ShardSize = cmp.Or(opts.Days, DefaultDays), cmp.Or(opts.ShardSize, DefaultShardSize)
	if shards, err := datasets.Shards(ctx, env.Store, env.Run); schemas.CodeOf(err) != schemas.CodeNotFound {
		return shards, err
	}
	b := builder{store: env.Store, run: env.Run, version: env.Version}
	if err := b.plan(ctx, env.Now, opts.Days); err != nil {
		return nil, err
	}
	snapshot := b.snapshot
	ids, err := snapshot.Components(ctx, b.from, b.to)
	if err != nil {
		return nil, err
	}
	ignored, err := b.ignored(ctx)
	if schemas.CodeOf(err) == schemas.CodeUnavailable {
		return nil, err
	}
	if err != nil {
		env.Log.Warn("ignored periods may be in the dataset, because the newest decisions cannot be read", "error", err)
	}
	var shards []string
	for _, part := range passes(ids, opts.ShardSize, int(b.to.Sub(b.from)/snapshot.Step())) {
		histories, err := snapshot.Histories(ctx, part, b.from, b.to)
		if err != nil {
			return nil, err
		}
		for i := range histories {
			h := &histories[i]
			h.Series = ignored[h.Component].BlankSeries(h.Series)
		}
		for shard := range slices.Chunk(histories, opts.ShardSize) {
			id := schemas.ShardID(len(shards))
			if err := b.write(ctx, id, shard); err != nil {
				return nil, err
			}
			shards = append(shards, id)
		}
	}
	for _, f := range snapshot.Lost() {
		env.Log.Warn("samples are missing from the dataset, because their file is damaged or gone", "file", f.Key)
	}
	if err := b.commit(ctx, shards, len(ids), len(snapshot.Lost())); err != nil {
		return nil, err
	}
	env.Log.Info("dataset built", "components", len(ids), "shards", len(shards), "from", b.from, "to", b.to)
	return shards, nil
}

// passBytes is the memory for the series of one pass over the table. Each pass reads
// all files again, so it creates several shards.
const passBytes = 256 << 20

// passes divides the components into groups of whole shards.
func passes(ids []schemas.ComponentID, shardSize, buckets int) [][]schemas.ComponentID {
	perComponent := 32 * buckets // mean and maximum of two resources
	shards := max(1, passBytes/max(1, perComponent*shardSize))
	var out [][]schemas.ComponentID
	for part := range slices.Chunk(ids, shards*shardSize) {
		out = append(out, part)
	}
	return out
}

// builder writes the shards of one run.
type builder struct {
	store        *artifact.Store
	run, version string
	snapshot     *samples.Snapshot
	input        artifact.Input
	from, to     time.Time
	decisions    uint64 // see [datasets.Source]
}

// plan stores the input of the dataset before any of it is written: the head of the
// table, the window, and the decisions that say what is ignored. A run that was killed and started again reads its plan. It
// therefore creates the same bytes, even if the table has changed.
func (b *builder) plan(ctx context.Context, now time.Time, days int) error {
	source, err := datasets.SourceOf(ctx, b.store, b.run)
	if schemas.CodeOf(err) == schemas.CodeNotFound {
		if err := b.newPlan(ctx, now, days); err != nil {
			return err
		}
		source, err = datasets.SourceOf(ctx, b.store, b.run)
	}
	if err != nil {
		return err
	}
	if b.snapshot, err = samples.New(b.store, samples.Options{}).At(source.Samples); err != nil {
		return err
	}
	b.from, b.to, b.decisions = source.From, source.To, source.Decisions
	b.input, err = source.Samples.Input()
	return err
}

func (b *builder) newPlan(ctx context.Context, now time.Time, days int) error {
	var err error
	if b.snapshot, err = samples.New(b.store, samples.Options{}).Snapshot(ctx); err != nil {
		return err
	}
	head := b.snapshot.Head
	source := datasets.Source{Samples: head}
	source.From, source.To = b.snapshot.Window(now, days)
	if first := head.Manifest.From; source.From.Before(first) {
		source.From = first
	}
	if !source.From.Before(source.To) {
		return schemas.Errorf(schemas.CodeNotFound, "dataset: the table of samples must have a whole bucket before %s, but begins at %s", now.Format(time.RFC3339), head.Manifest.From.Format(time.RFC3339))
	}
	if b.input, err = head.Input(); err != nil {
		return err
	}
	if source.Decisions, err = b.newestDecisions(ctx); err != nil {
		return err
	}
	m := b.manifest("")
	source.Plan(&m)
	_, err = b.store.CommitManifest(ctx, m.Key(), m)
	return err
}

// write stores one shard and commits its manifest.
func (b *builder) write(ctx context.Context, shard string, histories []schemas.History) error {
	step := b.snapshot.Step()
	w, err := columnar.NewDatasetWriter(b.from, step, int(b.to.Sub(b.from)/step))
	if err != nil {
		return err
	}
	valid := map[schemas.Resource]int{}
	for i := range histories {
		h := &histories[i]
		if err := w.Add(h); err != nil {
			return err
		}
		for r, s := range h.Series {
			valid[r] += s.Valid()
		}
	}
	data, err := w.Close()
	if err != nil {
		return err
	}
	buckets := len(histories) * int(b.to.Sub(b.from)/step)
	f, err := b.store.PutFile(ctx, kind, b.from, ext, data, artifact.FileMeta{
		Rows: int64(buckets), From: b.from, To: b.to, Schema: columnar.DatasetSchema.String(),
	})
	if err != nil {
		return err
	}
	m := b.manifest(shard)
	m.Files = []artifact.File{f}
	m.Labels["components"] = strconv.Itoa(len(histories))
	m.Labels["first"] = histories[0].Component.String()
	m.Labels["last"] = histories[len(histories)-1].Component.String()
	for _, r := range schemas.PodResources() {
		m.Labels["valid_fraction_"+string(r)] = strconv.FormatFloat(float64(valid[r])/float64(buckets), 'f', 4, 64)
	}
	_, err = b.store.CommitManifest(ctx, m.Key(), m)
	return err
}

// commit completes the dataset. Its shards are then valid.
func (b *builder) commit(ctx context.Context, shards []string, components, lost int) error {
	list, err := json.Marshal(shards)
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	m := b.manifest("")
	m.Labels["shards"] = string(list)
	m.Labels["components"] = strconv.Itoa(components)
	m.Labels["lost_files"] = strconv.Itoa(lost)
	_, err = b.store.CommitManifest(ctx, m.Key(), m)
	return err
}

func (b *builder) manifest(shard string) artifact.Manifest {
	return artifact.Manifest{
		Kind: kind, Run: b.run, Step: datasets.StepName, Shard: shard, Writer: b.version,
		Inputs: []artifact.Input{b.input}, From: b.from, To: b.to,
		Labels: map[string]string{"step": b.snapshot.Step().String()},
	}
}
