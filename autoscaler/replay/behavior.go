package replay

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/hpa"
	"github.com/self-scaling/self-scaling/schemas"
)

// ParseBehavior reads the behavior of a HorizontalPodAutoscaler from its JSON. Fields that are
// not set have the values of [hpa.DefaultBehavior]. Without any JSON, the result is nil.
func ParseBehavior(data []byte, cfg hpa.Config) (*hpa.Behavior, error) {
	var in *struct{ ScaleUp, ScaleDown *rulesJSON }
	if len(data) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(data, &in); err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "behavior of the autoscaler: %w", err)
	}
	if in == nil {
		return nil, nil
	}
	out := hpa.DefaultBehavior(cfg)
	if err := in.ScaleUp.over(&out.ScaleUp); err != nil {
		return nil, err
	}
	return out, in.ScaleDown.over(&out.ScaleDown)
}

type rulesJSON struct {
	StabilizationWindowSeconds *int32
	SelectPolicy               string
	Tolerance                  json.RawMessage // a quantity: 0.05, "0.05" or "50m"
	Policies                   []struct {
		Type                 string
		Value, PeriodSeconds int32
	}
}

// over puts the fields that are set over rules.
func (r *rulesJSON) over(out *hpa.Rules) error {
	if r == nil {
		return nil
	}
	if w := r.StabilizationWindowSeconds; w != nil {
		out.Stabilization = time.Duration(*w) * time.Second
	}
	if text := strings.Trim(string(r.Tolerance), `"`); text != "" && text != "null" {
		v, err := strconv.ParseFloat(strings.NewReplacer("m", "e-3", "u", "e-6", "n", "e-9").Replace(text), 64)
		if err != nil || !(v >= 0) {
			return schemas.Errorf(schemas.CodeInvalidData, "tolerance must be a number from 0 on, but is %.40q", text)
		}
		out.Tolerance = &v
	}
	switch r.SelectPolicy {
	case "", "Max":
	case "Min":
		out.Select = hpa.MinChange
	case "Disabled":
		out.Select = hpa.Disabled
	default:
		return schemas.Errorf(schemas.CodeInvalidData, "selectPolicy must be Max, Min or Disabled, but is %.40q", r.SelectPolicy)
	}
	if len(r.Policies) > 0 {
		out.Policies = nil
	}
	for _, p := range r.Policies {
		if p.Type != "Pods" && p.Type != "Percent" || p.Value < 1 || p.PeriodSeconds < 1 {
			return schemas.Errorf(schemas.CodeInvalidData, "a policy of the autoscaler must have a type (Pods or Percent), a value and a period above 0, but has %.40q, %d and %d s", p.Type, p.Value, p.PeriodSeconds)
		}
		out.Policies = append(out.Policies, hpa.Policy{Percent: p.Type == "Percent", Value: p.Value, Period: time.Duration(p.PeriodSeconds) * time.Second})
	}
	return nil
}

// SpellBehavior returns the JSON that [ParseBehavior] reads.
func SpellBehavior(b *hpa.Behavior) json.RawMessage {
	if b == nil {
		return nil
	}
	spell := func(r *hpa.Rules) map[string]any {
		var policies []map[string]any
		for _, p := range r.Policies {
			policies = append(policies, map[string]any{"type": map[bool]string{false: "Pods", true: "Percent"}[p.Percent], "value": p.Value, "periodSeconds": p.Period / time.Second})
		}
		return map[string]any{
			"stabilizationWindowSeconds": r.Stabilization / time.Second, "policies": policies, "tolerance": r.Tolerance,
			"selectPolicy": map[hpa.Select]string{hpa.MaxChange: "Max", hpa.MinChange: "Min", hpa.Disabled: "Disabled"}[r.Select],
		}
	}
	data, _ := json.Marshal(map[string]any{"scaleUp": spell(&b.ScaleUp), "scaleDown": spell(&b.ScaleDown)}) // numbers and texts
	return data
}
