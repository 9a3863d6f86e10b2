package client

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// inUse says whether a record has trained weights, or only the pretrained ones.
func inUse(e wire.ModelEntry) string {
	switch {
	case e.Damage != "":
		return "-"
	case e.Learned != nil && e.Learned.Trained > 0:
		return fmt.Sprintf("trained for %d of %d", e.Learned.Trained, e.Learned.Components)
	case e.Networks > 0:
		return "trained for 15-minute forecasts"
	}
	return "pretrained"
}

func medianGain(e wire.ModelEntry) string {
	if e.Learned == nil || e.Learned.Gain == nil {
		return "-"
	}
	return gain(*e.Learned.Gain)
}

func gain(share float64) string { return fmt.Sprintf("%.1f %%", 100*share) }

// results has the words for the results of a training.
var results = map[schemas.TrainingResult]string{
	schemas.TrainingAccepted: "accepted", schemas.TrainingRejected: "not better", schemas.TooFewMinutes: "too little data",
}

// learning prints the weights for real-time floors that each workload has under some records.
func learning(w io.Writer, all []detail) error {
	columns := []cli.Column{cli.Left("\nworkload")}
	of := map[schemas.ComponentID][]*schemas.Learning{}
	for i, d := range all {
		columns = append(columns, cli.Left(d.Run+"\nweights"), cli.Right("\ngain"), cli.Left("\ntraining"))
		for _, m := range d.shards {
			for _, l := range m.Learning {
				if of[l.Component] == nil {
					of[l.Component] = make([]*schemas.Learning, len(all))
				}
				of[l.Component][i] = &l
			}
		}
	}
	if len(of) == 0 {
		return nil
	}
	t := cli.NewTable(columns...)
	for _, id := range slices.SortedFunc(maps.Keys(of), schemas.ComponentID.CompareNatural) {
		cells := []string{id.String()}
		for _, l := range of[id] {
			switch {
			case l == nil:
				cells = append(cells, "pretrained", "-", "-")
			case l.Trained():
				cells = append(cells, "trained "+l.Accepted.UTC().Format(time.DateOnly), gain(l.Gain), results[l.Result])
			default:
				cells = append(cells, "pretrained", "-", results[l.Result])
			}
		}
		t.Row(cells...)
	}
	if err := t.Print(w); err != nil {
		return err
	}
	_, err := fmt.Fprintln(w)
	return err
}
