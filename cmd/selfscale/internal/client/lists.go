package client

import (
	"slices"

	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/schemas"
)

// patchLists adds the lists that a command changes to a patch. A merge patch replaces a list as a whole.
func patchLists(patch map[string]any, announced schemas.Announcements, ignored schemas.IgnoredPeriods, o *cli.ManageOptions) error {
	if o.Announce != nil || o.Withdraw != "" {
		list, ok := edited(announced, func(a *schemas.Announced) string { return a.Name }, o.Announce, o.Withdraw)
		if !ok {
			return schemas.Errorf(schemas.CodeInvalidConfig, "--withdraw must name an announced floor, but there is no %q", o.Withdraw)
		}
		patch["announced"] = list
	}
	if o.Ignore != nil || o.Unignore != "" {
		list, ok := edited(ignored, func(p *schemas.IgnoredPeriod) string { return p.Name }, o.Ignore, o.Unignore)
		if !ok {
			return schemas.Errorf(schemas.CodeInvalidConfig, "--unignore must name an ignored period, but there is no %q", o.Unignore)
		}
		patch["ignored"] = list
	}
	return nil
}

// edited returns a list with an item added or replaced, and without the item of a name. Either may be
// missing. It reports false if no item has that name.
func edited[T any](list []T, nameOf func(*T) string, add *T, remove string) ([]T, bool) {
	after := slices.DeleteFunc(append([]T{}, list...), func(item T) bool { return nameOf(&item) == remove })
	if remove != "" && len(after) == len(list) {
		return nil, false
	}
	if add != nil {
		after = append(slices.DeleteFunc(after, func(item T) bool { return nameOf(&item) == nameOf(add) }), *add)
	}
	return after, true
}
