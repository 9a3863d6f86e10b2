package clusterinference

import (
	"testing"
	"time"
)

// SetPatience changes the time for which a run writes before it publishes, until the test ends.
func SetPatience(t *testing.T, d time.Duration) {
	before := patience
	patience = d
	t.Cleanup(func() { patience = before })
}
