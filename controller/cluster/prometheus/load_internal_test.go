package prometheus

import (
	"strings"
	"testing"
)

func TestAnEmptyAnswerNamesARangeThatMayBeTooShort(t *testing.T) {
	for query, short := range map[string]bool{"sum(rate(mails_total[90s]))": true, "sum(rate(mails_total[10m]))": true, "sum(rate(mails_total[20m]))": false, "sum(mails)": false} {
		if said := missing(query, nil); strings.Contains(said, "scrape") != short || strings.Contains(said, "vector(0)") == short {
			t.Errorf("%s: %s", query, said)
		}
	}
}
