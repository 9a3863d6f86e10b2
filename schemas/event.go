package schemas

import (
	"fmt"
	"regexp"
	"time"
)

// EventSpec is the spec of a ScalingEvent: more pods for many workloads, for a time. The tags are those of
// [Settings].
type EventSpec struct {
	Selector     LabelSelector `json:"selector" doc:"Selects workloads by the labels of their autoscaler or of the workload itself. The empty selector {} selects all."`
	Namespaces   []string      `json:"namespaces,omitempty" maxItems:"200" doc:"The namespaces of the workloads. Only an event in the namespace of the installation may name others than its own, and it selects in all namespaces if it names none."`
	Start        string        `json:"start,omitempty" maxLength:"35" pattern:"^[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}(:[0-9]{2})?(Z|[-+][0-9]{2}:[0-9]{2})?$" doc:"When the pods must be Ready, such as 2026-11-27T20:00 together with timeZone, or 2026-11-27T19:00:00Z. Without it, the event starts when it is created."`
	TimeZone     string        `json:"timeZone,omitempty" maxLength:"64" doc:"The time zone of start, such as Europe/Madrid. If start has an offset, the two must agree."`
	Duration     Duration      `json:"duration" doc:"How long the pods stay from the start on, such as 3h. It is at most 168h."`
	RampUp       *Duration     `json:"rampUp,omitempty" doc:"The time over which the starts of the pods are spread. The default is 10m, or 0s for an event without a start."`
	RampDown     Duration      `json:"rampDown,omitempty" doc:"The time after the end over which the floors fall. The default is 0s."`
	NodeStartup  *Duration     `json:"nodeStartup,omitempty" doc:"How long a pod may have to wait for a new node. The ramp ends so much earlier. The default is 3m."`
	Times        float64       `json:"times,omitempty" minimum:"1" maximum:"100" doc:"Give each workload the pods for this multiple of the load that is forecast, such as 2.5. The highest forecast within the event counts."`
	TimesCurrent float64       `json:"timesCurrent,omitempty" minimum:"1" maximum:"100" doc:"Give each workload this multiple of the pods that it has when the ramp begins, such as 1.5. It needs no forecast."`
	Replicas     int32         `json:"replicas,omitempty" minimum:"1" maximum:"100000" doc:"Give each workload at least this number of pods."`
	Keep         bool          `json:"keep,omitempty" doc:"Keep the pods that each workload has when the event begins, so that none is scaled down."`

	IncludeShadow bool `json:"includeShadow,omitempty" doc:"Also raise the floors of workloads in mode Shadow, for this event only. Mode Off, a pause and readOnly still win."`
}

// LabelSelector is the label selector of Kubernetes.
type LabelSelector struct {
	MatchLabels      map[string]string  `json:"matchLabels,omitempty" doc:"Labels that must have these values."`
	MatchExpressions []LabelRequirement `json:"matchExpressions,omitempty" maxItems:"50" doc:"Further requirements, which must all be met."`
}

// LabelRequirement is one requirement of a [LabelSelector].
type LabelRequirement struct {
	Key      string   `json:"key" doc:"The name of the label."`
	Operator string   `json:"operator" enum:"In,NotIn,Exists,DoesNotExist" doc:"How the label is compared."`
	Values   []string `json:"values,omitempty" doc:"The values for In and NotIn."`
}

// The limits of an event.
const (
	longestEvent = 7 * 24 * time.Hour
	longestRamp  = 6 * time.Hour
)

var namespaceName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)

// Validate reports the first rule that the spec breaks. It does not check the syntax of labels.
func (s *EventSpec) Validate() error {
	err := s.validate()
	if err != nil {
		return WithCode(CodeInvalidConfig, err)
	}
	return nil
}

func (s *EventSpec) validate() error {
	amounts := 0
	for _, given := range []bool{s.Times != 0, s.TimesCurrent != 0, s.Replicas != 0, s.Keep} {
		if given {
			amounts++
		}
	}
	if amounts != 1 {
		return fmt.Errorf("an event needs exactly one of times, timesCurrent, replicas and keep, but has %d of them", amounts)
	}
	if times := s.Times + s.TimesCurrent; times != 0 && !(times >= 1 && times <= 100) {
		return fmt.Errorf("the multiple must be from 1 to 100, but is %g", times)
	}
	if s.Replicas < 0 || s.Replicas > MaxReplicas {
		return fmt.Errorf("replicas must be from 1 to %d, but is %d", MaxReplicas, s.Replicas)
	}
	if d := time.Duration(s.Duration); d < time.Second || d > longestEvent {
		return fmt.Errorf("duration must be from 1s to 168h, but is %s", d)
	}
	for i, d := range []*Duration{s.RampUp, &s.RampDown, s.NodeStartup} {
		if d != nil && (*d < 0 || time.Duration(*d) > longestRamp) {
			return fmt.Errorf("%s must be from 0s to 6h, but is %s", []string{"rampUp", "rampDown", "nodeStartup"}[i], d)
		}
	}
	for _, name := range s.Namespaces {
		if !namespaceName.MatchString(name) {
			return fmt.Errorf("namespaces must be names such as shop, but one is %.70q", name)
		}
	}
	_, err := s.StartTime(time.Time{})
	if err != nil {
		return err
	}
	return s.checkOffset()
}

// startLayouts are the forms of a start, without its offset.
var startLayouts = []string{"2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02 15:04", time.DateTime}

// checkOffset refuses a start whose offset is not that of its time zone, because either may be the mistake.
func (s *EventSpec) checkOffset() error {
	zone, err := time.LoadLocation(s.TimeZone)
	if err != nil || s.TimeZone == "" {
		return err
	}
	for _, layout := range startLayouts {
		given, err := time.Parse(layout+"Z07:00", s.Start)
		if err != nil {
			continue
		}
		if there := given.In(zone); there.Format("-07:00") != given.Format("-07:00") {
			return fmt.Errorf("start %q contradicts timeZone %s, where that is %s; remove either the offset %s or timeZone, and put start in quotes, because some YAML tools add a Z to a time without them",
				s.Start, s.TimeZone, there.Format("2006-01-02 15:04"), given.Format("Z07:00"))
		}
	}
	return nil
}

// StartTime returns the start of an event that was created at an instant.
func (s *EventSpec) StartTime(created time.Time) (time.Time, error) {
	zone, err := time.LoadLocation(s.TimeZone)
	if err != nil || s.TimeZone == "Local" {
		return time.Time{}, fmt.Errorf("timeZone must be a name of the IANA database, such as Europe/Madrid, but is %.64q", s.TimeZone)
	}
	if s.Start == "" {
		return created.UTC(), nil
	}
	for _, layout := range startLayouts {
		if at, err := time.Parse(layout+"Z07:00", s.Start); err == nil {
			return at.UTC(), nil
		}
		shown, err := time.Parse(layout, s.Start)
		if err != nil {
			continue
		}
		if s.TimeZone == "" {
			return time.Time{}, fmt.Errorf("start %q does not say its time zone; add one, such as Europe/Madrid or UTC", s.Start)
		}
		first, _ := instants(shown, zone) // a clock change must not make the pods late
		return first.UTC(), nil
	}
	return time.Time{}, fmt.Errorf("start must be a time such as 2026-11-27T20:00, but is %.40q", s.Start)
}

// Amount says what the event asks for, as in "2.5 times the forecast".
func (s *EventSpec) Amount() string {
	switch {
	case s.Times != 0:
		return fmt.Sprintf("%g times the forecast", s.Times)
	case s.TimesCurrent != 0:
		return fmt.Sprintf("%g times the current pods", s.TimesCurrent)
	case s.Keep:
		return "keep the current pods"
	}
	return fmt.Sprintf("%d replicas", s.Replicas)
}

// Usual is what the forecast of a workload asks for at the peak of a period.
type Usual struct {
	Resource Resource  `json:"resource" doc:"The resource that needs the most pods."`
	Usage    float64   `json:"usage" doc:"The highest usage that is expected in a quarter of an hour, in cores or in the unit of the metric."`
	Pods     float64   `json:"pods" doc:"The pods that the forecast asks for, before they are rounded up."`
	Until    time.Time `json:"until,omitzero" doc:"The end of the forecast. Later times count like the same time of its last day."`
}

// EventPeriod is the time of a ScalingEvent that has selected a component.
type EventPeriod struct {
	// Event is its namespace and name.
	Event string `json:"event" doc:"The namespace and the name of the event"`
	// From and To are its start and its end, which is earlier if it was deleted.
	From time.Time `json:"from" doc:"Its start"`
	To   time.Time `json:"to" doc:"Its end, or the time at which it was deleted"`
	// Replicas is its highest floor, which has held at most from Raised to Released.
	Replicas int32     `json:"replicas,omitempty" doc:"Its highest floor"`
	Raised   time.Time `json:"raised" doc:"The earliest time at which its floor has held"`
	Released time.Time `json:"released" doc:"The latest time at which its floor holds"`
}
