//go:build measure

package measure_test

import (
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/review"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/forecasts"
	"github.com/self-scaling/self-scaling/store/samples"
)

var fleets = flag.String("review-hundreds", "10,100", "sizes of the fleets of TestReview, in hundreds of components")

const day = 24 * time.Hour

var night = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestReview runs the program review as a Workflow does, each step and shard in a process of its own.
func TestReview(t *testing.T) {
	program := filepath.Join(t.TempDir(), "review")
	if out, err := exec.Command("go", "build", "-o", program, "../../cmd/review").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	ctx := t.Context()
	env := jobs.Env{Store: artifact.New(membucket.New(nil), artifact.Options{}), Log: slog.New(slog.DiscardHandler), Run: "yesterday", Now: night.Add(-day)}
	cluster, decide := newHundred(t, false)
	check(t, collector.New(cluster, collector.Options{Backfill: 27 * day})(ctx, env))
	check(t, decide(ctx, env))
	env.Run, env.Now = "today", night
	check(t, collector.New(cluster, collector.Options{Backfill: day})(ctx, env))
	var first float64 // seconds of processor for a hundred components
	for size := range strings.SplitSeq(*fleets, ",") {
		n, err := strconv.Atoi(size)
		check(t, err)
		folder := t.TempDir()
		bucket, err := filebucket.New(folder)
		check(t, err)
		store := artifact.New(bucket, artifact.Options{})
		multiply(t, env.Store, store, n)
		var seconds float64
		run := func(arg string) {
			used, peak := usage(t, exec.CommandContext(ctx, program, "-store=file://"+folder, "-run=night", "-log-level=warn", "-now="+night.Format(time.RFC3339), arg))
			seconds += used
			if t.Logf("%s: %.1f s of processor, %d MiB", arg, used, peak); peak >= 512 {
				t.Errorf("%s takes %d MiB, want less than 512", arg, peak)
			}
		}
		run("-plan")
		shards, err := review.Shards(ctx, store, "night")
		check(t, err)
		for _, shard := range shards {
			run("-shard=" + shard)
		}
		run("-commit")
		table, err := tuning.NewestTable(ctx, store, night)
		check(t, err)
		done := len(slices.DeleteFunc(table.Components, func(c daily.Component) bool {
			return c.Unfinished || c.Choice == nil || c.Balance == nil || len(c.Forecasts) == 0
		}))
		if first == 0 {
			first = seconds / float64(n)
		}
		ratio := seconds / float64(n) / first
		t.Logf("FIGURE %d components in %d shards: %.0f s of processor, for each %.2f times that of the first fleet", done, len(shards), seconds, ratio)
		if done != 100*n || ratio > 1.1 {
			t.Errorf("want %d components, and at most 1.1 times", 100*n)
		}
	}
}

// usage runs a program, and returns its seconds of processor and its peak of MiB. The peak comes from /proc,
// since that of wait4 includes the memory of this process before the exec.
func usage(t *testing.T, cmd *exec.Cmd) (seconds float64, peak int) {
	t.Helper()
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOGC="), os.Stderr
	check(t, cmd.Start())
	for mark := regexp.MustCompile(`VmHWM:\s+(\d+)`); ; time.Sleep(50 * time.Millisecond) {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
		check(t, err)
		m := mark.FindSubmatch(status)
		if m == nil { // it has ended
			break
		}
		peak, _ = strconv.Atoi(string(m[1]))
	}
	check(t, cmd.Wait())
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), peak >> 10
}

// multiply fills a store with the components of another one in n namespaces. All cycles of the last day have the
// files of its first, and all nights of the last week the same results: to read them is as much work.
func multiply(t *testing.T, from, to *artifact.Store, n int) {
	t.Helper()
	ctx := t.Context()
	in := func(id schemas.ComponentID, i int) schemas.ComponentID {
		id.Namespace = fmt.Sprintf("team-%04d", i)
		return id
	}
	advance := func(p schemas.Pipeline, run string, m artifact.Manifest) {
		m.Run = run
		_, _, err := to.Advance(ctx, p, run, func(*artifact.Head) (artifact.Manifest, error) { return m, nil })
		check(t, err)
	}
	snapshot, err := samples.New(from, samples.Options{}).Snapshot(ctx)
	check(t, err)
	m := snapshot.Head.Manifest
	for k, f := range m.Files {
		data, err := from.GetFile(ctx, f)
		check(t, err)
		few, err := columnar.DecodeSamples(f.Key, data)
		check(t, err)
		many, ids := columnar.NewSamples(few.Step), few.Components()
		for i := range n {
			for c, id := range ids { // in another order, or the copies would be compressed away
				many.Rows[in(id, i)] = few.Rows[ids[(c*(10*i+3)+i)%len(ids)]]
			}
		}
		data, _, err = many.EncodeTable(columnar.TableOf(f.Schema))
		check(t, err)
		m.Files[k], err = to.PutFile(ctx, "samples", f.From, "parquet", data, f.FileMeta)
		check(t, err)
	}
	advance(schemas.SamplesHead, "copy", m)

	few, _, err := forecasts.Latest(ctx, from)
	check(t, err)
	many, table := forecasts.Set{Run: few.Run, Now: few.Now, DataUntil: few.DataUntil}, daily.Table{}
	for i := range n {
		for _, f := range few.Forecasts {
			copied := *f
			copied.Component = in(f.Component, i)
			many.Forecasts = append(many.Forecasts, &copied)
		}
		for _, d := range few.Decisions {
			d.Component = in(d.Component, i)
			many.Decisions = append(many.Decisions, d)
			outcome, scaling := schemas.Outcome{Target: .7, Quantile: .8, Hours: 1e4 / 3}, daily.Scaling{Hours: 1e3 / 3}
			table.Components = append(table.Components, daily.Component{
				ID: d.Component, Choice: &schemas.Choice{Days: 7, Alone: outcome, Floor: outcome, Best: outcome}, Balance: &daily.Balance{Minutes: 1440, With: scaling, Alone: scaling},
			})
		}
	}
	head, _, err := forecasts.Write(ctx, to, "test", many, nil)
	check(t, err)
	for m := head.Manifest; m.To.Before(night); {
		m.To = m.To.Add(schemas.DefaultStep)
		advance(schemas.ForecastsHead, m.To.Format("cycle-1504"), m)
	}
	for ago := 8; ago > 1; ago-- {
		table.Day = night.AddDate(0, 0, -ago)
		check(t, daily.Write(ctx, to, "test", table))
	}
}
