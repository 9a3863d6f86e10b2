package forecasts_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
	"github.com/self-scaling/self-scaling/store/forecasts"
)

// publishWithPatterns stores a run as inference does. Every third of its 900 decisions has no real-time floors.
func publishWithPatterns(t *testing.T, store *artifact.Store, now time.Time) []schemas.Decision {
	t.Helper()
	run, decisions := now.Format("run-0102"), make([]schemas.Decision, 900)
	for i := range decisions {
		id := schemas.ComponentID{Service: "shop", Component: fmt.Sprintf("part-%03d", i)}
		decisions[i] = schemas.Decision{Component: id, Time: now, Expires: now, Policy: schemas.DefaultPolicy(), Reason: schemas.FloorKept}
		if i%3 > 0 {
			pattern := &schemas.Pattern{Version: run, Period: i, Rows: []schemas.PatternRow{{Scale: .1, Minutes: "abc"}}}
			decisions[i].Live = &schemas.Live{Price: 300, Rhythm: schemas.Rhythm{Start: now, DayPeak: 2, Pattern: pattern}}
		}
	}
	w := forecasts.NewWriter(store, "test", forecasts.Set{Run: run, Now: now, DataUntil: now})
	record, _, err := w.Record(t.Context(), &forecasts.Record{}, decisions, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := record.Publish(t.Context(), store, record.Decisions); err != nil {
		t.Fatal(err)
	}
	return decisions
}

// patternFiles returns the files with the patterns of a head.
func patternFiles(head artifact.Head) (files []artifact.File) {
	for _, f := range head.Manifest.Files {
		if strings.HasPrefix(f.Schema, "patterns.") {
			files = append(files, f)
		}
	}
	return files
}

func TestPatternsExpireWithTheForecastsAndTheirDecisionsStay(t *testing.T) {
	ctx, clock := t.Context(), clocktesting.NewFakeClock(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	store := artifact.New(membucket.New(clock), artifact.Options{Clock: clock})
	publishWithPatterns(t, store, clock.Now())
	clock.Step(3 * 24 * time.Hour)
	want := publishWithPatterns(t, store, clock.Now())
	clock.Step(3 * 24 * time.Hour)
	keep := artifact.DefaultSweepOptions()
	keep.Expiry = artifact.DefaultExpiry()
	keep.Heads[schemas.DecisionsHead] = 1 // in an installation, a day of newer records has followed
	if _, err := store.Sweep(ctx, keep); err != nil {
		t.Fatal(err)
	}

	newest, _, err := forecasts.LatestDecisions(ctx, store)
	if err != nil || len(newest.Decisions) != len(want) {
		t.Fatalf("the newest run has %d decisions and the error %v, want %d", len(newest.Decisions), err, len(want))
	}
	for i, d := range newest.Decisions {
		if !reflect.DeepEqual(d.Live, want[i].Live) {
			t.Fatalf("%s has the real-time floors %+v, want %+v", d.Component, d.Live, want[i].Live)
		}
	}

	old, err := store.ReadHead(ctx, schemas.ForecastsHead, 1)
	if err != nil || len(patternFiles(old)) != 2 {
		t.Fatalf("the old run names the patterns %v and has the error %v, want two files", patternFiles(old), err)
	}
	for _, f := range patternFiles(old) {
		if _, err := store.GetFile(ctx, f); err == nil {
			t.Errorf("%s is still there after six days", f.Key)
		}
	}
	withoutPattern := 0
	err = forecasts.EachDecision(ctx, store, 1, func(d *schemas.Decision) {
		if d.Live != nil && d.Live.Rhythm.DayPeak == 2 && d.Live.Rhythm.Pattern == nil {
			withoutPattern++
		}
	})
	if err != nil || withoutPattern != 600 {
		t.Errorf("%d old decisions have their real-time floors without a pattern, and the error is %v; want 600", withoutPattern, err)
	}
}

func TestADamagedFileOfPatternsLosesNoDecision(t *testing.T) {
	ctx, bucket := t.Context(), membucket.New(nil)
	store := artifact.New(bucket, artifact.Options{})
	want := publishWithPatterns(t, store, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	head, err := store.Latest(ctx, schemas.ForecastsHead)
	if err != nil {
		t.Fatal(err)
	}
	damaged := patternFiles(head)[0]
	if err := bucket.Put(ctx, damaged.Key, []byte("damaged")); err != nil {
		t.Fatal(err)
	}
	got, _, err := forecasts.LatestDecisions(ctx, store)
	patterns := int64(0)
	for _, d := range got.Decisions {
		if d.Live != nil && d.Live.Rhythm.Pattern != nil {
			patterns++
		}
	}
	if err != nil || len(got.Decisions) != len(want) || patterns != 600-damaged.Rows {
		t.Errorf("got %d decisions, %d patterns and the error %v; want %d and %d", len(got.Decisions), patterns, err, len(want), 600-damaged.Rows)
	}
}
