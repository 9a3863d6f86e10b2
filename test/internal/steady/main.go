// Command steady fills a store with two days in which the services s0, s1 and so on have always used six cores. It is a
// program so that test/gitops, which is a module of its own, does not depend on the libraries of the store.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/jobs"
	"github.com/self-scaling/self-scaling/jobs/collector"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/artifact"
	"github.com/self-scaling/self-scaling/store/artifact/filebucket"
	"github.com/self-scaling/self-scaling/store/artifact/s3bucket"
)

type source []schemas.ComponentID

func (s source) Samples(_ context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	for _, id := range s {
		for at := from; at.Before(to); at = at.Add(step) {
			if err := add(&schemas.Sample{Component: id, Start: at, CPU: &schemas.Usage{Mean: 6, Max: 6, Count: 15}}); err != nil {
				return err
			}
		}
	}
	return nil
}

func openBucket(location string) (artifact.Bucket, error) {
	if !strings.HasPrefix(location, "s3://") {
		return filebucket.New(location)
	}
	u, err := url.Parse(location)
	if err != nil {
		return nil, err
	}
	return s3bucket.Open(context.Background(), u)
}

func main() {
	location := flag.String("data", "", "`folder` or S3 URL of the store")
	namespace := flag.String("namespace", "default", "`namespace` of the services")
	services := flag.Int("services", 1, "`number` of services")
	flag.Parse()
	var ids source
	for i := range *services {
		name := fmt.Sprint("s", i)
		ids = append(ids, schemas.ComponentID{Namespace: *namespace, Service: name, Component: name})
	}
	slices.SortFunc(ids, schemas.ComponentID.Compare)
	bucket, err := openBucket(*location)
	if err != nil {
		log.Fatal(err)
	}
	env := jobs.Env{Store: artifact.New(bucket, artifact.Options{}), Log: slog.New(slog.DiscardHandler), Run: "collect-steady", Now: time.Now().UTC(), Version: "test"}
	if err := collector.New(ids, collector.Options{Backfill: 48 * time.Hour})(context.Background(), env); err != nil {
		log.Fatal(err)
	}
}
