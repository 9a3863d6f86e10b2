package bind

import (
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/internal/floor"
	"github.com/self-scaling/self-scaling/schemas"
)

// read returns the record of an autoscaler, and the annotations that it was read from. An expiry that cannot
// be read has passed.
func read(a *cluster.Autoscaler) (floor.Record, map[string]string) {
	marks := a.Object.GetAnnotations()
	maps.DeleteFunc(marks, func(name, _ string) bool { return !slices.Contains(loan.Marks, name) })
	r := floor.Record{
		Component: marks[cluster.AnnotationComponent], Workload: marks[loan.Workload], Pace: floor.ParsePace(marks[loan.Pace]),
		Installation: marks[cluster.AnnotationInstallation], Contested: marks[cluster.AnnotationContested], Event: floor.ParseEvent(marks[cluster.AnnotationEventFloor]),
		Autoscaler: floor.Autoscaler{
			Recorded: len(marks) > 0, HPA: a.Resource == cluster.HPAResource, Owned: a.Owned(), Paused: cluster.IsPaused(a.Object),
			MaxReplicas: int32(loan.Most(a.Object)), ScaleTarget: loan.ScaleTarget(a.Object), ScaleUp: a.ScaleUpLimit(),
		},
	}
	for _, f := range loan.Fields {
		s := f.Read(a.Object)
		if f == loan.Floor && r.HPA && s.Own < 0 && s.Live >= 0 {
			s.Own = 1 // as the API server fills it in
		}
		r.Fields[f] = floor.Field{State: s, Desired: s.Live, Resets: floor.ParseResets(marks[f.ResetsMark()])}
	}
	if r.Contested != "" || r.Fields[loan.Floor].Reset {
		r.SetBy = a.SetBy()
	}
	r.Plan = floor.Plan{Floors: a.Decided(), Live: a.LiveFloor(), OffPeak: loan.OffPeak(a.Object), Target: int32(r.Fields[loan.Target].Asked), Window: int32(r.Fields[loan.Window].Asked)}
	if len(r.Floors) == 0 {
		r.Floors = schemas.Moves{{MinReplicas: int32(r.Fields[loan.Floor].Asked)}}
	}
	r.Expires, _ = time.Parse(time.RFC3339, marks[cluster.AnnotationExpires])
	return r, marks
}

// marksOf returns the annotations of a record. A field that is being given back keeps its annotations,
// with the user's value as the written one. They go with the next request, when that value is in place.
func marksOf(r *floor.Record) map[string]string {
	out := map[string]string{}
	holds := r.Holds()
	if !holds && !r.Changes() && !r.Owned && r.Contested == "" {
		return out
	}
	out[cluster.AnnotationComponent], out[cluster.AnnotationInstallation], out[cluster.AnnotationContested] = r.Component, r.Installation, r.Contested
	out[loan.Workload], out[loan.Pace] = r.Workload, r.Pace.String()
	out[cluster.AnnotationEventFloor] = r.Event.String()
	out[cluster.AnnotationExpires] = r.Expires.UTC().Format(time.RFC3339)
	for _, name := range loan.Fields {
		f := r.Fields[name]
		if f.Overridden() || f.Changes() || name == loan.Floor && (holds || r.Owned) {
			name.Spell(out, f.Desired, f.Own, f.By)
		}
		if f.Resets.Count > 0 {
			out[name.ResetsMark()] = f.Resets.String()
		}
	}
	if r.Moves() || r.Rising() || r.Event.Replicas > 0 || holds && !r.Fields[loan.Floor].Overridden() {
		out[cluster.AnnotationDecided] = cluster.SpellDecided(r.Floors)
	}
	if text := r.OffPeak.String(); text != "" {
		out[cluster.AnnotationDecided] += ", " + text
	}
	if r.Live != nil {
		out[cluster.AnnotationLiveFloor] = cluster.SpellLiveFloor(*r.Live)
	}
	maps.DeleteFunc(out, func(_, value string) bool { return value == "" })
	return out
}
