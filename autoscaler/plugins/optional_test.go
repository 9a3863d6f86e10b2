package plugins_test

import (
	"testing"

	"github.com/self-scaling/self-scaling/autoscaler/framework"
	"github.com/self-scaling/self-scaling/autoscaler/plugins"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestMaxStepLimitsEveryRise(t *testing.T) {
	factory := plugins.NewRegistry(nil, 0)[plugins.MaxStepName]
	for _, tt := range []struct {
		args         string
		before, want int32
		moves        bool
	}{
		{`{}`, 2, 50, true},
		{`{"replicas": 4, "percent": 50}`, 2, 6, false},
		{`{"replicas": 4, "percent": 50}`, 21, 32, false},
		{`{"percent": 50}`, 0, 1, false},
		{`{"replicas": 2147483647}`, 2, 50, false},
	} {
		p, err := factory([]byte(tt.args))
		if err != nil {
			t.Fatal(err)
		}
		d := schemas.Decision{PreviousReplicas: &tt.before, MinReplicas: 50, Moves: schemas.Moves{{MinReplicas: 60}}, Live: &schemas.Live{MaxReplicas: 99}}
		status := p.(framework.PermitPlugin).Permit(t.Context(), nil, nil, &d)
		if !status.IsSuccess() || d.MinReplicas != tt.want || (d.Moves != nil || d.Live != nil) != tt.moves {
			t.Errorf("%s from %d: the floor is %d with the moves %v, want %d", tt.args, tt.before, d.MinReplicas, d.Moves, tt.want)
		}
	}
	if _, err := factory([]byte(`{"percent": -1}`)); schemas.CodeOf(err) != schemas.CodeInvalidConfig {
		t.Errorf("a negative limit gives %v", err)
	}
}

func TestNoConflictRejectsOnlyConflicts(t *testing.T) {
	for target, want := range map[*framework.Target]schemas.Reason{nil: "", {Scalable: true}: "", {Conflict: "it has two autoscalers"}: schemas.TargetNotScalable} {
		if got := (plugins.NoConflict{}).Permit(t.Context(), nil, &framework.Candidate{Target: target}, nil).Reason(); got != want {
			t.Errorf("%+v: the reason is %q, want %q", target, got, want)
		}
	}
}
