package balance

import (
	"context"
	"time"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/columnar"
	"github.com/self-scaling/self-scaling/store/samples"
)

// Decided returns the floor of each minute from a time on, as the ledger computes it from decisions.
func Decided(start time.Time, minutes int, rows ...columnar.DecisionRow) ([]int32, error) {
	var l Ledger
	for i := range rows {
		if err := l.add(context.Background(), nil, &rows[i], nil); err != nil {
			return nil, err
		}
	}
	return l.of(rows[0].Component).floors(&Past{Start: start, Scaled: samples.Scaled{Pods: make([]int32, minutes)}}), nil
}

// InSteps returns the floors of a shadow that is asked before each decision, as on a running day.
func InSteps(p Past, decisions []schemas.Decision) []int32 {
	var s shadow
	for i := range decisions {
		part := p
		part.Pods = p.Pods[:decisions[i].Time.Sub(p.Start)/time.Minute]
		s.floors(&part)
		s.add(&decisions[i])
	}
	return s.floors(&p)
}
