// A program against this release, with a plugin of its own and the REST client.
package main

import (
	"context"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/client"
	"github.com/self-scaling/self-scaling/controller/framework"
	"github.com/self-scaling/self-scaling/controller/framework/runtime"
	"github.com/self-scaling/self-scaling/controller/plugins"
	"github.com/self-scaling/self-scaling/controller/plugins/learned"
	"github.com/self-scaling/self-scaling/controller/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

type five struct{}

func (five) Name() string { return "Five" }

func (five) Permit(_ context.Context, _ *framework.CycleState, _ *framework.Candidate, d *schemas.Decision) *framework.Status {
	fmt.Println("permit", d.MinReplicas)
	replicas.Limit(d, "Five", 5, "five are enough")
	return nil
}

func (five) Bind(_ context.Context, _ *framework.CycleState, c *framework.Candidate, d *schemas.Decision) *framework.Status {
	fmt.Println("bind", c.Component, d.MinReplicas)
	return framework.NewStatus(framework.Success, "", "")
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func main() {
	must(client.New("http://127.0.0.1:8080", client.Options{}))

	registry, recorder := plugins.NewRegistry(), &plugins.Recorder{}
	for range 2 {
		fmt.Println("merged", registry.Merge(learned.Factories(learned.NewLibrary(), 0)) == nil)
	}
	f := must(runtime.New(registry, must(plugins.Profile(plugins.DefaultProfile)), runtime.Options{Plugins: []framework.Plugin{five{}, recorder}}))
	ctx, now := context.Background(), time.Date(2026, 4, 9, 0, 0, 0, 0, time.UTC)
	c := &framework.Candidate{Component: schemas.ComponentID{Service: "shop", Component: "web"}, Now: now, Policy: schemas.DefaultPolicy(), Requests: schemas.Requests{schemas.CPU: .5}}
	c.Policy.Mode = schemas.Auto
	c.Series = map[schemas.Resource]*schemas.Series{schemas.CPU: {
		Component: c.Component, Resource: schemas.CPU, Start: now.AddDate(0, 0, -3), Step: schemas.DefaultStep, Mean: slices.Repeat([]float64{3}, 3*96),
	}}
	session := f.Begin("run")
	results := session.Decide(ctx, []*framework.Candidate{c})
	again := *results[0].Decision
	session.Bind(ctx, results)
	_, status := f.RunBindingCycle(ctx, framework.NewCycleState(), c, &again)
	fmt.Println(status.IsSuccess(), again.Applied, len(recorder.Decisions()))
}
