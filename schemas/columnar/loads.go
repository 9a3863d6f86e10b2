package columnar

import (
	"cmp"
	"fmt"

	"github.com/self-scaling/self-scaling/schemas"
)

// LoadsSchema is [ReadingsSchema] for the metric of a component and for the length of its queue.
var LoadsSchema = func() *Schema {
	s := &Schema{Name: "loads", Version: 1, Key: keys, Columns: keyColumns()}
	for _, name := range []string{"load", "backlog"} {
		for m := range readings {
			s.Columns = append(s.Columns, Column{Name: fmt.Sprintf("%s_%02d", name, m), Kind: Thousandths, Optional: true})
		}
	}
	return s
}()

// Loads are the readings of the metric and of the queue in each minute of a bucket.
type Loads struct{ Load, Backlog [readings]int64 }

func loadsOf(sample *schemas.Sample) *Loads {
	load, known := byMinute(schemas.Custom, sample.Minutes[schemas.Custom])
	if !known {
		return nil
	}
	backlog, _ := byMinute(schemas.Custom, sample.Backlog)
	return &Loads{load, backlog}
}

// joined returns what two sources say together. The order does not matter.
func (l *Loads) joined(other *Loads) *Loads {
	if l == nil || other == nil {
		return cmp.Or(l, other)
	}
	both := *l
	for i := range readings { // Unknown is less than all others
		both.Load[i], both.Backlog[i] = max(both.Load[i], other.Load[i]), max(both.Backlog[i], other.Backlog[i])
	}
	return &both
}
