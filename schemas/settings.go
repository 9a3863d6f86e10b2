package schemas

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// Settings are the parts of a [Policy] that an operator can set, for a service or for one
// of its components. A field that is nil has the more general value: that of the service,
// then that of the user's own autoscaler, then that of [DefaultPolicy]. Shares are whole
// percentages, as in a HorizontalPodAutoscaler, because the API of Kubernetes has no
// fractions.
//
// The type is also the table of all settings. The tags of a field give its range, its
// description and its flag of `selfscale run`. The schema of the ScalingPolicy, the
// description of the REST interface, the flags, the words of the web page and all checks
// are made from them. A field of [Policy] has the same name as its setting.
//
// +kubebuilder:object:generate=true
type Settings struct {
	Mode              *Mode          `json:"mode,omitempty" enum:"Off,Shadow,Auto" doc:"What self-scaling does for the component. Off: it neither forecasts nor decides. Shadow: it forecasts and decides, but writes nothing. Auto: it also writes the floor."`
	MinReplicas       *int32         `json:"minReplicas,omitempty" flag:"min" minimum:"1" maximum:"100000" doc:"The lower bound of the floor. The default is minReplicas of the user's own autoscaler, or 1."`
	MaxReplicas       *int32         `json:"maxReplicas,omitempty" flag:"max" minimum:"1" maximum:"100000" doc:"The upper bound of the floor. The default is maxReplicas of the user's own autoscaler, or 10."`
	CPUUtilization    *int32         `json:"cpuUtilization,omitempty" flag:"cpu-percent" unit:"percent" minimum:"2" maximum:"1000" doc:"The target CPU usage of a pod, in percent of its request. The default is the target of the user's own autoscaler, or 70."`
	MemoryUtilization *int32         `json:"memoryUtilization,omitempty" flag:"memory-percent" unit:"percent" minimum:"2" maximum:"1000" doc:"The target memory usage of a pod, in percent of its request. The default is the target of the user's own autoscaler. Without either, memory plays no part."`
	PeakUtilization   *int32         `json:"peakUtilization,omitempty" flag:"peak-percent" unit:"percent" minimum:"2" maximum:"1000" doc:"The capacity of a pod: the highest usage at which it serves well, in percent of its request. Floors keep peaks below it, and a minute above it is a bad minute. The default is 100 for a CPU target from 70 to 90, and otherwise about the target divided by 0.7. It ends at the CPU limit."`
	Quantile          *int32         `json:"quantile,omitempty" flag:"quantile" unit:"percent" minimum:"2" maximum:"99" doc:"The quantile of the forecast that the floor is computed from, in percent. By default, it is chosen each night by a replay of the last week, and is 80 until then."`
	Protection        *string        `json:"protection,omitempty" minLength:"1" maxLength:"8" pattern:"^(economy|balanced|strict|[1-9][0-9]{0,3})$" doc:"The price of a bad minute, for the choice of the quantile: economy, balanced or strict, or a number from 1 to 9999, in minutes of all pods that the component has on average. The default is balanced, which is 30."`
	Budget            *int32         `json:"budget,omitempty" unit:"percent" minimum:"2" maximum:"10000" doc:"The most that floors may add to the cost, in percent of the replica-hours that the autoscaler would use alone. It holds over any seven days, and one day may use twice its share. One extra pod on average is always allowed, and announced floors do not count. The default is 50: a workload that averages 10 pods under its HPA alone averages at most 15 with floors."`
	Tuning            *string        `json:"tuning,omitempty" enum:"advise,apply" doc:"Who sets the target CPU utilization of the user's own HorizontalPodAutoscaler. advise: the user does, and self-scaling says which one would be better. apply: self-scaling sets it together with the floor, and gives the user's own back with it. The default is advise."`
	MaxTarget         *int32         `json:"maxTarget,omitempty" unit:"percent" minimum:"2" maximum:"100" doc:"The highest target CPU utilization that self-scaling advises or sets, in percent. The default is 80. A target above 80, or above 8/7 of the user's own, also needs peakUtilization."`
	LeadTime          *Duration      `json:"leadTime,omitempty" flag:"lead-time" doc:"The time that a pod needs from its creation to Ready, such as 90s. By default, it is measured on the component's own pods."`
	Hold              *Duration      `json:"hold,omitempty" flag:"hold" doc:"The time for which a floor is not lowered, such as 10m."`
	MaxStep           *int32         `json:"maxStep,omitempty" flag:"max-step" minimum:"0" maximum:"100000" doc:"The largest rise of the floor in one decision, in replicas; 0 means no limit except the bounds."`
	Announced         Announcements  `json:"announced,omitzero" doc:"Floors that people announce for a time in which they expect more load than usual. The highest counts. A floor never exceeds maxReplicas."`
	Ignored           IgnoredPeriods `json:"ignored,omitzero" doc:"Periods whose usage must not be learned from, such as an incident or a load test. Forecasts, training, the nightly tuning, live floors and guards treat them as not measured."`
	CreateHPA         *bool          `json:"createHPA,omitempty" doc:"Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler. It deletes that autoscaler when the mode is no longer Auto. The default is false."`
	Profile           *string        `json:"profile,omitempty" minLength:"1" maxLength:"63" pattern:"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" doc:"The name of the set of plugins that decides."`
	Load              *string        `json:"load,omitempty" unit:"query" minLength:"1" maxLength:"1024" doc:"The Prometheus query for the work that arrives, in items a second. Floors then follow it, and the autoscaler goes on scaling on its queue. It needs loadPerPod, and may read only the metrics that the administrator allows."`
	LoadPerPod        *string        `json:"loadPerPod,omitempty" unit:"load" minLength:"1" maxLength:"24" pattern:"^([1-9][0-9]{0,13}([.][0-9]{1,9})?|0[.]0{0,2}[1-9][0-9]{0,9})$" doc:"The load that one pod serves, such as 2.5. It is a string, in the unit of load or else of the autoscaler's own metric. For that metric, the default is its target divided by 0.7."`
	MaxWait           *Duration      `json:"maxWait,omitempty" doc:"The time for which work may wait, such as 30s. A minute in which it waits longer is a bad minute. Without it, or at 0s, it is 1m for a queue, and other work must not wait."`
	MetricKind        *string        `json:"metricKind,omitempty" enum:"load,queue" doc:"The meaning of the autoscaler's metrics other than CPU and memory. load: work that arrives, whatever the number of pods. queue: work that waits. By default, it follows from the type of the trigger, the form of its query, or the name of the metric."`
}

// maxDuration is the longest duration that a setting can have.
const maxDuration = 24 * time.Hour

// Setting is a row of the table of [Settings].
type Setting struct {
	Name string            // in JSON
	Doc  string            // whole sentences
	Type reflect.Type      // *int32, *Duration, *bool, *Mode, *string, Announcements or IgnoredPeriods
	Tag  reflect.StructTag // unit, minimum, maximum, minLength, maxLength, pattern, enum and flag
}

// AllSettings returns the table of [Settings], in the order of the fields.
var AllSettings = sync.OnceValue(func() []Setting {
	var table []Setting
	for _, f := range reflect.VisibleFields(reflect.TypeFor[Settings]()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		table = append(table, Setting{Name: name, Doc: f.Tag.Get("doc"), Type: f.Type, Tag: f.Tag})
	}
	return table
})

// rule returns what values of a setting must be, as in "must be from 1 to 99".
func (s *Setting) rule() string {
	switch s.Type {
	case reflect.TypeFor[*int32]():
		if s.Tag.Get("unit") == "percent" { // 0.8 and 1 are shares, which other programs use
			return "must be a whole percentage from " + s.Tag.Get("minimum") + " to " + s.Tag.Get("maximum")
		}
		return "must be from " + s.Tag.Get("minimum") + " to " + s.Tag.Get("maximum")
	case reflect.TypeFor[*Duration]():
		return fmt.Sprintf("must be a duration from 0s to %.0fh, such as 90s", maxDuration.Hours())
	case reflect.TypeFor[*Mode]():
		return "must be Off, Shadow or Auto"
	case reflect.TypeFor[*bool]():
		return "must be true or false"
	case reflect.TypeFor[Announcements]():
		return "must be a list of floors with a name, a time and minReplicas or times"
	case reflect.TypeFor[IgnoredPeriods]():
		return "must be a list of periods with a name, from and to"
	}
	if values := s.Tag.Get("enum"); values != "" {
		return "must be " + strings.ReplaceAll(values, ",", " or ")
	}
	if s.Tag.Get("unit") == "load" {
		return perPodRule
	}
	return "must be a " + cmp.Or(s.Tag.Get("unit"), "name") + " of " + s.Tag.Get("minLength") + " to " + s.Tag.Get("maxLength") + " characters"
}

// Refusal returns the sentence that refuses a value of a setting, which is text as
// somebody wrote it.
func (s *Setting) Refusal(value string) string {
	return s.rule() + fmt.Sprintf(", but is %.40s", value)
}

// Check calls refuse for each setting that breaks its own rule. [Policy.Validate] checks
// the rules between settings.
func (s *Settings) Check(refuse func(name, message string)) {
	v := reflect.ValueOf(s).Elem()
	for i, setting := range AllSettings() {
		ok, said := true, ""
		switch value := v.Field(i).Interface().(type) {
		case *int32:
			if value != nil {
				ok, said = setting.number("minimum") <= *value && *value <= setting.number("maximum"), strconv.Itoa(int(*value))
			}
		case *Duration:
			if value != nil {
				ok, said = *value >= 0 && time.Duration(*value) <= maxDuration, strconv.Quote(value.String())
			}
		case *Mode:
			if value != nil {
				ok, said = slices.Contains(strings.Split(setting.Tag.Get("enum"), ","), string(*value)), strconv.Quote(string(*value))
			}
		case *string:
			switch values := setting.Tag.Get("enum"); {
			case value == nil:
			case setting.Tag.Get("unit") == "load":
				ok, said = regexp.MustCompile(setting.Tag.Get("pattern")).MatchString(*value), strconv.Quote(*value)
			case values != "":
				ok, said = slices.Contains(strings.Split(values, ","), *value), strconv.Quote(*value)
			default:
				n := int32(utf8.RuneCountInString(*value))
				ok, said = setting.number("minLength") <= n && n <= setting.number("maxLength"), strconv.Quote(*value)
			}
		case interface{ Validate() error }: // the lists
			if err := value.Validate(); err != nil {
				refuse(setting.Name, err.Error())
			}
		}
		if !ok {
			refuse(setting.Name, setting.Refusal(said))
		}
	}
}

func (s *Setting) number(tag string) int32 {
	n, err := strconv.ParseInt(s.Tag.Get(tag), 10, 32)
	if err != nil {
		panic(err) // the tags are part of the program: TestAllSettings holds them
	}
	return int32(n)
}

// Overlay puts the settings that are not nil over a policy.
func (s *Settings) Overlay(p *Policy) {
	from, to := reflect.ValueOf(s).Elem(), reflect.ValueOf(p).Elem()
	for _, f := range reflect.VisibleFields(from.Type()) {
		set, field := from.FieldByIndex(f.Index), to.FieldByName(f.Name)
		switch {
		case set.IsNil() || !field.IsValid(): // a profile is no part of a policy
		case set.Kind() == reflect.Slice: // an empty one stands for none
			field.Set(set)
		case field.CanFloat():
			field.SetFloat(float64(set.Elem().Int()) / 100)
			if origin := to.FieldByName(f.Name + "From"); origin.IsValid() {
				origin.SetString(FromPolicy)
			}
		default:
			field.Set(set.Elem().Convert(field.Type()))
		}
	}
}

// Settings returns the settings that a policy holds. It rounds shares to whole percentages.
func (p *Policy) Settings() Settings {
	var s Settings
	from, to := reflect.ValueOf(p).Elem(), reflect.ValueOf(&s).Elem()
	for _, f := range reflect.VisibleFields(to.Type()) {
		field, value := from.FieldByName(f.Name), reflect.New(f.Type.Elem())
		switch {
		case !field.IsValid():
			continue
		case field.Kind() == reflect.Slice:
			to.FieldByIndex(f.Index).Set(field)
			continue
		case field.CanFloat():
			value.Elem().SetInt(int64(math.Round(100 * field.Float())))
		default:
			value.Elem().Set(field.Convert(f.Type.Elem()))
		}
		to.FieldByIndex(f.Index).Set(value)
	}
	return s
}
