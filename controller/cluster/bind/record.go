package bind

import (
	"maps"
	"slices"
	"time"

	"github.com/self-scaling/self-scaling/controller/cluster"
	"github.com/self-scaling/self-scaling/controller/cluster/internal/loan"
	"github.com/self-scaling/self-scaling/schemas"
)

// record is what self-scaling has borrowed from an autoscaler, and for how long.
type record struct {
	floor
	component, workload, installation string
	fields                            [len(loan.Fields)]field
	// contested is the number and the name of a tool that resets the floor again and again. Nothing is
	// borrowed until setBy differs from it, or the record expires.
	contested string

	// Facts about the autoscaler.
	stored      map[string]string // the annotations that the record was read from
	setBy       string
	most        loan.Value
	hpa, owned  bool
	paused      bool
	scaleTarget string // the workload that it scales now
}

// field is a field that can be borrowed.
type field struct {
	loan.State
	value  loan.Value // that it is to have
	resets loan.Resets
}

func (f field) borrowed() bool { return !f.value.Is(f.Own) }
func (f field) changes() bool  { return !f.value.Is(f.Live) }

// read returns the record of an autoscaler. An expiry that cannot be read has passed.
func read(a *cluster.Autoscaler) record {
	marks := a.Object.GetAnnotations()
	maps.DeleteFunc(marks, func(name, _ string) bool { return !slices.Contains(loan.Marks, name) })
	r := record{
		component: marks[cluster.AnnotationComponent], installation: marks[cluster.AnnotationInstallation], contested: marks[cluster.AnnotationContested],
		stored: marks, most: loan.Most(a.Object), hpa: a.Resource == cluster.HPAResource, owned: a.Owned(),
		workload: marks[loan.Workload], scaleTarget: loan.ScaleTarget(a.Object), paused: cluster.IsPaused(a.Object),
	}
	for _, f := range loan.Fields {
		s := f.Read(a.Object)
		if f == loan.Floor && r.hpa && s.Own < 0 && s.Live >= 0 {
			s.Own = 1 // as the API server fills it in
		}
		r.fields[f] = field{s, s.Live, loan.ParseResets(marks[f.ResetsMark()])}
	}
	if r.contested != "" || r.fields[loan.Floor].Reset {
		r.setBy = a.SetBy()
	}
	r.floor = floor{decided: a.Decided(), live: a.LiveFloor(), target: int32(r.fields[loan.Target].Asked), window: int32(r.fields[loan.Window].Asked)}
	if len(r.decided) == 0 {
		r.decided = schemas.Moves{{MinReplicas: int32(r.fields[loan.Floor].Asked)}}
	}
	r.expires, _ = time.Parse(time.RFC3339, marks[cluster.AnnotationExpires])
	return r
}

// holds reports whether something is borrowed, may be before the next decision, or is in a truce.
func (r *record) holds() bool {
	return r.moves() || slices.ContainsFunc(r.fields[:], func(f field) bool { return f.borrowed() || f.resets.Contested() })
}

func (r *record) changes() bool { return slices.ContainsFunc(r.fields[:], field.changes) }

// marks returns the annotations of the record. A field that is being given back keeps its annotations,
// with the user's value as the written one. They go with the next request, when that value is in place.
func (r *record) marks() map[string]string {
	out := map[string]string{}
	holds := r.holds()
	if !holds && !r.changes() && !r.owned && r.contested == "" {
		return out
	}
	out[cluster.AnnotationComponent], out[cluster.AnnotationInstallation], out[cluster.AnnotationContested] = r.component, r.installation, r.contested
	out[loan.Workload] = r.workload
	out[cluster.AnnotationExpires] = r.expires.UTC().Format(time.RFC3339)
	for _, name := range loan.Fields {
		f := r.fields[name]
		if f.borrowed() || f.changes() || name == loan.Floor && (holds || r.owned) {
			name.Spell(out, f.value, f.Own, f.By)
		}
		if f.resets.Count > 0 {
			out[name.ResetsMark()] = f.resets.String()
		}
	}
	if r.moves() || holds && !r.fields[loan.Floor].borrowed() {
		out[cluster.AnnotationDecided] = cluster.SpellDecided(r.decided)
	}
	if r.live != nil {
		out[cluster.AnnotationLiveFloor] = cluster.SpellLiveFloor(*r.live)
	}
	maps.DeleteFunc(out, func(_, value string) bool { return value == "" })
	return out
}

// least returns the user's own minimum.
func (r *record) least() int32 { return int32(max(r.fields[loan.Floor].Own, 0)) }

// raises reports whether a floor is above the user's own minimum, within their maximum.
func (r *record) raises(replicas int32) bool { return min(replicas, int32(r.most)) > r.least() }
