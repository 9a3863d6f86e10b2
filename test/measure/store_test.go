//go:build measure

package measure_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/api/view"
	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/forecast/train"
	"github.com/self-scaling/self-scaling/internal/learned"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/dataset"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/jobs/trainer"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/datasets"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/models"
	"github.com/self-scaling/self-scaling/test/footprint"
	"github.com/self-scaling/self-scaling/workflows"
	"github.com/self-scaling/self-scaling/workflows/record"
)

var (
	storeDays   = flag.Int("store-days", 1, "days that TestStoreSize simulates; after 35, only the balances grow")
	storeQuick  = flag.Bool("store-quick", false, "review and train once, and forecast once a day; other runs store those results again for their own times, unless they would expire two days before the end")
	storeFolder = flag.String("store-folder", "", "empty folder in which TestStoreSize leaves its store")
)

// hundred is a cluster of a hundred components in mode Auto, whose CPU and memory have a wave and noise.
type hundred struct{ autoscaler.OnePolicy }

func (hundred) Name() string              { return "Hundred" }
func (hundred) Moves(_, _ time.Time) bool { return true }

func (hundred) Bind(context.Context, *framework.CycleState, *framework.Candidate, *schemas.Decision) *framework.Status {
	return nil
}

func (hundred) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	cpu, memory := .25, float64(1<<30)
	setup := schemas.Setup{MinReplicas: 1, MaxReplicas: 100, Requests: schemas.Requests{schemas.CPU: cpu}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7}}
	for at := from; at.Before(to); at = at.Add(step) {
		noise := rand.New(rand.NewPCG(uint64(at.Unix()), 1))
		for c := range 100 {
			cores := float64(1+c%7) * (1.2 + math.Sin(2*math.Pi*float64(at.Unix())/86400+float64(c)))
			pods := slices.Repeat([]int32{int32(cores/.175) + 1}, 15)
			s := schemas.Sample{
				Component: schemas.ComponentID{Namespace: "team", Service: fmt.Sprint("service-", c/4), Component: fmt.Sprint("part-", c)}, Start: at,
				Replicas: &pods[0], CPURequest: &cpu, MemoryRequest: &memory, Minutes: map[schemas.Resource]schemas.Readings{},
				Scaling: &schemas.Scaling{Pods: pods, Ready: pods, Floor: pods, Setup: setup},
			}
			read := func(r schemas.Resource, level, spread float64) *schemas.Usage {
				u := &schemas.Usage{Count: 15}
				for range u.Count {
					v := level * math.Exp(spread*noise.NormFloat64())
					s.Minutes[r], u.Mean, u.Max = append(s.Minutes[r], v), u.Mean+v/15, max(u.Max, v)
				}
				return u
			}
			s.CPU, s.Memory = read(schemas.CPU, cores, .2), read(schemas.Memory, (1+cores)*(256<<20), .02)
			if err := add(&s); err != nil {
				return err
			}
		}
	}
	return nil
}

// dated is a folder whose files have the times of a simulated clock.
type dated struct {
	artifact.Bucket
	folder string
	clock  *clocktesting.FakeClock
}

func (d dated) Create(ctx context.Context, key string, data []byte) error {
	return d.stamp(key, d.Bucket.Create(ctx, key, data))
}

func (d dated) Put(ctx context.Context, key string, data []byte) error {
	return d.stamp(key, d.Bucket.Put(ctx, key, data))
}

func (d dated) stamp(key string, err error) error {
	if err != nil {
		return err
	}
	return os.Chtimes(filepath.Join(d.folder, key), time.Time{}, d.clock.Now())
}

// kibibytes returns the room that the parts of a store take in blocks of 4 KiB.
func kibibytes(folder string) (map[string]int64, error) {
	out := map[string]int64{}
	return out, fs.WalkDir(os.DirFS(folder), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if parts := strings.Split(path, "/"); err == nil && len(parts) > 1 {
			if parts[0] != "runs" {
				parts[0] += "/" + parts[1]
			}
			size := (info.Size() + 4095) / 4096 * 4
			out[parts[0]] += size
			out["all"] += size
		}
		return err
	})
}

// newHundred returns the cluster, and the step that decides about it. Live allows real-time floors.
func newHundred(t *testing.T, live bool) (hundred, jobs.Func) {
	profile, err := autoscaler.Profile("default")
	check(t, err)
	cluster := hundred{autoscaler.OnePolicy(schemas.DefaultPolicy())}
	cluster.Mode, cluster.MaxReplicas = schemas.Auto, 100
	if live {
		cluster.CPUUtilizationFrom = "HorizontalPodAutoscaler/part"
	}
	return cluster, inference.New(inference.Config{Framework: autoscaler.Only(profile, cluster), Catalog: func(context.Context) (inference.Catalog, error) { return cluster, nil }})
}

// repeat stores the results of an earlier cycle as inference stores new ones.
func repeat(t *testing.T, env jobs.Env, set forecasts.Set) {
	ctx := t.Context()
	w := forecasts.NewWriter(env.Store, env.Version, forecasts.Set{Run: env.Run, Now: env.Now, DataUntil: env.Now})
	for _, f := range set.Forecasts {
		f.Origin = env.Now
		w.Add(ctx, f)
	}
	for i := range set.Decisions {
		d := &set.Decisions[i]
		for k := range d.Moves {
			d.Moves[k].From = d.Moves[k].From.Add(env.Now.Sub(d.Time))
		}
		if d.Live != nil {
			d.Live.Rhythm.Start = d.Live.Rhythm.Start.Add(env.Now.Sub(d.Time))
		}
		d.Run, d.Time, d.Applied = env.Run, env.Now, false
	}
	r, _, err := w.Record(ctx, &forecasts.Record{}, set.Decisions, nil)
	check(t, err)
	for i := range set.Decisions {
		set.Decisions[i].Applied = true
	}
	_, err = r.Publish(ctx, env.Store, set.Decisions)
	check(t, err)
}

// repeatModel stores the newest model of a shard and its weights as the trainer stores new ones.
func repeatModel(t *testing.T, env jobs.Env) {
	ctx := t.Context()
	trained, head, err := models.Latest(ctx, env.Store)
	check(t, err)
	model := trained[slices.IndexFunc(trained, func(m models.Trained) bool { return m.Shard == env.Shard })]
	model.Model.To = env.Now
	weights, err := learned.Read(ctx, env.Store, head, artifact.Span{})
	check(t, err)
	files, err := weights.Put(ctx, env.Store, env.Now)
	check(t, err)
	data, err := datasets.Manifest(ctx, env.Store, env.Run, env.Shard)
	check(t, err)
	input, err := data.Input()
	check(t, err)
	_, err = models.WriteWith(ctx, env.Store, env.Run, env.Version, model, []artifact.Input{input}, files)
	check(t, err)
}

// realTimeFloors counts the decisions that have real-time floors with a pattern, and those of them that have trained weights.
func realTimeFloors(decisions []schemas.Decision) (all, trained int) {
	for i := range decisions {
		if l := decisions[i].Live; l != nil && l.Rhythm.Pattern != nil {
			all++
			if l.Models > 0 {
				trained++
			}
		}
	}
	return all, trained
}

// TestStoreSize runs the steps of an installation with the default schedules and retention. The heap has what a
// standalone pod remembers of its store: the view of the API, and the ledger of the controller.
func TestStoreSize(t *testing.T) {
	ctx, clock, folder := t.Context(), clocktesting.NewFakeClock(night), cmp.Or(*storeFolder, t.TempDir())
	bucket, err := filebucket.New(folder)
	check(t, err)
	store := artifact.New(dated{bucket, folder, clock}, artifact.Options{Clock: clock})
	shown, err := view.New(store, view.Options{Dir: t.TempDir(), Share: 1, Clock: clock})
	check(t, err)
	defer shown.Close()
	keep := artifact.DefaultSweepOptions()
	keep.Expiry = artifact.DefaultExpiry()
	cluster, decide := newHundred(t, true)
	training := train.DefaultOptions()
	training.Fit.Epochs, training.Examples = 1, training.Examples/32 // a better model is no larger
	var ledger balance.Ledger
	var set forecasts.Set
	var today daily.Table
	backfill := 28 * day
	end := night.AddDate(0, 0, *storeDays)
	expires := func(age time.Duration) bool { return end.Sub(clock.Now()) > age+2*day }
	for ; !clock.Now().After(end); clock.Step(schemas.DefaultStep) {
		now := clock.Now()
		since := now.Sub(now.Truncate(day))
		if *storeQuick && since > 0 && expires(max(keep.Expiry.Decisions, keep.Runs)) {
			backfill = day + time.Hour
			continue
		}
		env := jobs.Env{Store: store, Log: slog.New(slog.DiscardHandler), Run: now.Format("cycle-2006-01-02T150405Z"), Now: now, Version: "test"}
		check(t, collector.New(cluster, collector.Options{Backfill: backfill})(ctx, env))
		backfill = 0
		if *storeQuick && since != 12*time.Hour && set.Run != "" {
			repeated := set
			if expires(keep.Expiry.Forecasts) {
				repeated.Forecasts = nil
			}
			repeat(t, env, repeated)
		} else {
			check(t, decide(ctx, env))
			set, _, err = forecasts.Latest(ctx, store)
			check(t, err)
			if today = (daily.Table{Day: now.Truncate(day)}); since > 0 {
				check(t, ledger.Extend(ctx, store, &today, now))
			}
			check(t, shown.Refresh(ctx))
		}
		check(t, record.Write(ctx, store, "test", workflows.Run{ID: env.Run, Pipeline: "cycle", Phase: workflows.Succeeded, Finished: &now}))
		if today.Day, today.Until = now.Truncate(day), now; since > 0 {
			check(t, daily.WriteToday(ctx, store, "test", today))
			continue
		}
		repeats := *storeQuick && now.After(night)
		if repeats {
			table, err := tuning.NewestTable(ctx, store, now)
			check(t, err)
			table.Day = now.Add(-day)
			check(t, daily.Write(ctx, store, "test", table))
		} else {
			check(t, review.Run(ctx, env))
		}
		shards, err := dataset.Build(ctx, dataset.Options{}, env)
		check(t, err)
		for _, env.Shard = range append(shards, "") {
			if repeats && env.Shard != "" {
				repeatModel(t, env)
				continue
			}
			check(t, trainer.New(trainer.Config{Options: training, Commit: env.Shard == ""})(ctx, env))
		}

		size, err := kibibytes(folder) // which is largest before the sweep
		check(t, err)
		live, trained := realTimeFloors(set.Decisions)
		t.Logf("%s: heap %d KiB, %d real-time floors, %d with trained weights, store %v", now.Format(time.DateOnly), footprint.Live()>>10, live, trained, size)
		if now.Equal(end) && live < len(set.Decisions)*4/5 {
			t.Errorf("%d of %d components have real-time floors, want most, because these need the most room", live, len(set.Decisions))
		}
		if size["all"] > 600<<10 {
			t.Errorf("the store has %d MiB, want at most 600", size["all"]>>10)
		}
		_, err = store.Sweep(ctx, keep)
		check(t, err)
	}
}
