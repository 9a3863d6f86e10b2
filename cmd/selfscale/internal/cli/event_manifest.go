package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	openapierrors "k8s.io/kube-openapi/pkg/validation/errors"
	"k8s.io/kube-openapi/pkg/validation/spec"
	"k8s.io/kube-openapi/pkg/validation/strfmt"
	"k8s.io/kube-openapi/pkg/validation/validate"
	kjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/schemas/v1alpha1"
)

// eventManifest is a ScalingEvent in a file.
type eventManifest struct {
	metav1.TypeMeta
	Metadata metav1.ObjectMeta   `json:"metadata"`
	Spec     schemas.EventSpec   `json:"spec"`
	Status   schemas.EventStatus `json:"status"` // of an export; the API server checks its field names, and drops it
}

// largestManifest is the size of the largest request that the API server reads.
const largestManifest = 3 << 20

// readEventManifest reads the one event of a file, and refuses what the API server would refuse. It uses that
// server's decoder and validator, and the schema of the CRD. A name replaces that of the file.
func readEventManifest(file, name string) (*eventManifest, error) {
	data, err := onlyObject(file)
	if err != nil {
		return nil, err
	}
	var object map[string]any
	if kjson.UnmarshalCaseSensitivePreserveInts(data, &object) != nil || object["kind"] != v1alpha1.EventKind || object["apiVersion"] != v1alpha1.GroupVersion.String() {
		return nil, fmt.Errorf("the manifest must have kind: %s and apiVersion: %s", v1alpha1.EventKind, v1alpha1.GroupVersion)
	}
	delete(object, "status")
	dropNulls(object)
	schema, err := eventSchema()
	if err != nil {
		return nil, err
	}
	problems := validate.NewSchemaValidator(schema, nil, "", strfmt.Default).Validate(object).Errors
	for i, p := range problems {
		problems[i] = withoutPattern(p, schema)
	}
	if len(problems) > 0 {
		return nil, refusal(problems)
	}
	manifest, err := decodeStrictly(data, object)
	if err != nil {
		return nil, err
	}
	manifest.Metadata.Name = cmp.Or(name, manifest.Metadata.Name)
	namespaced := manifest.Metadata.Namespace != ""
	if invalid := validation.ValidateObjectMeta(&manifest.Metadata, namespaced, validation.NameIsDNSSubdomain, field.NewPath("metadata")); len(invalid) > 0 {
		return nil, refusal(invalid.ToAggregate().Errors())
	}
	return manifest, manifest.Spec.Validate()
}

// decodeStrictly looks for unknown and repeated fields in the JSON of a file, and decodes the object that the
// API server would keep of it.
func decodeStrictly(written []byte, kept map[string]any) (*eventManifest, error) {
	problems, _ := kjson.UnmarshalStrict(written, new(eventManifest)) // the second decoding reports other errors
	data, err := json.Marshal(kept)
	if err != nil {
		return nil, err
	}
	var manifest eventManifest
	unknown, err := kjson.UnmarshalStrict(data, &manifest)
	if err != nil {
		return nil, refusal([]error{err})
	}
	if len(problems)+len(unknown) > 0 {
		return nil, refusal(slices.Concat(problems, unknown))
	}
	return &manifest, nil
}

// withoutPattern puts the description of a field, which has examples, in place of its regular expression.
func withoutPattern(problem error, schema *spec.Schema) error {
	var invalid *openapierrors.Validation
	if !errors.As(problem, &invalid) || invalid.Code() != openapierrors.PatternFailCode {
		return problem
	}
	described := schema.Properties["spec"].Properties[strings.TrimPrefix(invalid.Name, "spec.")]
	sentence, _, _ := strings.Cut(described.Description, ". ")
	return fmt.Errorf("%s cannot be %.40q (%s)", invalid.Name, invalid.Value, strings.TrimSuffix(sentence, "."))
}

// refusal names the first few of some problems.
func refusal(problems []error) error {
	const most = 3
	var texts []string
	for _, p := range problems {
		texts = append(texts, fmt.Sprintf("%.200s", strings.TrimPrefix(strings.Replace(p.Error(), " in body", "", 1), ".")))
	}
	slices.Sort(texts)
	texts = slices.Compact(texts)
	if len(texts) > most {
		texts = append(texts[:most], fmt.Sprintf("and %d more", len(texts)-most))
	}
	return fmt.Errorf("the API server would refuse this ScalingEvent: %s; kubectl explain scalingevent.spec describes the fields", strings.Join(texts, "; "))
}

// dropNulls removes the fields that have no value, as the API server does.
func dropNulls(value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, item := range v {
			if item == nil {
				delete(v, key)
			}
			dropNulls(item)
		}
	case []any:
		for _, item := range v {
			dropNulls(item)
		}
	}
}

func eventSchema() (*spec.Schema, error) {
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema *spec.Schema }
			}
		}
	}
	err := yaml.Unmarshal(v1alpha1.EventCRD, &crd)
	if err != nil {
		return nil, schemas.WithCode(schemas.CodeInternal, err)
	}
	return crd.Spec.Versions[0].Schema.OpenAPIV3Schema, nil
}

// onlyObject returns the one object of a file as JSON. A second one would otherwise pass unchecked.
func onlyObject(file string) ([]byte, error) {
	data, err := readSmallText(file)
	if err != nil || json.Valid(data) {
		return data, err
	}
	var objects [][]byte
	documents := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(data)))
	for {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			document, err = yaml.YAMLToJSONStrict(document)
		}
		if err != nil {
			return nil, fmt.Errorf("the file is not valid YAML: %.300s", err.Error())
		}
		if string(document) != "null" {
			objects = append(objects, document)
		}
	}
	if len(objects) != 1 {
		return nil, fmt.Errorf("the file has %d objects; give one with one ScalingEvent", len(objects))
	}
	return objects[0], nil
}

// readSmallText returns the text of a manifest in UTF-8.
func readSmallText(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, errors.Unwrap(err) // the caller names the file
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(transform.NewReader(f, unicode.BOMOverride(transform.Nop)), largestManifest+1))
	if len(data) > largestManifest {
		return nil, fmt.Errorf("the file has more than %d MiB, which is more than the API server accepts; give one with one ScalingEvent", largestManifest>>20)
	}
	return data, err
}
