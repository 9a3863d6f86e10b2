package demo

import (
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/self-scaling/self-scaling/autoscaler/savings"
	"github.com/self-scaling/self-scaling/autoscaler/sim"
	"github.com/self-scaling/self-scaling/autoscaler/tuning"
)

// The pictures of the documentation show the worst hours of one day of a workload of the
// demonstration.
const (
	images    = "../../../../docs/images/"
	pictureOf = "input11"
)

var rewrite = flag.Bool("rewrite", false, "draw the pictures of the documentation again")

var pictureDay = time.Date(2021, 10, 22, 0, 0, 0, 0, time.UTC)

// line is a number of pods in each minute.
type line struct {
	color, words string
	pods         []float64
}

const (
	neededInk = "#9aa5b1"
	aloneInk  = "#c62f2f"
	oursInk   = "#1f6fb8"
	floorInk  = "#1c7a4d"
)

// The replay still has what the pictures show: the HPA alone is late, and self-scaling is not,
// because the floor rises first. With -rewrite, the test draws the pictures again.
func TestThePicturesOfTheDocumentation(t *testing.T) {
	all, err := Workloads()
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(all, func(w sim.Workload) bool { return w.Component.Component == pictureOf })
	saving, err := savings.Of(&savings.Workload{Workload: all[i].Workload}, pictureDay, pictureDay.AddDate(0, 0, 1), tuning.PriceOf("balanced"))
	if err != nil {
		t.Fatal(err)
	}
	morning := saving.Morning
	var alone, ours, floor []float64
	late, missed, early := 0, 0, 0
	for i, needed := range morning.Need {
		today, with := morning.Today[i], morning.Floors[i]
		alone, ours, floor = append(alone, float64(today.Ready)), append(ours, float64(with.Ready)), append(floor, float64(with.MinReplicas))
		if today.Short {
			late++
		}
		if with.Short {
			missed++
		}
		if float64(with.MinReplicas) > needed {
			early++
		}
	}
	t.Logf("minutes with too few pods: %d with the HPA alone, %d with self-scaling; the floor is above the load in %d of %d minutes", late, missed, early, len(ours))
	if late < 10 || missed > late/4 || early < len(ours)/2 {
		t.Error("the pictures show an HPA that is late, and a floor that is not")
	}
	if !*rewrite {
		return
	}
	needed := line{neededInk, "pods that the load needs", morning.Need}
	for name, svg := range map[string]string{
		"rise.svg": picture("Ready pods of a real service", morning.Start, needed,
			line{aloneInk, fmt.Sprintf("HPA alone: %d bad minutes", late), alone},
			line{oursInk, fmt.Sprintf("with self-scaling: %d minutes", missed), ours}),
		"floor.svg": picture("The floor rises before the load, and the HPA adds the rest", morning.Start, needed,
			line{floorInk, "floor: minReplicas, set by self-scaling", floor},
			line{oursInk, "Ready pods of the HPA", ours}),
	} {
		if err := os.WriteFile(images+name, []byte(svg), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// picture draws lines as SVG. The first one is the load. Where the HPA alone is below it, pods are
// missing.
func picture(title string, start time.Time, lines ...line) string {
	load, second := lines[0], lines[1]
	minutes := len(load.pods)
	const (
		width, height            = 880, 330
		left, right, top, bottom = 44, 12, 78, 30
		text                     = "#222b35"
	)
	most := 0.0
	for _, l := range lines {
		most = max(most, slices.Max(l.pods))
	}
	most = 10 * math.Ceil(most/10)
	x := func(i int) float64 { return left + float64(i)*(width-left-right)/float64(minutes) }
	y := func(pods float64) float64 { return height - bottom - pods*(height-top-bottom)/most }
	// steps is a line that holds each value for its minute.
	steps := func(pods []float64) string {
		var b strings.Builder
		for i, n := range pods {
			fmt.Fprintf(&b, "%.1f,%.1f %.1f,%.1f ", x(i), y(n), x(i+1), y(n))
		}
		return strings.TrimSpace(b.String())
	}
	var words []string
	for _, l := range lines {
		words = append(words, l.words)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="system-ui,-apple-system,Segoe UI,Roboto,Helvetica,Arial,sans-serif" font-size="13" fill="%s">
<title>%s, over %d hours: %s</title>
<rect width="100%%" height="100%%" rx="8" fill="#fff"/>
`, width, height, text, title, minutes/60, strings.Join(words, "; "))
	for i, l := range lines {
		at := []int{left, left + 210, left + 530}[i]
		fmt.Fprintf(&b, `<rect x="%d" y="47" width="16" height="5" fill="%s"/><text x="%d" y="54">%s</text>`+"\n", at, l.color, at+23, l.words)
	}
	fmt.Fprintf(&b, `<text x="%d" y="27" font-size="16" font-weight="600">%s, over %d hours</text>`+"\n", left, title, minutes/60)
	for pods := 0.0; pods <= most; pods += 10 {
		fmt.Fprintf(&b, `<path d="M%d %.1fH%d" stroke="#e4e7eb"/><text x="%d" y="%.1f" text-anchor="end" fill="#6b7580">%.0f</text>`+"\n", left, y(pods), width-right, left-8, y(pods)+4, pods)
	}
	for hour := range minutes / 60 {
		fmt.Fprintf(&b, `<text x="%.1f" y="%d" fill="#6b7580">%s</text>`+"\n", x(hour*60), height-10, start.Add(time.Duration(hour)*time.Hour).Format("15:04"))
	}
	fmt.Fprintf(&b, `<polygon points="%.1f,%.1f %s %.1f,%.1f" fill="%s" opacity=".35"/>`+"\n", x(0), y(0), steps(load.pods), x(minutes), y(0), load.color)
	for i, n := range load.pods {
		if second.color == aloneInk && n > second.pods[i] { // what is missing
			fmt.Fprintf(&b, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="%s" opacity=".55"/>`+"\n", x(i), y(n), x(i+1)-x(i), y(second.pods[i])-y(n), second.color)
		}
	}
	for _, l := range lines[1:] {
		fmt.Fprintf(&b, `<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`+"\n", steps(l.pods), l.color)
	}
	b.WriteString("</svg>\n")
	return b.String()
}
