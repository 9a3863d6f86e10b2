package bind

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/schemas"
)

// verb is what a writer wants.
type verb int

const (
	decide   verb = iota // hold the floors of a new decision
	follow               // change the live floor
	tick                 // do what is due: expire, move, write again after a reset
	expire               // only expire
	untune               // give back the target and the window, and otherwise tick
	withdraw             // give back everything, but keep a truce
	release              // give back everything
	remove               // the same, and delete an autoscaler that self-scaling created
	forget               // remove a copy of a record, and change no value
)

// wish is what a writer wants of one autoscaler.
type wish struct {
	verb         verb
	installation string // of the writer; without one, it may change every record
	why          string // the reason for giving back

	decision *schemas.Decision
	workload string                     // that the decision is about; empty for an autoscaler of self-scaling
	whole    *unstructured.Unstructured // with a decision, the autoscaler that self-scaling creates
	live     schemas.LiveFloor
}

// outcome is what happens on the way from one record to the next.
type outcome struct {
	untouched bool // nothing is written
	foreign   bool // because the record is that of another installation
	deleted   bool

	why                                 string // everything is given back for this reason
	expired, moved, restored, contested bool
	untuned                             bool // the target and the window are restored on request
}

// next decides every write to an autoscaler. Once its result is written, the same wish changes nothing
// more. So a writer can stop after any request, and any other writer can go on.
func next(r record, w wish, now time.Time) (record, outcome) {
	expired := !now.Before(r.expires)
	switch {
	case w.verb != decide && len(r.stored) == 0 && !r.owned: // at most a lent claim is left
		return r, outcome{untouched: w.verb == expire}
	case w.installation != "" && r.installation != "" && w.installation != r.installation && (w.verb != decide || !expired):
		return r, outcome{untouched: true, foreign: true}
	case w.verb == forget:
		for i := range r.fields {
			r.fields[i].Own = r.fields[i].Live
		}
		r.contested = ""
		return r.givenBack(), outcome{}
	case w.verb == remove && r.owned:
		return r, outcome{deleted: true, why: w.why}
	case r.paused:
		r.contested = ""
		return r.givenBack(), outcome{why: cmp.Or(w.why, cluster.Paused)}
	case cmp.Or(w.workload, r.workload, r.scaleTarget) != r.scaleTarget:
		r.contested = ""
		return r.givenBack(), outcome{why: "the autoscaler scales another workload now"}
	case r.contested != "":
		if w.verb == release || w.verb == remove || expired || r.contested != r.setBy {
			r.contested = ""
		}
		if r = r.givenBack(); r.contested != "" || w.verb != decide {
			return r, outcome{}
		}
	}
	if r.fields[loan.Target].Lowered && !r.owned { // both were chosen for the user's earlier target
		r.target, r.window = 0, 0
	}
	switch w.verb {
	case decide:
		return r.decide(w, now)
	case follow:
		return r.follow(w.live, now)
	case untune:
		if !expired && (r.target > 0 || r.window > 0) {
			r.target, r.window = 0, 0
			held, out := r.hold(now)
			out.untuned = true
			return held, out
		}
	case withdraw, release, remove:
		return r.givenBack(), outcome{why: w.why}
	}
	switch {
	case expired && r.owned && !r.fields[loan.Floor].Borrowed():
		return r.givenBack(), outcome{}
	case expired:
		return r.givenBack(), outcome{why: "it has expired", expired: true}
	case w.verb == expire, r.owned && len(r.at(now).decided) == len(r.decided):
		return r, outcome{untouched: true}
	}
	return r.hold(now)
}

// givenBack returns the record with the user's own values.
func (r record) givenBack() record {
	r.floor = floor{decided: schemas.Moves{{}}, expires: r.expires}
	for i, f := range r.fields {
		r.fields[i] = field{State: f.State, value: f.Own}
	}
	return r
}

// hold gives each field the value that the record asks for at an instant, unless it is contested.
func (r record) hold(now time.Time) (record, outcome) {
	floors := len(r.decided)
	r.floor = r.at(now)
	out := outcome{moved: len(r.decided) < floors}
	ownTarget := int32(r.fields[loan.Target].Own)
	for name, asked := range [...]struct {
		value int32
		ok    bool
	}{
		loan.Floor:  {min(r.replicas(), int32(r.most)), r.raises(r.replicas())},
		loan.Target: {r.target, ownTarget > 0 && r.target > ownTarget},
		loan.Window: {r.window, r.hpa && r.window > 0},
	} {
		f := &r.fields[name]
		if f.resets.Contested() && !now.Before(f.resets.Until()) {
			f.resets = loan.Resets{}
		}
		if f.value = f.Own; !asked.ok || f.resets.Contested() {
			continue
		}
		if f.value = loan.Value(asked.value); !f.Reset || !f.borrowed() || r.owned {
			continue
		}
		if f.resets = f.resets.Add(now); f.resets.Contested() {
			f.value, out.contested = f.Own, true
		} else {
			out.restored = true
		}
	}
	if resets := r.fields[loan.Floor].resets; resets.Contested() {
		// The target and the window are safe only above floors.
		r.contested, r.expires = r.setBy, resets.Until()
		return r.givenBack(), outcome{contested: true}
	}
	return r, out
}

func (r record) decide(w wish, now time.Time) (_ record, out outcome) {
	d := w.decision
	r.component, r.installation = d.Component.String(), cmp.Or(w.installation, r.installation)
	r.workload = w.workload
	r.floor = floorOf(d, r.live, now)
	if w.whole != nil {
		f := &r.fields[loan.Floor]
		r.owned, f.Own, f.value = true, loan.Value(min(d.Policy.MinReplicas, d.MaxReplicas)), loan.Floor.Live(w.whole)
		target := loan.Target.Live(w.whole)
		r.fields[loan.Target] = field{State: loan.State{Live: target, Own: target}, value: target}
		if r.target > 0 { // it goes back to that of the policy
			r.fields[loan.Target].Own = min(target, loan.Value(math.Round(100*d.Policy.CPUUtilization)))
		}
	} else {
		r.floor = r.above(r.least())
		if r.fields[loan.Target].Own < assumedTarget(d) { // it was lowered while the run was under way
			r.target, r.window = 0, 0
		}
		r, out = r.hold(now)
	}
	return r, out
}

// follow sets the live floor, where a decision allows one. It leaves expiry and resets to a tick.
func (r record) follow(live schemas.LiveFloor, now time.Time) (record, outcome) {
	if r.live == nil || !now.Before(r.expires) || !r.owned && slices.ContainsFunc(r.fields[:], func(f field) bool { return f.Reset }) {
		return r, outcome{untouched: true}
	}
	if live.Replicas > 0 && !r.raises(live.Replicas) {
		live = schemas.LiveFloor{}
	}
	// A floor keeps the explanation with which it began.
	if live.Replicas == r.live.Replicas && (live.Replicas > 0 || cluster.SpellLiveFloor(live) == r.stored[cluster.AnnotationLiveFloor]) {
		return r, outcome{}
	}
	r.live = &live
	return r.hold(now)
}

// assumedTarget returns the target of the user's HPA from which a decision was made. If it was made from
// another one, the result is below all values.
func assumedTarget(d *schemas.Decision) loan.Value {
	if !strings.HasPrefix(d.Policy.CPUUtilizationFrom, "HorizontalPodAutoscaler/") {
		return loan.Unset
	}
	return loan.Value(math.Round(100 * d.Policy.CPUUtilization))
}
