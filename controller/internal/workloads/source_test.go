package workloads_test

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/clustertest"
	"github.com/self-scaling/self-scaling/controller/internal/workloads"
)

func TestAPauseThatWasNotReadYetDoesNotCountAsAbsent(t *testing.T) {
	server := clustertest.New(t, clustertest.Kinds()...)
	client, err := cluster.NewClient(server.Config())
	if err != nil {
		t.Fatal(err)
	}
	client.Installation = "home"
	if err := client.PauseAll(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	server.Break("get", "configmaps")
	source := workloads.NewSource(workloads.Options{Client: client, Changed: func() {}, Clock: clock.RealClock{}, Log: slog.New(slog.DiscardHandler)})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { source.Run(t.Context()) })
	err = wait.PollUntilContextTimeout(t.Context(), time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		_, _, filled := source.Cache.ListPolicies()
		return filled, nil
	})
	if err != nil {
		t.Fatal(err)
	}

	if policies, err := source.Policies(t.Context()); err == nil {
		t.Errorf("without an answer about the pause, there are policies that are paused: %t", policies.AllPaused)
	}
	server.Mend()
	if policies, err := source.Policies(t.Context()); err != nil || !policies.AllPaused {
		t.Errorf("with an answer, the policies are %+v, %v", policies, err)
	}
}
