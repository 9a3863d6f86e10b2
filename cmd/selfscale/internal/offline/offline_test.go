package offline

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

var (
	from = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	file = &history.File{Name: "usage.csv", Rows: 1, Step: 15 * time.Minute, From: from, To: from.AddDate(0, 0, 7)}
)

func TestTheInstantLiesWhereSomethingIsKnown(t *testing.T) {
	for _, tt := range []struct {
		name        string
		asked, want time.Time // zero for an error
	}{
		{"the end of the history, where none is asked for", time.Time{}, file.To},
		{"within the first bucket", from.Add(14 * time.Minute), time.Time{}},
		{"the end of the first bucket", from.Add(15 * time.Minute), from.Add(15 * time.Minute)},
		{"when the last bucket is still kept", file.To.AddDate(0, 0, 28).Add(-15 * time.Minute), file.To.AddDate(0, 0, 28).Add(-15 * time.Minute)},
		{"when no bucket is kept", file.To.AddDate(0, 0, 28), time.Time{}},
	} {
		got, err := instant(tt.asked, file)
		if !got.Equal(tt.want) || tt.want.IsZero() != (schemas.CodeOf(err) == schemas.CodeInvalidConfig) {
			t.Errorf("%s: %s, %v, want %s", tt.name, got, err, tt.want)
		}
	}
}

// result is a decision for a component that would raise its floor from 1.
func result(component string, floor int32, reason schemas.Reason) runtime.Result {
	return runtime.Result{
		Candidate: &framework.Candidate{Component: schemas.ComponentID{Service: "shop", Component: component}},
		Decision:  &schemas.Decision{MinReplicas: floor, Reason: reason, Message: "why", Policy: schemas.Policy{MinReplicas: 1}},
	}
}

func TestTheLargestRisesStandFirst(t *testing.T) {
	results := []runtime.Result{result("thin", 1, schemas.InsufficientData), result("small", 2, schemas.FloorRaised), result("large", 9, schemas.FloorRaised)}
	for i := range 40 {
		results = append(results, result(fmt.Sprintf("quiet-%02d", i), 1, schemas.FloorKept))
	}
	seen := map[schemas.ComponentID]outlook{}
	for _, r := range results {
		if r.Decision.Reason.UsesForecast() {
			seen[r.Candidate.Component] = outlook{floors: []int32{r.Decision.MinReplicas}}
		}
	}
	var out strings.Builder
	if err := tell(&out, file, file.To, results, seen, "result", false); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(out.String(), "\n")
	for i, want := range map[int]string{
		2: "shop/large 9 - - - - - - - FloorRaised", 3: "shop/small 2 - - - - - - - FloorRaised", 4: "shop/quiet-00 1 - - - - - - - FloorKept", 41: "shop/quiet-37 1 - - - - - - - FloorKept",
		42: "... and 3 more workloads, all of them in decisions.jsonl",
		44: "43 workloads, 1 row, 2026-03-02T00:00:00Z to 2026-03-09T00:00:00Z in intervals of 15m0s; floors are computed as of 2026-03-09T00:00:00Z",
		45: "FloorKept 40", 46: "FloorRaised 2", 47: "InsufficientData 1",
	} {
		if got := strings.Join(strings.Fields(lines[i]), " "); got != want {
			t.Errorf("line %d is %q, want %q", i, got, want)
		}
	}
}
