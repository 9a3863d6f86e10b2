package inference_test

import (
	"context"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler"
	"github.com/self-scaling/self-scaling/autoscaler/live"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/jobs/inference"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/models"
)

// hourlyJob is a cluster with a controller and one component, which uses 6 cores at 10 minutes past each hour.
type hourlyJob struct{ catalog }

func (hourlyJob) Moves(_, _ time.Time) bool { return true }

func (c hourlyJob) Policy(id schemas.ComponentID) schemas.Policy {
	p := c.catalog.Policy(id)
	p.CPUUtilizationFrom, p.LeadTime = "HorizontalPodAutoscaler/web", 2*time.Minute
	return p
}

func (hourlyJob) readings(from time.Time, minutes int) (out []float64) {
	for m := range minutes {
		if out = append(out, 1+.01*float64(m%3)); from.Add(time.Duration(m)*time.Minute).Minute() == 10 {
			out[m] = 6
		}
	}
	return out
}

func (c hourlyJob) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	request := .5
	for at := from; at.Before(to); at = at.Add(step) {
		readings := c.readings(at, 15)
		bucket := schemas.SeriesOfMinutes(at, readings)
		err := add(&schemas.Sample{
			Component: component("web"), Start: at, CPURequest: &request,
			CPU: &schemas.Usage{Mean: bucket.Mean[0], Max: bucket.Max[0], Count: 15}, Minutes: map[schemas.Resource]schemas.Readings{schemas.CPU: readings},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func TestADecisionTellsTheControllerOfEarlierMinutesAndOfItsWeights(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, cluster, ctx := newSetup(nil), hourlyJob{}, t.Context()
	check(collector.New(cluster, collector.Options{Backfill: 9 * 24 * time.Hour})(ctx, s.env("collect", now)))
	floor := schemas.Outcome{Quantile: .5, LivePrice: 30}
	check(daily.Write(ctx, s.store, "test", daily.Table{Day: now.Truncate(24*time.Hour).AddDate(0, 0, -1), Components: []daily.Component{
		{ID: component("web"), Choice: &schemas.Choice{Days: 7, Alone: schemas.Outcome{Hours: 4 * 168}, Floor: floor, Best: floor}},
	}}))
	profile, err := autoscaler.Profile("default")
	check(err)
	decide := func(run string, at time.Time) schemas.Decision {
		config := inference.Config{Framework: autoscaler.Only(profile, s.binder), Catalog: func(context.Context) (inference.Catalog, error) { return cluster, nil }}
		check(inference.New(config)(ctx, s.env(run, at)))
		return s.decision(t, "web")
	}
	decide("first", now)
	d := decide("second", now.Add(time.Second))
	if d.Live == nil || d.Live.Models != 0 || d.MinReplicas > 4 {
		t.Fatalf("%s; want a low floor, and live floors by the pretrained weights, but they are %+v", d.Message, d.Live)
	}
	follow := func(minute int) int32 {
		at := now.Add(time.Duration(minute) * time.Minute)
		return new(live.Follower).Follow(d.Live, d.Policy.LeadTime, cluster.readings(at.Add(-59*time.Minute), 60), at).Replicas
	}
	if early, due := follow(3), follow(6); early > 4 || due < 12 {
		t.Errorf("the live floor is %d seven minutes before the job and %d four minutes before it, want about 3 and 12", early, due)
	}

	learning := []schemas.Learning{{Component: component("web"), Result: schemas.TrainingAccepted, Until: now, Accepted: now}}
	_, err = models.Write(ctx, s.store, "train", "test", models.Trained{Shard: "00000", Model: &schemas.Model{From: now.Add(-time.Hour), To: now, Learning: learning}}, nil)
	check(err)
	head, _, err := models.Accept(ctx, s.store, "train", "test", []string{"00000"})
	check(err)
	if d := decide("third", now.Add(2*time.Second)); d.Live.Models != head.Number {
		t.Errorf("the decision names the models %d, want %d", d.Live.Models, head.Number)
	}
}
