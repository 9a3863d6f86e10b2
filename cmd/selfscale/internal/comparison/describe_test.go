package comparison

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUsageAtTheLimitIsLessThanTheDemand(t *testing.T) {
	cpu := []float64{1, 2, 2, 2, 3}
	if uncap(cpu, []float64{2, 2, 4, 4, 4}, 1, 2*time.Minute); !slices.Equal(cpu, []float64{1, 2.6, 2.6, 2.6, 3}) {
		t.Errorf("the demand is %v, want 2.6 cores until the new pods are Ready", cpu)
	}
}

func TestAReplayThatMissesIsMarked(t *testing.T) {
	for match, want := range map[int]bool{28: true, 96: false} {
		r := Report{Workloads: []Workload{{Match: &match, of: &Subject{Name: "web"}}}}
		if row, notes := strings.Join(r.Workloads[0].verdicts(), "; "), r.caveats(); strings.Contains(row, "doubtful") != want || (len(notes) > 0) != want {
			t.Errorf("a match of %d %% gives %q and %q", match, row, notes)
		}
	}
}
