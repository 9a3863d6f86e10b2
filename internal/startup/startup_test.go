package startup_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/startup"
	"github.com/self-scaling/self-scaling/schemas"
)

var noon = time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)

// pod is Ready from one minute after noon until another.
type pod struct{ from, to int }

// measure returns the setup after 40 minutes in which each pod uses some cores, by its age in minutes.
func measure(pods []pod, cores func(age int) float64) (s schemas.Setup) {
	var m startup.Meter
	for minute := range 40 {
		var r schemas.CPUReading
		for _, p := range pods {
			if age := minute - p.from; age >= 0 && minute < p.to {
				r.Add(cores(age), time.Duration(age)*time.Minute)
			}
		}
		m.Add(&r, noon.Add(time.Duration(minute)*time.Minute))
	}
	m.Note(&s)
	return s
}

func TestAWarmUpIsWhatYoungPodsUseMoreThanSettledOnes(t *testing.T) {
	for name, tt := range map[string]struct {
		young float64
		pods  []pod
		want  *schemas.WarmUp
	}{
		"a JVM":          {1.5, []pod{{-99, 99}, {5, 99}}, &schemas.WarmUp{CPU: 1, For: schemas.Duration(7 * time.Minute)}},
		"none":           {.52, []pod{{-99, 99}, {5, 99}}, &schemas.WarmUp{}},
		"no young pod":   {1.5, []pod{{-99, 99}}, nil},
		"no settled pod": {1.5, []pod{{5, 99}}, nil},
		"unknown usage":  {math.NaN(), []pod{{-99, 99}, {5, 11}}, nil},
	} {
		got := measure(tt.pods, func(age int) float64 {
			if age < 7 {
				return tt.young
			}
			return .5
		}).WarmUp
		if (got == nil) != (tt.want == nil) || got != nil && *got != *tt.want {
			t.Errorf("%s: the warm-up is %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestARolloutIsSeenWhenNoEarlierPodIsLeft(t *testing.T) {
	for name, tt := range map[string]struct {
		pods []pod
		want []time.Time
	}{
		"one pod after the other":   {[]pod{{-99, 10}, {-99, 30}, {10, 99}, {30, 99}}, []time.Time{noon.Add(10 * time.Minute)}},
		"a scale-up and back":       {[]pod{{-99, 99}, {10, 20}}, nil},
		"the oldest pod is evicted": {[]pod{{-99, 10}, {-30, 99}, {12, 99}}, nil},
		"waking from zero":          {[]pod{{-99, 5}, {20, 99}}, nil},
	} {
		if got := measure(tt.pods, func(int) float64 { return .5 }).Rollouts; !slices.Equal(got, tt.want) {
			t.Errorf("%s: the rollouts are %v, want %v", name, got, tt.want)
		}
	}
}

func TestOneSlowStartIsNotTheUsualOne(t *testing.T) {
	later := noon.Add(time.Hour)
	quick := &schemas.Setup{StartUp: schemas.Duration(time.Minute), StartCPU: 1, WarmUp: &schemas.WarmUp{}, Rollouts: []time.Time{noon}}
	slow := &schemas.Setup{StartUp: schemas.Duration(6 * time.Minute), StartCPU: 3, WarmUp: &schemas.WarmUp{CPU: 2, For: schemas.Duration(time.Minute)}, Rollouts: []time.Time{later}}
	got := *slow
	startup.SetUsual(&got, []*schemas.Setup{quick, nil, quick, slow})
	if got.StartUp != quick.StartUp || got.StartCPU != 1 || got.WarmUp.CPU != 0 || !slices.Equal(got.Rollouts, []time.Time{noon, later}) {
		t.Errorf("the usual setup is %s, want the quick start with both rollouts", &got)
	}
}
