package defaults_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/internal/defaults"
)

func TestRoomMovesToAnotherWorkloadOneRunAfterItWasGivenUp(t *testing.T) {
	entries := parse(t, "[{maxAddedCores: 5}]")
	floors := [2]int32{2, 12}
	for _, want := range [][2]int32{{2, 4}, {10, 4}} {
		var ceilings defaults.Ceilings
		urgent, other := ceilings.Join(entries, 2, .5), ceilings.Join(entries, 2, .5)
		urgent.Hold(floors[0])
		other.Hold(floors[1])
		floors[0], _ = urgent.Grant(10, true)
		floors[1], _ = other.Grant(12, true)
		if floors != want {
			t.Fatalf("the floors are %v, want %v", floors, want)
		}
	}
}

func TestFloorsThatStayComeFirstAndStillObeyALowerCeiling(t *testing.T) {
	for cores, want := range map[string][3]int32{"12": {2, 5, 5}, "7": {0, 5, 2}} {
		var ceilings defaults.Ceilings
		entries := parse(t, "[{maxAddedCores: "+cores+"}]")
		members := [3]*defaults.Member{ceilings.Join(entries, 0, 1), ceilings.Join(entries, 0, 1), ceilings.Join(entries, 0, 1)}
		for _, m := range members[1:] {
			m.Hold(5)
			m.Keep(5)
		}
		var got [3]int32
		for i, m := range members {
			got[i], _ = m.Grant(5, true)
		}
		if got != want {
			t.Errorf("under %s cores, the floors are %v, want %v", cores, got, want)
		}
	}
}

func TestAShadowSeesTheCeilingAndTakesNothing(t *testing.T) {
	var ceilings defaults.Ceilings
	entries := parse(t, "[{maxAddedCores: 5}, {maxAddedCores: 2}]")
	for _, take := range []bool{false, true} {
		if floor, why := ceilings.Join(entries, 1, 1).Grant(9, take); floor != 3 || !strings.Contains(why, "maxAddedCores of defaults[1] is 2") {
			t.Errorf("the floor is %d, because %s", floor, why)
		}
	}
}

func TestPodsOfAnUnknownSizeAreNotFree(t *testing.T) {
	var ceilings defaults.Ceilings
	entries := parse(t, "[{maxAddedCores: 100}]")
	unknown, known := ceilings.Join(entries, 2, 0), ceilings.Join(entries, 2, 1)
	unknown.Hold(5)
	known.Hold(4)
	if floor, why := unknown.Grant(5, true); floor != 2 || !strings.Contains(why, "request of a pod is unknown") {
		t.Errorf("without a request, the floor is %d, because %s", floor, why)
	}
	if floor, why := known.Grant(9, true); floor != 4 || !strings.Contains(why, "unknown size") {
		t.Errorf("beside it, the floor is %d, because %s", floor, why)
	}
}

func TestNoOrderAndNoFailureOfWritesExceedsACeiling(t *testing.T) {
	const n, base, ceiling = 12, 2, 20
	entries := parse(t, "[{maxAddedCores: 20}]")
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 37))
		var sizes [n]float64
		var floors [n]int32
		for i := range n {
			sizes[i], floors[i] = float64(1+r.IntN(8))/4, base
		}
		highest := 0.
		for run := range 40 {
			var ceilings defaults.Ceilings
			var members [n]*defaults.Member
			var decided [n]int32
			for i := range n {
				members[i] = ceilings.Join(entries, base, sizes[i])
				members[i].Hold(floors[i])
			}
			for _, i := range r.Perm(n) {
				decided[i], _ = members[i].Grant(base+r.Int32N(10), true)
			}
			for _, i := range r.Perm(n)[:n-r.IntN(4)] { // the others fail
				floors[i] = decided[i]
				added := 0.
				for k := range n {
					added += float64(floors[k]-base) * sizes[k]
				}
				if added > ceiling {
					t.Fatalf("seed %d, run %d: floors add %g cores", seed, run, added)
				}
				highest = max(highest, added)
			}
		}
		if highest < ceiling*3/4 {
			t.Errorf("seed %d: floors have never added more than %g cores", seed, highest)
		}
	}
}
