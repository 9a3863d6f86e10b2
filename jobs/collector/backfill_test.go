package collector_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/artifacttest"
	"github.com/self-scaling/self-scaling/store/samples"
)

// tiring is a source that fails after some answers.
type tiring struct {
	source
	answers int
}

func (s *tiring) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	if len(s.asked) == s.answers {
		return schemas.Errorf(schemas.CodeUnavailable, "too many requests")
	}
	return s.source.Samples(ctx, from, to, step, add)
}

func unfinished(t *testing.T, store *artifact.Store) bool {
	t.Helper()
	b, err := samples.New(store, samples.Options{}).Backfill(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return b.Unfinished()
}

func TestABackfillKeepsItsNewestDaysAndGoesOn(t *testing.T) {
	_, store := memory()
	for _, tt := range []struct {
		name, run    string
		now, answers int
		asked        []string
		buckets      int
		unfinished   bool
	}{
		{"without any answer", "a", 400, 0, nil, 0, true},
		{"newest first", "a", 400, 2, []string{"384-400", "288-384"}, 112, true},
		{"another attempt", "a", 400, 1, []string{"192-288"}, 208, true},
		{"a later run", "b", 404, 9, []string{"384-404", "96-192", "20-96"}, 384, false},
		{"after its end, all is read again", strings.Repeat("c", 128), 404, 9, []string{"384-404", "288-384", "192-288", "96-192", "20-96"}, 384, false},
		{"but not by the same run", strings.Repeat("c", 128), 404, 9, nil, 384, false},
		{"nor by one that has left out days", "b", 404, 9, nil, 384, false},
	} {
		src := &tiring{source{components: 1}, tt.answers}
		_, err := collector.Collect(t.Context(), src, collector.Options{Backfill: 96 * time.Hour, ByDay: true}, env(store, tt.run, at(tt.now)))
		if (err != nil) != tt.unfinished || unfinished(t, store) != tt.unfinished || !slices.Equal(src.asked, tt.asked) {
			t.Fatalf("%s: asked for %v, ended with %v, unfinished: %t; want %v, %t", tt.name, src.asked, err, unfinished(t, store), tt.asked, tt.unfinished)
		}
		if tt.buckets == 0 {
			continue
		}
		if got := len(rows(t, store)[schemas.ComponentID{Service: "web", Component: "c0"}]); got != tt.buckets {
			t.Errorf("%s: the table has %d buckets, want %d", tt.name, got, tt.buckets)
		}
	}
}

func TestABackfillMayBeKilledAtAnyCall(t *testing.T) {
	read := func(store *artifact.Store, run string, byDay bool) error {
		return collector.New(&source{components: 1}, collector.Options{Backfill: 30 * time.Hour, ByDay: byDay})(t.Context(), env(store, run, at(200)))
	}
	_, whole := memory()
	if err := read(whole, "r", false); err != nil {
		t.Fatal(err)
	}
	for _, next := range []string{"r", "other"} {
		for n := 0; ; n++ {
			bucket, store := memory()
			faults := artifacttest.NewFaults(bucket, n, artifacttest.CutAfter)
			first := read(artifact.New(faults, artifact.Options{}), "r", true)
			if err := read(store, next, true); err != nil || unfinished(t, store) {
				t.Fatalf("call %d (%v), then run %s does not finish: %v", n, first, next, err)
			}
			if diff := cmp.Diff(rows(t, whole), rows(t, store)); diff != "" {
				t.Fatalf("call %d, then run %s (-at once +by day):\n%s", n, next, diff)
			}
			if faults.Calls() <= n {
				break
			}
		}
	}
}
