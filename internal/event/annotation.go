package event

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/self-scaling/self-scaling/schemas"
)

// periodTable is the form in which a ScalingPolicy keeps the periods of a large group. It has each name and each
// period once.
type periodTable struct {
	Workloads []string       `json:"workloads"`
	Periods   []sharedPeriod `json:"periods"`
}

// sharedPeriod is a period of several workloads. It is raised with the first of them.
type sharedPeriod struct {
	schemas.EventPeriod
	// Floors has the floor of each workload of the table, or -1 if the event has not selected it.
	Floors []int32 `json:"floors"`
}

const (
	// longestList is the size up to which periods are listed by workload, as release 0.3.0 reads them.
	longestList = 8 << 10
	// longestTable is half of what Kubernetes allows for all annotations of an object.
	longestTable = 128 << 10
)

// SpellPeriods returns the annotation with the periods of the workloads of one group, or "" if there are none. If
// they do not fit, the oldest are left out.
func SpellPeriods(byName map[string][]schemas.EventPeriod) string {
	byName = maps.Clone(byName)
	maps.DeleteFunc(byName, func(_ string, periods []schemas.EventPeriod) bool { return len(periods) == 0 })
	if len(byName) == 0 {
		return ""
	}
	if list, _ := json.Marshal(byName); len(list) <= longestList { // of times, names and numbers
		return string(list)
	}
	for table := tableOf(byName); len(table.Periods) > 0; table.Periods = table.Periods[1:] {
		if text, _ := json.Marshal(table); len(text) <= longestTable {
			return string(text)
		}
	}
	return ""
}

func tableOf(byName map[string][]schemas.EventPeriod) periodTable {
	type key struct {
		event              string
		from, to, released int64
	}
	table, rows := periodTable{Workloads: slices.Sorted(maps.Keys(byName))}, map[key]int{}
	for column, name := range table.Workloads {
		for _, p := range byName[name] {
			k := key{p.Event, p.From.Unix(), p.To.Unix(), p.Released.Unix()}
			if _, known := rows[k]; !known {
				rows[k] = len(table.Periods)
				table.Periods = append(table.Periods, sharedPeriod{p, slices.Repeat([]int32{-1}, len(table.Workloads))})
			}
			row := &table.Periods[rows[k]]
			row.Replicas = 0
			row.Raised = earliest(row.Raised, p.Raised)
			row.Floors[column] = p.Replicas
		}
	}
	slices.SortStableFunc(table.Periods, func(a, b sharedPeriod) int { return comparePeriods(a.EventPeriod, b.EventPeriod) })
	return table
}

func comparePeriods(a, b schemas.EventPeriod) int {
	return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Event, b.Event))
}

// ParsePeriods reads the result of [SpellPeriods]. There are none if it cannot be read.
func ParsePeriods(text string) map[string][]schemas.EventPeriod {
	var listed map[string][]schemas.EventPeriod
	if text == "" || json.Unmarshal([]byte(text), &listed) == nil {
		return listed
	}
	var table periodTable
	if json.Unmarshal([]byte(text), &table) != nil {
		return nil
	}
	out := map[string][]schemas.EventPeriod{}
	for _, row := range table.Periods {
		for column, name := range table.Workloads[:min(len(table.Workloads), len(row.Floors))] {
			if row.Replicas = row.Floors[column]; row.Replicas >= 0 {
				out[name] = append(out[name], row.EventPeriod)
			}
		}
	}
	return out
}
