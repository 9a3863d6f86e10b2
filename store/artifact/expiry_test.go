package artifact_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/membucket"
)

// The first head tells whether the version that began a store has promised to keep all results.
func TestOldResultsExpireOnlyWithConsent(t *testing.T) {
	for _, tt := range []struct {
		name                    string
		label                   string // of the first head
		damaged, consent, spare bool
	}{
		{name: "a new store", label: "true"},
		{name: "an old store", spare: true},
		{name: "an old store with consent", consent: true},
		{name: "an old store whose first head is damaged", damaged: true, spare: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			clock := clocktesting.NewFakeClock(day)
			b := membucket.New(clock)
			s := artifact.New(b, artifact.Options{Clock: clock})
			for i, label := range []string{tt.label, "true", "true"} {
				m := artifact.Manifest{Kind: "forecasts", Run: fmt.Sprint("run-", i), From: day, To: day}
				if label != "" {
					m.Labels = map[string]string{artifact.ExpiresLabel: label}
				}
				_, _, err := s.Advance(t.Context(), schemas.ForecastsHead, m.Run, func(*artifact.Head) (artifact.Manifest, error) { return m, nil })
				if err != nil {
					t.Fatal(err)
				}
			}
			if first := schemas.HeadKey(schemas.ForecastsHead, 1); tt.damaged {
				if err := errors.Join(b.Delete(t.Context(), first), b.Create(t.Context(), first, []byte("{"))); err != nil {
					t.Fatal(err)
				}
			}
			clock.Step(30 * 24 * time.Hour)
			options := artifact.DefaultSweepOptions()
			options.Expiry = artifact.DefaultExpiry()
			options.Expiry.OldStore = tt.consent
			report, err := s.Sweep(t.Context(), options)
			expired := slices.Contains(report.Deleted, schemas.HeadKey(schemas.ForecastsHead, 2))
			if err != nil || report.Spared != tt.spare || expired == tt.spare {
				t.Errorf("%v; spared is %t and %q is deleted, want spared %t", err, report.Spared, report.Deleted, tt.spare)
			}
		})
	}
}

// After a long outage, the newest forecasts are still those that the API shows.
func TestTheCurrentForecastsNeverExpire(t *testing.T) {
	clock := clocktesting.NewFakeClock(day)
	s := artifact.New(membucket.New(clock), artifact.Options{Clock: clock})
	var files []artifact.File
	for _, run := range []string{"older", "current"} {
		f, err := s.PutFile(t.Context(), "forecasts", day, "parquet", []byte(run), artifact.FileMeta{Schema: "forecasts.v1"})
		if err != nil {
			t.Fatal(err)
		}
		m := artifact.Manifest{Kind: "forecasts", Run: run, From: day, To: day, Files: []artifact.File{f}, Labels: map[string]string{artifact.ExpiresLabel: "true"}}
		_, _, err = s.Advance(t.Context(), schemas.ForecastsHead, run, func(*artifact.Head) (artifact.Manifest, error) { return m, nil })
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	clock.Step(7 * 24 * time.Hour)
	options := artifact.DefaultSweepOptions()
	options.Expiry = artifact.DefaultExpiry()
	report, err := s.Sweep(t.Context(), options)
	if err != nil || !slices.Equal(report.Deleted, []string{files[0].Key}) {
		t.Errorf("%v; %q is deleted, want only the older forecasts, %s", err, report.Deleted, files[0].Key)
	}
}
