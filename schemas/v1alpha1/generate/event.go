package main

import (
	"encoding/json"
	"reflect"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

const eventFile = "scalingevents.yaml"

type object = map[string]any

// generateEvents returns the definition of ScalingEvents, from the types of their spec and their status.
func generateEvents() ([]byte, error) {
	spec := schemaOf(reflect.TypeFor[schemas.EventSpec]())
	spec["description"] = "Which workloads get more pods, when, and how many."
	spec["x-kubernetes-validations"] = []object{
		{"rule": "[has(self.times), has(self.timesCurrent), has(self.replicas), has(self.keep) && self.keep].filter(x, x).size() == 1", "message": "an event needs exactly one of times, timesCurrent, replicas and keep"},
		{"rule": "!has(self.start) || has(self.timeZone) || self.start.matches('(Z|[-+][0-9]{2}:[0-9]{2})$')", "message": "start does not say its time zone; add timeZone, such as Europe/Madrid or UTC"},
		{"rule": "duration(self.duration) >= duration('1s') && duration(self.duration) <= duration('168h')", "message": "duration must be from 1s to 168h"},
	}
	status := schemaOf(reflect.TypeFor[schemas.EventStatus]())
	status["description"] = "The check of the event, its progress and its result."
	column := func(name, kind, path, description string, priority int) object {
		return object{"name": name, "type": kind, "jsonPath": path, "description": description, "priority": priority}
	}
	data, err := yaml.Marshal(object{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
		"metadata": object{"name": v1alpha1.EventResource + "." + v1alpha1.Group},
		"spec": object{
			"group": v1alpha1.Group, "scope": "Namespaced",
			"names": object{
				"kind": v1alpha1.EventKind, "listKind": v1alpha1.EventKind + "List", "plural": v1alpha1.EventResource, "singular": "scalingevent",
				"shortNames": []string{"sce"}, "categories": []string{"autoscaling"},
			},
			"versions": []object{{
				"name": v1alpha1.Version, "served": true, "storage": true, "subresources": object{"status": object{}},
				"additionalPrinterColumns": []object{
					column("Phase", "string", ".status.phase", "How far the event is.", 0),
					column("Start", "string", ".status.start", "When the pods must be Ready.", 0),
					column("Duration", "string", ".spec.duration", "How long they stay.", 0),
					column("Workloads", "integer", ".status.total.workloads", "The selected workloads.", 0),
					column("Blocked", "integer", ".status.total.blocked", "Those that will not get all their pods.", 0),
					column("Ready", "string", ".status.pods", "The Ready and the planned pods.", 0),
					column("Amount", "string", ".status.amount", "What the event asks for.", 1),
					column("Message", "string", ".status.message", "The state in a sentence.", 1),
				},
				"schema": object{"openAPIV3Schema": object{
					"description": "More pods for many workloads during a known event, such as a sale, or during an incident.", "type": "object", "required": []string{"spec"},
					"properties": object{"apiVersion": object{"type": "string"}, "kind": object{"type": "string"}, "metadata": object{"type": "object"}, "spec": spec, "status": status},
				}},
			}},
		},
	})
	return append([]byte("# Generated from schemas.EventSpec and schemas.EventStatus. make generate writes it again.\n"), data...), err
}

// schemaOf returns the schema of a type. A field is required unless JSON may omit it.
func schemaOf(t reflect.Type) object {
	switch t {
	case reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case reflect.TypeFor[schemas.Duration]():
		return object{"type": "string", "pattern": `^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`, "maxLength": 32}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return schemaOf(t.Elem())
	case reflect.Slice:
		return object{"type": "array", "items": schemaOf(t.Elem())}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": schemaOf(t.Elem())}
	case reflect.Int32, reflect.Int64:
		return object{"type": "integer", "format": t.Kind().String()}
	case reflect.Float64:
		return object{"type": "number"}
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.String:
		return object{"type": "string"}
	}
	properties, required := object{}, []string(nil)
	for _, f := range reflect.VisibleFields(t) {
		if f.Anonymous {
			continue
		}
		name, optional, _ := strings.Cut(f.Tag.Get("json"), ",")
		p := schemaOf(f.Type)
		p["description"], properties[name] = f.Tag.Get("doc"), p
		for _, tag := range []string{"minimum", "maximum", "maxLength", "maxItems"} {
			if v, ok := f.Tag.Lookup(tag); ok {
				p[tag] = json.Number(v)
			}
		}
		if v, ok := f.Tag.Lookup("pattern"); ok {
			p["pattern"] = v
		}
		if v, ok := f.Tag.Lookup("enum"); ok {
			p["enum"] = strings.Split(v, ",")
		}
		if optional == "" {
			required = append(required, name)
		}
	}
	out := object{"type": "object", "properties": properties}
	if required != nil {
		out["required"] = required
	}
	return out
}
