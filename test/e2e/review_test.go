//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/samples"
	"github.com/self-scaling/self-scaling/workflows"
)

// A new installation reads its history from Prometheus, and reviews yesterday in two shards. One of them
// fails, which holds back only its own component. A run by the REST interface finishes it.
func TestFaultsOfAReview(t *testing.T) {
	c := newCluster(t)
	if !c.own {
		t.Skip("needs a Prometheus that the cluster's pods reach: make cluster")
	}
	for _, engine := range []string{"argo", "jobs"} {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			r := newRelease(t, c)
			web := workload{name: "web", cpu: fmt.Sprint(requestCores), hpas: 1, load: "-base=.001 -peak=.001"}
			db := web
			db.name = "db"
			r.deploy(t, web, db)
			url := r.prometheus(t, 10, series{"shop", "web", daily(.01, .03)}, series{"shop", "db", daily(.01, .03)})
			bucket := r.bucket(t)
			s := artifact.New(bucket, artifact.Options{ReadOnly: true})
			for _, at := range []time.Time{time.Now(), time.Now().Add(time.Hour)} {
				if err := bucket.Put(t.Context(), at.UTC().Format("runs/review-night-2006-01-02T15")+"/review/00001/manifest.json", []byte("damaged")); err != nil {
					t.Fatal(err)
				}
			}
			r.install(t, "engine="+engine, "prometheus.url="+url, "backfill=240h", "controller.replicas=1", "api.replicas=1", "review.args={-shard-size=1}",
				"training.onDemand=false", "schedules.cycle.suspend=true", "schedules.train.suspend=true")
			chosen := func(want string) func() error {
				return func() error {
					table, err := tuning.NewestTable(t.Context(), s, time.Now())
					var got []string
					for _, c := range table.Components {
						got = append(got, fmt.Sprintf("%s=%t", c.ID.Component, c.Choice != nil && !c.Unfinished))
					}
					if err == nil && strings.Join(got, " ") != want {
						err = fmt.Errorf("the choices are %v, want %s", got, want)
					}
					return err
				}
			}
			eventually(t, "the controller has had yesterday reviewed", 10*time.Minute, chosen("db=true web=false"))
			if b, err := samples.New(s, samples.Options{}).Backfill(t.Context()); err != nil || b.Unfinished() || b.To.Sub(b.Reached) < 9*24*time.Hour {
				t.Errorf("the backfill is %+v, %v; want ten days", b, err)
			}
			rest := r.rest(t, r.operator(t))
			for range 2 { // the second run has no shard
				run, err := rest.Start(t.Context(), wire.RunRequest{Pipeline: "review"}, "")
				if err == nil {
					run, err = rest.Follow(t.Context(), run.ID, func(*wire.Run) {})
				}
				if err != nil || run.Phase != workflows.Succeeded {
					t.Fatalf("the run is %+v, %v", run, err)
				}
				eventually(t, "all is reviewed", 0, chosen("db=true web=true"))
			}
		})
	}
}

// bucket returns the bucket under the store of the release.
func (r *release) bucket(t *testing.T) (bucket artifact.Bucket) {
	r.store(t).Through(func(b artifact.Bucket) artifact.Bucket {
		bucket = b
		return b
	})
	return bucket
}
