package replicas_test

import (
	"slices"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/schemas"
)

func TestASequenceObeysMaxStepAndHold(t *testing.T) {
	p := schemas.DefaultPolicy()
	p.MinReplicas, p.MaxStep, p.Hold = 2, 3, 40*time.Minute
	sequence, at := replicas.NewSequence(p), time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC)
	var got []int32
	for _, demand := range []int32{12, 12, 12, 0, 0, 0, 0} {
		got = append(got, sequence.Next(at, demand))
		at = at.Add(schemas.DefaultStep)
	}
	if want := []int32{5, 8, 10, 10, 10, 2, 2}; !slices.Equal(got, want) {
		t.Errorf("the floors are %v, want %v", got, want)
	}
}
