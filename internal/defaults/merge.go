package defaults

import (
	"reflect"

	"github.com/self-scaling/self-scaling/schemas"
)

// Merged has settings from several sources.
type Merged struct {
	Settings schemas.Settings
	// Sources has the source of each setting that is set, by the name of the setting.
	Sources map[string]string
}

// Add adds the settings that no earlier source has.
func (m *Merged) Add(source string, s *schemas.Settings) {
	if m.Sources == nil {
		m.Sources = map[string]string{}
	}
	from, to := reflect.ValueOf(s).Elem(), reflect.ValueOf(&m.Settings).Elem()
	for i, setting := range schemas.AllSettings() {
		if to.Field(i).IsNil() && !from.Field(i).IsNil() {
			to.Field(i).Set(from.Field(i))
			m.Sources[setting.Name] = source
		}
	}
}

// AddEntries adds the settings of the entries, in their order.
func (m *Merged) AddEntries(l List) {
	for _, e := range l {
		m.Add(e.source, &e.Settings)
	}
}
