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
	Mode               *Mode          `json:"mode,omitempty" enum:"Off,Shadow,Auto" doc:"What self-scaling does for the workload. The default is Shadow, unless the Helm value defaults sets another mode. Off: it computes no floors. Shadow: it computes and shows floors, but leaves the autoscaler alone. Auto: it writes each floor to the autoscaler's minReplicas."`
	MinReplicas        *int32         `json:"minReplicas,omitempty" flag:"min" minimum:"1" maximum:"100000" doc:"The lower bound of the floor, in replicas. The default is the minReplicas of your own autoscaler, or 1."`
	OffPeakMinReplicas *int32         `json:"offPeakMinReplicas,omitempty" policyFlag:"off-peak-min" minimum:"1" maximum:"100000" doc:"The lowest number to which self-scaling may lower your minReplicas in quiet hours. Your value is back before the load returns, and whenever there is a doubt. The nightly tuning lowers it only as far as that adds no bad minutes. If every part of self-scaling stops at night, the autoscaler scales from the lowered value until your next deployment or selfscale release. By default, minReplicas is never lowered."`
	MaxReplicas        *int32         `json:"maxReplicas,omitempty" flag:"max" minimum:"1" maximum:"100000" doc:"The upper bound of the floor, in replicas. It does not change your own autoscaler, which can still scale up to its own maxReplicas. The default is the maxReplicas of that autoscaler, or 10."`
	CPUUtilization     *int32         `json:"cpuUtilization,omitempty" flag:"cpu-percent" unit:"percent" minimum:"2" maximum:"1000" doc:"The target CPU usage of a pod that floors are computed for, in percent of its request. It does not change the target of your own autoscaler. The default is the target of that autoscaler, or 70."`
	MemoryUtilization  *int32         `json:"memoryUtilization,omitempty" flag:"memory-percent" unit:"percent" minimum:"2" maximum:"1000" doc:"The target memory usage of a pod that floors are computed for, in percent of its request. It does not change the target of your own autoscaler. The default is the target of that autoscaler. If neither is set, memory does not affect the floor."`
	PeakUtilization    *int32         `json:"peakUtilization,omitempty" flag:"peak-percent" unit:"percent" minimum:"2" maximum:"1000" doc:"The capacity of a pod: the highest usage at which it serves well, in percent of its request. Floors aim to keep peaks below it, and a minute above it counts as a bad minute. With slo, the default is measured. Otherwise it is 100 if the CPU target is from 70 to 90 percent, and otherwise about the target divided by 0.7. The capacity never exceeds the CPU limit."`
	Quantile           *int32         `json:"quantile,omitempty" flag:"quantile" unit:"percent" minimum:"2" maximum:"99" doc:"The quantile of the forecast that the floor is computed from, in percent. For example, with 80, the load is expected to stay below that level four times in five. Higher values mean more pods. By default, the nightly tuning chooses it by simulating the last week, and it is 80 until then. Setting it turns off the nightly tuning and real-time floors."`
	Protection         *string        `json:"protection,omitempty" minLength:"1" maxLength:"8" pattern:"^(economy|balanced|strict|[1-9][0-9]{0,3})$" doc:"How much extra capacity to spend on avoiding a bad minute: economy, balanced, strict or a number from 1 to 9999. In a bad minute, the load is more than the Ready pods can serve. Higher values mean more pods and fewer bad minutes. economy is 10, balanced (the default) is 30, and strict is 100. The number is multiplied by the workload's average replica count. For example, with balanced and 10 replicas, avoiding one bad minute is worth up to 300 pod-minutes."`
	Budget             *int32         `json:"budget,omitempty" unit:"percent" minimum:"2" maximum:"10000" doc:"The most that floors may add to the cost, in percent of the replica-hours that the autoscaler would use alone. The default is 50, so a workload that averages 10 pods under its HPA alone averages at most 15 with floors, or 15.5 with the error of that estimate. The limit applies to any seven days, and a single day may use twice its share. One extra pod on average is always allowed, and scheduled (announced) floors do not count."`
	Tuning             *string        `json:"tuning,omitempty" enum:"advise,apply" doc:"Who sets the CPU target and the scale-down stabilization window of your HPA. advise: you do, and self-scaling only recommends better values. apply: self-scaling overrides both while it sets floors, and restores your values afterwards. The default is advise."`
	MaxTarget          *int32         `json:"maxTarget,omitempty" unit:"percent" minimum:"2" maximum:"100" doc:"The highest target CPU utilization that self-scaling recommends or sets, in percent of the request. The default is 80. For a target above 80, or above 8/7 of your own target (such as 64 if yours is 56), you must also set slo or peakUtilization."`
	LeadTime           *Duration      `json:"leadTime,omitempty" flag:"lead-time" doc:"The time that a pod needs from its creation until it is Ready, such as 90s. Floors rise this long before the load, so include any wait for a new node. By default, it is measured on the workload's own pods."`
	Hold               *Duration      `json:"hold,omitempty" flag:"hold" doc:"The minimum time that a floor stays before it is lowered, such as 10m. A value above 0s turns off real-time floors."`
	MaxStep            *int32         `json:"maxStep,omitempty" flag:"max-step" minimum:"0" maximum:"100000" doc:"The most replicas by which one run may raise the floor; 0 means no limit. A value above 0 turns off real-time floors."`
	Announced          Announcements  `json:"announced,omitzero" doc:"Scheduled floors, for times when you expect more load than the history shows, such as a sale. If several apply at once, the highest wins. A floor never exceeds maxReplicas."`
	Ignored            IgnoredPeriods `json:"ignored,omitzero" doc:"Periods that self-scaling must not learn from, such as an incident or a load test. Forecasts, training, the nightly tuning, real-time floors and the safety checks treat them as not measured."`
	CreateHPA          *bool          `json:"createHPA,omitempty" doc:"Whether self-scaling creates a HorizontalPodAutoscaler for a workload that has no autoscaler. It deletes that HPA when the mode is no longer Auto. The default is false."`
	Profile            *string        `json:"profile,omitempty" minLength:"1" maxLength:"63" pattern:"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$" doc:"The name of the set of plugins that computes the floors. Two are built in: default, and classic, which keeps the formula of the original aerOS self-scaling."`
	Load               *string        `json:"load,omitempty" unit:"query" minLength:"1" maxLength:"1024" doc:"The Prometheus query for the rate at which work arrives, in items per second. Floors then follow this rate, while your autoscaler still scales on its queue. You must also set loadPerPod. The query may read only the metrics that the Helm value prometheus.loadMetrics allows."`
	LoadPerPod         *string        `json:"loadPerPod,omitempty" unit:"load" minLength:"1" maxLength:"24" pattern:"^([1-9][0-9]{0,13}([.][0-9]{1,9})?|0[.]0{0,2}[1-9][0-9]{0,9})$" doc:"The load that one pod can serve, such as 2.5. Write it as a string, in the unit of the load query or, without one, of the autoscaler's own metric. For the autoscaler's metric, the default is its target divided by 0.7."`
	MaxWait            *Duration      `json:"maxWait,omitempty" doc:"The longest time that work may wait, such as 30s. A minute in which it waits longer counts as a bad minute. If it is unset or 0s, work in a queue may wait 1m, and other work must not wait."`
	MetricKind         *string        `json:"metricKind,omitempty" enum:"load,queue" doc:"The meaning of the autoscaler's metrics other than CPU and memory. load: arriving work, such as requests per second, which does not depend on the number of pods. queue: waiting work, such as the length of a queue. By default, it is inferred from the trigger's type, its query or the metric's name."`
	SLO                *string        `json:"slo,omitempty" unit:"query" minLength:"1" maxLength:"1024" doc:"The Prometheus query whose value is above 0 in each minute in which the workload misses its service level objective, such as a latency followed by > bool 0.3. In label values, $namespace and $workload stand for the workload. self-scaling then measures the capacity of a pod, and raises or withdraws the CPU target by that evidence. The query may read only the metrics that the Helm value prometheus.loadMetrics allows."`
}

// maxDuration is the longest duration that a setting can have.
const maxDuration = 24 * time.Hour

// Setting is a row of the table of [Settings].
type Setting struct {
	Name string            // in JSON
	Doc  string            // whole sentences
	Type reflect.Type      // *int32, *Duration, *bool, *Mode, *string, Announcements or IgnoredPeriods
	Tag  reflect.StructTag // unit, minimum, maximum, minLength, maxLength, pattern, enum, flag and policyFlag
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
	if s.Name == "protection" {
		return "must be economy, balanced, strict or a number from 1 to 9999"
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
			case setting.Tag.Get("unit") == "load", setting.Name == "protection":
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
