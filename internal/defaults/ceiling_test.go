package defaults_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/internal/defaults"
)

// workload is one under a ceiling, with a minReplicas of 2. It asks for a present floor, and for real-time floors up
// to the highest one.
type workload struct {
	cores                 float64
	has, present, highest int32
}

// run shares a ceiling out, and gives each workload the highest floor that it is granted.
func run(entries defaults.List, all []workload) (floors []int32, shadow *defaults.Member) {
	var ceilings defaults.Ceilings
	shadow = ceilings.Join(entries, 2, 1)
	var members []*defaults.Member
	for _, w := range all {
		m := ceilings.Join(entries, 2, w.cores)
		m.Hold(w.has)
		m.Ask(w.present, w.present, max(w.present, w.highest))
		members = append(members, m)
	}
	for i, m := range members {
		all[i].has, _ = m.Grant(max(all[i].present, all[i].highest), true)
		floors = append(floors, all[i].has)
	}
	return floors, shadow
}

func TestACeilingIsSharedFairly(t *testing.T) {
	for _, tt := range []struct {
		name, cores string
		all         []workload
		want        [][]int32 // in each run
	}{
		{"equal workloads", "6", []workload{{1, 2, 6, 0}, {1, 2, 6, 0}, {1, 2, 6, 0}}, [][]int32{{4, 4, 4}, {4, 4, 4}}},
		{"an odd pod stays where it is", "7", []workload{{1, 4, 6, 0}, {1, 4, 6, 0}, {1, 5, 6, 0}}, [][]int32{{4, 4, 5}, {4, 4, 5}}},
		{"a small floor is whole", "9", []workload{{1, 2, 50, 0}, {1, 2, 20, 0}, {1, 2, 3, 0}}, [][]int32{{6, 6, 3}}},
		{"shares are in cores", "8", []workload{{2, 2, 20, 0}, {.5, 2, 20, 0}}, [][]int32{{4, 10}}},
		{"present floors come before reserves", "10", []workload{{1, 2, 2, 30}, {1, 2, 10, 0}, {1, 2, 2, 30}}, [][]int32{{3, 10, 3}}},
		{"room moves one run after it was given up", "8", []workload{{1, 2, 10, 0}, {1, 8, 10, 0}, {1, 2, 10, 0}}, [][]int32{{3, 5, 3}, {5, 5, 4}, {5, 5, 4}}},
		{"a lower ceiling holds at once", "6", []workload{{1, 7, 7, 0}, {1, 7, 7, 0}}, [][]int32{{5, 5}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for i, want := range tt.want {
				if got, _ := run(parse(t, "[{maxAddedCores: "+tt.cores+"}]"), tt.all); !slices.Equal(got, want) {
					t.Fatalf("in run %d, the floors are %v, want %v", i, got, want)
				}
			}
		})
	}
}

func TestAHundredEqualWorkloadsDifferByAtMostOnePod(t *testing.T) {
	floors, _ := run(parse(t, "[{maxAddedCores: 15}]"), slices.Repeat([]workload{{.1, 2, 5, 0}}, 100))
	slices.Sort(floors)
	if want := slices.Concat(slices.Repeat([]int32{3}, 50), slices.Repeat([]int32{4}, 50)); !slices.Equal(floors, want) {
		t.Errorf("the floors are %v, want 50 of 3 and 50 of 4", floors)
	}
}

func TestAShadowGetsItsShareBesideThePresentFloors(t *testing.T) {
	for present, want := range map[int32]int32{2: 10, 3: 9, 30: 6} {
		_, shadow := run(parse(t, "[{maxAddedCores: 8}]"), []workload{{1, 10, present, 30}})
		if got, _ := shadow.Grant(30, false); got != want {
			t.Errorf("beside a floor of %d, the workload in Shadow gets %d, want %d", present, got, want)
		}
	}
}

// A plugin may raise a floor above what was asked for.
func TestRoomThatNobodyHasAskedForIsGrantedOnce(t *testing.T) {
	var ceilings defaults.Ceilings
	entries := parse(t, "[{maxAddedCores: 5}]")
	falling, first, second := ceilings.Join(entries, 0, 1), ceilings.Join(entries, 0, 1), ceilings.Join(entries, 0, 1)
	falling.Hold(3)
	falling.Keep(0)
	if floor, _ := first.Grant(2, true); floor != 2 {
		t.Errorf("the first floor is %d, want 2", floor)
	}
	if floor, why := second.Grant(2, true); floor != 0 || !strings.Contains(why, "until they have been lowered") {
		t.Errorf("the second floor is %d, want 0: %s", floor, why)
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
				decided[i] = base + r.Int32N(10)
				if r.IntN(8) > 0 { // otherwise a plugin raises the floor later
					members[i].Ask(r.Int32N(decided[i]), decided[i], decided[i]+r.Int32N(2))
				}
			}
			for _, i := range r.Perm(n) {
				decided[i], _ = members[i].Grant(decided[i], true)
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
