package defaults

import (
	"encoding/json"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/self-scaling/self-scaling/schemas"
)

// Err returns the mistake of an entry, or nil. Such an entry has the mode Shadow, so that no later entry switches
// its workloads to Auto. Those that already have Auto must keep it, or they would lose their floors.
func (e *Entry) Err() error { return e.err }

// salvage returns what is certain about an invalid entry. It selects every workload that the entry may have meant.
// It has the valid settings only if those are exactly the workloads.
func salvage(source string, raw json.RawMessage, mistake error) *Entry {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(raw, &fields) // what is no map has no fields
	selection, all := map[string]json.RawMessage{}, map[string]json.RawMessage{}
	certain := true
	for name, value := range fields {
		switch {
		case name == "mode" || name == "promoteAfter":
		case name == "name" || name == "namespaces" || name == "selector":
			if isValid(name, value) {
				selection[name] = value
				all[name] = value
			} else if name != "name" {
				certain = false
			}
		case !isValid(name, nil): // it may be a misspelled selector
			certain = false
		case isValid(name, value):
			all[name] = value
		default:
			all[name] = validItems(name, value)
		}
	}
	e, err := entryOf(source, all)
	if err != nil || !certain {
		e, _ = entryOf(source, selection) // each of its fields is valid
	}
	shadow := schemas.Shadow
	e.Mode = &shadow
	e.err = schemas.WithCode(schemas.CodeInvalidConfig, mistake)
	return e
}

func entryOf(source string, fields map[string]json.RawMessage) (*Entry, error) {
	data, _ := json.Marshal(fields) // they were JSON before
	e := &Entry{source: source}
	return e, e.read(string(data))
}

// isValid reports whether an entry may have a field. Without a value, only its name counts.
func isValid(name string, value json.RawMessage) bool {
	_, err := entryOf("", map[string]json.RawMessage{name: value})
	return err == nil
}

// validItems returns a list, such as the scheduled floors, without its invalid items. For another value, it returns nil.
func validItems(name string, value json.RawMessage) json.RawMessage {
	var items []json.RawMessage
	if json.Unmarshal(value, &items) != nil {
		return nil
	}
	items = slices.DeleteFunc(items, func(item json.RawMessage) bool { return !isValid(name, fmt.Appendf(nil, "[%s]", item)) })
	data, _ := json.Marshal(items) // they were JSON before
	if !isValid(name, data) {
		return nil
	}
	return data
}

// Workload is what an entry selects by. Its labels are nil if they are unknown.
type Workload struct {
	Namespace string
	Labels    map[string]string
}

// Warnings describes the entries that are invalid, that select none of the workloads, or that name a namespace without
// any. Nothing is known about the unread namespaces.
func (l List) Warnings(workloads []Workload, unread map[string]error) []string {
	inhabited := map[string]bool{}
	for _, w := range workloads {
		inhabited[w.Namespace] = true
	}
	var out []string
	for _, e := range l {
		empty := slices.DeleteFunc(slices.Clone(e.Namespaces), func(name string) bool { return inhabited[name] || unread[name] != nil })
		switch {
		case e.err != nil:
			out = append(out, fmt.Sprintf("%s is invalid, so it changes no workload's mode until you correct it: %s", e.source, e.err))
		case len(empty) > 0:
			out = append(out, fmt.Sprintf("%s selects no workload in the namespace %s; check its spelling, and that it is watched", e.source, empty[0]))
		case !slices.ContainsFunc(workloads, e.maySelect) && !e.reachesAny(unread):
			out = append(out, e.source+" selects no workload; a selector must match the labels of a workload or its autoscaler, not those of a Namespace")
		}
	}
	return out
}

func (e *Entry) maySelect(w Workload) bool {
	return e.reaches(w.Namespace) && (w.Labels == nil || e.selector.Matches(labels.Set(w.Labels)))
}

func (e *Entry) reachesAny(namespaces map[string]error) bool {
	for name := range namespaces {
		if e.reaches(name) {
			return true
		}
	}
	return false
}
