package cluster

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	kjson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/self-scaling/self-scaling/schemas"
)

// This file reads autoscalers that no API server has converted, completed and checked.

// MaxManifests is the size of the largest file of manifests, in bytes.
const MaxManifests = 64 << 20

// ReadManifests reads the autoscalers in YAML or JSON, such as the output of "kubectl get hpa -A -o
// yaml". It ignores other objects. Skipped has an error for each object that is left out.
func ReadManifests(r io.Reader) (all *Autoscalers, skipped []error, err error) {
	all = NewAutoscalers()
	skipped, err = ReadObjects(r, all.Admit)
	if err != nil {
		return nil, nil, err
	}
	return all, skipped, nil
}

// ReadObjects calls admit for each object in YAML or JSON, also for those in lists. Skipped has the
// errors of admit, and one for each document that is no object.
func ReadObjects(r io.Reader, admit func(*unstructured.Unstructured) error) (skipped []error, err error) {
	data, err := io.ReadAll(io.LimitReader(r, MaxManifests+1))
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInvalidConfig, err)
	}
	if len(data) > MaxManifests {
		return nil, schemas.Errorf(schemas.CodeInvalidData, "must have at most %d MiB, but has more", MaxManifests>>20)
	}
	documents := yaml.NewYAMLReader(bufio.NewReader(transform.NewReader(bytes.NewReader(data), unicode.BOMOverride(transform.Nop))))
	const mostSkipped = 1000
	for n := 1; len(skipped) < mostSkipped; n++ {
		text, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return skipped, nil
		}
		for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096); err == nil; {
			var raw json.RawMessage
			var object map[string]any
			if err = decoder.Decode(&raw); err == nil && len(raw) > 0 {
				err = kjson.Unmarshal(raw, &object)
				skipped = append(skipped, admitAll(object, admit)...)
			}
		}
		if !errors.Is(err, io.EOF) {
			skipped = append(skipped, fmt.Errorf("must have Kubernetes objects in YAML or JSON: document %d: %s", n, Printable(err.Error())))
		}
	}
	return nil, schemas.Errorf(schemas.CodeInvalidData, "must have fewer than %d broken objects, but has more: %w", mostSkipped, skipped[0])
}

// admitAll adds an object, or those of a list.
func admitAll(object map[string]any, admit func(*unstructured.Unstructured) error) (skipped []error) {
	o := &unstructured.Unstructured{Object: object}
	items, _ := object["items"].([]any)
	for _, item := range items {
		if m, ok := item.(map[string]any); ok {
			if m["kind"] == nil { // as the API server lists them
				m["kind"], m["apiVersion"] = strings.TrimSuffix(o.GetKind(), "List"), o.GetAPIVersion()
			}
			skipped = append(skipped, admitAll(m, admit)...)
		}
	}
	if err := admit(o); err != nil {
		skipped = append(skipped, err)
	}
	return skipped
}

// Admit adds a HorizontalPodAutoscaler of any version, a ScaledObject or a VerticalPodAutoscaler, as
// an API server would have it. It changes the object to that end, and ignores other kinds.
func (s *Autoscalers) Admit(o *unstructured.Unstructured) (err error) {
	a := &Autoscaler{Resource: HPAResource, Object: o}
	switch o.GetKind() {
	case "HorizontalPodAutoscaler":
		err = convertHPA(o)
	case "ScaledObject":
		a.Resource = ScaledObjectResource
	case "VerticalPodAutoscaler":
		s.Add(VPAResource, o)
		return nil
	default:
		return nil
	}
	if err = cmp.Or(err, a.admissible()); err != nil {
		return schemas.Errorf(schemas.CodeInvalidData, "%s %.253q: %w", o.GetKind(), strings.TrimPrefix(o.GetNamespace()+"/"+o.GetName(), "/"), err)
	}
	// The later one of two manifests of an object counts, as for kubectl apply.
	key := a.Target().key()
	s.byTarget[key] = slices.DeleteFunc(s.byTarget[key], func(x *Autoscaler) bool { return x.String() == a.String() })
	s.Add(a.Resource, o)
	return nil
}

// admissible checks the bounds, and the names that become parts of commands and of paths.
func (a *Autoscaler) admissible() error {
	o := a.Object
	names := []string{o.GetName(), a.Target().Name, cmp.Or(o.GetNamespace(), "default"), cmp.Or(o.GetLabels()[labelScaledObject], "none")}
	for _, owner := range o.GetOwnerReferences() {
		names = append(names, owner.Kind, owner.Name)
	}
	for _, name := range names {
		if len(validation.IsDNS1123Subdomain(strings.ReplaceAll(strings.ToLower(name), "_", "-"))) > 0 {
			return fmt.Errorf("a name must be letters, digits, '-' and '.', but is %.253q", name)
		}
	}
	for _, field := range []string{"maxReplicas", "minReplicaCount", "maxReplicaCount", "idleReplicaCount"} {
		value, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", field)
		if _, ok := number(o, "spec", field); !ok && (value != nil || field == "maxReplicas" && a.Resource == HPAResource) {
			return fmt.Errorf("%s must be a number without quotes, up to %d, but is %.40q", field, schemas.MaxReplicas, fmt.Sprint(value))
		}
	}
	if b := a.Bounds(); b.Max < max(1, b.Min) {
		return fmt.Errorf("the most replicas must be at least %d, but are %d", max(1, b.Min), b.Max)
	}
	return nil
}

// NameOf returns the component of a workload whose pods have some labels, as an installation with the
// default presets names it if no other workload has the same labels.
func NameOf(workload Ref, labels map[string]string) schemas.ComponentID {
	if id, ok := match(Presets(), workload.Namespace, labels); ok {
		return id
	}
	return schemas.ComponentID{Namespace: workload.Namespace, Service: short(cmp.Or(service(Presets(), labels), workload.Name)), Component: short(workload.Name)}
}

// convertHPA makes a HorizontalPodAutoscaler one of autoscaling/v2, with the default metric.
func convertHPA(o *unstructured.Unstructured) error {
	spec, ok := o.Object["spec"].(map[string]any)
	if !ok {
		return errors.New("spec must be there, but is not")
	}
	metrics, _ := spec["metrics"].([]any)
	// Older versions keep in annotations what they have no fields for.
	var more []any
	var behavior *autoscalingv2.HorizontalPodAutoscalerBehavior
	for name, to := range map[string]any{"metrics": &more, "behavior": &behavior} {
		if text := o.GetAnnotations()["autoscaling.alpha.kubernetes.io/"+name]; text != "" && spec[name] == nil {
			if err := json.Unmarshal([]byte(text), to); err != nil {
				return fmt.Errorf("the annotation with its %s must be JSON: %w", name, err)
			}
		}
	}
	metrics = append(metrics, more...)
	percent := spec["targetCPUUtilizationPercentage"]
	if percent == nil && len(metrics) == 0 {
		percent = 80
	}
	if percent != nil {
		metrics = append(metrics, map[string]any{"type": "Resource", "resource": map[string]any{"name": "cpu", "targetAverageUtilization": percent}})
	}
	for _, m := range metrics {
		fields, _ := m.(map[string]any)
		for _, source := range fields {
			if source, ok := source.(map[string]any); ok {
				convertMetric(source)
			}
		}
	}
	if spec["metrics"] = metrics; behavior != nil {
		spec["behavior"] = behavior
	}
	// The types check each field, and write all quantities as strings.
	var typed autoscalingv2.HorizontalPodAutoscalerSpec
	data, err := json.Marshal(spec)
	if err == nil {
		err = json.Unmarshal(data, &typed)
	}
	if err != nil {
		return err
	}
	o.SetAPIVersion(autoscalingv2.SchemeGroupVersion.String())
	o.Object["spec"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(&typed)
	return err
}

// convertMetric adds the fields of autoscaling/v2 to a metric of v1 or v2beta1.
func convertMetric(source map[string]any) {
	if name, ok := source["metricName"]; ok {
		source["metric"] = map[string]any{"name": name}
	}
	for _, x := range [][3]string{{"targetValue", "Value", "value"}, {"targetAverageValue", "AverageValue", "averageValue"}, {"targetAverageUtilization", "Utilization", "averageUtilization"}} {
		if v, ok := source[x[0]]; ok {
			source["target"] = map[string]any{"type": x[1], x[2]: v}
		}
	}
	// The autoscaler goes by the field that is set, whatever the type says.
	if target, ok := source["target"].(map[string]any); ok && target["averageValue"] != nil {
		target["type"] = "AverageValue"
	} else if ok && target["averageUtilization"] != nil {
		target["type"] = "Utilization"
	}
}
