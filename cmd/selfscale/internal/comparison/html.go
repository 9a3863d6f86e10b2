package comparison

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"io"
	"math"
	"strings"
	"time"

	"github.com/self-scaling/self-scaling/api/web"
	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/schemas"
)

// The parts of the page. The page has everything within itself, so that it can be passed on.
var (
	//go:embed page/report.html
	pageFrame string
	//go:embed page/report.css
	pageStyle string
	//go:embed page/report.js
	pageScript string
)

// page is the data of the page.
type page struct {
	*Report
	Days       int       `json:"days"`
	Conclusion []string  `json:"conclusion"`
	Unit       string    `json:"unit"`     // of the costs
	Monthly    string    `json:"monthly"`  // says the money that the recommendations save, if there are prices
	Mornings   []morning `json:"mornings"` // in the order of the workloads
}

// maxMornings is the largest number of mornings in a page. More would make it slow.
const maxMornings = 100

// morning is the worst part of a workload's days. Its values are one for each minute.
type morning struct {
	Settings string     `json:"settings"`
	Label    string     `json:"label"`
	With     string     `json:"with"`  // says what Advised and Floor are the replay of
	Start    int64      `json:"start"` // seconds since 1970
	Need     []*float64 `json:"need"`  // pods, null where the demand is not known
	Today    []int32    `json:"today"` // Ready pods
	Advised  []int32    `json:"advised"`
	Floor    []int32    `json:"floor"` // minReplicas with nightly tuning
	// BadToday and BadAdvised are the numbers of bad minutes.
	BadToday   int `json:"badToday"`
	BadAdvised int `json:"badAdvised"`
}

// WriteHTML writes the report as one page.
func (r *Report) WriteHTML(w io.Writer) error {
	script, style, err := web.Chart()
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	p := page{Report: r, Days: int(r.To.Sub(r.From) / day), Conclusion: r.conclusion(), Unit: r.shortUnit(), Monthly: r.monthly()}
	for i := range r.Workloads {
		w := &r.Workloads[i]
		if i < maxMornings {
			p.Mornings = append(p.Mornings, drawn(w))
		} else {
			p.Mornings = append(p.Mornings, morning{Settings: w.of.settings(), Label: w.of.Label()})
		}
	}
	var data bytes.Buffer
	if err := json.NewEncoder(&data).Encode(p); err != nil { // it escapes < and >
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	_, err = strings.NewReplacer("{style}", style+pageStyle, "{data}", data.String(), "{chart}", script, "{script}", pageScript).WriteString(w, pageFrame)
	return err
}

func drawn(w *Workload) morning {
	out := morning{Settings: w.of.settings(), Label: w.of.Label()}
	if w.saving == nil || len(w.saving.Morning.Need) == 0 {
		return out
	}
	m := &w.saving.Morning
	out.Start = m.Start.Unix()
	with := m.Floors
	out.With = "floors"
	if w.borrows {
		with = m.Advised
		out.With = strings.Join(append([]string{"floors and nightly tuning"}, m.Bounds...), ", ")
	}
	for i, need := range m.Need {
		var known *float64
		if !math.IsNaN(need) {
			rounded := math.Round(need*10) / 10
			known = &rounded
		}
		out.Need = append(out.Need, known)
		out.Today = append(out.Today, m.Today[i].Ready)
		out.Advised = append(out.Advised, with[i].Ready)
		out.Floor = append(out.Floor, with[i].MinReplicas)
	}
	out.BadToday, out.BadAdvised = bad(m.Today), bad(with)
	return out
}

func bad(minutes []savings.Moment) int {
	n := 0
	for i := range minutes {
		if minutes[i].Short {
			n++
		}
	}
	return n
}

// lastDay is the last day that is judged.
func (r *Report) lastDay() time.Time { return r.To.Add(-time.Minute) }
