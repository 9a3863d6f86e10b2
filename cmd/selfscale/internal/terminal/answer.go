package terminal

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/self-scaling/self-scaling/schemas"
)

// The forms of an answer for programs.
const (
	CSVOutput  = "csv"
	JSONOutput = "json"
	YAMLOutput = "yaml"
)

// WriteAnswer writes an answer as JSON or YAML. For all other forms, it writes nothing and
// returns false.
func WriteAnswer(w io.Writer, form string, answer any) (bool, error) {
	switch form {
	case JSONOutput:
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return true, e.Encode(answer)
	case YAMLOutput:
		data, err := yaml.Marshal(answer)
		if err != nil {
			return true, schemas.WithCode(schemas.CodeInternal, err)
		}
		_, err = w.Write(data)
		return true, err
	}
	return false, nil
}

// Warn writes the warnings among some notes to standard error, or all of them if the output has no place
// for notes. It returns the others.
func (c Console) Warn(notes []string, all bool) (others []string) {
	for _, note := range notes {
		if all || strings.HasPrefix(note, "Warning: ") {
			fmt.Fprintln(c.Log, note)
		} else {
			others = append(others, note)
		}
	}
	return others
}
