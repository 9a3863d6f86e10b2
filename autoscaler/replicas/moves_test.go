package replicas_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

// At each time, the floor is the one that a decision at that time would set until the next move.
func TestAFloorMovesAsIfItWereDecidedAgain(t *testing.T) {
	const interval = 15 * time.Minute
	start := time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)
	moved := 0
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 1))
		in := replicas.Input{
			Component: web, Now: start.Add(time.Duration(random.IntN(15)) * time.Minute), Interval: interval, Moves: true,
			Policy: policy(), Requests: schemas.Requests{schemas.CPU: .25, schemas.Memory: .5}, Forecasts: map[schemas.Resource]*schemas.Forecast{},
		}
		in.Policy.MaxReplicas = 30
		in.Policy.LeadTime = time.Duration(random.IntN(12)) * time.Minute
		if random.IntN(2) == 0 {
			in.Policy.QuantileFrom = schemas.FromReplay
		}
		if random.IntN(3) == 0 {
			in.Policy.Announced = schemas.Announcements{{Name: "event", Start: "12:20", End: "12:25", MinReplicas: 20}}
		}
		for _, r := range schemas.PodResources() {
			f := &schemas.Forecast{Resource: r, Origin: start, Step: interval, Levels: []float64{.1, .5, .8, .9}}
			for range 8 {
				v := 8 * random.Float64()
				for j := range f.Levels {
					f.Values = append(f.Values, v*(1+float64(j)/4))
					f.Peaks = append(f.Peaks, v*(1.5+float64(j)/4))
				}
			}
			in.Forecasts[r] = f
		}
		d := replicas.Plan(in)
		replicas.Announce(&d)
		replicas.FitMoves(&d)
		recompute(t, d)
		if len(d.Moves) == 0 || !d.Moves[0].From.Equal(d.Time) {
			t.Fatalf("seed %d: moves %v, want the first at %s", seed, d.Moves, d.Time)
		}
		highest := int32(0)
		for at := in.Now; at.Before(d.Expires); at = at.Add(replicas.MoveEvery) {
			if at.Equal(in.Now.Add(interval)) {
				continue // the next decision is due
			}
			again := in
			again.Now, again.Interval, again.Moves = at, replicas.Covered(0), false
			want := replicas.Plan(again)
			replicas.Announce(&want)
			got := d.FloorAt(at)
			if got != want.MinReplicas {
				t.Fatalf("seed %d: the floor at %s is %d, but a decision then sets %d", seed, at, got, want.MinReplicas)
			}
			if at.Before(in.Now.Add(interval)) {
				highest = max(highest, got)
			}
		}
		if highest != d.MinReplicas {
			t.Fatalf("seed %d: the decision is %d, but the highest floor until the next one is %d", seed, d.MinReplicas, highest)
		}
		if len(d.Moves) > 1 {
			moved++
		}
	}
	if moved < 300 {
		t.Errorf("only %d of 500 floors move", moved)
	}
}

func TestAFloorThatMustNotMoveStays(t *testing.T) {
	rise := func(in *replicas.Input) {
		f := flat(schemas.CPU, 1, 1, 1)
		for i := range f.Values[len(f.Values)/2:] {
			f.Values[len(f.Values)/2+i] = 5
		}
		in.Forecasts = forecasts{schemas.CPU: f}
	}
	for _, tt := range []struct {
		name   string
		change func(*replicas.Input)
	}{
		{"no controller has shown itself", func(in *replicas.Input) { in.Moves = false }},
		{"the policy holds floors", func(in *replicas.Input) { in.Policy.Hold = time.Hour }},
		{"it may sleep", func(in *replicas.Input) { in.Policy.MinReplicas = 0 }},
		{"there is no forecast", func(in *replicas.Input) { in.Forecasts = nil }},
		{"the classic formula", func(in *replicas.Input) { in.Formula = schemas.FormulaClassic }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := replicas.Input{Component: web, Now: now, Interval: 15 * time.Minute, Moves: true, Policy: policy(), Requests: schemas.Requests{schemas.CPU: 1}}
			rise(&in)
			tt.change(&in)
			d := replicas.Plan(in)
			replicas.Announce(&d)
			replicas.FitMoves(&d)
			if len(d.Moves) > 0 || d.FloorAt(d.Time) != d.MinReplicas {
				t.Errorf("moves %v, want none", d.Moves)
			}
		})
	}
}

// A limit that comes later holds for all floors, and the message says what they are.
func TestALimitHoldsForEachMove(t *testing.T) {
	d := schemas.Decision{
		Time: now, To: now.Add(17 * time.Minute), Policy: policy(), MinReplicas: 9, MaxReplicas: 20, Reason: schemas.FloorRaised,
		Demands: []schemas.Demand{{Resource: schemas.CPU, Usage: 9, Request: 1, Utilization: 1, Replicas: 9}},
		Moves:   []schemas.Move{{From: now, MinReplicas: 4}, {From: now.Add(5 * time.Minute), MinReplicas: 9}, {From: now.Add(10 * time.Minute), MinReplicas: 8}, {From: now.Add(15 * time.Minute), MinReplicas: 5}},
	}
	replicas.Limit(&d, "Room", 7, "there is no more room")
	replicas.Conclude(&d)
	replicas.FitMoves(&d)
	var got []int32
	for _, m := range d.Moves {
		got = append(got, m.MinReplicas)
	}
	if want := []int32{4, 7, 5}; !slices.Equal(got, want) {
		t.Errorf("moves %v, want %v", got, want)
	}
	if want := "; the forecast-based floors are 4 from 09:00, 7 from 09:05 UTC"; !strings.HasSuffix(d.Message, want) {
		t.Errorf("the message is %q, want it to end with %q", d.Message, want)
	}
	replicas.Limit(&d, "Plugin", 8, "a plugin wants that many")
	if d.Moves != nil {
		t.Errorf("moves %v under a higher floor of a plugin, want none", d.Moves)
	}
}

// fell is a decision whose floor has fallen from 18 to 3 before the next one.
func fell() *schemas.Decision {
	at := now.Add(-15 * time.Minute)
	return &schemas.Decision{
		Component: web, Time: at, Policy: movingPolicy(), MinReplicas: 18, MaxReplicas: 30, Applied: true, Reason: schemas.FloorRaised, Expires: at.Add(time.Hour),
		Moves: []schemas.Move{{From: at, MinReplicas: 18}, {From: at.Add(5 * time.Minute), MinReplicas: 3}},
	}
}

func movingPolicy() schemas.Policy {
	p := policy()
	p.Mode, p.MinReplicas, p.MaxReplicas, p.Hold = schemas.Auto, 1, 30, 0
	return p
}

func steps(values ...float64) *schemas.Forecast {
	f := &schemas.Forecast{Resource: schemas.CPU, Origin: now, Step: 5 * time.Minute, Levels: []float64{.5, .8, .9}}
	for _, v := range values {
		f.Values = append(f.Values, v, v, v)
		f.Peaks = append(f.Peaks, v, v, v)
	}
	return f
}

func planned(t *testing.T, change func(*replicas.Input)) schemas.Decision {
	in := replicas.Input{
		Component: web, Now: now, Interval: 15 * time.Minute, Moves: true, Policy: movingPolicy(), Previous: fell(),
		Requests: schemas.Requests{schemas.CPU: 1}, Forecasts: map[schemas.Resource]*schemas.Forecast{},
	}
	change(&in)
	d := replicas.Plan(in)
	replicas.Announce(&d)
	replicas.FitMoves(&d)
	return d
}

// A floor that is kept is the one that holds.
func TestTheFloorThatHoldsIsKept(t *testing.T) {
	d := planned(t, func(in *replicas.Input) {
		in.Forecasts[schemas.CPU] = steps(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1)
		in.Collapsed = "the usage has collapsed"
	})
	if got := d.FloorAt(now); got != 3 {
		t.Errorf("the floor goes from 3 to %d when the traffic collapses, want it kept", got)
	}
}

// A floor rises by maxStep at most.
func TestAFloorThatHasMovedRisesByMaxStep(t *testing.T) {
	d := planned(t, func(in *replicas.Input) {
		in.Policy.MaxStep = 2
		in.Forecasts[schemas.CPU] = steps(12, 12, 12, 12, 12, 12, 12, 12, 12, 12, 12, 12)
	})
	if got := d.FloorAt(now); got > 5 {
		t.Errorf("the floor rises from 3 to %d at once, although maxStep is 2", got)
	}
}

// If the next run is late, the floor goes on to follow the forecast.
func TestAFloorAfterALateRun(t *testing.T) {
	d := planned(t, func(in *replicas.Input) {
		in.Forecasts[schemas.CPU] = steps(1, 1, 7, 1, 1, 1, 1, 12, 12, 12, 12, 12, 12, 12, 12, 12, 12, 12, 12)
	})
	for minutes, want := range map[time.Duration]int32{0: 2, 5: 10, 15: 10, 20: 2, 31: 18} {
		if got := d.FloorAt(now.Add(minutes * time.Minute)); got != want {
			t.Errorf("the floor is %d after %d minutes, want %d (%v)", got, minutes, want, d.Moves)
		}
	}
}

func TestWhatKeepsAFloorDownKeepsLiveFloorsDown(t *testing.T) {
	three, eight := int32(3), int32(8)
	for name, tt := range map[string]struct {
		previous *int32
		change   func(*schemas.Decision)
		want     int32 // 0 if there are no live floors
	}{
		"a limit":           {nil, func(d *schemas.Decision) { replicas.Limit(d, "Test", 4, "") }, 4},
		"a higher floor":    {nil, func(d *schemas.Decision) { replicas.Limit(d, "Test", 6, "") }, 9},
		"a rise that waits": {&three, func(d *schemas.Decision) { replicas.Keep(d, schemas.BudgetExhausted, "") }, 3},
		"a fall that waits": {&eight, func(d *schemas.Decision) { replicas.Keep(d, schemas.CoolingDown, "") }, 9},
		"a release":         {nil, func(d *schemas.Decision) { replicas.Release(d, schemas.StaleSamples, "") }, 0},
	} {
		d := schemas.Decision{Policy: schemas.DefaultPolicy(), MinReplicas: 5, PreviousReplicas: tt.previous, Live: &schemas.Live{MaxReplicas: 9}}
		if tt.change(&d); (d.Live == nil) != (tt.want == 0) || d.Live != nil && d.Live.MaxReplicas != tt.want {
			t.Errorf("after %s, live floors are %+v, want up to %d", name, d.Live, tt.want)
		}
	}
}

func TestSettingsThatCountOnLiveFloorsGoWithThem(t *testing.T) {
	for most, want := range map[int32]float64{12: .8, 9: 0} {
		d := schemas.Decision{Reason: schemas.FloorKept, Policy: schemas.Policy{TunedTarget: .8, TunedWindow: 60}, Live: &schemas.Live{PerPod: 1, MaxReplicas: 20, Rhythm: schemas.Rhythm{DayPeak: 10}}}
		replicas.Cap(&d, most)
		replicas.DropUnsafeTuning(&d)
		if replicas.Top(&d) != most || d.Policy.TunedTarget != want || (d.Policy.TunedWindow > 0) != (want > 0) {
			t.Errorf("with at most %d of the 10 pods of a peak: %+v, want the target %v", most, d.Policy, want)
		}
	}
}
