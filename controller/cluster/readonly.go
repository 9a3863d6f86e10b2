package cluster

import "github.com/self-scaling/self-scaling/schemas"

// AutoWithheld says why a component in mode Auto has mode Shadow, and what to set.
const AutoWithheld = "mode Auto works like Shadow, because the installation is read-only: to write floors, upgrade it with --set readOnly=false"

// limitMode replaces mode Auto by Shadow in a read-only installation.
func (c *Component) limitMode(r *Resolved) {
	if c.ReadOnly && r.Policy.Mode == schemas.Auto {
		r.Policy.Mode = schemas.Shadow
		r.Sources["mode"] = "the read-only installation, instead of Auto from " + r.Sources["mode"]
	}
}

// Withheld returns [AutoWithheld] if a component would be in mode Auto but for a read-only installation, and
// otherwise "".
func (p Policies) Withheld(c *Component) string {
	if !c.ReadOnly {
		return ""
	}
	writable := *c
	writable.ReadOnly = false
	if policy, err := p.Policy(&writable); err != nil || policy.Mode != schemas.Auto {
		return ""
	}
	return AutoWithheld
}
