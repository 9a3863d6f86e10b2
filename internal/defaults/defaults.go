// Package defaults holds the chart value defaults: settings for all workloads that an entry selects.
package defaults

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas"
)

// Entry has settings for the workloads that it selects. Without namespaces and a selector, it selects all.
type Entry struct {
	// Name is optional, and is used in messages.
	Name       string                `json:"name,omitempty"`
	Namespaces []string              `json:"namespaces,omitempty"`
	Selector   *metav1.LabelSelector `json:"selector,omitempty"`

	schemas.Settings `json:",inline"`
	// PromoteAfter is the time for which the results of mode Shadow must have paid before the mode becomes Auto, such as 7d.
	// An entry that has it has the mode Shadow.
	PromoteAfter string `json:"promoteAfter,omitempty"`
	// MaxAddedCores limits the cores that floors add to all workloads of the entry together, see [Ceilings].
	MaxAddedCores *float64 `json:"maxAddedCores,omitempty"`

	source   string
	selector labels.Selector
	err      error
}

// Source names the entry in messages, as in `defaults[0] (shops)`.
func (e *Entry) Source() string { return e.source }

// maxPromotionDays limits the days whose results the controller keeps in memory.
const maxPromotionDays = 28

// PromotionDays returns the days of PromoteAfter, or 0.
func (e *Entry) PromotionDays() int {
	number, ok := strings.CutSuffix(e.PromoteAfter, "d")
	days, err := strconv.Atoi(number)
	if !ok || err != nil {
		return 0
	}
	return days
}

// List is an ordered list of entries, as [Parse] returns it. For each setting, the first entry that has it counts.
type List []*Entry

// Parse reads a list in JSON or YAML. An empty text is an empty list. An invalid entry is no error, because it must not
// stop the program: see [Entry.Err] and [List.Warnings].
func Parse(text string) (List, error) {
	data, err := yaml.YAMLToJSONStrict([]byte(text))
	if err != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "defaults must be JSON or YAML: %w", err)
	}
	var entries []json.RawMessage
	if json.Unmarshal(data, &entries) != nil {
		return nil, schemas.Errorf(schemas.CodeInvalidConfig, "defaults must be a list such as [{namespaces: [shop], mode: Auto}], but is %.60s", data)
	}
	var list List
	for i, raw := range entries {
		source := fmt.Sprintf("defaults[%d]", i)
		e := &Entry{source: source}
		if err := e.read(string(raw)); err != nil {
			e = salvage(source, raw, err)
		}
		list = append(list, e)
	}
	return list, nil
}

func (e *Entry) read(text string) error {
	if !strings.HasPrefix(text, "{") {
		return fmt.Errorf("an entry must be a map such as {namespaces: [shop], mode: Auto}, but is %.60s", text)
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(e); err != nil {
		return err
	}
	if e.Name != "" {
		e.source += " (" + e.Name + ")"
	}
	e.selector = labels.Everything()
	if e.Selector != nil {
		selector, err := metav1.LabelSelectorAsSelector(e.Selector)
		if err != nil {
			return fmt.Errorf("selector: %w", err)
		}
		e.selector = selector
	}
	if e.PromoteAfter != "" && e.Mode == nil {
		shadow := schemas.Shadow
		e.Mode = &shadow
	}
	return e.validate()
}

func (e *Entry) validate() error {
	if e.Namespaces != nil && len(e.Namespaces) == 0 {
		return errors.New("namespaces must not be empty; leave it out to select all namespaces")
	}
	for _, namespace := range e.Namespaces {
		if len(validation.IsDNS1123Label(namespace)) > 0 {
			return fmt.Errorf("namespaces must be names of namespaces, without wildcards, but one is %.64q", namespace)
		}
	}
	var problems []error
	e.Check(func(name, message string) { problems = append(problems, fmt.Errorf("%s: %s", name, message)) })
	switch {
	case len(problems) > 0:
		return problems[0]
	case e.MinReplicas != nil && e.MaxReplicas != nil && *e.MinReplicas > *e.MaxReplicas:
		return fmt.Errorf("minReplicas must not be above maxReplicas, which is %d, but is %d", *e.MaxReplicas, *e.MinReplicas)
	case e.MaxAddedCores != nil && (*e.MaxAddedCores < 0 || *e.MaxAddedCores > maxCeiling):
		return fmt.Errorf("maxAddedCores must be from 0 to %d, but is %g", maxCeiling, *e.MaxAddedCores)
	case e.PromoteAfter != "" && (e.PromotionDays() < 1 || e.PromotionDays() > maxPromotionDays):
		return fmt.Errorf("promoteAfter must be whole days from 1d to %dd, but is %.40q", maxPromotionDays, e.PromoteAfter)
	case e.PromoteAfter != "" && *e.Mode != schemas.Shadow:
		return fmt.Errorf("promoteAfter begins in mode Shadow, but the mode is %s; remove one of them", *e.Mode)
	}
	return nil
}

// In returns the entries that can select workloads of a namespace.
func (l List) In(namespace string) List {
	return l.where(func(e *Entry) bool { return e.reaches(namespace) })
}

func (e *Entry) reaches(namespace string) bool {
	return len(e.Namespaces) == 0 || slices.Contains(e.Namespaces, namespace)
}

// Matching returns the entries whose selectors match the labels.
func (l List) Matching(set map[string]string) List {
	return l.where(func(e *Entry) bool { return e.selector.Matches(labels.Set(set)) })
}

// ForMode returns the first entry that has a mode, or nil.
func (l List) ForMode() *Entry {
	if i := slices.IndexFunc(l, func(e *Entry) bool { return e.Mode != nil }); i >= 0 {
		return l[i]
	}
	return nil
}

// HasCeiling reports whether an entry has MaxAddedCores.
func (l List) HasCeiling() bool {
	return slices.ContainsFunc(l, func(e *Entry) bool { return e.MaxAddedCores != nil })
}

// NeedsLabels reports whether an entry has a selector.
func (l List) NeedsLabels() bool {
	return slices.ContainsFunc(l, func(e *Entry) bool { return !e.selector.Empty() })
}

func (l List) where(keep func(*Entry) bool) List {
	var out List
	for _, e := range l {
		if keep(e) {
			out = append(out, e)
		}
	}
	return out
}

// Digest returns a short text that changes with the entries. It is empty if there are none.
func (l List) Digest() string {
	if len(l) == 0 {
		return ""
	}
	data, _ := json.Marshal(l) // it was JSON before
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:4])
}
