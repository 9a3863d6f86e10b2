package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/internal/sizing"
	"github.com/self-scaling/self-scaling/schemas"
)

// summaryDays is the period of the savings in a summary.
const summaryDays = 30

type summaryInput struct {
	Namespace string `query:"namespace" maxLength:"63" doc:"The only namespace to sum up, or - for workloads without one"`
}

type summaryOutput struct{ Body wire.Summary }

func (s *Server) getSummary(ctx context.Context, in *summaryInput) (*summaryOutput, error) {
	if err := s.ready(ctx); err != nil {
		return nil, fail(ctx, err)
	}
	r := s.roster(ctx)
	chosen := r.choose(Choice{Namespace: in.Namespace, Sort: "name"})
	found := s.health(ctx, r)
	saved := s.savings(ctx, SavingsChoice{Days: summaryDays, Namespace: in.Namespace})
	out := wire.Summary{
		Now: s.config.Clock.Now().UTC(), Healthy: len(found.problems) == 0, Problems: found.problems, Notes: found.notes,
		Freshness: s.freshness(), Attention: r.causes(chosen), Opportunities: r.opportunities(chosen, saved.OffPeak),
	}
	sumUp(&out, r, chosen, saved)
	return &summaryOutput{out}, nil
}

// sumUp gives a summary its namespaces and their total.
func sumUp(out *wire.Summary, r *roster, chosen []int32, saved wire.Savings) {
	out.Days, out.Prices = summaryDays, saved.Prices
	out.Mode, out.Total.Savings = string(schemas.Auto), saved.Auto
	if saved.Auto.KnownDays == 0 && saved.Shadow.KnownDays > 0 {
		out.Mode, out.Total.Savings = string(schemas.Shadow), saved.Shadow
	}
	if saved.Loading {
		out.Notes = append(out.Notes, "The oldest days are still loading, so the savings are incomplete.")
	}
	namespaces := map[string]wire.NamespaceSummary{}
	for _, x := range saved.Items {
		if string(x.Mode) == out.Mode {
			namespaces[x.Namespace] = wire.NamespaceSummary{Namespace: x.Namespace, Savings: x.SavingsSum}
		}
	}
	for _, i := range chosen {
		c := &r.known.components[i].Component
		sum := namespaces[c.ID.Namespace]
		sum.Namespace = c.ID.Namespace
		countIn(&sum, c, &r.facts[i])
		countIn(&out.Total, c, &r.facts[i])
		namespaces[c.ID.Namespace] = sum
	}
	out.Namespaces = slices.AppendSeq([]wire.NamespaceSummary{}, maps.Values(namespaces))
	slices.SortFunc(out.Namespaces, func(a, b wire.NamespaceSummary) int {
		return cmp.Or(cmp.Compare(b.Attention, a.Attention), cmp.Compare(b.Workloads, a.Workloads), cmp.Compare(a.Namespace, b.Namespace))
	})
}

func countIn(sum *wire.NamespaceSummary, c *wire.Component, f *facts) {
	sum.Workloads++
	if c.Policy.Mode == schemas.Auto {
		sum.Auto++
	}
	if f.raised {
		sum.Raised++
	}
	if f.attention != "" {
		sum.Attention++
	}
}

// causes groups the chosen components that need attention.
func (r *roster) causes(chosen []int32) []wire.AttentionCause {
	all := []wire.AttentionCause{}
	for _, i := range chosen {
		code := r.facts[i].attention
		if code == "" {
			continue
		}
		at := slices.IndexFunc(all, func(x wire.AttentionCause) bool { return x.Reason == code })
		if at < 0 {
			at = len(all)
			all = append(all, wire.AttentionCause{Reason: code, Message: causeInWords(code), Example: r.known.components[i].ID})
		}
		all[at].Workloads++
	}
	slices.SortStableFunc(all, func(a, b wire.AttentionCause) int { return cmp.Compare(b.Workloads, a.Workloads) })
	return all
}

// opportunities says what the chosen components could gain. Of those that an off-peak minimum suits, only the best are known.
func (r *roster) opportunities(chosen []int32, offPeak []wire.OffPeakSaving) []wire.Opportunity {
	ready, advised := wire.Opportunity{Kind: "ReadyForAuto"}, wire.Opportunity{Kind: "Tuning"}
	add := func(o *wire.Opportunity, id wire.ComponentID) {
		o.Example = cmp.Or(o.Example, id)
		o.Workloads++
	}
	for _, i := range chosen {
		c, d := &r.known.components[i], r.facts[i].decided
		if c.Policy.Mode == schemas.Shadow && c.Promotion != nil && c.Promotion.Ready {
			add(&ready, c.ID)
		}
		if d != nil && d.Advised {
			add(&advised, c.ID)
		}
	}
	ready.Message = fmt.Sprintf("Mode Auto would be worth its cost for %s in Shadow.", workloads(ready.Workloads))
	ready.Command = "selfscale workloads --promotion"
	advised.Message = fmt.Sprintf("Another target or scale-down window would do better for %s.", workloads(advised.Workloads))
	advised.Command = "selfscale explain " + schemas.ComponentID(advised.Example).String() + " -o wide"
	lowered := wire.Opportunity{Kind: "OffPeak", Command: "selfscale savings"}
	for i := range offPeak {
		add(&lowered, offPeak[i].Component)
	}
	lowered.Message = fmt.Sprintf("A lower minReplicas in quiet hours would save pods for at least %s.", workloads(lowered.Workloads))
	return slices.DeleteFunc([]wire.Opportunity{advised, ready, lowered}, func(o wire.Opportunity) bool { return o.Workloads == 0 })
}

func workloads(n int) string { return sizing.Count(int32(n), "workload") }
