//go:build gitops

package gitops

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/bind"
	"github.com/self-scaling/self-scaling/test/internal/orders"
)

var remedy = regexp.MustCompile(`if you mean to keep it, set the annotation ([^=]+=[0-9]+)`)

// warned runs a program, and returns the annotations that the warnings advise.
func warned(t *testing.T, input, program string, args ...string) []string {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v: %s", program, args, err, out)
	}
	var advised []string
	for _, match := range remedy.FindAllStringSubmatch(string(out), -1) {
		advised = append(advised, match[1])
	}
	slices.Sort(advised)
	return advised
}

// The manifest had 2 replicas, 60 % and 300 s. self-scaling has set 12, 80 % and 60 s, and the user commits these.
func TestAUserCommitsOurValues(t *testing.T) {
	all := []string{cluster.AnnotationUserMinReplicas + "=12", cluster.AnnotationUserWindow + "=60", cluster.AnnotationUserTarget + "=80"}
	for _, tt := range []struct {
		name  string
		args  []string
		warns bool
	}{
		{"a client-side apply", []string{"apply"}, false},
		{"a server-side apply", []string{"apply", "--server-side"}, true},
		{"a replacement", []string{"replace"}, true},
	} {
		for _, way := range ways[:2] {
			for _, keda := range []bool{false, true} {
				m := orders.Manifest{Namespace: way, Name: "committed", KEDA: keda, Min: 2, Max: 40, Target: 60, Window: 300}
				t.Run(tt.name+"/"+way+"/"+m.Resource().Resource, func(t *testing.T) {
					defer remove(m)
					send := func() []string { return warned(t, text(m), "kubectl", append(tt.args, "--filename=-")...) }
					check(t, errors.Join(apply(m, "kubectl"), decide(m, 12, true)))
					check(t, is(len(send()), 0)) // the earlier manifest

					m.Min, m.Target, m.Window = 12, 80, 60
					var want []string
					if tt.warns {
						want = all[:map[bool]int{false: 3, true: 1}[keda]]
					}
					advised := send()
					check(t, is(fmt.Sprint(advised), fmt.Sprint(want)))
					annotate := []string{"annotate", "--overwrite", "--namespace=" + way, m.Resource().Resource, m.Name}
					check(t, is(len(warned(t, "", "kubectl", append(annotate, "team=shop")...)), 0))
					if tt.warns {
						check(t, do("", "kubectl", append(annotate, advised...)...))
					}
					check(t, released(m))
					check(t, is(strings.Contains(fmt.Sprint(live(m).Object.GetManagedFields()), cluster.FieldManager), false))
				})
			}
		}
	}
}

func TestHelmWarnsOfACommittedFloor(t *testing.T) {
	for _, way := range ways[:2] {
		for _, program := range []string{"helm", "helm4"} {
			m := orders.Manifest{Namespace: way, Name: "committed-" + program, Min: 2, Max: 40, Target: 60}
			defer remove(m)
			check(t, errors.Join(helm(program, way, m.Name, text(m)), decide(m, 12, false)))
			m.Min, m.Max = 12, 50 // Helm 3 sends no request unless something differs
			file("chart/templates/all.yaml", text(m))
			advised := warned(t, "", program, "upgrade", "--namespace="+way, m.Name, folder+"/chart")
			check(t, is(fmt.Sprint(way, program, slices.Compact(advised)), fmt.Sprint(way, program, []string{cluster.AnnotationUserMinReplicas + "=12"})))
		}
	}
}

func TestACopyOfTheLiveObjectIsNoCommit(t *testing.T) {
	for _, way := range ways[:2] {
		m := orders.Manifest{Namespace: way, Name: "copied", Min: 2, Max: 40, Target: 60, Window: 300}
		defer remove(m)
		check(t, errors.Join(do(text(m), "kubectl", "apply", "--filename=-"), decide(m, 12, true)))
		check(t, do(string(must(live(m).Object.MarshalJSON())), "kubectl", "apply", "--filename=-"))
		check(t, errors.Join(bind.Release(t.Context(), client, live(m)), is(values(m), "2 60 300")))
	}
}

// A policy has no clock, and the API server notes no time for an update that only removes a field. So the
// policy keeps an expired floor through that one kind of update, until the controller or another update ends it.
func TestARemovedMinimumAfterTheExpiry(t *testing.T) {
	for way, held := range map[string]string{"policy": "12 0 0", "webhook": "0 0 0"} {
		m := orders.Manifest{Namespace: way, Name: "removed", KEDA: true, Min: 2, Max: 40}
		defer remove(m)
		d := m.Decision(12, time.Now())
		d.Expires = d.Time.Add(3 * time.Second)
		check(t, errors.Join(apply(m, "tool"), orders.Decide(t.Context(), client, live(m), d)))
		time.Sleep(time.Until(d.Expires))
		check(t, errors.Join(patched(`{"spec":{"minReplicas":null}}`)(m), is(values(m), held)))
		m.Min = 0
		check(t, errors.Join(reconcile(way), is(values(m), "0 0 0"), released(m)))
	}
}
