package installation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/self-scaling/self-scaling/controller/installation"
)

func TestHowLongResultsAreKept(t *testing.T) {
	for retention, want := range map[string]string{
		`{}`:                              "{48h0m0s 336h0m0s 8784h0m0s false}",
		`{enabled: false}`:                "{0s 0s 0s false}",
		`{decisions: 0s, oldStore: true}`: "{48h0m0s 0s 8784h0m0s true}",
		`{forecasts: 24h}`:                "retention: forecasts must be kept for at least 48h0m0s, or 0s for good, but are kept for 24h0m0s",
		`{forecasts: 800h}`:               "{800h0m0s 800h0m0s 8784h0m0s false}",
		`{forecasts: 0s}`:                 "{0s 0s 8784h0m0s false}",
		`{balances: -1h}`:                 "balances must be kept for at least 192h0m0s",
	} {
		i, err := installation.Parse([]byte("{name: a, engine: argo, retention: " + retention + "}"))
		got := fmt.Sprint(err)
		if err == nil {
			o, _, _, _ := i.Sweep()
			got = fmt.Sprint(o.Expiry)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s gives %s, want %s", retention, got, want)
		}
	}
}
