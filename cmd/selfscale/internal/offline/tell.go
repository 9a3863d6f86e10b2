package offline

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/framework/runtime"
	"github.com/self-scaling/self-scaling/autoscaler/replicas"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/cli"
	"github.com/self-scaling/self-scaling/cmd/selfscale/internal/output"
	"github.com/self-scaling/self-scaling/schemas"
	"github.com/self-scaling/self-scaling/store/history"
)

// maxRows is the largest number of components in the table on the screen.
// Those with the largest rise of the floor come first, then those without a
// forecast.
const maxRows = 40

// outlook has the values of a component in the table, except the decision.
type outlook struct {
	history, cpu, memory string
	floors               []int32 // of the next day, one for each quarter of an hour
}

func look(r *runtime.Result) outlook {
	return outlook{days(r), highest(r, schemas.CPU), highest(r, schemas.Memory), floors(r)}
}

// columnsOfADay is the number of columns with floors. Each shows the highest of its hours.
const columnsOfADay = 8

// tell prints the plan.
func tell(w io.Writer, file *history.File, now time.Time, results []runtime.Result, seen map[schemas.ComponentID]outlook, out string, patches bool, notes ...string) error {
	columns := []cli.Column{
		cli.Left("\ncomponent"),
		cli.Right("\nhistory"),
		cli.Right("cpu, next day\nmedian peak"),
		cli.Right("memory, next day\nmedian peak"),
	}
	const hours = 24 / columnsOfADay
	for i := range columnsOfADay {
		heading := now.Add(time.Duration(i*hours) * time.Hour).Format("\n15:04")
		if i == 0 {
			heading = "floor from" + heading
		}
		columns = append(columns, cli.Right(heading))
	}
	t := cli.NewTable(append(columns, cli.Left("\nreason"))...)
	order := slices.Clone(results)
	slices.SortStableFunc(order, func(a, b runtime.Result) int {
		if x, y := rank(&a, seen), rank(&b, seen); x != y {
			return y - x
		}
		return a.Candidate.Component.Compare(b.Candidate.Component)
	})
	count := map[schemas.Reason]int{}
	for i := range order {
		r := &order[i]
		count[r.Decision.Reason]++
		if i >= maxRows {
			continue
		}
		o := seen[r.Candidate.Component]
		row := []string{r.Candidate.Component.String(), o.history, o.cpu, o.memory}
		for k := range columnsOfADay {
			cell, each := "-", hours*int(time.Hour/schemas.DefaultStep)
			if part := o.floors[min(k*each, len(o.floors)):min((k+1)*each, len(o.floors))]; len(part) > 0 {
				cell = fmt.Sprint(slices.Max(part))
			}
			row = append(row, cell)
		}
		reason := string(r.Decision.Reason)
		if !r.Decision.Reason.UsesForecast() {
			reason += ": " + r.Decision.Message
		}
		t.Row(append(row, reason)...)
	}
	if err := t.Print(w); err != nil {
		return err
	}
	var text strings.Builder
	if n := len(order) - maxRows; n > 0 {
		fmt.Fprintf(&text, "... and %d more workloads, all of them in %s\n", n, DecisionsFile)
	}
	fmt.Fprintf(&text, "\n%s, %s, %s to %s in intervals of %s; floors are computed as of %s\n", counted(len(order), "workload"), counted(int(file.Rows), "row"),
		file.From.Format(time.RFC3339), file.To.Format(time.RFC3339), file.Step, now.Format(time.RFC3339))
	floors := 0
	for _, reason := range slices.Sorted(maps.Keys(count)) {
		fmt.Fprintf(&text, "  %-20s %d\n", reason, count[reason])
		if reason.UsesForecast() {
			floors += count[reason]
		}
	}
	if n := count[schemas.NoRequests]; n > 0 {
		fmt.Fprintf(&text, "%s without requests: state the CPU request of a pod, as in --cpu-request 250m. Memory gets a floor only with a target, such as --memory-percent 70, and a request\n", counted(n, "workload"))
	}
	for _, note := range notes {
		fmt.Fprintln(&text, note)
	}
	if floors == 0 {
		fmt.Fprintf(&text, "No workload has a floor; the decisions and the store are in %s\n", out)
		fmt.Fprintf(&text, "  selfscale history --store %s\n", output.Word(out+"/"+StoreDir))
	} else {
		fmt.Fprintf(&text, "Each change of a floor is in %s/%s", out, PlanFile)
		if patches {
			text.WriteString(", with the command that patches its HPA at that time")
		}
		fmt.Fprintf(&text, "; forecasts, decisions and the store are in %s\n", out)
		if !patches {
			text.WriteString("  kubectl get hpa -A -o yaml > hpa.yaml   # with KEDA: hpa,scaledobjects; then add --hpa hpa.yaml, for your own bounds and targets, and for patches\n")
		}
		fmt.Fprintf(&text, "  selfscale forecast --store %s\n", output.Word(out+"/"+StoreDir))
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// counted returns "1 row" or "2 rows".
func counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// rank sorts the largest rises of the next day first, and components without a forecast last.
func rank(r *runtime.Result, seen map[schemas.ComponentID]outlook) int {
	if !r.Decision.Reason.UsesForecast() {
		return -1
	}
	highest := slices.Max(append([]int32{r.Decision.MinReplicas}, seen[r.Candidate.Component].floors...))
	return int(highest - r.Decision.Policy.MinReplicas)
}

// days returns the length of a component's history.
func days(r *runtime.Result) string {
	longest := time.Duration(0)
	for _, s := range r.Candidate.Series {
		m := s.Measured()
		longest = max(longest, time.Duration(m.Len())*m.Step)
	}
	return fmt.Sprintf("%.1f d", longest.Hours()/24)
}

// highest returns the highest median of a forecast.
func highest(r *runtime.Result, res schemas.Resource) string {
	f := r.Forecasts[res]
	if f == nil {
		return "-"
	}
	top := math.Inf(-1)
	for i := range f.Steps() {
		top = max(top, f.At(i, .5))
	}
	return replicas.Quantity(res, top)
}
