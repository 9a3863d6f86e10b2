package clusterinference_test

import (
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/internal/defaults"
)

func (in *installation) setDefaults(entries string) {
	in.t.Helper()
	list, err := defaults.Parse(entries)
	if err != nil {
		in.t.Fatal(err)
	}
	in.scope.Defaults = list
}

func TestFloorsComeAndGoWithAnEntryOfTheDefaults(t *testing.T) {
	in := install(t, "components: [{name: api, mode: Shadow}]")
	in.measure(steady{})
	in.setDefaults("[{namespaces: [default], mode: Auto}]")
	if err := in.decide(now); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(2, 18)

	in.setDefaults("")
	if err := in.decide(now.Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	in.wantFloors(2, 2)
}
