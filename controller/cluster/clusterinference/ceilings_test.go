package clusterinference_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/schemas"
)

// Both components have a minReplicas of 2 and pods of half a core. They ask for 14, and for live floors up to 18.
func TestAllFloorsShareACeiling(t *testing.T) {
	for cores, want := range map[string][2]int32{"0": {2, 2}, "7": {9, 9}, "15": {17, 17}} {
		in := afterANight(t, withLiveFloors)
		in.setDefaults("[{maxAddedCores: " + cores + "}]")
		all := in.decided(1, "mode: Auto")
		if got := [2]int32{replicas.Top(&all[0]), replicas.Top(&all[1])}; got != want {
			t.Errorf("under a ceiling of %s cores, floors go up to %v, want %v", cores, got, want)
		}
		if web := &all[1]; !strings.Contains(web.Message, "maxAddedCores of defaults[0] is "+cores) || (web.Reason == schemas.NoRoom) != (want[1] < 14) {
			t.Errorf("under a ceiling of %s cores: %s: %s", cores, web.Reason, web.Message)
		}
		if floor, err := replicas.Recompute(&all[1]); err != nil || floor != all[1].MinReplicas {
			t.Errorf("the record gives %d (%v), want %d", floor, err, all[1].MinReplicas)
		}
	}
}

func TestTwoWorkloadsDoNotTakeTheRoomFromEachOtherInTurn(t *testing.T) {
	in := install(t, "mode: Auto")
	in.measure(steady{})
	in.setDefaults("[{maxAddedCores: 8}]")
	for run := range time.Duration(3) {
		if err := in.decide(now.Add(run * schemas.DefaultStep)); err != nil {
			t.Fatal(err)
		}
		in.wantFloors(10, 10)
	}
}

// evening is a source in which shop/api uses one core, and six from 20:00 to 22:00. shop/web always uses three.
type evening struct{}

func (evening) Samples(ctx context.Context, from, to time.Time, step time.Duration, add func(*schemas.Sample) error) error {
	return steady{}.Samples(ctx, from, to, step, func(s *schemas.Sample) error {
		switch hour := s.Start.Hour(); {
		case s.Component.Component == "web":
			s.CPU = &schemas.Usage{Mean: 3, Max: 3, Count: 15}
		case hour != 20 && hour != 21:
			s.CPU = &schemas.Usage{Mean: 1, Max: 1, Count: 15}
		}
		return add(s)
	})
}

// In the morning, api reserves the whole ceiling for its real-time floors, and uses hardly any of it.
func TestReservedCoresDoNotStarveAWorkloadInShadow(t *testing.T) {
	in := afterANightOf(t, evening{}, withLiveFloors)
	const policy = "components: [{name: api, mode: Auto}]"
	want := in.decided(1, policy)[1].MinReplicas
	in.setDefaults("[{promoteAfter: 7d, maxAddedCores: 8}]")
	for minute := time.Duration(2); minute < 5; minute++ {
		all := in.decided(minute, policy)
		if api, web := &all[0], &all[1]; replicas.Top(api) != 18 || web.MinReplicas != want || want <= 2 {
			t.Errorf("api reserves up to %d, and web gets %d instead of %d: %s", replicas.Top(api), web.MinReplicas, want, web.Message)
		}
	}
}

func TestACeilingLimitsScheduledFloors(t *testing.T) {
	in := install(t, "mode: Auto, components: [{name: api, mode: Shadow}, {name: web, announced: [{name: sale, minReplicas: 30}]}]")
	in.measure(steady{})
	in.setDefaults("[{maxAddedCores: 4}]")
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(2, 10)
}

func TestAFloorThatCannotBeLoweredKeepsItsRoom(t *testing.T) {
	in := install(t, "mode: Auto, components: [{name: web, mode: Shadow}]")
	in.measure(steady{})
	in.setDefaults("[{maxAddedCores: 8}]")
	run := func(minutes time.Duration, api, web int64) {
		t.Helper()
		if err := in.decide(now.Add(minutes * time.Minute)); err != nil {
			t.Fatal(err)
		}
		in.wantFloors(api, web)
	}
	run(0, 18, 2)

	in.apply("mode: Auto, components: [{name: api, mode: Shadow}]")
	in.server.Fail = func(method, path string) *apierrors.StatusError {
		if method == http.MethodPatch && strings.HasSuffix(path, "horizontalpodautoscalers/api") {
			return apierrors.NewForbidden(cluster.HPAResource.GroupResource(), "api", errors.New("no changes today"))
		}
		return nil
	}
	run(1, 18, 2)
	run(2, 18, 2)
	in.server.Fail = nil
	run(3, 2, 2)
	run(4, 2, 18)
}

// Without the scheduled floor, the first workload would reserve four of the six spare pods for live floors.
func TestAPlannedRiseComesBeforeTheLiveFloorsOfOthers(t *testing.T) {
	in := afterANight(t, withLiveFloors)
	in.setDefaults("[{maxAddedCores: 15}]")
	all := in.decided(1, "mode: Auto, components: [{name: web, announced: [{name: sale, start: '08:35', end: '10:00', minReplicas: 18}]}]")
	if api, web := replicas.Top(&all[0]), all[1].FloorAt(now.Add(36*time.Minute)); all[1].MinReplicas != 14 || api != 16 || web != 18 {
		t.Errorf("api may go up to %d, and web from %d to %d; want 16, and from 14 to 18", api, all[1].MinReplicas, web)
	}
}

func TestTheFloorOfAnEventTakesNoRoomFromOthers(t *testing.T) {
	in := afterANight(t, schemas.Outcome{Quantile: .9})
	in.setDefaults("[{maxAddedCores: 12}]")
	api := in.decided(1, "mode: Auto, components: [{name: web, mode: Shadow}]")[0]
	client, err := cluster.NewClient(in.server.Config())
	if err != nil {
		t.Fatal(err)
	}
	all, err := client.SharedAutoscalers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(all.All(), func(a *cluster.Autoscaler) bool { return a.Object.GetName() == "api" })
	sale := bind.EventFloor{Component: api.Component, Autoscaler: all.All()[i], Replicas: 30, Event: "default/sale", Until: now.Add(time.Hour)}
	if _, err := bind.NewKeeper(client).SetEventFloors(t.Context(), all, now.Add(time.Minute), []bind.EventFloor{sale}); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(30, 2)
	if web := in.decided(2, "mode: Auto")[1]; web.MinReplicas != 14 {
		t.Errorf("the floor of web is %d, want 14: %s", web.MinReplicas, web.Message)
	}
}
