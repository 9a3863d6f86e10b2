package schemas_test

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/schemas"
)

func TestAllSettings(t *testing.T) {
	for _, s := range schemas.AllSettings() {
		if s.Name == "" || s.Doc == "" {
			t.Errorf("setting %q must have a name and a description, but has %q", s.Name, s.Doc)
		}
		if s.Refusal("x") == "" {
			t.Errorf("setting %q has no rule", s.Name)
		}
	}
}

func TestEachSettingIsCheckedByItself(t *testing.T) {
	for _, tt := range []struct {
		settings string
		want     map[string]string
	}{
		{`{}`, nil},
		{`{"mode":"Auto","minReplicas":1,"maxReplicas":100000,"quantile":99,"leadTime":"24h","hold":"0s","maxStep":0,"createHPA":true,"profile":"default"}`, nil},
		{`{"minReplicas":0,"maxReplicas":100001}`, map[string]string{"minReplicas": "must be from 1 to 100000, but is 0", "maxReplicas": "must be from 1 to 100000, but is 100001"}},
		{`{"quantile":100}`, map[string]string{"quantile": "must be a whole percentage from 2 to 99, but is 100"}},
		{`{"quantile":1}`, map[string]string{"quantile": "must be a whole percentage from 2 to 99, but is 1"}},
		{`{"hold":"-1s"}`, map[string]string{"hold": `must be a duration from 0s to 24h, such as 90s, but is "-1s"`}},
		{`{"leadTime":"25h"}`, map[string]string{"leadTime": `must be a duration from 0s to 24h, such as 90s, but is "25h0m0s"`}},
		{`{"profile":""}`, map[string]string{"profile": `must be a name of 1 to 63 characters, but is ""`}},
		{`{"announced":[{"name":"sale","times":3}]}`, nil},
		{`{"announced":[{"name":"sale","times":3,"timeZone":"Madrid"}]}`, map[string]string{"announced": `announced "sale": timeZone must be a name of the IANA database, such as Europe/Madrid, but is "Madrid"`}},
		{`{"tuning":"always"}`, map[string]string{"tuning": `must be advise or apply, but is "always"`}},
		{`{"mode":"On"}`, map[string]string{"mode": `must be Off, Shadow or Auto, but is "On"`}},
	} {
		var s schemas.Settings
		if err := json.Unmarshal([]byte(tt.settings), &s); err != nil {
			t.Fatal(err)
		}
		var got map[string]string
		s.Check(func(name, message string) {
			if got == nil {
				got = map[string]string{}
			}
			got[name] = message
		})
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.settings, diff)
		}
	}
}

// Whatever is set holds, and nothing else changes.
func TestSettingsAreLaidOverAPolicy(t *testing.T) {
	for _, tt := range []struct {
		settings string
		edit     func(*schemas.Policy)
	}{
		{`{}`, func(*schemas.Policy) {}},
		{`{"mode":false}`, func(p *schemas.Policy) { p.Mode = schemas.Off }}, // an unquoted Off in YAML
		{`{"minReplicas":3,"maxReplicas":4,"maxStep":2,"createHPA":true}`, func(p *schemas.Policy) { p.MinReplicas, p.MaxReplicas, p.MaxStep, p.CreateHPA = 3, 4, 2, true }},
		{`{"announced":[{"name":"sale","times":3}]}`, func(p *schemas.Policy) { p.Announced = schemas.Announcements{{Name: "sale", Times: 3}} }},
		{`{"cpuUtilization":60}`, func(p *schemas.Policy) { p.CPUUtilization, p.CPUUtilizationFrom = .6, schemas.FromPolicy }},
		{`{"memoryUtilization":61}`, func(p *schemas.Policy) { p.MemoryUtilization, p.MemoryUtilizationFrom = .61, schemas.FromPolicy }},
		{`{"peakUtilization":90}`, func(p *schemas.Policy) { p.PeakUtilization, p.PeakUtilizationFrom = .9, schemas.FromPolicy }},
		{`{"quantile":95}`, func(p *schemas.Policy) { p.Quantile, p.QuantileFrom = .95, schemas.FromPolicy }},
		{`{"leadTime":"1m","hold":"2m"}`, func(p *schemas.Policy) { p.LeadTime, p.Hold = time.Minute, 2*time.Minute }},
	} {
		var s schemas.Settings
		if err := json.Unmarshal([]byte(tt.settings), &s); err != nil {
			t.Fatal(err)
		}
		got, want := schemas.DefaultPolicy(), schemas.DefaultPolicy()
		s.Overlay(&got)
		tt.edit(&want)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.settings, diff)
		}
	}
}

// Each setting but the profile is a field of a policy, and of the same value.
func TestTheSettingsOfAPolicyMakeThePolicy(t *testing.T) {
	want := schemas.Policy{
		Mode: schemas.Auto, MinReplicas: 2, OffPeakMinReplicas: 1, MaxReplicas: 20, CPUUtilization: .57, MemoryUtilization: .58, PeakUtilization: 1.13,
		CPUUtilizationFrom: schemas.FromPolicy, MemoryUtilizationFrom: schemas.FromPolicy, PeakUtilizationFrom: schemas.FromPolicy,
		Quantile: .29, QuantileFrom: schemas.FromPolicy, Protection: "strict", Tuning: schemas.TuningApply, MaxTarget: .85, LeadTime: 90 * time.Second, Hold: 10 * time.Minute, MaxStep: 4, CreateHPA: true,
		Announced: schemas.Announcements{{Name: "sale", Times: 3}}, Budget: .3, SLO: "late > bool 0",
		Ignored: schemas.IgnoredPeriods{{Name: "test", From: "2026-03-17T10:00:00Z", To: "2026-03-17T12:00:00Z"}},
	}
	settings := want.Settings()
	v := reflect.ValueOf(settings)
	for i, s := range schemas.AllSettings() {
		if v.Field(i).IsNil() != (s.Name == "profile") {
			t.Errorf("setting %s is no field of a policy", s.Name)
		}
	}
	got := schemas.DefaultPolicy()
	settings.Overlay(&got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("policy (-want +got):\n%s", diff)
	}
}
