package wire_test

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/self-scaling/self-scaling/api/wire"
	"github.com/self-scaling/self-scaling/schemas"
)

// A decision loses nothing on its way to a client and back, whatever fields it gets.
func TestADecisionTravelsWhole(t *testing.T) {
	var stored schemas.Decision
	fill(reflect.ValueOf(&stored).Elem())
	sent := wire.NewDecision(&stored)
	got, err := sent.Record()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(stored, got); diff != "" {
		t.Errorf("the record of what is sent (-stored +got):\n%s", diff)
	}
	if diff := cmp.Diff(keys(t, stored), keys(t, sent)); diff != "" {
		t.Errorf("the members (-stored +sent):\n%s", diff)
	}
}

func keys(t *testing.T, v any) []string {
	data, err := json.Marshal(v)
	var members map[string]any
	if err == nil {
		err = json.Unmarshal(data, &members)
	}
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(members))
}

// fill gives each field that is encoded a value other than zero.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			v.Set(reflect.ValueOf(time.Date(2026, 3, 9, 12, 0, 0, 0, time.UTC)))
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).Tag.Get("json") != "-" && v.Field(i).Type() != reflect.TypeFor[schemas.Rhythm]() { // only the controller needs a rhythm
				fill(v.Field(i))
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(key)
		fill(value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.String:
		v.SetString("text")
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Float64:
		v.SetFloat(.5)
	case reflect.Uint64:
		v.SetUint(2)
	default:
		v.SetInt(2)
	}
}
