package pageflags_test

import (
	"testing"

	"github.com/self-scaling/self-scaling/cmd/internal/pageflags"
)

func TestACurrencyCannotControlATerminal(t *testing.T) {
	for currency, valid := range map[string]bool{"": true, "€": true, "US dollars": true, "EUR\n": false, "\x1b[31m": false} {
		var f pageflags.Flags
		f.Prices.Currency = currency
		if err := f.Validate(false); (err == nil) != valid {
			t.Errorf("%q: the error is %v", currency, err)
		}
	}
}
