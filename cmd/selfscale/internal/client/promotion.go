package client

import (
	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
)

// tableOfPromotions lists components in mode Shadow, those that are ready for mode Auto first.
func tableOfPromotions(all []wire.Component) *cli.Table {
	t := cli.NewTable(cli.Left("WORKLOAD"), cli.Left("READY FOR AUTO"), cli.Left("MESSAGE"))
	for _, group := range []string{"yes", "no", "unknown", "already set"} {
		for i := range all {
			if ready, why := readiness(&all[i]); ready == group {
				t.Row(name(all[i].ID), ready, why)
			}
		}
	}
	return t
}

func readiness(c *wire.Component) (ready, why string) {
	p := c.Promotion
	switch {
	case c.Withheld != "":
		return "already set", c.Withheld
	case p == nil:
		return "unknown", "The controller has not evaluated its results yet."
	case p.Ready:
		return "yes", p.Message
	}
	return "no", p.Message
}
