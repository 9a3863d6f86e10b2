package view

import (
	"slices"

	"github.com/self-scaling/self-scaling/api/wire"
)

// Scope holds the namespaces that a caller may see. A nil Scope has all of them, and also the
// components without a namespace.
type Scope struct {
	// Namespaces are in ascending order.
	Namespaces []string
}

// Has reports whether a namespace is in the scope.
func (s *Scope) Has(namespace string) bool {
	if s == nil {
		return true
	}
	_, found := slices.BinarySearch(s.Namespaces, namespace)
	return found
}

// AccuracyIn is [View.Accuracy] for the components of a scope. A scope of some namespaces has only
// the newest point, because of earlier days only the totals over all namespaces are kept.
func (v *View) AccuracyIn(scope *Scope) (Basis, []wire.AccuracyPoint, []wire.ComponentAccuracy) {
	if scope == nil {
		return v.Accuracy()
	}
	c := v.current.Load()
	basis := Backtest
	var newest wire.AccuracyPoint
	var all []wire.ComponentAccuracy
	switch {
	case c.realised.known():
		basis, newest, all = Realised, c.realised.points[len(c.realised.points)-1], c.realised.components
	case c.models != nil:
		newest.Time, all = c.models.until, c.models.accuracy
	}
	components := slices.DeleteFunc(slices.Clone(all), func(a wire.ComponentAccuracy) bool { return !scope.Has(a.Component.Namespace) })
	points := []wire.AccuracyPoint{}
	if p, ok := point(newest.Time, components); ok {
		points = append(points, p)
	}
	return basis, points, components
}
