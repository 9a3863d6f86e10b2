// Night adds to a store what only the controller of a cluster writes: a metric, the numbers of pods,
// and the tables of a day. It is compiled with the packages of the release that is recorded.
//
//	go run night.go FOLDER MIDNIGHT
package main

import (
	"context"
	"log"
	"os"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/balance"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
	"github.com/self-scaling/self-scaling/controller/accuracy"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/daily"
	"github.com/self-scaling/self-scaling/store/samples"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func main() {
	const day = 24 * time.Hour
	ctx, end := context.Background(), must(time.Parse(time.RFC3339, os.Args[2]))
	store := artifact.New(must(filebucket.New(os.Args[1])), artifact.Options{})

	set := columnar.NewSamples(schemas.DefaultStep)
	minutes := func(n int32) []int32 { return slices.Repeat([]int32{n}, 15) }
	for at := end.Add(-2 * day); at.Before(end); at = at.Add(schemas.DefaultStep) {
		pods, requests := int32(4), float64(100+10*at.Hour())
		if h := at.Add(-schemas.DefaultStep).Hour(); h >= 7 && h < 18 {
			pods = 20
		}
		check(set.Add(&schemas.Sample{
			Component: schemas.ComponentID{Namespace: "store", Service: "shop", Component: "cart"}, Start: at, Replicas: &pods,
			Scaling: &schemas.Scaling{Pods: minutes(pods), Ready: minutes(pods), Floor: minutes(2), Setup: schemas.Setup{
				MinReplicas: 2, MaxReplicas: 40, Requests: schemas.Requests{schemas.CPU: .25}, Utilization: map[schemas.Resource]float64{schemas.CPU: .7},
				Behavior: []byte(`{"scaleDown":{"stabilizationWindowSeconds":120}}`), StartUp: schemas.Duration(time.Minute),
			}},
		}))
		check(set.Add(&schemas.Sample{
			Component: schemas.ComponentID{Namespace: "store", Service: "shop", Component: "web"}, Start: at,
			Custom:  &schemas.Metric{Name: "requests_per_second", Target: 20, Usage: &schemas.Usage{Mean: requests, Max: requests + 5, Count: 15}},
			Minutes: map[schemas.Resource]schemas.Readings{schemas.Custom: slices.Repeat(schemas.Readings{requests}, 15)},
		}))
	}
	table := samples.New(store, samples.Options{Writer: "night"})
	stage := table.Stage("night")
	check(stage.Add(ctx, set))
	must(table.Merge(ctx, must(stage.Commit(ctx)), end))

	today := daily.Table{Day: end.Add(-day), Until: end.Add(-time.Hour)}
	check(new(balance.Ledger).Extend(ctx, store, &today, today.Until))
	check(daily.WriteToday(ctx, store, "night", today))
	whole := must(accuracy.Judge(ctx, store, end.Add(-day)))
	check(tuning.Extend(ctx, store, &whole))
	check(new(balance.Ledger).Extend(ctx, store, &whole, end))
	check(daily.Write(ctx, store, "night", whole))
}
