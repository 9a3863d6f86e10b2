//go:build gitops

package gitops

import (
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

var selfscale = flag.String("selfscale", "", "the `program` selfscale")

// The server has no usage, so it decides nothing and keeps the floors of the test.
func TestAPauseOfAThousand(t *testing.T) {
	if *selfscale == "" {
		t.Skip("by hand, with -selfscale")
	}
	const namespace, n = "policy", 1000
	of := func(i int) orders.Manifest {
		return orders.Manifest{Namespace: namespace, Name: fmt.Sprint("s", i), Min: 2, Max: 40, Target: 60}
	}
	var all strings.Builder
	for i := range n {
		m := of(i)
		defer remove(m)
		check(t, errors.Join(apply(m, "tool"), decide(m, 12, true)))
		fmt.Fprintf(&all, "%sapiVersion: self-scaling.github.io/v1alpha1\nkind: ScalingPolicy\nmetadata: {name: %s}\nspec: {service: %[2]s, mode: Auto}\n---\n", deployment(m.Name), m.Name)
	}
	check(t, do(all.String(), "kubectl", "create", "--validate=false", "--namespace="+namespace, "--filename=-"))
	address := "127.0.0.1:" + freePort()
	ask := func(args ...string) error { return do("", *selfscale, append(args, "--server=http://"+address)...) }
	serve := func() func() {
		return daemon(*selfscale, "serve", "--data="+folder+"/store", "--listen="+address, "--namespace="+namespace, "--watch-namespaces="+namespace)
	}
	left := func(want int) error {
		return eventually(func() error {
			return is(len(must(bind.ListBorrowed(t.Context(), client, namespace))), want)
		})
	}
	stop := serve()
	defer stop()
	check(t, errors.Join(eventually(func() error { return ask("pause", "s0") }), left(n-1), ask("resume", "s0"), decide(of(0), 12, true), left(n)))
	began := time.Now()
	check(t, errors.Join(ask("pause", "--all"), eventually(func() error { return is(values(of(n-1)), "2 60 0") }), left(0)))
	t.Logf("FIGURE %d components were given back within %.0f s", n, time.Since(began).Seconds())
	stop()

	check(t, decide(of(1), 12, true))
	stop = serve()
	defer stop()
	check(t, left(0)) // the pause survives a restart
	stop()

	check(t, errors.Join(decide(of(1), 12, true), do("", *selfscale, "release", "--all", "--dry-run"), is(values(of(1)), "12 80 60")))
	check(t, errors.Join(do("", *selfscale, "release", "--all"), is(values(of(1)), "2 60 0")))
}
