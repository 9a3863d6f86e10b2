package columnar_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
)

func TestMissesAreJoinedAndStoredWithoutATableOfTheirOwn(t *testing.T) {
	id, pods := schemas.ComponentID{Service: "shop", Component: "web"}, make([]int32, 15)
	set := columnar.NewSamples(schemas.DefaultStep)
	for _, first := range []schemas.Readings{{0, 1, math.NaN()}, nil, {math.NaN(), 0, 0}} {
		s := &schemas.Sample{Component: id, Start: time.Unix(900, 0), Replicas: &pods[0], Scaling: &schemas.Scaling{Pods: pods, Ready: pods, Floor: pods}}
		if first != nil {
			s.SLO, s.Missed = "ab", append(first, slices.Repeat(schemas.Readings{math.NaN()}, 12)...)
		}
		if err := set.Add(s); err != nil {
			t.Fatal(err)
		}
	}
	data, _, err := set.EncodeTable(columnar.ScalingSchema)
	if err != nil {
		t.Fatal(err)
	}
	read, err := columnar.DecodeSamples("file", data)
	if err != nil {
		t.Fatal(err)
	}
	got := read.Rows[id][0].Scaling
	if want := (columnar.Misses{SLO: "ab", Minutes: "010------------"}); got.Misses != want || got.Setup != new(schemas.Setup).String() || !math.IsNaN(got.Misses.At(3)) {
		t.Errorf("the bucket has %+v and the setup %s, want %+v", got.Misses, got.Setup, want)
	}
}
