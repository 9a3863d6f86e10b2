package client_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/client"
)

func TestBalance(t *testing.T) {
	const past = `{"day": "2026-03-08T00:00:00Z", "auto": {"components": 12, "shortMinutes": 3, "shortMinutesAlone": 40, "avoidedMinutes": 37, "replicaHours": 412.5, "replicaHoursAlone": 431.5, "spentHours": 12, "savedHours": 31}, "shadow": {"components": 0}}`
	for _, tt := range []struct{ name, days, want string }{
		{"a whole day", past, "On 2026-03-08, self-scaling avoided 37 bad minutes. It used 12 replica-hours\nmore than the HPA alone at some times, and 31 fewer at others.\n"},
		{"a day that goes on, in mode Shadow", past + `, {"day": "2026-03-09T00:00:00Z", "until": "2026-03-09T12:00:00Z", "auto": {"components": 0}, "shadow": {"components": 1, "avoidedMinutes": 8}}`,
			"Today until 12:00 UTC, self-scaling would have avoided 8 bad minutes."},
		{"a bad day", `{"day": "2026-03-08T00:00:00Z", "auto": {"components": 1, "avoidedMinutes": -2}, "shadow": {"components": 0}}`, "self-scaling added 2 bad minutes"},
		{"nothing known", `{"day": "2026-03-08T00:00:00Z", "auto": {"components": 0}, "shadow": {"components": 0}}`, "There are no results yet."},
		{"a table", past, "2026-03-08  Auto         12           40        3            432      412\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := ask(t, map[string]string{"GET /v1/balance": `{"days": [` + tt.days + `], "components": []}`}, func(o cli.ServerOptions, c cli.Console) error {
				return client.Balance(context.Background(), cli.BalanceOptions{ServerOptions: o}, c)
			})
			if err != nil || !strings.Contains(got, tt.want) {
				t.Errorf("%v\n%s\nwant %q in it", err, got, tt.want)
			}
		})
	}
}

func TestBalanceEndsWithTheMoneyOfAMonth(t *testing.T) {
	got, err := ask(t, map[string]string{
		"GET /v1/balance": `{"days": [{"day": "2026-03-08T00:00:00Z", "auto": {"components": 1}}]}`,
		"GET /v1/savings": `{"prices": {"currency": "CHF"}, "auto": {"knownDays": 9, "costPerMonth": {"with": 90, "alone": 120, "saved": 30}}, "shadow": {"knownDays": 1, "costPerMonth": {"with": 12, "alone": 10, "saved": -2}}}`,
	}, func(o cli.ServerOptions, c cli.Console) error {
		return client.Balance(context.Background(), cli.BalanceOptions{ServerOptions: o}, c)
	})
	got = strings.Join(strings.Fields(got), " ")
	if err != nil || !strings.Contains(got, "cost 30.00 CHF a month less than under their HPAs alone: 90.00 instead of 120.00") || !strings.Contains(got, "would cost 2.00 CHF a month more") {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestSavingsListWhatAnOffPeakMinimumWouldSave(t *testing.T) {
	got, err := ask(t, map[string]string{
		"GET /v1/savings": `{"prices": {"currency": "CHF"}, "items": [{"service": "shop", "mode": "Auto"}], "offPeak": [{"component": {"namespace": "prod", "service": "shop", "component": "web"}, "minReplicas": 17, "offPeakMinReplicas": 3, "days": 7,` +
			`"replicaHours": {"with": 2000, "without": 3000, "saved": 1000}, "costPerMonth": {"saved": 42.5}}]}`,
	}, func(o cli.ServerOptions, c cli.Console) error {
		return client.Savings(context.Background(), cli.SavingsOptions{ServerOptions: o}, c)
	})
	got = strings.Join(strings.Fields(got), " ")
	if err != nil || !strings.Contains(got, "CHF A MONTH prod/shop/web 17 3 1000 of 3000 42.50") || !strings.HasSuffix(got, "selfscale manage prod/shop/web --off-peak-min 3") {
		t.Errorf("%v\n%s", err, got)
	}
}

// A program reads the days as it reads every other list.
func TestBalanceIsAList(t *testing.T) {
	got, err := ask(t, map[string]string{"GET /v1/balance": `{"days": [{"day": "2026-03-08T00:00:00Z"}], "components": []}`}, func(o cli.ServerOptions, c cli.Console) error {
		o.Output = cli.JSONOutput
		return client.Balance(context.Background(), cli.BalanceOptions{ServerOptions: o}, c)
	})
	var answer map[string][]map[string]any
	if err == nil {
		err = json.Unmarshal([]byte(got), &answer)
	}
	if err != nil || len(answer["items"]) != 1 || answer["items"][0]["day"] != "2026-03-08T00:00:00Z" || len(answer["days"]) != 1 {
		t.Errorf("%v\n%s\nwant the day in items and, as in the REST interface, in days", err, got)
	}
}
