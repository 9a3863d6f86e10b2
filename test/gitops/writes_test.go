//go:build gitops

package gitops

import (
	"errors"
	"flag"
	"strings"
	"testing"
	"time"
)

var workloads = flag.Int("workloads", 1000, "number of workloads in a large fleet")

// The built program inference changes every floor, with the chart's Roles.
func TestAThousandFloors(t *testing.T) {
	for _, tt := range []struct {
		namespace, admission string
		limit                time.Duration
	}{
		{"webhook", "a webhook that works", 30 * time.Second},
		{"firewalled", "a webhook that never answers", time.Minute},
	} {
		t.Run(tt.namespace, func(t *testing.T) {
			f := newFleet(t, tt.namespace, *workloads, 2)
			f.install(t, "engine=jobs", "deployments")
			if tt.namespace == "firewalled" {
				silentWebhook(t, f.namespace)
			}
			check(t, eventually(func() error { return is(probe(t, f.namespace) == nil, tt.namespace == "webhook") }))
			begun := time.Now()
			check(t, errors.Join(f.infer(), is(f.floors(), f.size)))
			writes := writesTo("horizontalpodautoscalers", f.requests(begun))
			took := writes[len(writes)-1].StageTimestamp.Sub(f.decided())
			t.Logf("FIGURE %d changed floors with %s: %.1f s from the decision to the last of %d writes", f.size, tt.admission, took.Seconds(), len(writes))
			if took > tt.limit {
				t.Errorf("want at most %s", tt.limit)
			}

			begun = time.Now()
			check(t, f.infer())
			requests := f.requests(begun)
			check(t, errors.Join(is(len(writesTo("horizontalpodautoscalers", requests)), f.size), is(len(writesTo("events", requests)), 0)))

			findings, _ := run("", *selfscale, "doctor", "--namespace="+f.namespace) // no pod runs, so it fails in any case
			_, floors, _ := strings.Cut(findings, "Floors")
			t.Logf("doctor says: %s", strings.Join(strings.Fields(floors), " "))
			want := map[string]string{"webhook": "as a dry run shows", "firewalled": "as when a firewall drops the packets"}[tt.namespace]
			check(t, is(strings.Contains(floors, want), true))
		})
	}
}
